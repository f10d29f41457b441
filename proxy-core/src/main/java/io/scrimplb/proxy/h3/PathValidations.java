package io.scrimplb.proxy.h3;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.codec.http3.DefaultHttp3UnknownFrame;
import io.netty.handler.codec.http3.Http3;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicConnectionPathStats;
import io.netty.handler.codec.quic.QuicConnectionStats;
import io.netty.handler.codec.quic.QuicPathEvent;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.scrimplb.proxy.transport.TightAllocator;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Helps quiche to validate a client's new address or port when packets are late or lost (RFC 9000, 8.2). Runs on the
 * socket's event loop.
 *
 * <p>Until the client answers a challenge, quiche sends only three times what it has received on the new path, and it
 * spends this allowance immediately. That causes four problems:
 *
 * <ul>
 *   <li>When the retransmission timer expires, nothing is left for another challenge, so quiche marks the path as
 *       failed. The client's next packet selects the path again, but only sending a challenge makes it usable. If a
 *       further packet is read first, quiche closes the connection. We therefore send between these two packets.
 *   <li>Only that timer repeats a lost challenge, and every acknowledgement restarts it. A download would continue in
 *       tiny packets forever. We therefore hold back the client's datagrams so that the timer expires.
 *   <li>A bare acknowledgement is padded to the whole allowance, and the client does not reply to it. Both sides would
 *       then wait for each other. We therefore add a frame that the client must acknowledge.
 *   <li>A client that is downloading may send a single acknowledgement and then wait. If the challenge is lost, nothing
 *       more can be sent. We therefore keep that challenge small, and save the rest of the allowance for a copy.
 * </ul>
 */
final class PathValidations {
    /** From this validation state upward, the client has proved that it receives packets on the path. */
    private static final long ANSWERED = 2;

    private static final long CHALLENGED = 1;
    private static final long FAILED = -1;

    /**
     * How long the first challenge may stay unanswered, and how long datagrams are then held back. The time doubles with
     * each attempt, to allow for slow paths.
     */
    private static final long FIRST_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(4);

    /** A datagram up to this size may be a bare acknowledgement, which the client does not repeat. */
    private static final int ACKNOWLEDGEMENT_BYTES = 96;

    /** The copy of a challenge must be answered before the path fails, which happens after one second. */
    private static final long REPEAT_MILLIS = 300;

    /** Three times this size covers the data that one acknowledgement releases. */
    private static final int NEW_PORT_FILLER_BYTES = 16 * 1024;

    /** A reserved type of HTTP/3 frame, which clients must ignore (RFC 9114, 7.2.8). */
    private static final long IGNORED_FRAME_TYPE = 0x40;

    private static final int HEADER_BYTES = 1 + ConnectionIds.LENGTH;

    /** Includes the connection ID, so that a client that forges an address cannot disturb the owner of that address. */
    private record Source(InetSocketAddress sender, ByteBuffer connectionId) {
        static Source of(DatagramPacket packet, int start) {
            byte[] id = ByteBufUtil.getBytes(packet.content(), start + 1, ConnectionIds.LENGTH);
            return new Source(packet.sender(), ByteBuffer.wrap(id));
        }
    }

    /** Has at most {@link H3ClientConnection#MAX_PATHS} entries per connection, as quiche tracks no more paths. */
    private final Map<Source, Validation> pending = new HashMap<>();

    /** Has at most one entry per connection. */
    private final Map<Source, AbandonedPaths> moved = new HashMap<>();

    private final DatagramOutput output;
    private final BiConsumer<InetSocketAddress, byte[]> redeliver;

    // The short-header datagram that the codec is currently reading, and the index at which it begins.
    private @Nullable DatagramPacket reading;
    private int start;

    /** @param redeliver processes a datagram that was held back */
    PathValidations(DatagramOutput output, BiConsumer<InetSocketAddress, byte[]> redeliver) {
        this.output = output;
        this.redeliver = redeliver;
    }

    /** Returns the handler that follows the paths of a connection, to be added to its pipeline. */
    Observer observer(QuicChannel connection, ProvedAddresses addresses) {
        return new Observer(connection, addresses);
    }

    /** Returns whether a datagram must be kept from the codec. The caller still owns the datagram. */
    boolean holdsBack(ChannelHandlerContext ctx, DatagramPacket packet) {
        if ((pending.isEmpty() && moved.isEmpty()) || !hasShortHeader(packet)) {
            return false;
        }
        Source source = Source.of(packet, packet.content().readerIndex());
        Validation validation = pending.get(source);
        if (validation != null && validation.holdsBack(packet.content())) {
            return true;
        }
        AbandonedPaths abandoned = moved.get(source);
        return abandoned != null && abandoned.holdsBack(ctx, packet);
    }

    /** Lets the codec read a datagram, and advances the validation of its path. The caller still owns the datagram. */
    void passToCodec(ChannelHandlerContext ctx, DatagramPacket packet) {
        reading = hasShortHeader(packet) ? packet : null;
        start = packet.content().readerIndex();
        try {
            ctx.fireChannelRead(packet.retain());
            Validation validation = reading == null || pending.isEmpty() ? null : pending.get(Source.of(packet, start));
            if (validation != null) {
                validation.advance(ctx, packet);
            }
        } finally {
            reading = null;
        }
    }

    private static boolean hasShortHeader(DatagramPacket packet) {
        return packet.content().isReadable(HEADER_BYTES) && !QuicSocket.hasLongHeader(packet.content());
    }

    /** Follows the paths of one connection. */
    final class Observer extends ChannelInboundHandlerAdapter {
        private final QuicChannel connection;
        private final ProvedAddresses addresses;
        private final Map<InetSocketAddress, Validation> paths = new HashMap<>();

        /** At most one frame may wait for a client that does not read its control stream. */
        private @Nullable Future<?> lastFrame;

        private @Nullable InetSocketAddress current;
        private @Nullable Source watched;

        Observer(QuicChannel connection, ProvedAddresses addresses) {
            this.connection = connection;
            this.addresses = addresses;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof QuicPathEvent.PeerMigrated path) {
                if (output.isRedirecting() || path.remote().equals(current)) {
                    // The client has not moved; AbandonedPaths has only pretended so.
                    return;
                }
                movedTo(path.remote());
            } else if (event instanceof QuicPathEvent path) {
                changed(path);
            }
            ctx.fireUserEventTriggered(event);
        }

        private void elicitReply() {
            QuicStreamChannel control = Http3.getLocalControlStream(connection);
            if (control != null && (lastFrame == null || lastFrame.isDone())) {
                lastFrame =
                        control.writeAndFlush(new DefaultHttp3UnknownFrame(IGNORED_FRAME_TYPE, Unpooled.EMPTY_BUFFER));
            }
        }

        private void movedTo(InetSocketAddress client) {
            current = client;
            if (reading == null) {
                stopWatching();
            } else {
                watch(Source.of(reading, start));
            }
        }

        /** Returns whether data that was sent to a previous address may still have to be sent again. */
        boolean mayResend() {
            AbandonedPaths abandoned = watched == null ? null : moved.get(watched);
            return abandoned != null && abandoned.mayResend();
        }

        private void watch(Source source) {
            if (!source.equals(watched) && connection.isOpen()) {
                stopWatching();
                watched = source;
                moved.put(watched, new AbandonedPaths(connection, output, this::elicitReply, this::stopWatching));
            }
        }

        private void stopWatching() {
            AbandonedPaths abandoned = watched == null ? null : moved.remove(watched);
            watched = null;
            if (abandoned != null) {
                abandoned.cancel();
            }
        }

        private void changed(QuicPathEvent event) {
            Validation validation = paths.get(event.remote());
            if (validation == null) {
                if (event instanceof QuicPathEvent.New && reading != null && connection.isOpen()) {
                    validation = new Validation(this, event.remote(), Source.of(reading, start));
                    paths.put(event.remote(), validation);
                    pending.put(validation.source, validation);
                }
            } else if (event instanceof QuicPathEvent.Validated || event instanceof QuicPathEvent.Closed) {
                validation.end();
            }
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            stopWatching();
            List.copyOf(paths.values()).forEach(Validation::end);
        }
    }

    /** A path that quiche has not validated yet. */
    private final class Validation {
        private final Observer owner;
        private final InetSocketAddress client;
        private final Source source;
        private long attemptNanos = System.nanoTime();
        private long waitNanos = FIRST_WAIT_NANOS;
        private @Nullable Future<?> releaseTimer;

        /** Only the latest datagram is kept. To QUIC, the earlier ones are ordinary losses. */
        private byte @Nullable [] held;

        private int datagrams;
        private byte @Nullable [] challenge;

        Validation(Observer owner, InetSocketAddress client, Source source) {
            this.owner = owner;
            this.client = client;
            this.source = source;
        }

        boolean holdsBack(ByteBuf datagram) {
            if (releaseTimer == null) {
                return false;
            }
            held = ByteBufUtil.getBytes(datagram);
            return true;
        }

        void advance(ChannelHandlerContext ctx, DatagramPacket packet) {
            datagrams++;
            QuicConnectionPathStats path = path();
            long state = path == null ? FAILED : path.validationState();
            if (state == FAILED) {
                sendNow(ctx, ChallengeAllocator.LARGE);
                attemptNanos = System.nanoTime();
            } else if (state >= ANSWERED) {
                owner.addresses.add(client.getAddress());
            } else if (owner.addresses.contains(client.getAddress())) {
                creditNewPort(ctx, packet);
            } else {
                if (datagrams == 1 && packet.content().writerIndex() - start <= ACKNOWLEDGEMENT_BYTES) {
                    output.filter(this::keepOnlyChallenge, () -> sendNow(ctx, ChallengeAllocator.SMALL));
                    var unused =
                            ctx.executor().schedule(() -> repeatChallenge(ctx), REPEAT_MILLIS, TimeUnit.MILLISECONDS);
                } else {
                    owner.elicitReply();
                }
                if (System.nanoTime() - attemptNanos > waitNanos) {
                    releaseTimer = ctx.executor().schedule(this::release, waitNanos, TimeUnit.NANOSECONDS);
                    waitNanos = Math.min(2 * waitNanos, MAX_WAIT_NANOS);
                }
            }
            if (path != null && path.active() && owner.addresses.contains(client.getAddress())) {
                // If a challenge is lost, quiche uses the path without ever reporting that the client has moved.
                owner.current = null;
                owner.watch(source);
            }
        }

        private void sendNow(ChannelHandlerContext ctx, ChallengeAllocator allocator) {
            // Netty sends when a batch of reads is complete.
            owner.connection.config().setAllocator(allocator);
            ctx.fireChannelReadComplete();
            owner.connection.config().setAllocator(TightAllocator.INSTANCE);
        }

        /** Remembers the challenge, and rejects the path's other small packets. QUIC treats them as lost. */
        private boolean keepOnlyChallenge(DatagramPacket packet) {
            // The address may be forged. Connections of its real owner have larger buffers, even for small packets.
            if (!packet.recipient().equals(source.sender())
                    || packet.content().capacity() > ChallengeAllocator.SMALL.maxBytes) {
                return true;
            }
            // A long acknowledgement pushes the challenge into the second packet.
            QuicConnectionPathStats path = path();
            if (challenge != null || path == null || path.validationState() < CHALLENGED) {
                return false;
            }
            challenge = ByteBufUtil.getBytes(packet.content());
            return true;
        }

        private void repeatChallenge(ChannelHandlerContext ctx) {
            if (challenge != null && datagrams == 1 && pending.containsKey(source)) {
                // Writing to the channel subjects the copy to the amplification limit.
                var unused = ctx.channel()
                        .writeAndFlush(new DatagramPacket(Unpooled.wrappedBuffer(challenge), source.sender()));
            }
        }

        /**
         * Lets quiche send at full speed to a new port of a validated address. Chromium changes its port when packets
         * are late. A datagram that cannot be decrypted raises the allowance and has no other effect.
         */
        private void creditNewPort(ChannelHandlerContext ctx, DatagramPacket packet) {
            ByteBuf filler = ctx.alloc().directBuffer(NEW_PORT_FILLER_BYTES);
            filler.writeBytes(packet.content(), start, HEADER_BYTES).writeZero(filler.writableBytes());
            ctx.fireChannelRead(packet.replace(filler));
        }

        private @Nullable QuicConnectionPathStats path() {
            QuicConnectionStats stats = owner.connection.collectStats().getNow();
            for (int i = 0; stats != null && i < stats.pathsCount(); i++) {
                QuicConnectionPathStats path =
                        owner.connection.collectPathStats(i).getNow();
                if (path != null && path.peerAddress().equals(client)) {
                    return path;
                }
            }
            return null;
        }

        private void release() {
            byte[] datagram = held;
            held = null;
            releaseTimer = null;
            attemptNanos = System.nanoTime();
            if (datagram != null) {
                redeliver.accept(source.sender(), datagram);
            }
        }

        void end() {
            if (releaseTimer != null) {
                releaseTimer.cancel(false);
            }
            owner.paths.remove(client);
            pending.remove(source);
        }
    }

    /** Controls the size of a challenge through the buffer that Netty offers quiche. */
    private static final class ChallengeAllocator extends AbstractByteBufAllocator {
        /** Revives a failed path. While no path is usable, Netty asks for a buffer that is too small for any packet. */
        static final ChallengeAllocator LARGE =
                new ChallengeAllocator(QuicSocket.SENT_DATAGRAM_BYTES, Integer.MAX_VALUE);

        /** A challenge needs up to 50 bytes, and the smallest acknowledgement (39 bytes) allows two packets of 58. */
        static final ChallengeAllocator SMALL = new ChallengeAllocator(0, 58);

        private final int minBytes;
        private final int maxBytes;

        ChallengeAllocator(int minBytes, int maxBytes) {
            super(true);
            this.minBytes = minBytes;
            this.maxBytes = maxBytes;
        }

        @Override
        protected ByteBuf newDirectBuffer(int capacity, int maxCapacity) {
            int adjusted = Math.min(Math.max(capacity, minBytes), maxBytes);
            return TightAllocator.INSTANCE.directBuffer(Math.min(adjusted, maxCapacity), maxCapacity);
        }

        @Override
        protected ByteBuf newHeapBuffer(int capacity, int maxCapacity) {
            return TightAllocator.INSTANCE.heapBuffer(capacity, maxCapacity);
        }

        @Override
        public boolean isDirectBufferPooled() {
            return TightAllocator.INSTANCE.isDirectBufferPooled();
        }
    }
}
