package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import java.io.IOException;

/**
 * The result of splicing part of a large body from one socket to another inside the kernel. Unlike {@link
 * SplicedDirection}, no pipe is retained. Data that the target does not accept immediately is read into a buffer, so
 * slow clients are handled in the normal way.
 *
 * @param sent the number of bytes that the target accepted
 * @param rest the following bytes, possibly none, which the caller must forward and release
 */
public record SplicedBody(int sent, ByteBuf rest) {

    /**
     * A body is spliced only if at least this many bytes remain. For less data, opening and closing a pipe costs more
     * than copying.
     */
    private static final int LEAST_BYTES = 128 * 1024;

    /** Bytes that one call may move before other channels of the loop get their turn. */
    private static final int TURN_BYTES = 512 * 1024;

    /**
     * Number of bytes spliced at a time. If a slow client does not accept them all, the rest must be buffered. This
     * size ensures that splicing buffers no more than ordinary reads would.
     */
    private static final int PIECE_BYTES = EventLoops.WATER_MARK.high();

    /**
     * The number of bytes spliced at a time once the client has shown that it keeps up. Larger pieces save system
     * calls, but are not used while memory is scarce.
     */
    private static final int LARGE_PIECE_BYTES = 128 * 1024;

    private static final SplicedBody NOTHING = new SplicedBody(0, Unpooled.EMPTY_BUFFER);

    /**
     * Returns whether splicing is worthwhile after a read of the given size. A short read means that the source has no
     * more data for now.
     */
    public static boolean pays(int readBytes, long remainingBytes) {
        return readBytes >= ReceiveBuffer.BYTES && remainingBytes >= LEAST_BYTES;
    }

    /**
     * Splices the data currently available from the source. Nothing is moved unless both channels are epoll sockets and
     * the target's write queue is empty. Neither channel may have a handler that modifies the bytes.
     *
     * <p>The body's last byte is left for an ordinary read. That read reveals any extra bytes after the body, which
     * could otherwise be mistaken for the next response.
     *
     * @param remaining the number of body bytes still expected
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

    /**
     * Fills the pipe from the source, and returns the number of bytes read. On an error it returns 0, so that the
     * caller can still report what it has already moved. The next ordinary read detects the failure.
     */
    private static int fill(KernelPipes.Pipe pipe, EpollSocketChannel source, int most) {
        try {
            return pipe.fillFrom(source.fd(), most);
        } catch (IOException e) {
            return 0;
        }
    }
}
