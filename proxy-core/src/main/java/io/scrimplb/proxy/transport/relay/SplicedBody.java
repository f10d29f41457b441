package io.scrimplb.proxy.transport.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryLedger;
import io.scrimplb.proxy.transport.loop.ReceiveBuffer;
import io.scrimplb.proxy.transport.socket.DirectSocket;
import io.scrimplb.proxy.transport.socket.KernelPipes;
import java.io.IOException;

/**
 * The result of splicing part of a large body, which moves the data between two sockets inside the kernel. No data
 * stays in the kernel pipe afterwards. Whatever the target socket does not accept immediately is read into an ordinary
 * buffer.
 *
 * @param sent the number of bytes that the target accepted
 * @param rest the bytes that the target did not accept; may be empty. The caller must forward and release this buffer
 */
public record SplicedBody(int sent, ByteBuf rest) {

    /**
     * The minimum remaining body size for splicing. For less data, copying is cheaper than opening and closing a pipe.
     */
    private static final int MIN_BYTES = 128 * 1024;

    /** Maximum number of bytes spliced per call, so that other connections are not starved. */
    private static final int TURN_BYTES = 512 * 1024;

    /**
     * Number of bytes to splice at a time. Whatever a slow client does not accept must be buffered, so the size matches
     * the normal write buffer limit.
     */
    private static final int PIECE_BYTES = MemoryLedger.WATER_MARK.high();

    /**
     * The number of bytes spliced at a time once the client has shown that it keeps up. Larger pieces save system
     * calls, but are not used while memory is scarce.
     */
    private static final int LARGE_PIECE_BYTES = 128 * 1024;

    private static final SplicedBody NOTHING = new SplicedBody(0, Unpooled.EMPTY_BUFFER);

    /**
     * Returns whether it is worth switching from ordinary reads to splicing. The last read must have filled the buffer,
     * which suggests that more data is waiting, and enough of the body must remain.
     */
    public static boolean pays(int readBytes, long remainingBytes) {
        return readBytes >= ReceiveBuffer.BYTES && remainingBytes >= MIN_BYTES;
    }

    /**
     * Splices available body data between two epoll sockets, bypassing all handlers. Does nothing for other channels or
     * if the target has queued writes.
     *
     * <p>The last byte is left for an ordinary read, which detects stray data after the body.
     *
     * @param remaining the number of body bytes still expected
     */
    public static SplicedBody move(Loop loop, Channel from, Channel to, long remaining) throws IOException {
        if (!(from instanceof EpollSocketChannel source
                && to instanceof EpollSocketChannel target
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
     * Fills the pipe from the source and returns the number of bytes read. Returns 0 on an error, because an exception
     * would lose the count of bytes already spliced. The next ordinary read will detect the error.
     */
    private static int fill(KernelPipes.Pipe pipe, EpollSocketChannel source, int most) {
        try {
            return pipe.fillFrom(source.fd(), most);
        } catch (IOException e) {
            return 0;
        }
    }
}
