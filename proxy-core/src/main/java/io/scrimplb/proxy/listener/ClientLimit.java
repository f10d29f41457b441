package io.scrimplb.proxy.listener;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.FileLimit;
import java.net.InetAddress;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;

/** Limits the number of client connections across all listeners, both in total and per client. Thread-safe. */
public final class ClientLimit {

    /** A busy connection needs a descriptor for the client, and another for the endpoint or file. */
    private static final int FILES_PER_CONNECTION = 2;

    private final AtomicInteger open = new AtomicInteger();
    private final ConnectionsByClient byClient = new ConnectionsByClient();

    /**
     * Admits a connection unless the proxy has too many open already. An admitted connection is counted until it
     * closes.
     *
     * @param limit the maximum number of connections across all listeners
     * @return whether the connection was admitted
     */
    boolean enter(Channel channel, int limit, Loop loop, ListenerHandle listener) {
        int count = open.incrementAndGet();
        if (count >= Math.min(limit, FileLimit.OPEN_FILES / FILES_PER_CONNECTION)) {
            loop.memory().budget().reportConnectionShortage(loop.now());
        }
        if (count > limit) {
            open.decrementAndGet();
            return false;
        }

        channel.closeFuture().addListener((ChannelFutureListener) closed -> {
            listener.counters().closed(loop.index());
            open.decrementAndGet();
        });

        listener.counters().opened(loop.index());
        return true;
    }

    /**
     * Admits a connection unless the client has too many open already. An admitted connection is counted until it
     * closes.
     *
     * @param limit the maximum number of connections per client
     * @return whether the connection was admitted
     */
    boolean admit(Channel channel, InetAddress address, int limit) {
        long client = ClientAddresses.network(address);
        if (!byClient.opened(client, limit)) {
            return false;
        }
        channel.closeFuture().addListener((ChannelFutureListener) closed -> byClient.closed(client));

        return true;
    }

    /** Number of open client connections. */
    public int open() {
        return open.get();
    }

    /**
     * Estimates each client's number of connections in a fixed amount of memory. Thread-safe and lock-free.
     *
     * <p>Each client is hashed to two counters, and the smaller value is its count (a count-min sketch; Cormode and
     * Muthukrishnan, 2005). A count is never too low. It is too high only if the client shares both counters with other
     * clients, which is rare while there are fewer clients than counters.
     */
    private static final class ConnectionsByClient {
        /** Number of counters per row, a power of two. The two rows take 512 KiB in total. */
        private static final int COUNTERS = 65_536;

        private static final int HASH_BITS = 16;

        private final AtomicIntegerArray counters = new AtomicIntegerArray(2 * COUNTERS);

        // The multipliers for the two hash functions. They are random odd numbers, so that an attacker cannot predict
        // collisions.
        private final long first;
        private final long second;

        ConnectionsByClient() {
            SplittableRandom random = new SplittableRandom();
            first = random.nextLong() | 1;
            second = random.nextLong() | 1;
        }

        /**
         * Counts a new connection, unless the client has reached its limit.
         *
         * @return whether the connection was counted
         */
        boolean opened(long client, int limit) {
            int firstCount = counters.incrementAndGet(slot(client, first));
            int other = counters.incrementAndGet(COUNTERS + slot(client, second));
            if (Math.min(firstCount, other) > limit) {
                closed(client);
                return false;
            }
            return true;
        }

        void closed(long client) {
            counters.decrementAndGet(slot(client, first));
            counters.decrementAndGet(COUNTERS + slot(client, second));
        }

        /** Multiply-shift hashing (Dietzfelbinger et al., 1997). */
        private static int slot(long client, long multiplier) {
            return (int) (client * multiplier >>> Long.SIZE - HASH_BITS);
        }
    }
}
