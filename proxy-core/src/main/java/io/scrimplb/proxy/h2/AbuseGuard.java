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
     * The number of stream resets that a peer may cause in a burst. It covers resets that the peer sends (Rapid Reset,
     * CVE-2023-44487) and resets that it provokes (MadeYouReset, CVE-2025-8671).
     *
     * <p>The limit leaves room for a browser, which cancels a few dozen requests when it leaves a page. Each stream
     * that completes normally adds one reset back to the budget.
     */
    static final int RESETS = 200;

    /** Refill rate of the reset budget. An attack sends thousands of resets per second. */
    static final int RESETS_PER_SECOND = 100;

    /**
     * A peer may cancel a stream without penalty once the stream is this old, for example on a timeout. This does not
     * enable a flood: with 128 concurrent streams, a peer can cancel at most 512 such streams per second.
     */
    static final long PATIENT_NANOS = 250_000_000L;

    /** Allowed burst of useless frames. This limits floods such as CVE-2019-9511 to 9518. */
    static final int USELESS_FRAMES = 1000;

    /** Refill rate of the useless-frame budget. */
    static final int USELESS_FRAMES_PER_SECOND = 100;

    /**
     * One SETTINGS frame counts as this many useless frames. It is expensive to process, because it must be
     * acknowledged and may change every stream's window.
     */
    static final int SETTINGS_COST = 10;

    /**
     * The peer is allowed one more control frame each time we send it this many bytes. This leaves room for the
     * WINDOW_UPDATE frames of a normal download, but stops a peer that sends one for every byte.
     */
    static final int BYTES_A_FRAME = 128;

    /**
     * The peer is allowed this many more control frames each time we send it a message head or a piece of a body. Peers
     * typically respond with one WINDOW_UPDATE for the stream and another for the connection. gRPC libraries add a PING
     * to measure the round trip, and browsers add a priority frame.
     */
    static final int FRAMES_A_PART = 4;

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
    void frame(int size, byte type, int flags, long nowNanos) throws Http2Exception {
        switch (type) {
            case Http2FrameTypes.DATA -> {
                // A frame with nothing but padding counts as empty.
                boolean empty = size == 0 || (flags & Http2Flags.PADDED) != 0 && size <= 256;
                if (empty && (flags & Http2Flags.END_STREAM) == 0) {
                    useless(1, nowNanos);
                }
            }
            case Http2FrameTypes.HEADERS, Http2FrameTypes.RST_STREAM -> {
                // Do not count these frames. HEADERS frames do useful work, and stream resets have a separate budget.
            }
            case Http2FrameTypes.SETTINGS -> useless(SETTINGS_COST, nowNanos);
            default -> useless(1, nowNanos);
        }
    }

    /** Counts a stream reset against the peer, and throws a connection error if there have been too many. */
    void reset(long nowNanos) throws Http2Exception {
        resets = Math.min(RESETS, resets + (nowNanos - resetsFilledNanos) * (double) RESETS_PER_SECOND / SECOND_NANOS);
        resetsFilledNanos = nowNanos;
        resets -= 1;
        if (resets < 0) {
            throw calm("too many streams were reset");
        }
    }

    /** Counts useless frames. */
    void useless(int count, long nowNanos) throws Http2Exception {
        frames = Math.min(
                USELESS_FRAMES,
                frames + (nowNanos - framesFilledNanos) * (double) USELESS_FRAMES_PER_SECOND / SECOND_NANOS);
        framesFilledNanos = nowNanos;
        frames -= count;
        if (frames < 0) {
            throw calm("too many useless frames");
        }
    }

    /** Allows the peer one more stream reset, because one of its streams has completed normally. */
    void served() {
        resets = Math.min(RESETS, resets + 1);
    }

    /**
     * Allows the peer a few more control frames, with which it can react to a message head or piece of body that we
     * have sent. The allowance is per piece and not per DATA frame, because a peer could multiply the frames by
     * advertising a tiny flow-control window.
     */
    void forwarded() {
        frames = Math.min(USELESS_FRAMES, frames + FRAMES_A_PART);
    }

    /**
     * Allows the peer more control frames in proportion to the bytes that we have sent, because it needs to answer them
     * with WINDOW_UPDATE frames.
     */
    void sent(int bytes) {
        frames = Math.min(USELESS_FRAMES, frames + (double) bytes / BYTES_A_FRAME);
    }

    private static Http2Exception calm(String why) {
        return Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "%s", why);
    }
}
