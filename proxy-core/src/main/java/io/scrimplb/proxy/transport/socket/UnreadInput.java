package io.scrimplb.proxy.transport.socket;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import jdk.net.ExtendedSocketOptions;

/**
 * Looks for input that has arrived on an endpoint connection but that the event loop has not read yet. A connection
 * with unread input must not be reused, because those bytes would be mistaken for the response to the next request.
 * Each event loop has one instance, which only its thread uses.
 */
public final class UnreadInput {
    /** Size of the read buffer. It fits the largest TLS record, because only complete records can be decrypted. */
    private static final int BYTES = 18 * 1024 + 5;

    private final ByteBuffer found = ByteBuffer.allocateDirect(BYTES);

    /** A channel that is not a socket and buffers its own unread input. */
    public interface Source {
        /** The equivalent of {@link UnreadInput#isAbsent} for this channel. */
        boolean hasNoUnreadInput();
    }

    public UnreadInput() {}

    /**
     * Returns whether a connection is open and has no unread input. A socket is tested with one non-blocking read. Any
     * bytes read are passed to the channel's handlers before this method returns.
     */
    public boolean isAbsent(Channel channel) {
        if (channel instanceof Source source) {
            return source.hasNoUnreadInput();
        }
        int length = read(channel);
        if (length > 0) {
            ByteBuf bytes = channel.alloc().directBuffer(length);
            channel.pipeline()
                    .fireChannelRead(bytes.writeBytes(found.position(0).limit(length)))
                    .fireChannelReadComplete();
        }
        return length == 0;
    }

    /**
     * Sends a TCP ACK immediately, prompting the server to send any bytes delayed by Nagle's algorithm (RFC 9293,
     * 3.7.4). {@link #isAbsent} can then detect stray bytes after a response, before we mistake them for the next
     * response.
     *
     * @return false on failure; the connection must then not be reused
     */
    public static boolean solicit(Channel channel) {
        if (channel instanceof EpollDomainSocketChannel || channel instanceof NioDomainSocketChannel) {
            // A Unix socket never holds data back.
            return true;
        }
        try {
            if (channel instanceof EpollSocketChannel) {
                return channel.config().setOption(EpollChannelOption.TCP_QUICKACK, true);
            }
            return channel instanceof NioSocketChannel
                    && channel.config().setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_QUICKACK), true);
        } catch (ChannelException justClosed) {
            return false;
        }
    }

    /** Returns the number of bytes that were read into {@link #found}, or -1 if the connection has ended. */
    private int read(Channel channel) {
        found.clear();
        try {
            if (channel instanceof UnixChannel unix) {
                return ((Socket) unix.fd()).recv(found, 0, BYTES);
            }
            return ((ReadableByteChannel)
                            ((AbstractNioChannel) channel).unsafe().ch())
                    .read(found);
        } catch (IOException reset) {
            return -1;
        }
    }
}
