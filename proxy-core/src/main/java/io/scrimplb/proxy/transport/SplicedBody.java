package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import java.io.IOException;

/**
 * A part of a large body that the kernel has moved from one socket to another, without a copy in this process. Unlike {@link
 * SplicedDirection}, this keeps no pipe: what the target does not take at once is read into a buffer. So a slow client is treated as usual.
 *
 * @param sent bytes that the target has taken
 * @param rest follows them, and has to be forwarded; may be empty; the caller releases it
 */
public record SplicedBody(int sent, ByteBuf rest) {

    /** Less is cheaper to copy, because the pipe has to be opened and closed. */
    private static final int LEAST_BYTES = 128 * 1024;

    /** Bytes that one call may move before other channels of the loop get their turn. */
    private static final int TURN_BYTES = 512 * 1024;

    /** The most that is left for a slow client. It could hold as much after ordinary reads. */
    private static final int PIECE_BYTES = EventLoops.WATER_MARK.high();

    /** The same while memory is not scarce, and after the client has taken a whole piece. It saves most of the system calls. */
    private static final int LARGE_PIECE_BYTES = 128 * 1024;

    private static final SplicedBody NOTHING = new SplicedBody(0, Unpooled.EMPTY_BUFFER);

    /** Whether to try it, after a read of so many bytes. After a short read, the source has no more at the moment. */
    public static boolean pays(int readBytes, long remainingBytes) {
        return readBytes >= ReceiveBuffer.BYTES && remainingBytes >= LEAST_BYTES;
    }

    /**
     * Moves what the source has now. Moves nothing unless both channels are sockets of epoll, and the target has sent all that was written to
     * it. No handler of either channel may change the bytes.
     *
     * @param remaining bytes of the body that are still to come. The last one stays for an ordinary read, which also shows whether the source
     *     has sent too many. Otherwise they would become the response to the next request
     */
    public static SplicedBody move(Loop loop, Channel from, Channel to, long remaining) throws IOException {
        if (!(from instanceof EpollSocketChannel source
                && to instanceof EpollSocketChannel target
                && !ReceiveWindow.isNarrow(source)
                && DirectSocket.canWrite(target))) {
            return NOTHING;
        }
        KernelPipes.Pipe pipe = loop.pipes().make();
        if (pipe == null) {
            return NOTHING;
        }
        try {
            int limit = (int) Math.min(remaining - 1, TURN_BYTES);
            int taken = 0;
            while (taken < limit && pipe.queued() == 0) {
                int piece = taken == 0 || loop.memory().isScarce() ? PIECE_BYTES : LARGE_PIECE_BYTES;
                int filled = fill(pipe, source, Math.min(limit - taken, piece));
                if (filled == 0) {
                    break;
                }
                taken += filled;
                pipe.offerTo(target.fd());
            }
            return new SplicedBody(taken - pipe.queued(), pipe.read(to.alloc()));
        } finally {
            pipe.close();
        }
    }

    /** A failure counts as no data, so that the bytes before it are reported. The next ordinary read finds the end of the input. */
    private static int fill(KernelPipes.Pipe pipe, EpollSocketChannel source, int most) {
        try {
            return pipe.fillFrom(source.fd(), most);
        } catch (IOException e) {
            return 0;
        }
    }
}
