package io.scrimplb.proxy.h3;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits how much a socket sends to an unvalidated address (RFC 9000, 8). Runs on the socket's event loop.
 *
 * <p>The quiche library has the same limit, but Netty chooses the destination. It sends to the source of the latest
 * datagram that carries the connection's ID, even one that cannot be decrypted. Without this class, a client could
 * forge that source and redirect its download to a victim.
 */
final class AmplificationLimit {
    /** Number of bytes that may be sent to an unvalidated address per byte received from it. */
    static final int FACTOR = 3;

    /**
     * Maximum number of unvalidated addresses tracked. Beyond this, the oldest address is forgotten, and nothing more
     * is sent to it until it sends again.
     */
    static final int MAX_UNPROVED = 256;

    /** A reference count for each validated address. */
    private final Map<InetAddress, Integer> proved = new HashMap<>();

    private final Map<InetAddress, Long> credit = new LinkedHashMap<>();

    /**
     * For each new address of a migrating client, a callback that asks quiche whether the address has been validated
     * yet.
     */
    private final Map<InetAddress, Runnable> checks = new HashMap<>();

    /**
     * Marks an address as validated, which lifts its limit. Each call must be balanced by a call to {@link #forget}.
     */
    void prove(InetAddress address) {
        proved.merge(address, 1, Integer::sum);
    }

    void forget(InetAddress address) {
        proved.computeIfPresent(address, (same, count) -> count == 1 ? null : count - 1);
    }

    /** Registers the callback that {@link #check} runs for an address, replacing any previous callback. */
    void watch(InetAddress address, Runnable check) {
        checks.put(address, check);
    }

    void unwatch(InetAddress address, Runnable check) {
        checks.remove(address, check);
    }

    /**
     * Checks whether the latest datagram has validated its sender's address, by running the callback registered for
     * that address. Call this after quiche has processed the datagram.
     */
    void check(InetAddress sender) {
        Runnable check = checks.get(sender);
        if (check != null) {
            check.run();
        }
    }

    void received(InetAddress from, int bytes) {
        if (!proved.containsKey(from)) {
            credit.merge(from, (long) FACTOR * bytes, Long::sum);
            if (credit.size() > MAX_UNPROVED) {
                credit.remove(credit.keySet().iterator().next());
            }
        }
    }

    /**
     * Returns whether {@code bytes} bytes may be sent to an address. If the address is not validated yet, the permitted
     * bytes are deducted from its allowance.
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
