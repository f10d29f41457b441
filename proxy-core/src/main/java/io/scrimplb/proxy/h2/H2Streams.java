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

    /** Attaches our object to Netty's stream. */
    void put(Http2Stream stream, S standing) {
        stream.setProperty(key, standing);
    }

    /** Returns our object for a stream, or null. */
    @Nullable
    S of(@Nullable Http2Stream stream) {
        return stream == null ? null : stream.getProperty(key);
    }

    /** Returns our object for a stream id, or null. */
    @Nullable
    S of(int streamId) {
        return of(connection.stream(streamId));
    }

    /** A stream has passed something to the other side of its exchange during this turn. */
    void touch(S stream) {
        touched.add(stream);
    }

    /** Flushes what was passed to the other sides during this turn. */
    void flushOthers() {
        // By index, because a flush may let another stream go on.
        for (int i = 0; i < touched.size(); i++) {
            touched.get(i).flushOther();
        }
        touched.clear();
    }

    /** A stream waits to write. */
    void blocked() {
        anyBlocked = true;
    }

    /** Resumes the streams that wait to write, after the connection has sent what it could. */
    void resume() {
        if (anyBlocked) {
            anyBlocked = false;
            each(H2Stream::resume);
        }
    }

    /** Data of a stream has left. */
    void written(int streamId, int bytes) {
        S stream = of(streamId);
        if (stream != null) {
            stream.written(bytes);
        }
    }

    /** The sum of a value over all open streams. */
    long sum(ToLongFunction<? super S> value) {
        long[] sum = {0};
        each(stream -> sum[0] += value.applyAsLong(stream));
        return sum[0];
    }

    /** Calls {@code action} for every open stream. Streams may open and close meanwhile. */
    void each(Consumer<? super S> action) {
        try {
            connection.forEachActiveStream(active -> {
                S stream = of(active);
                if (stream != null) {
                    action.accept(stream);
                }
                return true;
            });
        } catch (Http2Exception e) {
            // Only the action could throw it, and it does not.
            throw new IllegalStateException(e);
        }
    }
}
