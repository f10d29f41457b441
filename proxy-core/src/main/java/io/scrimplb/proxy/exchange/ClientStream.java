package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Error;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.MessageBody;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.transport.ByteRelay;
import io.scrimplb.proxy.transport.RequestPacer;
import io.scrimplb.proxy.transport.Sweepable;
import org.jspecify.annotations.Nullable;

/**
 * The client's side of an exchange: an HTTP/1.1 connection or a stream of HTTP/2 or HTTP/3, which brings the request and takes the response.
 * Written bytes may wait until {@link #flush}. All on the exchange's event loop.
 */
public interface ClientStream {
    ListenerHandle listener();

    ClientPeer peer();

    /** Returns the object that reports this stream's memory to the budget. That is normally the stream's connection. */
    Sweepable holder();

    ByteBufAllocator alloc();

    /** Whether the client takes more. If not, the endpoint's response is not read. */
    boolean isWritable();

    /** A number that changes when waiting bytes were sent to the client. Its value has no meaning. */
    long pendingMark();

    /** The exchange takes more of the request's body. Calls {@link Exchange#forwardBody} with the bytes that wait. */
    void advance();

    /** Connections to endpoints that serve only this client's connection; null if there are none. */
    default @Nullable BoundConnections bound() {
        return null;
    }

    /**
     * Keeps a connection to an endpoint for this client. HTTP/2 closes it, since a proxy may send the requests of several people on
     * one connection.
     */
    default void bind(BoundConnections.Connection connection) {
        connection.close();
    }

    /** The pacer for the next request; null if the client's requests always start at once. */
    default @Nullable RequestPacer pacer() {
        return null;
    }

    /** Asks the client to send further requests on another connection, if this one carries several at a time. */
    default void refuseNewStreams() {}

    /** The connection, if the bytes of a body go into it as they are; else null. */
    default @Nullable Channel plainChannel() {
        return null;
    }

    /** Whether the client should get an endpoint's RST_STREAM as it is, by {@link #reset}. */
    default boolean takesReset() {
        return false;
    }

    /** Breaks the response off, with an error code if the protocol has them. The exchange has ended. */
    default void reset(Http2Error code) {
        cut(false);
    }

    /** Sends an interim response (1xx) other than 101. Only called for clients that understand them. */
    void interim(ResponseHead head);

    /**
     * Sends the head of the final response.
     *
     * @param body is set up to read the endpoint's body and to convert it to what this client understands
     * @param mayPersist whether the exchange allows another request on the connection
     */
    void responseHead(ResponseHead head, RequestFacts facts, MessageBody body, boolean mayPersist);

    /** Whether the client would take a 2xx response for a successful upgrade, so that only {@link #upgraded} may report success. */
    default boolean mustUpgrade() {
        return false;
    }

    /**
     * Sends a part of the body, as {@link #responseHead} has set it up.
     *
     * @param part is released by this stream
     * @param last whether the response ends with it, trailer included
     */
    void responseBody(ByteBuf part, boolean last);

    /**
     * Ends the response. {@link #exchangeEnded} follows.
     *
     * @param trailers trailer lines that were not part of the body, each with its CRLF; may be empty
     */
    void responseEnd(byte[] trailers);

    /**
     * Sends a response of the proxy itself.
     *
     * @param mayPersist as for {@link #responseHead}
     */
    void reply(LocalReply reply, RequestFacts facts, boolean mayPersist);

    void flush();

    /**
     * The endpoint switched to another protocol. Both connections now belong to the upgraded connection.
     *
     * @param afterHead bytes after the endpoint's 101 response; the caller releases them
     * @param idleNanos how long the upgraded connection may be idle
     */
    void upgraded(
            ResponseHead head, ByteRelay.Events upgrade, EndpointStream endpoint, ByteBuf afterHead, long idleNanos);

    /** The exchange has ended and must not be called any more. */
    void forgetExchange();

    /**
     * The response is complete.
     *
     * @param requestRead whether the whole request has been read
     */
    void exchangeEnded(boolean requestRead);

    /**
     * Breaks off a response so that the client notices that it is incomplete.
     *
     * @param clientStalls whether the client has stopped reading
     */
    void cut(boolean clientStalls);

    /** Bytes received for the current request and earlier ones. */
    long bytesIn();

    /** {@link #bytesIn} at the start of the current request. It is 0 if the stream carries only one request. */
    default long bytesInBeforeHead() {
        return 0;
    }

    long bytesOut();

    /** The part of {@link #bytesOut} that does not wait for the client any more. */
    long bytesTaken();

    /** Counts bytes received through an upgraded connection. Only HTTP/1.1 needs this, because its upgrades bypass the stream. */
    default void countIn(int bytes) {}

    /** Counts bytes sent through an upgraded connection, or past this stream into its {@link #plainChannel}. */
    default void countOut(int bytes) {}
}
