package io.scrimplb.proxy.h2;

import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;

/**
 * The receive window of one stream. It grows while the other side of the exchange takes data as fast as it comes, so that a
 * fast transfer seldom has to wait for a WINDOW_UPDATE. It shrinks while data has to wait, so that a stalled transfer holds
 * little memory. The memory for all growing windows is limited per event loop. Not thread-safe.
 */
final class WideningWindow {
    /** What an endpoint may send before the client reads any of it: one frame of the default size. */
    static final int ENDPOINT_BYTES = 16 * 1024;

    /** Enough for 40 Mbit/s at 50 ms. Smaller windows get memory first, and that of an endpoint does not shrink below it. */
    static final int USUAL_BYTES = 256 * 1024;

    /**
     * What may come in advance while nothing waits: as much as Linux lets a TCP connection send by default. Enough for 640
     * Mbit/s at 50 ms.
     */
    static final int MAX_BYTES = 4 * 1024 * 1024;

    private final H2Connection<?> connection;
    private final Http2Stream stream;
    private final boolean client;
    private final int firstBytes;
    private int givenBytes;
    private boolean closed;

    /** @param client whether a client sends the data. Its connection's window then grows and shrinks by the same amount. */
    WideningWindow(H2Connection<?> connection, Http2Stream stream, boolean client) {
        this.connection = connection;
        this.stream = stream;
        this.client = client;
        this.firstBytes = client ? H2Limits.STREAM_WINDOW_BYTES : ENDPOINT_BYTES;
    }

    /**
     * Data came. The window grows or shrinks by the same amount, so it doubles each time it is used up.
     *
     * @param shrinks whether the window is too large, as when earlier data still waits for the other side
     * @param rest number of bytes that are still to come, or more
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

    /** Returns the borrowed memory. No more data is wanted. */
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
