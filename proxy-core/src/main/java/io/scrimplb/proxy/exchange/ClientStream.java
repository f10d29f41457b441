package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Error;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.relay.ByteRelay;
import java.net.InetAddress;
import java.nio.channels.FileChannel;
import java.util.Objects;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The client side of an exchange: an HTTP/1.1 connection, or an HTTP/2 or HTTP/3 stream. Writes may be buffered until
 * {@link #flush}. All methods run on the exchange's event loop.
 */
public interface ClientStream {
    ListenerHandle listener();

    ClientPeer peer();

    /**
     * Returns an object that stands for the sender of a request, for comparison with {@code equals}. That is its
     * connection, because unrelated clients can share an address. A trusted proxy carries many clients on any of its
     * connections, so for them it is the forwarded address.
     */
    default Object origin(@Nullable InetAddress forwardedClient) {
        // Each connection has its own array, and arrays are compared by identity.
        return Objects.requireNonNullElse(forwardedClient, peer().address());
    }

    /** Returns the object that is charged for this stream's memory, normally its connection. */
    Sweepable holder();

    ByteBufAllocator alloc();

    /** Returns whether the client can accept more data. While it cannot, reading from the endpoint is paused. */
    boolean isWritable();

    /**
     * Returns a value that changes whenever buffered bytes are sent to the client. Compare two results to find out
     * whether the client is still reading; the value has no other meaning.
     */
    long pendingMark();

    /**
     * Signals that the exchange can accept more of the request body. The stream passes any buffered bytes to {@link
     * Exchange#forwardBody}.
     */
    void advance();

    /** Returns how much longer the request must wait before it is filtered and forwarded. Zero or less means not at all. */
    default long startDelayNanos() {
        return 0;
    }

    /** Returns the endpoint connections reserved for this client connection, or null if there are none. */
    default @Nullable BoundConnections bound() {
        return null;
    }

    /**
     * Takes over an endpoint connection on which the client has logged in. Schemes such as NTLM authenticate a whole
     * connection, so no other user may reuse it.
     *
     * <p>For an HTTP/1.1 client, the connection is reserved for that client's later requests. For other clients it is
     * closed, because one HTTP/2 or HTTP/3 connection may carry the requests of several users.
     */
    default void bind(BoundConnections.Connection connection, @Nullable InetAddress forwardedClient) {
        connection.close();
    }

    /** Asks an HTTP/2 or HTTP/3 client to use a new connection for further requests. */
    default void refuseNewStreams() {}

    /** Returns the client channel if body bytes are written to it unmodified, otherwise null. */
    default @Nullable Channel plainChannel() {
        return null;
    }

    /** Returns whether an endpoint's RST_STREAM should be forwarded to the client through {@link #reset}. */
    default boolean takesReset() {
        return false;
    }

    /** Aborts the response, with an error code if the protocol supports one. Called after the exchange has ended. */
    default void reset(Http2Error code) {
        cut(false);
    }

    /**
     * Sets how long the client may stop reading the upcoming response. The stream and its connection take this into
     * account in their timeouts.
     */
    default void allowPause(PauseAllowance allowance) {}

    /** Sends an interim response (1xx) other than 101. Only called for clients that understand them. */
    void sendInterim(ResponseHead head);

    /**
     * Sends the head of the final response.
     *
     * @param body the response body. This method sets its output framing to suit the client
     * @param mayPersist whether the connection may stay open for another request
     */
    void sendHead(ResponseHead head, RequestFacts facts, MessageBody body, boolean mayPersist);

    /**
     * Returns whether the client takes any 2xx status to mean "upgrade accepted", as with WebSocket over HTTP/2. If so,
     * never forward an ordinary 2xx response. Only {@link #upgraded} may report success.
     */
    default boolean mustUpgrade() {
        return false;
    }

    /**
     * Sends part of the body, in the framing chosen by {@link #sendHead}.
     *
     * @param part the data, which this stream releases
     * @param last whether this part completes the response, including any trailers
     */
    void sendBody(ByteBuf part, boolean last);

    /** Returns whether {@link #sendFile} is supported. */
    default boolean maySendFile() {
        return false;
    }

    /** Sends part of a body of known length from a file. See {@link LoopCall#writeFile}. */
    default void sendFile(FileChannel file, long position, int length, IntConsumer done) {
        throw new UnsupportedOperationException();
    }

    /**
     * Ends the response. {@link #exchangeEnded} follows.
     *
     * @param trailers trailer lines that were not part of the body, each with its CRLF; may be empty
     */
    void endResponse(byte[] trailers);

    /**
     * Sends a response generated by the proxy.
     *
     * @param mayPersist see {@link #sendHead}
     */
    void reply(LocalReply reply, RequestFacts facts, boolean mayPersist);

    void flush();

    /**
     * Called when the endpoint has switched protocols. The upgraded session takes ownership of both connections.
     *
     * @param afterHead the bytes following the endpoint's 101 response, which the caller releases
     * @param idleNanos the idle timeout of the upgraded connection
     */
    void upgraded(
            ResponseHead head, ByteRelay.Events upgrade, EndpointStream endpoint, ByteBuf afterHead, long idleNanos);

    /** Detaches this stream from its finished exchange. The stream must not call the exchange again. */
    void forgetExchange();

    /**
     * Called when the response is complete.
     *
     * @param requestRead whether the whole request has been read
     */
    void exchangeEnded(boolean requestRead);

    /**
     * Aborts the response so that the client cannot mistake it for a complete response.
     *
     * @param clientStalls whether the client has stopped reading
     */
    void cut(boolean clientStalls);

    /** Returns the total bytes received for the current and all previous requests. */
    long bytesIn();

    /**
     * Returns how much of {@link #bytesIn} belongs to earlier requests on the same HTTP/1.1 connection. Always 0 for
     * HTTP/2 and HTTP/3, where each request has its own stream.
     */
    default long bytesInBeforeHead() {
        return 0;
    }

    long bytesOut();

    /** Returns the part of {@link #bytesOut} that has left the write buffer. */
    long bytesTaken();

    /**
     * Returns {@link #bytesTaken} without the bytes that are known to wait in the kernel. The kernel accepts data in
     * large steps, between which a slow reader looks like one that has paused. May cost a system call.
     */
    default long bytesTransmitted() {
        return bytesTaken();
    }

    /**
     * Adds to the count of bytes received from the client. After an HTTP/1.1 upgrade (such as to WebSocket), data no
     * longer passes through this object, so it must be reported here.
     */
    default void countIn(int bytes) {}

    /** Counts bytes sent through an upgraded connection or written directly to the {@link #plainChannel}. */
    default void countOut(int bytes) {}
}
