package io.scrimplb.proxy.h3;

import io.netty.handler.codec.quic.QuicChannel;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.Set;

/**
 * Reports a connection's validated client addresses to the {@link AmplificationLimit}. Runs on the connection's event
 * loop.
 */
final class ProvedAddresses {
    private final AmplificationLimit limit;
    private final QuicChannel connection;
    private final Set<InetAddress> proved = new HashSet<>(2);

    ProvedAddresses(AmplificationLimit limit, QuicChannel connection) {
        this.limit = limit;
        this.connection = connection;
    }

    void add(InetAddress address) {
        if (connection.isOpen() && proved.size() < H3ClientConnection.MAX_PATHS && proved.add(address)) {
            limit.prove(address);
        }
    }

    /** Releases all addresses after the connection has closed. */
    void clear() {
        proved.forEach(limit::forget);
        proved.clear();
    }
}
