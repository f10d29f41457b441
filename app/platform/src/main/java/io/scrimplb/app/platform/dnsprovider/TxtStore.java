package io.scrimplb.app.platform.dnsprovider;

import java.io.IOException;

/**
 * Adds and removes DNS TXT records. Other records with the same name are left alone. Both methods are idempotent and
 * may block until a timeout. Exception messages are single lines and contain no secrets.
 */
public interface TxtStore {
    void add(TxtRecord record) throws IOException;

    void remove(TxtRecord record) throws IOException;
}
