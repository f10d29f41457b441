package io.scrimplb.proxy.h3;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits how much data is sent to an unvalidated address (RFC 9000, 8). Runs on the socket's event loop.
 *
 * <p>The QUIC library's own limit is not enough, because Netty chooses the destination address. Netty always replies to
 * the sender of the latest datagram, even an invalid datagram. A client could thus redirect its download to a victim by
 * forging a source address. The library also exceeds its limit when it repeats a handshake.
 */
final class AmplificationLimit {
    /** Maximum ratio of bytes sent to bytes received for an address that has not been validated. */
    static final int FACTOR = 3;

    /**
     * Maximum number of unvalidated addresses to track. At the limit, the oldest address is evicted and loses its send
     * allowance.
     */
    static final int MAX_UNPROVED = 256;

    /** A reference count for each validated address. */
    private final Map<InetAddress, Integer> proved = new HashMap<>();

    private final Map<InetAddress, Long> credit = new LinkedHashMap<>();

    /**
     * Marks an address as validated, which lifts its limit. Each call must be balanced by a call to {@link #forget}.
     */
    void prove(InetAddress address) {
        proved.merge(address, 1, Integer::sum);
    }

    void forget(InetAddress address) {
        proved.computeIfPresent(address, (same, count) -> count == 1 ? null : count - 1);
    }

    void received(InetAddress from, int bytes) {
        if (!proved.containsKey(from)) {
            credit.merge(from, (long) FACTOR * bytes, Long::sum);
            if (credit.size() > MAX_UNPROVED) {
                credit.remove(credit.keySet().iterator().next());
            }
        }
    }

    /** Returns how many bytes may be sent to an address now. */
    long allowance(InetAddress to) {
        return proved.containsKey(to) ? Long.MAX_VALUE : credit.getOrDefault(to, 0L);
    }

    /**
     * Tries to deduct {@code bytes} from an address's send allowance, and returns whether the data may be sent. A
     * validated address has no limit.
     */
    boolean take(InetAddress to, int bytes) {
        if (proved.containsKey(to)) {
            return true;
        }
        long left = credit.getOrDefault(to, 0L) - bytes;
        if (left >= 0) {
            credit.put(to, left);
        }
        return left >= 0;
    }
}
