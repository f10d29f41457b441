package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.cache.StoredBody;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.http.EncodedHead;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Gives a responder access to Netty's buffers and to the request's event loop. Every {@code Responder.Call} that the
 * proxy creates can be cast to this interface. The two are separate to keep Netty types out of the API for programs
 * that embed the proxy.
 *
 * <p>{@link #eventLoop} and {@link #socketApi} may be called from any thread. The other methods follow the threading
 * rules of {@link Responder.Call}.
 */
public interface LoopCall extends Responder.Call {
    /**
     * Returns the request's event loop, on which the responder can run timers and open channels. Even on this loop,
     * timer and channel callbacks must use this {@code LoopCall} only through {@link #execute}.
     */
    EventLoop eventLoop();

    /** Returns the socket API that channels on the {@link #eventLoop} must use. */
    SocketApi socketApi();

    /** Starts a streamed response with a head that has been encoded in advance. */
    void sendHead(EncodedHead head);

    /** Returns the proxy's store, in which the responder may keep what it sends often. */
    ObjectStore store();

    /** Returns whether the proxy would compress a suitable response to this request. */
    default boolean mayCompress() {
        return false;
    }

    /**
     * Sends a whole response from the {@link #store}. A compressed copy of the body is used, and kept with it, if the
     * response is to be compressed. The rest of the request body is discarded.
     */
    void sendStored(EncodedHead head, StoredBody body);

    /**
     * Discards the rest of the request body without parsing it, so that it cannot disturb the response. The response
     * head must have been sent. If the body was incomplete at that time, an HTTP/1.x connection closes after the response.
     */
    void discardRequestBody();

    /** Like {@link #write(ByteBuffer)}, but takes ownership of the buffer instead of copying it. */
    void write(ByteBuf data);

    /**
     * Returns whether {@link #writeFile} can be used for the response that has begun. That requires a body of known
     * length, which reaches a socket without being encrypted, framed or transformed.
     */
    default boolean mayWriteFile() {
        return false;
    }

    /**
     * Lets the kernel send the next part of the body from a file, without copying it. The event loop makes the system
     * calls, so the part must have just been loaded into the page cache. It must not include the body's last byte.
     *
     * @param done receives the number of bytes sent, which is less than {@code length} if the client was slow or is
     *     gone. It runs even if the call has closed. Until then, the file must stay open and nothing else may be written
     */
    default void writeFile(FileChannel file, long position, int length, IntConsumer done) {
        throw new UnsupportedOperationException();
    }

    /**
     * Reports how many bytes the responder holds in direct buffers. Heap memory has a separate, larger budget, so
     * report it with {@link #holdMemory} instead.
     */
    void holdBuffers(long bytes);

    @Override
    default void sendHead(int status, List<HttpHeader> headers, long contentLength) {
        sendHead(new EncodedHead(status, headers, contentLength));
    }
}
