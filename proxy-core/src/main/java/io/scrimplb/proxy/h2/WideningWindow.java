package io.scrimplb.proxy.h2;

import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;

/**
 * The adaptive receive window of one stream. It grows while data is consumed as fast as it arrives, so a fast transfer
 * rarely waits for a WINDOW_UPDATE. It shrinks while data is buffered, so a stalled transfer holds little memory. The
 * total growth of all windows is limited per event loop. Not thread-safe.
 */
final class WideningWindow {
    /** Initial window for a response from an endpoint: one frame of the default size. */
    static final int ENDPOINT_BYTES = 16 * 1024;

    /**
     * The boundary between small and large windows, enough for 40 Mbit/s at a 50 ms round trip. When memory is short,
     * only small windows may grow. Once the window for an endpoint's response has reached this size, it never shrinks
     * below it.
     */
    static final int USUAL_BYTES = 256 * 1024;

    /** Maximum window size. It matches Linux's default TCP send limit and supports 640 Mbit/s at a 50 ms round trip. */
    static final int MAX_BYTES = 4 * 1024 * 1024;

    private final H2Connection<?> connection;
    private final Http2Stream stream;
    private final boolean client;
    private final int firstBytes;
    private int givenBytes;
    private boolean closed;

    /**
     * Creates the flow-control window for data received on a stream.
     *
     * @param client whether the data comes from a client rather than an endpoint. For a client, the connection-level
     *     window grows and shrinks along with this one
     */
    WideningWindow(H2Connection<?> connection, Http2Stream stream, boolean client) {
        this.connection = connection;
        this.stream = stream;
        this.client = client;
        this.firstBytes = client ? H2Limits.STREAM_WINDOW_BYTES : ENDPOINT_BYTES;
    }

    /**
     * Adjusts the window size after data has arrived. The size changes by at most {@code bytes}, so it can double in
     * the time it takes to receive one full window.
     *
     * @param shrinks true to shrink the window instead of growing it, for example because earlier data is still
     *     buffered
     * @param rest an upper bound on the number of bytes still expected
     */
    void received(int bytes, boolean shrinks, long rest) {
        int size = firstBytes + givenBytes;
        if (closed || connection.codec().closed()) {
            return;
        }
        if (shrinks) {
            int back = Math.min(bytes, size - (client ? firstBytes : USUAL_BYTES));
            if (back > 0) {
                connection.h2().takeBack(back);
                change(-back);
            }
        } else if (rest > size && size < MAX_BYTES) {
            boolean extra = size >= USUAL_BYTES;
            int most = extra ? MAX_BYTES : USUAL_BYTES;
            change(connection.h2().lend(Math.min(bytes, most - size), extra));
        }
    }

    private void change(int bytes) {
        if (bytes == 0) {
            return;
        }
        givenBytes += bytes;
        try {
            connection.codec().receiving().incrementWindowSize(stream, bytes);
            changeConnection(bytes);
        } catch (Http2Exception e) {
            connection.codec().failed(e);
        }
    }

    private void changeConnection(int bytes) throws Http2Exception {
        if (client) {
            H2Codec codec = connection.codec();
            codec.receiving().incrementWindowSize(codec.connection().connectionStream(), bytes);
        }
    }

    /** Releases the memory that was reserved for enlarging this window. Call this when no more data is expected. */
    void close() {
        if (closed) {
            return;
        }
        closed = true;
        connection.h2().takeBack(givenBytes);
        if (givenBytes > 0 && !connection.codec().closed()) {
            try {
                changeConnection(-givenBytes);
            } catch (Http2Exception e) {
                connection.codec().failed(e);
            }
        }
    }
}
