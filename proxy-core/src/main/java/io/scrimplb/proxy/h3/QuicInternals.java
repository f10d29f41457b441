package io.scrimplb.proxy.h3;

import io.netty.channel.ChannelHandler;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.ChannelInputShutdownReadComplete;
import io.netty.channel.unix.Buffer;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicConnectionStats;
import io.netty.handler.codec.quic.QuicStreamChannel;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;

/** Accesses QUIC stream state that Netty 4.2.21 does not expose. Methods must be called on the stream's event loop. */
final class QuicInternals {
    /** The result of {@link #resetsReceived} if the counter cannot be read. */
    static final long UNKNOWN = -1;

    private static final String PACKAGE = "io.netty.handler.codec.quic.";

    private static final MethodHandle CAPACITY;
    private static final VarHandle NATIVE_CONNECTION;
    private static final VarHandle ADDRESS;
    private static final MethodHandle FINISHED;
    private static final VarHandle READABLE;
    private static final VarHandle FIN_RECEIVED;
    private static final VarHandle INPUT_SHUTDOWN;
    private static final VarHandle FIN_SENT;
    private static final VarHandle INPUT_RESET;
    private static final Class<? extends ChannelHandler> CODEC;
    private static final VarHandle FRAME_TYPE;
    private static final long FREED = -1;
    private static final long DONE = -1;

    // The positions of three counters in quiche's Connection structure, on both x86-64 and aarch64. After an upgrade of
    // Netty, take them from the disassembly of quiche_conn_stats in both native libraries.
    private static final int SENT_BYTES_OFFSET = 0x1ff0;
    private static final int RECEIVED_BYTES_OFFSET = 0x1ff8;
    private static final int RESETS_RECEIVED_OFFSET = 0x2020;

    static {
        try {
            Class<?> connection = Class.forName(PACKAGE + "QuicheQuicChannel");
            Class<?> stream = Class.forName(PACKAGE + "QuicheQuicStreamChannel");
            MethodHandles.Lookup lookup = MethodHandles.privateLookupIn(stream, MethodHandles.lookup());
            CAPACITY = lookup.findVirtual(connection, "streamCapacity", MethodType.methodType(long.class, long.class))
                    .asType(MethodType.methodType(long.class, QuicChannel.class, long.class));
            Class<?> quiche = Class.forName(PACKAGE + "Quiche");
            Class<?> nativeConnection = Class.forName(PACKAGE + "QuicheQuicConnection");
            NATIVE_CONNECTION = MethodHandles.privateLookupIn(connection, MethodHandles.lookup())
                    .findVarHandle(connection, "connection", nativeConnection);
            ADDRESS = MethodHandles.privateLookupIn(nativeConnection, MethodHandles.lookup())
                    .findVarHandle(nativeConnection, "connection", long.class);
            MethodType finished = MethodType.methodType(boolean.class, long.class, long.class);
            FINISHED = lookup.findStatic(quiche, "quiche_conn_stream_finished", finished);
            READABLE = lookup.findVarHandle(stream, "readable", boolean.class);
            FIN_RECEIVED = lookup.findVarHandle(stream, "finReceived", boolean.class);
            INPUT_SHUTDOWN = lookup.findVarHandle(stream, "inputShutdown", boolean.class);
            FIN_SENT = lookup.findVarHandle(stream, "finSent", boolean.class);
            INPUT_RESET = lookup.findVarHandle(stream, "inputReset", boolean.class);
            CODEC = Class.forName("io.netty.handler.codec.http3.Http3FrameCodec")
                    .asSubclass(ChannelHandler.class);
            FRAME_TYPE = MethodHandles.privateLookupIn(CODEC, MethodHandles.lookup())
                    .findVarHandle(CODEC, "type", long.class);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of Netty is not supported", e);
        }
    }

    private QuicInternals() {}

    /**
     * Forces this class to initialize, which verifies that Netty's internals are accessible.
     *
     * @throws LinkageError if this version of Netty has incompatible internals
     */
    static void check() {}

    /**
     * Returns whether the client has cancelled the response with STOP_SENDING. Netty would not tell us until we write,
     * and a slow application may give us nothing to write.
     */
    static boolean isCancelled(QuicStreamChannel stream) {
        try {
            return stream.parent().isActive() && (long) CAPACITY.invokeExact(stream.parent(), stream.streamId()) < DONE;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Returns whether a stream's input has ended in a way that quiche never reports. Either the FIN first arrived with a
     * retransmission of data that had already been read, or the client reset the stream after its FIN had arrived. In
     * the second case, data may be missing.
     */
    static boolean hasEndedSilently(QuicStreamChannel stream) {
        // Netty will report the end or the reset of a stream that is still readable.
        return stream.isActive() && !stream.isInputShutdown() && !(boolean) READABLE.get(stream) && isFinished(stream);
    }

    /** Ends a stream's input as if quiche had reported the FIN. */
    static void deliverMissedFin(QuicStreamChannel stream) {
        FIN_RECEIVED.set(stream, true);
        INPUT_SHUTDOWN.set(stream, true);
        stream.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        stream.pipeline().fireUserEventTriggered(ChannelInputShutdownReadComplete.INSTANCE);
    }

    /** Returns whether a stream's input has been read to its end or has been reset. */
    static boolean isFinished(QuicStreamChannel stream) {
        long address = addressOf(stream.parent());
        try {
            return address != FREED && (boolean) FINISHED.invokeExact(address, stream.streamId());
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Returns the number of RESET_STREAM frames that a connection has received, or {@link #UNKNOWN}. Netty omits this
     * counter from its statistics, so we read it from quiche's memory. The value is trusted only if two neighbouring
     * counters match those that Netty does report.
     */
    static long resetsReceived(QuicChannel connection) {
        QuicConnectionStats stats = connection.collectStats().getNow();
        long address = addressOf(connection);
        // The native methods of Buffer are in the epoll library.
        if (stats == null || address == FREED || !Epoll.isAvailable()) {
            return UNKNOWN;
        }
        ByteBuffer memory = Buffer.wrapMemoryAddressWithNativeOrder(address, RESETS_RECEIVED_OFFSET + Long.BYTES);
        boolean layoutMatches = memory.getLong(SENT_BYTES_OFFSET) == stats.sentBytes()
                && memory.getLong(RECEIVED_BYTES_OFFSET) == stats.recvBytes();
        return layoutMatches ? memory.getLong(RESETS_RECEIVED_OFFSET) : UNKNOWN;
    }

    private static long addressOf(QuicChannel connection) {
        Object nativeConnection = NATIVE_CONNECTION.get(connection);
        return nativeConnection == null ? FREED : (long) ADDRESS.get(nativeConnection);
    }

    /**
     * Returns whether Netty's codec is in the middle of a frame. If the stream ends there, the request is truncated,
     * but the codec would report it as complete.
     */
    static boolean isInsideFrame(QuicStreamChannel stream) {
        ChannelHandler codec = stream.pipeline().get(CODEC);
        return codec != null && (long) FRAME_TYPE.get(codec) >= 0;
    }

    /**
     * Releases a stream after both directions have ended or been reset.
     *
     * <p>We first set Netty's private flags to mark both directions as finished. Without them, {@code close()} can send
     * a FIN that makes an aborted response look complete. Netty may also keep the stream in memory while waiting for
     * the client.
     */
    static void forget(QuicStreamChannel stream) {
        FIN_SENT.set(stream, true);
        INPUT_RESET.set(stream, true);
        var unused = stream.close();
    }
}
