package io.scrimplb.proxy.h2;

import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The streams of one connection. */
final class H2Streams<S extends H2Stream> {
    private final Http2Connection connection;
    private final Http2Connection.PropertyKey key;
    private final List<S> touched = new ArrayList<>();
    private boolean anyBlocked;

    H2Streams(Http2Connection connection) {
        this.connection = connection;
        this.key = connection.newKey();
    }

    /** Attaches the proxy's stream object to the corresponding Netty stream. */
    void put(Http2Stream stream, S standing) {
        stream.setProperty(key, standing);
    }

    /** Returns the proxy's stream object for a Netty stream, or null if there is none. */
    @Nullable
    S of(@Nullable Http2Stream stream) {
        return stream == null ? null : stream.getProperty(key);
    }

    /** Returns the proxy's stream object with the given id, or null if there is none. */
    @Nullable
    S of(int streamId) {
        return of(connection.stream(streamId));
    }

    /**
     * Records that a stream has forwarded data to another connection, so that {@link #flushOthers} will flush that
     * connection.
     */
    void touch(S stream) {
        touched.add(stream);
    }

    /** Flushes the data that these streams have forwarded to other connections during this loop iteration. */
    void flushOthers() {
        // Iterate by index, because flushing may add streams to the list.
        for (int i = 0; i < touched.size(); i++) {
            touched.get(i).flushOther();
        }
        touched.clear();
    }

    /** Records that a stream is blocked on writing. */
    void blocked() {
        anyBlocked = true;
    }

    /** Resumes the streams that are blocked on writing. Called after the connection has sent data. */
    void resume() {
        if (anyBlocked) {
            anyBlocked = false;
            forEach(H2Stream::resume);
        }
    }

    /** Notifies a stream that its data has been written. */
    void written(int streamId, int bytes) {
        S stream = of(streamId);
        if (stream != null) {
            stream.written(bytes);
        }
    }

    /** The sum of a value over all open streams. */
    long sum(ToLongFunction<? super S> value) {
        long[] sum = {0};
        forEach(stream -> sum[0] += value.applyAsLong(stream));
        return sum[0];
    }

    /** Calls {@code action} for every open stream. Streams may open and close meanwhile. */
    void forEach(Consumer<? super S> action) {
        try {
            connection.forEachActiveStream(active -> {
                S stream = of(active);
                if (stream != null) {
                    action.accept(stream);
                }
                return true;
            });
        } catch (Http2Exception e) {
            // Cannot happen. An Http2Exception could come only from the callback above, which never throws one.
            throw new IllegalStateException(e);
        }
    }
}
