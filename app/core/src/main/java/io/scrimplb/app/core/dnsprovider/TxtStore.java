package io.scrimplb.app.core.dnsprovider;

import java.io.IOException;

/**
 * Adds and removes individual TXT values without affecting other values of the same name. Both methods are idempotent
 * and block with a timeout. Exception messages are single lines without secrets.
 */
public interface TxtStore {
    void add(TxtRecord record) throws IOException;

    void remove(TxtRecord record) throws IOException;
}
