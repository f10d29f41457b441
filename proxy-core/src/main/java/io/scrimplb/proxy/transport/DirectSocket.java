package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes to and closes sockets directly, bypassing Netty's write queue. This is allowed only while the queue is empty
 * and no handler modifies the bytes. It avoids Netty's bookkeeping, and the buffer can be reused as soon as the call
 * returns.
 */
public final class DirectSocket {
    private static final Logger log = LoggerFactory.getLogger(DirectSocket.class);

    private DirectSocket() {}

    /**
     * Returns whether the channel is active and its write queue is empty, so that a direct write cannot overtake
     * earlier data.
     */
    static boolean canWrite(EpollSocketChannel channel) {
        ChannelOutboundBuffer queue = channel.unsafe().outboundBuffer();
        return queue != null && queue.isEmpty() && queue.totalPendingWriteBytes() == 0 && channel.isActive();
    }

    /**
     * Writes as many bytes as the socket accepts now. The buffer must be contiguous. A failure is ignored, because the next
     * normal write will report it.
     */
    static void write(EpollSocketChannel channel, ByteBuf bytes) {
        try {
            bytes.skipBytes(((Socket) channel.fd())
                    .sendAddress(bytes.memoryAddress(), bytes.readerIndex(), bytes.writerIndex()));
        } catch (IOException e) {
            log.debug("could not write to {}: {}", channel, e.getMessage());
        }
    }

    /**
     * Closes a channel that has no TLS and no unsent data. Must be called on the channel's event loop.
     *
     * <p>Closing the file descriptor before the channel makes Netty skip two unnecessary system calls. One reads
     * SO_LINGER. The other removes the descriptor from epoll, which the kernel does on close anyway.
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
