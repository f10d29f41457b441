package io.scrimplb.proxy.exchange;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.transport.HostSilence;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint's side of an exchange: an HTTP/1.1 connection, an HTTP/2 stream or a responder. It serves only this exchange until that ends.
 *
 * <p>It reports the response and its own faults to the {@link Exchange}. All on the exchange's event loop.
 */
public interface EndpointStream {
    EndpointState endpoint();

    /** Whether the connection served another exchange before. */
    boolean reused();

    /** Whether the endpoint certainly did not process the request. Only HTTP/2 can say so. */
    default boolean untouched() {
        return false;
    }

    /** Whether any byte of a response has arrived. */
    boolean answering();

    /** Asks the kernel whether the endpoint's host is still there. Too costly for every request. */
    HostSilence hostSilence();

    /** Sends the head and the part of the body that is there. */
    void send(OutgoingRequest request);

    /**
     * Sends more of the body.
     *
     * @param part is released by this stream
     * @param last whether the request ends with it, trailer included
     */
    void body(ByteBuf part, boolean last);

    /**
     * Ends the body. Not called if the last part already did.
     *
     * @param trailers trailer lines that were not part of the body, each with its CRLF; may be empty
     */
    void bodyEnd(byte[] trailers);

    void flush();

    /** Whether the socket has taken everything that was sent. */
    boolean isSent();

    /** Number of bytes that wait for the endpoint. */
    long unsentBytes();

    /** Bytes of memory that are taken by what waits for the endpoint, or has come from it and waits. */
    long heldBytes();

    /** The connection to the endpoint if it carries nothing but this stream; else null. */
    default @Nullable Channel ownChannel() {
        return null;
    }

    /** Bytes of the response's body that are still to come through the {@link #ownChannel}, or 0 if that is not known. */
    default long remainingBytes() {
        return 0;
    }

    /** Bytes of heap that count for this stream beyond a socket. */
    default long codecBytes() {
        return 0;
    }

    /** Whether it takes more of the body. If not, the client's body is not read. */
    boolean isWritable();

    /** Starts or stops reading the response. */
    void setReading(boolean on);

    /**
     * Gives the connection back after a complete response.
     *
     * @param reusable whether it may serve another exchange
     */
    void release(boolean reusable);

    /**
     * Reserves the connection for the same client after a complete response.
     *
     * @return null if the protocol does not support this; the connection is then released
     */
    default BoundConnections.@Nullable Connection bind() {
        release(false);
        return null;
    }

    /** The exchange no longer needs it. Stops the request. */
    void abandon();

    /** Removes this handler from the channel and returns the channel, after an upgrade. Only HTTP/1.1 has those. */
    default Channel detach() {
        throw new IllegalStateException("a stream has no channel of its own");
    }
}
