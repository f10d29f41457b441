package io.scrimplb.proxy.tunnel;

import io.netty.channel.ChannelHandler;
import io.scrimplb.proxy.transport.Loop;
import java.net.InetSocketAddress;
import java.util.List;

/** Where a backend leads a stream that a load balancer opens. */
public sealed interface Destination {
    /** Refuses the stream. */
    Destination NONE = new Sockets(List.of());

    /** Learns the addresses of the UDP sockets that lead to a destination. Runs on the thread of the tunnels. */
    interface Sources {
        Sources IGNORED = new Sources() {};

        /** Called before the socket sends anything. */
        default void opened(InetSocketAddress source) {}

        default void closed(InetSocketAddress source) {}
    }

    /** @param addresses of an application, in the order of trying */
    record Sockets(List<InetSocketAddress> addresses, Sources sources) implements Destination {
        public Sockets(List<InetSocketAddress> addresses) {
            this(addresses, Sources.IGNORED);
        }
    }

    /**
     * A listener of this process. It gets the stream without a socket between them, so no other program can pose as the tunnel.
     *
     * @param loop serves the stream
     * @param first the first handler, as for an accepted connection
     */
    record Listener(Loop loop, ChannelHandler first) implements Destination {}
}
