package io.scrimplb.app.core.admin;

import java.util.function.Consumer;

/** The answer to a request: a complete reply, or one that is made on another thread. */
sealed interface HandlerResult permits Reply, HandlerResult.Later {
    /** A reply that takes some time to make. */
    non-sealed interface Later extends HandlerResult {
        /**
         * Requests the reply.
         *
         * @param client called with it, on a worker thread
         * @return false if too many clients wait already
         */
        boolean request(Consumer<Reply> client);
    }
}
