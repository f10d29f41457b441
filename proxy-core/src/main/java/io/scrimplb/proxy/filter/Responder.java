package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.FilterSpec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Answers requests inside the proxy instead of forwarding them to an endpoint. When listed among an upstream's filters,
 * it receives the requests that pass all other filters. Timeouts, limits, response stages and the access log apply as
 * they do for an endpoint. All event loops share one instance, so it must be thread-safe.
 */
@FunctionalInterface
public interface Responder extends FilterSpec {
    /** Begins to answer a request, on its event loop. Must not block; the answer may come later. */
    void respond(Call call);

    /**
     * One request and its response. Except for {@link #request} and {@link #execute}, its methods may only be called
     * from {@link #respond} or from this call's callbacks and tasks, and otherwise throw {@link IllegalStateException}.
     *
     * <p>Callbacks and tasks run sequentially on the event loop and must not block. If one throws, the client receives
     * a 500, or the response is aborted if it has already started. Data sent after the call has closed is discarded.
     */
    interface Call extends Executor {
        /** The request as an endpoint would get it: with the edits of filters and the {@code X-Forwarded-*} headers. */
        RequestInfo request();

        /**
         * Requests the next part of the request body. The client is subject to backpressure while no read is pending.
         * The first call sends {@code 100 Continue} if the client expects it.
         *
         * @param reader called once with a read-only buffer that is valid until it returns; the buffer is empty at the
         *     end of the body
         */
        void read(Consumer<ByteBuffer> reader);

        /**
         * Sends a complete response and closes the call. If {@link #sendHead} has already been called, aborts the
         * response in progress instead.
         */
        void reply(LocalReply reply);

        /**
         * Starts a streamed response. The call closes automatically after {@code contentLength} bytes, or immediately
         * for HEAD, 204 and 304.
         *
         * @param contentLength the body size in bytes, or -1 if unknown
         * @throws IllegalArgumentException if the status or headers would be invalid for a {@link LocalReply}
         * @throws IllegalStateException if the head has already been sent
         */
        void sendHead(int status, List<HttpHeader> headers, long contentLength);

        /**
         * Sends a copy of the buffer's remaining bytes without changing its position. Write a few tens of KiB at a
         * time, and only while {@link #isWritable} is true.
         *
         * @throws IllegalStateException if {@link #sendHead} has not been called, or the data exceeds the declared
         *     length
         */
        void write(ByteBuffer data);

        /**
         * Ends the body and closes the call.
         *
         * @throws IllegalStateException if {@link #sendHead} has not been called, or the body is shorter than declared
         */
        void end();

        /**
         * Returns whether more data should be written now. This is false while the client is not keeping up, while the
         * call must yield to other requests, and after it has closed.
         */
        boolean isWritable();

        /** Runs a task once, as soon as {@link #isWritable} is true. Replaces any pending task. */
        void whenWritable(Runnable task);

        /** Sets how many bytes of memory the responder keeps for this call, so that they count in the proxy's budget. */
        void holdMemory(long bytes);

        /**
         * Sets a callback that runs once when the call closes, whether by completion, failure, timeout or client
         * disconnect.
         */
        void onClose(Runnable cleanup);

        /**
         * Runs a task on the event loop, even if the call has closed. May be called from any thread.
         *
         * @throws java.util.concurrent.RejectedExecutionException if the proxy is closed
         */
        @Override
        void execute(Runnable task);
    }
}
