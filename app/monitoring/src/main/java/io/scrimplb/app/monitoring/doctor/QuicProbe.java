package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.proxy.transport.Prober.Result;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Tests whether a QUIC server is reachable on UDP ports. A server answers a packet of an unknown version with a Version
 * Negotiation packet (RFC 9000, 6), so no QUIC library or connection is needed. Stateless.
 */
final class QuicProbe {
    /** The minimum size of a first packet; servers ignore anything shorter (RFC 9000, 14.1). */
    private static final int PACKET_BYTES = 1200;

    private static final byte LONG_HEADER = (byte) 0xC0;
    /** A version number that is reserved for forcing version negotiation (RFC 9000, 15). */
    private static final int UNKNOWN_VERSION = 0x1A2A3A4A;
    /** Time after which a packet counts as lost and is sent again. */
    private static final long REPEAT_MILLIS = 500;

    private QuicProbe() {}

    /**
     * Probes all addresses in parallel. Blocks for at most {@code limit}, and returns early if the thread is
     * interrupted.
     *
     * @return a result for each address, in the given order
     */
    static Map<InetSocketAddress, Result> ask(Collection<InetSocketAddress> addresses, Duration limit)
            throws IOException {
        Map<InetSocketAddress, Result> results = new LinkedHashMap<>();
        List<DatagramChannel> channels = new ArrayList<>();
        long end = System.nanoTime() + limit.toNanos();
        try (Selector selector = Selector.open()) {
            for (InetSocketAddress address : addresses) {
                results.put(address, Result.TIMED_OUT);
                DatagramChannel channel = DatagramChannel.open();
                channels.add(channel);
                channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, address);
            }
            while (results.containsValue(Result.TIMED_OUT)
                    && end - System.nanoTime() > 0
                    && !Thread.currentThread().isInterrupted()) {
                for (SelectionKey key : selector.keys()) {
                    InetSocketAddress address = (InetSocketAddress) key.attachment();
                    if (results.get(address) == Result.TIMED_OUT) {
                        results.put(address, step((DatagramChannel) key.channel(), address));
                    } else {
                        key.interestOps(0);
                    }
                }
                if (results.containsValue(Result.TIMED_OUT)) {
                    selector.select(key -> {}, REPEAT_MILLIS);
                }
            }
        } finally {
            for (DatagramChannel channel : channels) {
                channel.close();
            }
        }
        return results;
    }

    /** Reads the response if it has arrived, and otherwise sends another probe. */
    private static Result step(DatagramChannel channel, InetSocketAddress address) {
        try {
            if (!channel.isConnected()) {
                channel.connect(address);
            }
            ByteBuffer packet = ByteBuffer.allocate(PACKET_BYTES);
            if (channel.read(packet) > 0) {
                // Check that the response is a QUIC Version Negotiation packet: its top bit is set (long header) and
                // its version field is 0.
                return packet.get(0) < 0 && packet.getInt(1) == 0 ? Result.LISTENING : Result.REFUSED;
            }
            packet.put(LONG_HEADER).putInt(UNKNOWN_VERSION);
            // Write random destination and source connection IDs, each preceded by its length.
            packet.put((byte) Long.BYTES).putLong(ThreadLocalRandom.current().nextLong());
            packet.put((byte) Long.BYTES).putLong(ThreadLocalRandom.current().nextLong());
            channel.write(packet.clear());
            return Result.TIMED_OUT;
        } catch (PortUnreachableException e) {
            return Result.REFUSED;
        } catch (IOException e) {
            return Result.UNREACHABLE;
        }
    }
}
