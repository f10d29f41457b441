package io.scrimplb.proxy.h3;

import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicConnectionPathStats;
import io.netty.handler.codec.quic.QuicConnectionStats;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reports a connection's validated client addresses to the {@link AmplificationLimit}. Runs on the connection's event
 * loop.
 */
final class ProvedAddresses {
    /**
     * The quiche library reports the progress of address validation as a number. From 2 upward, the client has proved
     * that it receives packets at its new address.
     */
    private static final long ANSWERED = 2;

    private static final long FAILED = -1;

    private final AmplificationLimit limit;
    private final QuicChannel connection;
    private final Runnable validatingPort;
    private final Set<InetAddress> proved = new HashSet<>(2);
    private final Runnable check = this::check;
    private @Nullable InetAddress watched;

    /** @param validatingPort called after each datagram from a validated address while quiche validates a new port */
    ProvedAddresses(AmplificationLimit limit, QuicChannel connection, Runnable validatingPort) {
        this.validatingPort = validatingPort;
        this.limit = limit;
        this.connection = connection;
    }

    void add(InetAddress address) {
        if (connection.isOpen() && proved.size() < H3ClientConnection.MAX_PATHS && proved.add(address)) {
            limit.prove(address);
        }
    }

    /**
     * Records that a packet came from a new address. The address may be spoofed, so sending to it stays limited until
     * quiche has validated it.
     */
    void seen(InetAddress address) {
        if (connection.isOpen()) {
            unwatch();
            watched = address;
            limit.watch(address, check);
        }
    }

    private void check() {
        QuicConnectionStats stats = connection.collectStats().getNow();
        boolean validating = false;
        for (int i = 0; stats != null && i < stats.pathsCount(); i++) {
            QuicConnectionPathStats path = connection.collectPathStats(i).getNow();
            if (path != null && path.peerAddress().getAddress().equals(watched)) {
                if (path.validationState() >= ANSWERED) {
                    add(path.peerAddress().getAddress());
                } else {
                    validating |= path.validationState() != FAILED;
                }
            }
        }
        if (proved.contains(watched)) {
            if (validating) {
                validatingPort.run();
            } else {
                unwatch();
            }
        }
    }

    private void unwatch() {
        if (watched != null) {
            limit.unwatch(watched, check);
            watched = null;
        }
    }

    /** Releases all addresses after the connection has closed. */
    void clear() {
        unwatch();
        proved.forEach(limit::forget);
        proved.clear();
    }
}
