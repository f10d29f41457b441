package io.scrimplb.proxy.tunnel;

import io.netty.channel.ChannelHandler;
import io.scrimplb.proxy.transport.Loop;
import java.net.InetSocketAddress;
import java.util.List;

/** The local destination to which a backend connects a stream opened by a load balancer. */
public sealed interface Destination {
    /** Refuses the stream. */
    Destination NONE = new Sockets(List.of());

    /**
     * Is notified when the backend opens or closes a UDP socket to the destination. Each call passes the socket's local
     * address, which the destination sees as the sender. Called on the tunnel thread.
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
     * A listener in this process. It receives the stream directly, without a socket, so no other program can
     * impersonate the tunnel.
     *
     * @param loop the event loop that serves the stream
     * @param first the first handler, as for an accepted connection
     */
    record Listener(Loop loop, ChannelHandler first) implements Destination {}
}
