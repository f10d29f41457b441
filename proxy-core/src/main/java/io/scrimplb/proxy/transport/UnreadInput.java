package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import jdk.net.ExtendedSocketOptions;

/**
 * Looks for input that has arrived on a connection, but that the event loop has not read yet. A connection must have none when it gets
 * another request, because these bytes would be taken for the response. Each event loop has one instance, which only its thread uses.
 */
public final class UnreadInput {
    /** Room for the largest TLS record, so that a TLS handler can decrypt what was found. */
    private static final int BYTES = 18 * 1024 + 5;

    private final ByteBuffer found = ByteBuffer.allocateDirect(BYTES);

    /** A channel that is not a socket, and keeps its unread input itself. */
    public interface Source {
        /** Does for this channel what {@link UnreadInput#isAbsent} does for a socket. */
        boolean hasNoUnreadInput();

        /** Whether so much is unread that the sender may be waiting with more. */
        boolean mayBlockSender();
    }

    UnreadInput() {}

    /**
     * Returns whether a connection is open and has no unread input. For a socket, this costs one system call, which does not block. Bytes
     * that it finds are passed to the channel's handlers before the method returns.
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
     * Makes the peer send the input that it holds back. A server without {@code TCP_NODELAY} keeps a small write until its previous one is
     * acknowledged (RFC 9293, 3.7.4), and Linux delays that acknowledgement until the next request. The bytes would then always arrive just
     * too late for {@link #isAbsent}. Costs a system call and a packet.
     *
     * @return false if that is impossible, as for a tunnel or on other systems. The connection must then not be reused
     */
    public static boolean solicit(Channel channel) {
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
