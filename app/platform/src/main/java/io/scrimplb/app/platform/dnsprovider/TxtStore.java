package io.scrimplb.app.platform.dnsprovider;

import io.scrimplb.app.model.schema.HostPort;
import java.io.IOException;
import java.util.List;

/**
 * Adds and removes DNS TXT records. Other records with the same name are left alone. All methods are idempotent and
 * may block until a timeout. Exception messages are single lines and contain no secrets.
 */
public interface TxtStore {
    /** Whether a provider has a zone. */
    enum Hosting {
        YES,
        NO,
        UNKNOWN
    }

    /** Returns whether the name is the apex of a zone in this store. */
    default Hosting hosts(String zone) throws IOException {
        return Hosting.UNKNOWN;
    }

    /** Returns the name servers that publish a zone of this store, or an empty list if they are not known. */
    default List<HostPort> nameServers(String zone) throws IOException {
        return List.of();
    }

    void add(TxtRecord record) throws IOException;

    void remove(TxtRecord record) throws IOException;
}
