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
    private boolean challenged;

    ProvedAddresses(AmplificationLimit limit, QuicChannel connection) {
        this.limit = limit;
        this.connection = connection;
    }

    void add(InetAddress address) {
        if (connection.isOpen() && proved.size() < H3ClientConnection.MAX_PATHS && proved.add(address)) {
            limit.prove(address);
        }
    }

    /**
     * Lets the validation of a new address begin, although the client has sent too little from there for a padded
     * challenge (RFC 9000, 8.2.1). This happens once per connection, and the handshake has cost the client more.
     */
    void allowChallenge(InetAddress address) {
        if (!challenged) {
            challenged = true;
            limit.received(address, QuicSocket.SENT_DATAGRAM_BYTES / 2);
        }
    }

    /** Releases all addresses after the connection has closed. */
    void clear() {
        proved.forEach(limit::forget);
        proved.clear();
    }
}
