package io.scrimplb.membership.transport;

import io.scrimplb.seed.io.Backoff;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The addresses that this member connects to: when to try each again, and the result of the last attempt. On the event
 * loop, unless a method says otherwise.
 */
final class DialAttempts {
    /** Addresses that are remembered. */
    private static final int MAX_ADDRESSES = 4_096;

    private final Map<InetSocketAddress, Dial> dials = new HashMap<>();
    private final Map<InetSocketAddress, DialResult> results = new ConcurrentHashMap<>();
    private final Map<InetSocketAddress, UUID> members = new ConcurrentHashMap<>();

    /** The attempts to connect to one address, with a pause after each failure. Times are those of {@link System#nanoTime}. */
    static final class Dial {
        private static final Backoff RETRY = Backoff.ofMillis(100, 1_000);

        /** An address that was not asked for in this time is forgotten. */
        private static final long FORGOTTEN_NANOS = TimeUnit.MINUTES.toNanos(2);

        /** The current attempt, or the open connection that came of it. */
        @Nullable
        MemberConnection connection;

        private int failures;
        private long notBeforeNanos;
        private long usedNanos;

        Dial(long now) {
            notBeforeNanos = now;
            usedNanos = now;
        }

        /** Whether the pause after the last failure is over. */
        boolean due(long now) {
            usedNanos = now;
            return now - notBeforeNanos >= 0;
        }

        void succeeded() {
            failures = 0;
        }

        /**
         * The connection is closed.
         *
         * @param failed whether it never was open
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

    /** Result of the last attempt to reach an address. Any thread. */
    DialResult result(InetSocketAddress address) {
        return results.getOrDefault(address, DialResult.UNKNOWN);
    }

    /** The member that answered at an address last; null if none has. Any thread. */
    @Nullable
    UUID memberAt(InetSocketAddress address) {
        return members.get(address);
    }

    /** The attempts to reach an address; null if too many addresses are remembered already. */
    @Nullable
    Dial to(InetSocketAddress address) {
        return dials.size() >= MAX_ADDRESSES && !dials.containsKey(address)
                ? null
                : dials.computeIfAbsent(address, a -> new Dial(System.nanoTime()));
    }

    /** The open connection that was made to an address; null if there is none. */
    @Nullable
    MemberConnection openTo(InetSocketAddress address) {
        Dial dial = dials.get(address);
        return dial != null && dial.connection != null && dial.connection.open() ? dial.connection : null;
    }

    /** Whether the last attempt to reach an address failed, or the present one began before a time and TCP is not connected. */
    boolean failing(InetSocketAddress address, long beforeNanos) {
        Dial dial = dials.get(address);
        if (dial == null) {
            return false;
        }
        MemberConnection attempt = dial.connection;
        return dial.failures > 0
                || (attempt != null && attempt.connecting() && attempt.createdNanos() - beforeNanos < 0);
    }

    /** TCP is connected; the other side has not answered yet. */
    void connected(InetSocketAddress address) {
        // The result of an earlier attempt says more, as long as this one has none.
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

    /** Forgets addresses that were not asked for in a while. */
    void sweep(long now) {
        for (Iterator<Map.Entry<InetSocketAddress, Dial>> it = dials.entrySet().iterator(); it.hasNext(); ) {
            Map.Entry<InetSocketAddress, Dial> entry = it.next();
            if (entry.getValue().forgotten(now)) {
                it.remove();
                results.remove(entry.getKey());
                members.remove(entry.getKey());
            }
        }
    }
}
