package io.scrimplb.proxy.h3;

import io.netty.channel.ChannelHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.ChannelInputShutdownReadComplete;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicStreamChannel;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;

/** Accesses QUIC stream state that Netty 4.2.21 does not expose. Methods must be called on the stream's event loop. */
final class QuicInternals {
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
     * Ends a stream's input if quiche has received the FIN without reporting it. That happens when the FIN first
     * arrives with a retransmission of data that has already been read.
     *
     * <p>A reset that follows lost data can look the same. Call this only if a truncated body would be noticed.
     */
    static void deliverMissedFin(QuicStreamChannel stream) {
        // Netty will report the end or the reset of a stream that is still readable.
        if (stream.isActive() && !stream.isInputShutdown() && !(boolean) READABLE.get(stream) && isFinished(stream)) {
            FIN_RECEIVED.set(stream, true);
            INPUT_SHUTDOWN.set(stream, true);
            stream.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
            stream.pipeline().fireUserEventTriggered(ChannelInputShutdownReadComplete.INSTANCE);
        }
    }

    private static boolean isFinished(QuicStreamChannel stream) {
        Object connection = NATIVE_CONNECTION.get(stream.parent());
        long address = connection == null ? FREED : (long) ADDRESS.get(connection);
        try {
            return address != FREED && (boolean) FINISHED.invokeExact(address, stream.streamId());
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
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
