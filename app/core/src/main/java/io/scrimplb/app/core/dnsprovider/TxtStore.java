package io.scrimplb.app.core.dnsprovider;

import java.io.IOException;

/**
 * A name server that takes single TXT values, and keeps the other values of their name. Both methods can be repeated, and block with a time
 * limit. The message of their exceptions is one line without secrets.
 */
public interface TxtStore {
    void add(TxtRecord record) throws IOException;

    void remove(TxtRecord record) throws IOException;
}
