package io.scrimplb.proxy.h2;

import io.netty.channel.Channel;
import io.scrimplb.proxy.routing.Snapshot.Deadlines;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.StallTimer;

/** Detects timeouts on a client's HTTP/2 connection. Times are {@link System#nanoTime()} values. */
final class ConnectionDeadlines {
    private long readNanos;
    private long frameNanos;
    private long frames;

    /** Whether the previous read ended in the middle of a frame. */
    private boolean inFrame;

    private long idleNanos;
    private final StallTimer unsent = new StallTimer();

    void begin(long nowNanos) {
        readNanos = nowNanos;
        frameNanos = nowNanos;
        idleNanos = nowNanos;
    }

    /** Records that bytes were received. */
    void read(long nowNanos) {
        readNanos = nowNanos;
    }

    /** Restarts the read timeouts after the proxy itself paused reading. */
    void resumed(long nowNanos) {
        readNanos = nowNanos;
        frameNanos = nowNanos;
    }

    /**
     * Gives each frame its own timeout, which a client cannot extend by sending one byte at a time. Once the client's
     * SETTINGS frame has arrived, call this after every read.
     */
    void readCompleted(H2Codec codec, long nowNanos) {
        if (!inFrame || codec.frames() != frames) {
            frames = codec.frames();
            frameNanos = nowNanos;
        }
        inFrame = codec.inFrame();
    }

    /** Restarts the idle timeout when a stream ends. */
    void restartIdleTimeout(long nowNanos) {
        idleNanos = nowNanos;
    }

    /** Returns whether the idle timeout has expired. Only requests count as activity. */
    boolean idle(long nowNanos, Deadlines deadlines) {
        return idleNanos(nowNanos) > deadlines.clientIdle();
    }

    /** Time since the last stream ended. */
    long idleNanos(long nowNanos) {
        return nowNanos - idleNanos;
    }

    /**
     * Returns whether the client is too slow to finish a frame. The idle timeout applies to DATA frames, and the header
     * timeout to all others.
     *
     * @param settingsReceived whether the client's first SETTINGS frame has arrived
     */
    boolean slow(H2Codec codec, boolean settingsReceived, long nowNanos, Deadlines deadlines) {
        if (!codec.inFrame() && settingsReceived) {
            return false;
        }
        return settingsReceived && codec.inData()
                ? nowNanos - readNanos > deadlines.clientIdle()
                : nowNanos - frameNanos > deadlines.clientHeader();
    }

    /** Returns whether the client has sent nothing for half of the idle timeout. */
    boolean isSilent(long nowNanos, Deadlines deadlines) {
        return nowNanos - readNanos > deadlines.clientIdle() / 2;
    }

    /** Returns the time since the client stopped reading from its socket. Any progress restarts the measurement. */
    long unreadNanos(Channel channel, long nowNanos) {
        if (channel.isWritable()) {
            unsent.restart(nowNanos);
        }
        return unsent.measureStall(LingeringClose.pendingMark(channel), nowNanos);
    }
}
