package io.scrimplb.app.platform.dnsprovider;

import io.scrimplb.io.IpLiteral;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/** A name server whose records can be changed. Used by one thread. */
public interface RecordStore {
    /**
     * Replaces the records with the given name and type, leaving all other records untouched. The name is never left
     * without an address during the replacement. This method blocks, with a timeout.
     *
     * @throws IOException with a one-line message that contains no secrets
     */
    void replace(RecordSet wanted) throws IOException;

    /** Returns the minimum TTL that the provider accepts. */
    default long minTtlSeconds() {
        return 1;
    }

    /** Returns the name relative to its zone, or {@code @} for the zone apex. */
    static String relativeName(String name, String zone) {
        return name.equals(zone) ? "@" : name.substring(0, name.length() - zone.length() - 1);
    }

    /**
     * All records with one name and type.
     *
     * @param zone the zone that contains the name; neither has a trailing dot
     * @param type {@code A} or {@code AAAA}
     * @param addresses the addresses, or empty to delete the records
     */
    record RecordSet(String zone, String name, String type, long ttlSeconds, List<InetAddress> addresses) {
        /**
         * Looks up an IP address, given as text, in this record set. Returns empty if the text is invalid or the set
         * does not contain the address.
         */
        Optional<InetAddress> find(String text) {
            return IpLiteral.parse(text).filter(addresses::contains);
        }
    }
}
