package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Writes control frames and messages to one connection. Keeps messages until the connection is open. Everything that is
 * kept or buffered is bounded; JGroups repeats what is dropped. On the event loop, unless a method says otherwise.
 */
final class ConnectionWriter {
    /** Limits for messages that wait until the connection is open. */
    private static final int MAX_WAITING = 256;

    private static final int MAX_WAITING_BYTES = 2 * 1024 * 1024;

    /** Heap that Netty takes for a frame that is not sent yet, bytes. Much more than a short frame itself. */
    static final int FRAME_OVERHEAD_BYTES = 256;

    /**
     * A message that waits until the connection is open.
     *
     * @param to the only member that may get it; null for whoever answers
     */
    record Waiting(@Nullable UUID to, byte[] message) {}

    private final SendBudget budget;
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private int waitingBytes;

    /** Bytes of messages that wait, or that are written and not sent yet. */
    private final AtomicInteger unsentBytes = new AtomicInteger();

    private volatile long bigMessageNanos;
    private volatile long writtenNanos = System.nanoTime();

    /**
     * @param budget shared by all connections
     */
    ConnectionWriter(SendBudget budget) {
        this.budget = budget;
    }

    /** Sends a control frame, even if the other side does not read. If it fails, the channel reports the error. */
    void send(Channel channel, ControlMessage message) {
        channel.writeAndFlush(frame(channel, message), channel.voidPromise());
    }

    /** Sends a control frame and then closes the connection. */
    void sendLast(Channel channel, ControlMessage message) {
        channel.writeAndFlush(frame(channel, message)).addListener(ChannelFutureListener.CLOSE);
    }

    /** The same for content that is no {@link ControlMessage}. Any thread. */
    void sendLast(Channel channel, byte[] content) {
        channel.writeAndFlush(Frames.encode(channel.alloc(), Frames.CONTROL, content, 0, content.length))
                .addListener(ChannelFutureListener.CLOSE);
    }

    private ByteBuf frame(Channel channel, ControlMessage message) {
        byte[] bytes = ControlCodec.encode(message);
        return Frames.encode(channel.alloc(), Frames.CONTROL, bytes, 0, bytes.length);
    }

    /** Sends a frame. Returns false and drops it if the other side does not read. Any thread. */
    boolean send(Channel channel, byte kind, byte[] message, int offset, int length) {
        int bytes = FRAME_OVERHEAD_BYTES + Frames.HEADER_BYTES + length;
        if (!channel.isWritable() || !budget.enter(unsentBytes, bytes)) {
            return false;
        }
        writtenNanos = System.nanoTime();
        if (length > BlackHoleDetector.SMALL_BYTES) {
            bigMessageNanos = System.nanoTime();
        }
        channel.writeAndFlush(Frames.encode(channel.alloc(), kind, message, offset, length))
                .addListener(done -> budget.leave(unsentBytes, bytes));
        return true;
    }

    /** Time of the last frame other than a control frame, by {@link System#nanoTime}. Any thread. */
    long writtenNanos() {
        return writtenNanos;
    }

    /**
     * Time of the last message that needs a big packet, by {@link System#nanoTime}; 0 if there was none. Any thread.
     */
    long bigMessageNanos() {
        return bigMessageNanos;
    }

    /**
     * Keeps a message until the connection is open. Returns false and drops it if too many wait.
     *
     * @param to the only member that may get it; null for whoever answers
     */
    boolean sendWhenOpen(@Nullable UUID to, byte[] message) {
        if (waiting.size() >= MAX_WAITING
                || waitingBytes + message.length > MAX_WAITING_BYTES
                || !budget.enter(unsentBytes, message.length)) {
            return false;
        }
        waiting.add(new Waiting(to, message));
        waitingBytes += message.length;
        return true;
    }

    /** The connection is open: sends the waiting messages that are for this member, in order, and drops the others. */
    void sendWaiting(Channel channel, UUID member) {
        releaseWaitingBytes();
        for (Waiting next = waiting.poll(); next != null; next = waiting.poll()) {
            if (next.to() == null || next.to().equals(member)) {
                send(channel, Frames.MESSAGE, next.message(), 0, next.message().length);
            }
        }
    }

    /** The newest message that waits; null unless several wait. */
    @Nullable
    Waiting lastOfSeveral() {
        return waiting.size() > 1 ? waiting.peekLast() : null;
    }

    /** Drops the waiting messages. */
    void dropWaiting() {
        releaseWaitingBytes();
        waiting.clear();
    }

    private void releaseWaitingBytes() {
        budget.leave(unsentBytes, waitingBytes);
        waitingBytes = 0;
    }
}
