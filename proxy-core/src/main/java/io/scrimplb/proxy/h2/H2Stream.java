package io.scrimplb.proxy.h2;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Exception;

/** The events that an {@link H2Connection} delivers to its streams. */
interface H2Stream {
    /**
     * Handles a DATA frame.
     *
     * @return the number of bytes consumed, including padding. The flow-control window is credited with this amount
     */
    int data(ByteBuf data, int padding, boolean endsStream) throws Http2Exception;

    /** Called when this stream's data has been added to the connection's output. */
    void written(int bytes);

    /** Called after the connection has flushed, so that a blocked stream can resume writing. */
    void resume();

    /**
     * Flushes the connection to which this stream forwards its data. For a client's stream that is the endpoint
     * connection, and for an endpoint's stream it is the client connection.
     */
    void flushOther();

    /** Called when the stream has been closed by both sides or reset. */
    void closed();
}
