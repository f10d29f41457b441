package io.scrimplb.membership.transport;

import io.scrimplb.io.Backoff;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the retry time and last result for each address that this member connects to. Methods must be called on the
 * event loop unless stated otherwise.
 */
final class DialAttempts {
    /** Maximum number of tracked addresses. */
    private static final int MAX_ADDRESSES = 4_096;

    private final Map<InetSocketAddress, Dial> dials = new HashMap<>();
    private final Map<InetSocketAddress, DialResult> results = new ConcurrentHashMap<>();
    private final Map<InetSocketAddress, UUID> members = new ConcurrentHashMap<>();

    /**
     * The connection attempts to one address, with backoff after failures. Times are {@link System#nanoTime} values.
     */
    static final class Dial {
        private static final Backoff RETRY = Backoff.ofMillis(100, 1_000);

        /** An address is forgotten after it has been unused for this long. */
        private static final long FORGOTTEN_NANOS = TimeUnit.MINUTES.toNanos(2);

        /** The pending or open connection, if any. */
        @Nullable
        MemberConnection connection;

        private int failures;
        private long notBeforeNanos;
        private long usedNanos;

        Dial(long now) {
            notBeforeNanos = now;
            usedNanos = now;
        }

        /** Returns whether the backoff after the last failure has elapsed. */
        boolean due(long now) {
            usedNanos = now;
            return now - notBeforeNanos >= 0;
        }

        void succeeded() {
            failures = 0;
        }

        /**
         * Records that the connection has closed.
         *
         * @param failed whether it closed without ever having opened
         */
        void ended(boolean failed, long now) {
            connection = null;
            notBeforeNanos = now;
            if (failed) {
                notBeforeNanos += RETRY.after(++failures).toNanos();
            }
        }

        boolean forgotten(long now) {
            return connection == null && now - usedNanos > FORGOTTEN_NANOS;
        }
    }

    /** Returns the result of the last connection attempt to an address. May be called on any thread. */
    DialResult result(InetSocketAddress address) {
        return results.getOrDefault(address, DialResult.UNKNOWN);
    }

    /** Returns the member last seen at an address, or null if there was none. May be called on any thread. */
    @Nullable
    UUID memberAt(InetSocketAddress address) {
        return members.get(address);
    }

    /**
     * Returns the entry for an address, creating it if necessary. Returns null if too many addresses are already
     * tracked.
     */
    @Nullable
    Dial to(InetSocketAddress address) {
        return dials.size() >= MAX_ADDRESSES && !dials.containsKey(address)
                ? null
                : dials.computeIfAbsent(address, a -> new Dial(System.nanoTime()));
    }

    /** Returns the open outgoing connection to an address, or null if there is none. */
    @Nullable
    MemberConnection openTo(InetSocketAddress address) {
        Dial dial = dials.get(address);
        return dial != null && dial.connection != null && dial.connection.open() ? dial.connection : null;
    }

    /** Records that the TCP connection is established but the peer has not responded yet. */
    void connected(InetSocketAddress address) {
        // Keep the result of the previous attempt until this one finishes. Otherwise, each retry would hide a useful
        // error such as "wrong secret" behind "connected".
        results.putIfAbsent(address, DialResult.of(DialResult.Outcome.CONNECTED));
    }

    void opened(MemberConnection connection) {
        InetSocketAddress address = connection.target();
        Dial dial = address == null ? null : dials.get(address);
        if (address != null && dial != null) {
            dial.succeeded();
            members.put(address, connection.peer().id());
            results.put(address, connection.result());
        }
    }

    void closed(MemberConnection connection) {
        InetSocketAddress address = connection.target();
        Dial dial = address == null ? null : dials.get(address);
        if (address != null && dial != null && dial.connection == connection) {
            dial.ended(connection.result().outcome() != DialResult.Outcome.MEMBER, System.nanoTime());
            results.put(address, connection.result());
        }
    }

    /** Removes the addresses that have not been used recently. */
    void sweep() {
        long now = System.nanoTime();
        for (Iterator<Map.Entry<InetSocketAddress, Dial>> entries =
                        dials.entrySet().iterator();
                entries.hasNext(); ) {
            Map.Entry<InetSocketAddress, Dial> entry = entries.next();
            if (entry.getValue().forgotten(now)) {
                entries.remove();
                results.remove(entry.getKey());
                members.remove(entry.getKey());
            }
        }
    }
}
