package io.scrimplb.proxy.h2;

import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;

/**
 * Limits work that a peer causes without a use for it. There are two budgets, one for resets and one for useless frames. Both
 * refill with time and with useful work. A peer that exceeds one gets ENHANCE_YOUR_CALM and loses its connection. Not
 * thread-safe.
 */
final class AbuseGuard {
    /**
     * Resets at once, by the peer (rapid reset, CVE-2023-44487) or by this side when the peer provokes it (MadeYouReset,
     * CVE-2025-8671). A browser that leaves a page cancels a few dozen requests. Each stream that ends normally pays for
     * another reset, so a client may cancel every other request.
     */
    static final int RESETS = 200;

    /** Further resets a second. An attack sends thousands. */
    static final int RESETS_PER_SECOND = 100;

    /**
     * A client may cancel a stream of this age without charge, as it does at a deadline. The limit of open streams bounds the
     * rate: 128 streams in 250 ms are 512 a second.
     */
    static final long PATIENT_NANOS = 250_000_000L;

    /** Useless frames at once: the floods of CVE-2019-9511 to 9518 and similar. */
    static final int USELESS_FRAMES = 1000;

    /** Further useless frames a second. */
    static final int USELESS_FRAMES_PER_SECOND = 100;

    /** A SETTINGS frame counts as this many, because it is answered and may change the window of every stream. */
    static final int SETTINGS_COST = 10;

    /**
     * Bytes sent that pay for one useless frame. A peer that sends a WINDOW_UPDATE for every byte exceeds its budget. One that
     * sends them every 256 bytes, for the stream and the connection, does not.
     */
    static final int BYTES_A_FRAME = 128;

    /**
     * Useless frames that each head and each part of a body pays for, however small it is. Peers answer with a WINDOW_UPDATE of
     * the stream and of the connection. gRPC libraries add a PING to measure the round trip, browsers a priority.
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
     * Counts a frame if it is useless.
     *
     * @param size of the payload in bytes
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
                // Requests are normal; resets have a budget of their own.
            }
            case Http2FrameTypes.SETTINGS -> useless(SETTINGS_COST, nowNanos);
            default -> useless(1, nowNanos);
        }
    }

    /** A stream was reset after it began, or was refused. */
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

    /** A stream ended normally. */
    void served() {
        resets = Math.min(RESETS, resets + 1);
    }

    /** A head or a part of a body goes to the peer. Tiny windows make more frames of it, but not more parts. */
    void forwarded() {
        frames = Math.min(USELESS_FRAMES, frames + FRAMES_A_PART);
    }

    /** Data was sent, which the peer answers with WINDOW_UPDATE frames. */
    void sent(int bytes) {
        frames = Math.min(USELESS_FRAMES, frames + (double) bytes / BYTES_A_FRAME);
    }

    private static Http2Exception calm(String why) {
        return Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "%s", why);
    }
}
