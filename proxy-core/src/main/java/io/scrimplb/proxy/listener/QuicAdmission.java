package io.scrimplb.proxy.listener;

import io.netty.channel.Channel;
import io.scrimplb.proxy.h3.Http3Port;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.port.DatagramService;
import java.net.InetAddress;
import java.util.List;

/** Applies the same limits to QUIC connections that {@link ConnectionInitializer} applies to TCP connections. */
final class QuicAdmission implements Http3Port.Admission {
    private final ClientLimit clients;
    private final ProxyContext context;
    private final ListenerHandle listener;

    private QuicAdmission(ClientLimit clients, ProxyContext context, ListenerHandle listener) {
        this.clients = clients;
        this.context = context;
        this.listener = listener;
    }

    /**
     * Creates the HTTP/3 service for a listener. Keeping this code out of the calling class means that the JVM loads
     * the HTTP/3 classes only if a listener uses HTTP/3.
     */
    static DatagramService port(
            List<LoopResources> resources, ClientLimit clients, ProxyContext context, ListenerHandle listener) {
        return new Http3Port(
                resources.stream().map(LoopResources::h2).toList(),
                context,
                listener,
                new QuicAdmission(clients, context, listener));
    }

    @Override
    public boolean enter(Channel connection, Loop loop) {
        boolean entered = clients.enter(connection, context.snapshot().limits().connections(), loop, listener);
        return entered || refuse(ErrorCause.CONNECTION_LIMIT, loop);
    }

    @Override
    public boolean admit(Channel connection, InetAddress client, Loop loop) {
        Snapshot snapshot = context.snapshot();
        if (snapshot.trusted(listener).contains(client)) {
            return true;
        }
        return clients.admit(connection, client, snapshot.limits().connectionsPerClient())
                || refuse(ErrorCause.CLIENT_CONNECTIONS, loop);
    }

    private boolean refuse(ErrorCause cause, Loop loop) {
        context.unattributed().countError(loop.index(), cause);
        return false;
    }
}
