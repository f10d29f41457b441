package io.scrimplb.app.core.dnsprovider;

import io.scrimplb.seed.io.IpLiteral;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/** A name server whose records can be changed. Used by one thread. */
public interface RecordStore {
    /**
     * Makes the records of a name and type equal to these, and touches no others. While it replaces addresses, the name never has none.
     * Blocks, with a time limit.
     *
     * @throws IOException the message is one line without secrets
     */
    void replace(RecordSet wanted) throws IOException;

    /** The shortest TTL that the provider accepts. */
    default long minTtlSeconds() {
        return 1;
    }

    /** A name without its zone; {@code @} for the zone itself. */
    static String relativeName(String name, String zone) {
        return name.equals(zone) ? "@" : name.substring(0, name.length() - zone.length() - 1);
    }

    /**
     * All records of one name and type.
     *
     * @param zone contains the name; both are without a dot at the end
     * @param type {@code A} or {@code AAAA}
     * @param addresses empty if there should be no such records
     */
    record RecordSet(String zone, String name, String type, long ttlSeconds, List<InetAddress> addresses) {
        /** The address of this set that a provider has written in its own way; empty if it is another one. */
        Optional<InetAddress> find(String text) {
            return IpLiteral.parse(text).filter(addresses::contains);
        }
    }
}
