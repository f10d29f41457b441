package io.scrimplb.proxy.h3;

import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicStreamChannel;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;

/**
 * Accesses QUIC stream state that Netty 4.2.22 does not expose. Each method works around the bug that it describes.
 * Methods must be called on the stream's event loop.
 */
final class QuicInternals {
    private static final String PACKAGE = "io.netty.handler.codec.quic.";

    private static final MethodHandle CAPACITY;
    private static final VarHandle FIN_SENT;
    private static final VarHandle INPUT_RESET;
    private static final Class<? extends ChannelHandler> CODEC;
    private static final VarHandle FRAME_TYPE;
    private static final long DONE = -1;

    static {
        try {
            Class<?> connection = Class.forName(PACKAGE + "QuicheQuicChannel");
            Class<?> stream = Class.forName(PACKAGE + "QuicheQuicStreamChannel");
            MethodHandles.Lookup lookup = MethodHandles.privateLookupIn(stream, MethodHandles.lookup());
            CAPACITY = lookup.findVirtual(connection, "streamCapacity", MethodType.methodType(long.class, long.class))
                    .asType(MethodType.methodType(long.class, QuicChannel.class, long.class));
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
