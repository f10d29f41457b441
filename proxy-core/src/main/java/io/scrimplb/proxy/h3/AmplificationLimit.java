package io.scrimplb.proxy.h3;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Keeps a socket from flooding an address that no client has proved (RFC 9000, 8). quiche has that rule too. But Netty sends to whoever has
 * sent the last datagram with a connection's ID, even one that cannot be decrypted. So a client could aim its download at somebody else.
 * Runs on the socket's event loop.
 */
final class AmplificationLimit {
    /** Bytes that an address may get for each byte from it, until it is proved. */
    static final int FACTOR = 3;

    /** Addresses with credit. The oldest one loses it. */
    static final int MAX_UNPROVED = 256;

    /** How often each address is proved. */
    private final Map<InetAddress, Integer> proved = new HashMap<>();

    private final Map<InetAddress, Long> credit = new LinkedHashMap<>();

    /** For each address to which a client is moving, what looks for its proof. */
    private final Map<InetAddress, Runnable> checks = new HashMap<>();

    /** Lifts the limit until {@link #forget} was called as often. */
    void prove(InetAddress address) {
        proved.merge(address, 1, Integer::sum);
    }

    void forget(InetAddress address) {
        proved.computeIfPresent(address, (same, count) -> count == 1 ? null : count - 1);
    }

    /** Lets {@link #check} run a task, in place of another one for this address. */
    void watch(InetAddress address, Runnable check) {
        checks.put(address, check);
    }

    void unwatch(InetAddress address, Runnable check) {
        checks.remove(address, check);
    }

    /** quiche has read a datagram, which may have proved its sender. */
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

    /** Returns whether so many bytes may be sent, and counts them if so. */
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
