package io.scrimplb.proxy.h2;

import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;

/**
 * Limits the wasted work that a peer can cause. It keeps one budget for stream resets and another for useless frames,
 * both of which are replenished over time and by useful work. If a peer exceeds either budget, its connection is closed
 * with ENHANCE_YOUR_CALM. Not thread-safe.
 */
final class AbuseGuard {
    /**
     * The allowed burst of stream resets that the peer provokes (MadeYouReset, CVE-2025-8671). Each successful stream
     * earns the peer one more. For the resets that a client sends, see {@link Cancellations}.
     */
    static final int RESETS = 200;

    /**
     * The sustained rate of stream resets that a peer is allowed. It is far below the thousands per second seen in an
     * attack.
     */
    static final int RESETS_PER_SECOND = 100;

    /** Allowed burst of useless frames. This limits floods such as CVE-2019-9511 to 9518. */
    static final int USELESS_FRAMES = 1000;

    /** Refill rate of the useless-frame budget. */
    static final int USELESS_FRAMES_PER_SECOND = 100;

    /**
     * A SETTINGS frame counts as ten frames, because it needs an acknowledgement and may resize every stream's window.
     */
    static final int SETTINGS_COST = 10;

    /**
     * The peer may send one more control frame for every 128 bytes that we send. That is plenty for the WINDOW_UPDATE
     * frames of a normal download.
     */
    static final int BYTES_PER_FRAME = 128;

    /**
     * Each time we send headers or body data, the peer may answer with four control frames. A typical answer is two
     * WINDOW_UPDATE frames (stream and connection), plus a gRPC PING or a browser's priority frame.
     */
    static final int FRAMES_PER_PART = 4;

    private static final long SECOND_NANOS = 1_000_000_000L;

    private double resets = RESETS;
    private double frames = USELESS_FRAMES;
    private long resetsFilledNanos;
    private long framesFilledNanos;

    AbuseGuard(long nowNanos) {
        resetsFilledNanos = nowNanos;
        framesFilledNanos = nowNanos;
    }

    /**
     * Counts a frame against the peer's budget if it does no useful work, such as an empty DATA frame.
     *
     * @param size the payload size in bytes
     */
    void countFrame(int size, byte type, int flags, long nowNanos) throws Http2Exception {
        switch (type) {
            case Http2FrameTypes.DATA -> {
                // A frame with nothing but padding counts as empty.
                boolean empty = size == 0 || (flags & Http2Flags.PADDED) != 0 && size <= 256;
                if (empty && (flags & Http2Flags.END_STREAM) == 0) {
                    countUseless(1, nowNanos);
                }
            }
            case Http2FrameTypes.HEADERS, Http2FrameTypes.RST_STREAM -> {
                // Do not count these frames. HEADERS frames do useful work, and Cancellations limits the resets of
                // open streams. A reset of a closed stream is ignored and gets no answer.
            }
            case Http2FrameTypes.SETTINGS -> countUseless(SETTINGS_COST, nowNanos);
            default -> countUseless(1, nowNanos);
        }
    }

    /** Counts a stream reset against the peer, and throws a connection error if there have been too many. */
    void reset(long nowNanos) throws Http2Exception {
        resets = Math.min(RESETS, resets + (nowNanos - resetsFilledNanos) * (double) RESETS_PER_SECOND / SECOND_NANOS);
        resetsFilledNanos = nowNanos;
        resets -= 1;
        if (resets < 0) {
            throw enhanceYourCalm("too many streams were reset");
        }
    }

    /** Counts useless frames. */
    void countUseless(int count, long nowNanos) throws Http2Exception {
        frames = Math.min(
                USELESS_FRAMES,
                frames + (nowNanos - framesFilledNanos) * (double) USELESS_FRAMES_PER_SECOND / SECOND_NANOS);
        framesFilledNanos = nowNanos;
        frames -= count;
        if (frames < 0) {
            throw enhanceYourCalm("too many useless frames");
        }
    }

    /** Allows the peer one more stream reset, because one of its streams has completed normally. */
    void served() {
        resets = Math.min(RESETS, resets + 1);
    }

    /**
     * Allows the peer a few more control frames, such as PING, in return for useful traffic. Call this once per
     * forwarded header block or body buffer. Do not call it per DATA frame, or an attacker could raise the limit with
     * many tiny frames.
     */
    void forwarded() {
        frames = Math.min(USELESS_FRAMES, frames + FRAMES_PER_PART);
    }

    /**
     * Grants the peer more control frames after we have sent data. The more data the peer receives, the more
     * WINDOW_UPDATE frames it needs.
     */
    void sent(int bytes) {
        frames = Math.min(USELESS_FRAMES, frames + (double) bytes / BYTES_PER_FRAME);
    }

    private static Http2Exception enhanceYourCalm(String why) {
        return Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "%s", why);
    }
}
