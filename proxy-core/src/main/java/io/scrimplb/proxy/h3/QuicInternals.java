package io.scrimplb.proxy.h3;

import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicStreamChannel;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;

/** What Netty 4.2.21 knows about a QUIC stream but does not offer. To be called on the stream's event loop. */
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

    /** @throws LinkageError if this version of Netty has other internals */
    static void check() {}

    /**
     * Whether the client wants no response any more (STOP_SENDING). Netty tells that only to the next write, which a request that waits for
     * its application may never make.
     */
    static boolean isCancelled(QuicStreamChannel stream) {
        try {
            return stream.parent().isActive() && (long) CAPACITY.invokeExact(stream.parent(), stream.streamId()) < DONE;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    /** Whether the codec has read only a part of a frame. It would take the end of the stream there for that of a whole request. */
    static boolean isInsideFrame(QuicStreamChannel stream) {
        ChannelHandler codec = stream.pipeline().get(CODEC);
        return codec != null && (long) FRAME_TYPE.get(codec) >= 0;
    }

    /**
     * Frees a stream whose directions have both ended or were reset. A plain close would send FIN after a reset, so that half a response
     * could pass for a whole one. It would also keep the stream for as long as the connection lasts, unless the client ends its part.
     */
    static void forget(QuicStreamChannel stream) {
        FIN_SENT.set(stream, true);
        INPUT_RESET.set(stream, true);
        var unused = stream.close();
    }
}
