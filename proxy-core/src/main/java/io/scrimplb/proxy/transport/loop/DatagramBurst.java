package io.scrimplb.proxy.transport.loop;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.unix.Errors;
import io.netty.channel.unix.SegmentedDatagramPacket;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Sends consecutive datagrams for one recipient with a single system call, by UDP segmentation offload (udp(7)). The
 * kernel splits them again, so the recipient sees no difference.
 *
 * <p>Only datagrams that arrived together are collected, and the first of them is sent at once, so none waits for a
 * later one to arrive. Confined to the event loop.
 */
public final class DatagramBurst {
    /** Learns about datagrams that were accepted but could not be sent. Called in a later task of the event loop. */
    public interface Losses {
        /** @param cause the kernel's error, or null if the socket was full */
        void dropped(int datagrams, @Nullable Throwable cause);
    }

    /** The largest datagram that fits into an Ethernet frame. Linux does not fragment the segments of a burst. */
    private static final int MAX_SEGMENT_BYTES = 1_472;

    /** Linux accepts 64 segments, which together must fit into one UDP datagram of 65,507 bytes. */
    private static final int MAX_SEGMENTS = 65_507 / MAX_SEGMENT_BYTES;

    /** The error codes with which Linux rejects segmentation offload: EIO, EINVAL and EMSGSIZE. */
    private static final Set<Integer> SEGMENTS_REFUSED = Set.of(5, 22, 90);

    private static final AttributeKey<Boolean> SENDS_SINGLY = AttributeKey.valueOf(DatagramBurst.class, "singly");

    private ByteBuf collected = Unpooled.EMPTY_BUFFER;
    private boolean reading;
    private @Nullable Channel socket;
    private @Nullable InetSocketAddress recipient;
    private @Nullable Losses losses;
    private int segmentBytes;
    private int segments;

    DatagramBurst() {}

    /** Returns whether a write failed because the network card or the route does not allow segmentation offload. */
    public static boolean isRefusal(@Nullable Throwable failure) {
        return failure instanceof Errors.NativeIoException refused && SEGMENTS_REFUSED.contains(-refused.expectedErr());
    }

    /** Like {@link DatagramIo#send}, but a datagram of a burst is copied, and sent when the current read ends. */
    public boolean send(Channel from, ByteBuf datagram, @Nullable InetSocketAddress to, Losses owner)
            throws IOException {
        if (!SendBuffer.isSent(from)) {
            // An earlier burst is waiting for room in the socket. Nothing is queued behind it, or overtakes it.
            return false;
        }
        int length = datagram.readableBytes();
        boolean continues = from == socket && owner == losses && Objects.equals(to, recipient);
        if (!continues || length == 0 || length > MAX_SEGMENT_BYTES || !canSegment(from)) {
            flush();
            if (reading) {
                socket = from;
                recipient = to;
                losses = owner;
            }
            return SendBuffer.isSent(from) && DatagramIo.send(from, datagram, to);
        }
        if (segments > 0 && length > segmentBytes) {
            flush();
            return send(from, datagram, to, owner);
        }
        if (collected.capacity() == 0) {
            collected = UnpooledByteBufAllocator.DEFAULT.directBuffer(MAX_SEGMENTS * MAX_SEGMENT_BYTES);
        }
        collected.writeBytes(datagram, datagram.readerIndex(), length);
        if (++segments == 1) {
            segmentBytes = length;
        }
        // Only the last segment may be shorter than the others.
        if (length < segmentBytes || segments == MAX_SEGMENTS) {
            flush();
        }
        return true;
    }

    private static boolean canSegment(Channel socket) {
        return socket instanceof EpollDatagramChannel
                && EpollDatagramChannel.isSegmentedDatagramPacketSupported()
                && !socket.hasAttr(SENDS_SINGLY);
    }

    /** Sends the collected datagrams. Call this before a socket is closed. */
    public void flush() {
        Channel from = socket;
        if (from == null || segments == 0) {
            return;
        }
        try {
            if (segments == 1 || !sendTogether(from)) {
                sendSingly(from);
            }
        } finally {
            segments = 0;
            collected.clear();
        }
    }

    /** Returns false if the kernel wants the datagrams one by one. */
    private boolean sendTogether(Channel from) {
        InetSocketAddress to = recipient == null ? (InetSocketAddress) from.remoteAddress() : recipient;
        ChannelFuture sent =
                from.writeAndFlush(new SegmentedDatagramPacket(collected.retainedSlice(), segmentBytes, to));
        if (!sent.isDone()) {
            // The socket is full, so Netty keeps the buffer until there is room.
            collected.release();
            collected = Unpooled.EMPTY_BUFFER;
        } else if (isRefusal(sent.cause())) {
            from.attr(SENDS_SINGLY).set(true);
            return false;
        } else if (!sent.isSuccess()) {
            report(from, segments, sent.cause());
        }
        return true;
    }

    private void sendSingly(Channel from) {
        while (collected.isReadable()) {
            ByteBuf datagram = collected.readSlice(Math.min(segmentBytes, collected.readableBytes()));
            try {
                if (!DatagramIo.send(from, datagram, recipient)) {
                    report(from, 1, null);
                }
            } catch (IOException e) {
                report(from, 1, e);
            }
        }
    }

    /** Reports later, because the owner may react by sending or by closing a socket. */
    private void report(Channel from, int datagrams, @Nullable Throwable cause) {
        Losses owner = Objects.requireNonNull(losses);
        from.eventLoop().execute(() -> owner.dropped(datagrams, cause));
    }

    void beginRead() {
        reading = true;
    }

    void endRead() {
        reading = false;
        flush();
        socket = null;
        losses = null;
    }

    /** Releases the buffer. Call this after the event loop has stopped. */
    void close() {
        collected.release();
    }
}
