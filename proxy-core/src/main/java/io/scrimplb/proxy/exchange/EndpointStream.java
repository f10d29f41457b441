package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.transport.socket.HostSilence;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint's side of an exchange: an HTTP/1.1 connection, an HTTP/2 stream or a responder. A stream serves one
 * exchange at a time.
 *
 * <p>The stream reports the response and any failure to the {@link Exchange}. All methods run on the exchange's event
 * loop.
 */
public interface EndpointStream {
    EndpointState endpoint();

    /** Whether the connection served another exchange before. */
    boolean reused();

    /** Returns whether the endpoint is known not to have processed the request. Only HTTP/2 can signal this. */
    default boolean untouched() {
        return false;
    }

    /** Whether any byte of a response has arrived. */
    boolean answering();

    /**
     * Asks the kernel whether the endpoint's host is still responding. This is too expensive to call for every request.
     */
    HostSilence hostSilence();

    /** Sends the request head and the part of the body received so far. */
    void send(OutgoingRequest request);

    /**
     * Sends more of the body.
     *
     * @param part the data, which this stream releases
     * @param last whether this part completes the request, including any trailers
     */
    void sendBody(ByteBuf part, boolean last);

    /**
     * Ends the request body. Do not call this if the body was already ended by passing {@code last = true} to {@code
     * body}.
     *
     * @param trailers the trailer lines still to be sent, each ending in CRLF; may be empty
     */
    void endBody(byte[] trailers);

    void flush();

    /** Returns whether all written data has been handed to the socket. */
    boolean isSent();

    /** Returns the number of bytes waiting to be sent to the endpoint. */
    long unsentBytes();

    /** Returns the memory used by buffered data in both directions. */
    long heldBytes();

    /** Estimates the socket buffers that this stream fills while it is stalled, or 0 if it has no socket of its own. */
    default long stalledBytes() {
        return 0;
    }

    /** Returns the heap used by this stream in addition to its socket. */
    default long codecBytes() {
        return 0;
    }

    /**
     * Returns whether the endpoint can accept more of the request body. While it cannot, reading from the client is
     * paused.
     */
    boolean isWritable();

    /** Called at every sweep of the event loop. Must not call the exchange in a way that could end it. */
    default void sweep() {}

    /** Starts or stops reading the response. */
    void setReading(boolean on);

    /** Keeps other clients from the connection once it is released. Only HTTP/1.1 needs this. */
    default void reserveFor(ConnectionSharing request) {}

    /**
     * Releases the connection after a complete response.
     *
     * @param reusable whether the connection may be used for another request
     */
    void release(boolean reusable);

    /**
     * Reserves the endpoint connection for this client's later requests. Call this instead of {@code release}, after a
     * complete response.
     *
     * @return the connection, or null if reserving is unsupported. In that case, the stream is released
     */
    default BoundConnections.@Nullable Connection bind() {
        release(false);
        return null;
    }

    /** Aborts the request because the exchange no longer needs this stream. */
    void abandon();

    /** Removes this handler after a protocol upgrade and returns the channel. Only HTTP/1.1 supports this. */
    default Channel detach() {
        throw new IllegalStateException("a stream has no channel of its own");
    }
}
