package io.scrimplb.proxy.tunnel;

import io.netty.channel.ChannelHandler;
import io.scrimplb.proxy.transport.loop.Loop;
import java.net.InetSocketAddress;
import java.util.List;

/** Where a backend forwards an incoming tunnel stream. */
public sealed interface Destination {
    /** Refuses the stream. */
    Destination NONE = new Sockets(List.of());

    /**
     * A listener for the opening and closing of UDP sockets to the destination. It receives each socket's local
     * address. Called on the tunnel thread.
     */
    interface Sources {
        Sources IGNORED = new Sources() {};

        /** Called before the socket sends anything. */
        default void opened(InetSocketAddress source) {}

        default void closed(InetSocketAddress source) {}
    }

    /**
     * An application that the backend reaches through a TCP or UDP socket.
     *
     * @param addresses the application's addresses, in the order in which they are tried
     */
    record Sockets(List<InetSocketAddress> addresses, Sources sources) implements Destination {
        public Sockets(List<InetSocketAddress> addresses) {
            this(addresses, Sources.IGNORED);
        }
    }

    /**
     * A destination that is one of this process's own listeners. Tunnel streams are handed to it in memory. With a
     * loopback socket, another local program could connect and pretend to be the tunnel.
     *
     * @param loop the event loop that serves the stream
     * @param first the initial channel handler, which the listener also uses for ordinary connections
     */
    record Listener(Loop loop, ChannelHandler first) implements Destination {}
}
