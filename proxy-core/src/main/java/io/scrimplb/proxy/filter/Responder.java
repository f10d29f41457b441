package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.FilterSpec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Answers requests inside the proxy, in place of an endpoint. Timeouts, limits, response stages and access logging work
 * as usual.
 *
 * <p>To install a responder, add it to an upstream's filters. It receives the requests that pass all other filters.
 * Responders are shared by all event loops and must be thread-safe.
 */
@FunctionalInterface
public interface Responder extends FilterSpec {
    /** Begins to answer a request, on its event loop. Must not block; the answer may come later. */
    void respond(Call call);

    /**
     * One request and its response.
     *
     * <p>The methods {@link #request} and {@link #execute} may be used from
     * anywhere. All other methods may be used only inside {@link #respond}, or inside a callback or task of this
     * object. Any other use throws {@link IllegalStateException}.
     *
     * <p>Callbacks and tasks run sequentially on the event loop and must not block. An exception in a callback or task
     * results in a 500 response, or aborts a response that has already started. Data sent after the call has closed is
     * discarded.
     */
    interface Call extends Executor {
        /** Returns the request, including the {@code X-Forwarded-*} headers and any changes made by filters. */
        RequestInfo request();

        /** Returns whether the response has been completed or aborted. */
        boolean isClosed();

        /**
         * Requests the next part of the request body. The upload is throttled while no read is pending. The first call
         * sends {@code 100 Continue} if the client expects it.
         *
         * @param reader called once with the data. The buffer is read-only and valid only during the callback. An empty
         *     buffer marks the end of the body
         */
        void read(Consumer<ByteBuffer> reader);

        /**
         * Sends a complete response and closes the call. If {@link #sendHead} has already started another response, it
         * is too late to replace it: that response is aborted, and {@code reply} is not sent.
         */
        void reply(LocalReply reply);

        /**
         * Starts a streamed response. The call closes automatically after {@code contentLength} bytes, or immediately
         * for HEAD, 204 and 304.
         *
         * @param contentLength the body size in bytes, or -1 if unknown
         * @throws IllegalArgumentException if the status is not between 200 and 999, or if the headers would be invalid
         *     for a {@link LocalReply}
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
         * Returns whether to write more data now. False if the client is not keeping up, if other requests need a turn,
         * or if the call has closed.
         */
        boolean isWritable();

        /** Runs a task once, as soon as {@link #isWritable} is true. Replaces any pending task. */
        void runWhenWritable(Runnable task);

        /**
         * Reports how much memory the responder currently holds for this call. The amount is charged to the proxy's
         * memory budget.
         */
        void holdMemory(long bytes);

        /**
         * Adds a callback that runs once when the call closes, whether by completion, failure, timeout or client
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
