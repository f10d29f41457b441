package io.scrimplb.proxy.listener;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.FileLimit;
import java.net.InetAddress;
import java.util.concurrent.atomic.AtomicInteger;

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
}
