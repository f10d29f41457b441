package io.scrimplb.proxy.transport.socket;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.channels.NotYetConnectedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs socket writes and closes without going through Netty's write queue. This saves overhead, and lets the caller
 * reuse a buffer as soon as the write returns. Use this class only if the queue is empty and no handler modifies
 * outgoing data.
 */
public final class DirectSocket {
    private static final Logger log = LoggerFactory.getLogger(DirectSocket.class);

    private DirectSocket() {}

    /**
     * Returns whether the channel is active and its write queue is empty, so that a direct write cannot overtake
     * earlier data.
     */
    public static boolean canWrite(EpollSocketChannel channel) {
        ChannelOutboundBuffer queue = channel.unsafe().outboundBuffer();
        return queue != null && queue.isEmpty() && queue.totalPendingWriteBytes() == 0 && channel.isActive();
    }

    /**
     * Writes as many bytes as the socket accepts now. The buffer must be contiguous. A failure is ignored, because the next
     * normal write will report it.
     */
    public static void write(EpollSocketChannel channel, ByteBuf bytes) {
        try {
            bytes.skipBytes(((Socket) channel.fd())
                    .sendAddress(bytes.memoryAddress(), bytes.readerIndex(), bytes.writerIndex()));
        } catch (IOException e) {
            log.debug("could not write to {}: {}", channel, e.getMessage());
        }
    }

    /**
     * Ends the output of a plaintext channel that has no unsent data, and to which nothing more will be written. Netty's
     * own method creates an exception with a stack trace each time. A failure is ignored, because reading reports it.
     */
    public static void endOutput(EpollSocketChannel channel) {
        try {
            ((Socket) channel.fd()).shutdown(false, true);
        } catch (IOException | NotYetConnectedException e) {
            log.debug("could not end the output of {}: {}", channel, e.getMessage());
        }
    }

    /**
     * Closes a plaintext channel that has no unsent data. Must be called on the channel's event loop.
     *
     * <p>The file descriptor is closed first, which saves two system calls. Netty then neither queries SO_LINGER nor
     * unregisters the descriptor from epoll.
     */
    public static void close(Channel channel) {
        if (channel instanceof EpollSocketChannel epoll) {
            try {
                epoll.fd().close();
            } catch (IOException e) {
                log.debug("a socket was closed with an error: {}", e.getMessage());
            }
        }
        channel.close();
    }
}
