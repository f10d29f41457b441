package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Writes control frames and messages to one connection, queueing messages until it is open. All queues and buffers are
 * bounded, and JGroups retransmits dropped messages. Methods must be called on the event loop unless stated otherwise.
 */
final class ConnectionWriter {
    /** Limits for messages that wait until the connection is open. */
    private static final int MAX_WAITING = 256;

    private static final int MAX_WAITING_BYTES = 2 * 1024 * 1024;

    /**
     * A message that is waiting for the connection to open.
     *
     * @param to the intended recipient, or null for any member
     */
    record Waiting(@Nullable UUID to, byte[] message) {}

    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private int waitingBytes;

    /** Sends a control frame, even if the channel is not writable. Failures are reported through the pipeline. */
    void send(Channel channel, ControlMessage message) {
        channel.writeAndFlush(frame(channel, message), channel.voidPromise());
    }

    /** Sends a control frame and then closes the connection. */
    void sendLast(Channel channel, ControlMessage message) {
        channel.writeAndFlush(frame(channel, message)).addListener(ChannelFutureListener.CLOSE);
    }

    /** Sends raw bytes in a control frame, then closes the connection. May be called on any thread. */
    void sendLast(Channel channel, byte[] content) {
        channel.writeAndFlush(Frames.encode(channel.alloc(), Frames.CONTROL, content, 0, content.length))
                .addListener(ChannelFutureListener.CLOSE);
    }

    private ByteBuf frame(Channel channel, ControlMessage message) {
        byte[] bytes = ControlCodec.encode(message);
        return Frames.encode(channel.alloc(), Frames.CONTROL, bytes, 0, bytes.length);
    }

    /** Sends a message, or drops it and returns false if the peer is not reading. May be called on any thread. */
    boolean send(Channel channel, byte[] message, int offset, int length) {
        if (!channel.isWritable()) {
            return false;
        }
        channel.writeAndFlush(Frames.encode(channel.alloc(), Frames.MESSAGE, message, offset, length));
        return true;
    }

    /**
     * Queues a message until the connection is open.
     *
     * @param to the intended recipient, or null for any member
     * @return false if the queue is full and the message was dropped
     */
    boolean sendWhenOpen(@Nullable UUID to, byte[] message) {
        if (waiting.size() >= MAX_WAITING || waitingBytes + message.length > MAX_WAITING_BYTES) {
            return false;
        }
        waiting.add(new Waiting(to, message));
        waitingBytes += message.length;
        return true;
    }

    /**
     * Sends the queued messages in order, now that the connection to {@code member} is open. An unexpected member may
     * have answered, so messages for anyone else are dropped.
     */
    void sendWaiting(Channel channel, UUID member) {
        waitingBytes = 0;
        for (Waiting next = waiting.poll(); next != null; next = waiting.poll()) {
            if (next.to() == null || next.to().equals(member)) {
                send(channel, next.message(), 0, next.message().length);
            }
        }
    }

    /**
     * If several messages have piled up while waiting for the connection to open, returns the newest. Otherwise returns
     * null.
     */
    @Nullable
    Waiting lastOfSeveral() {
        return waiting.size() > 1 ? waiting.peekLast() : null;
    }

    /** Drops the waiting messages. */
    void dropWaiting() {
        waitingBytes = 0;
        waiting.clear();
    }
}
