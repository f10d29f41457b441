package io.scrimplb.app.platform.admin;

import java.util.function.Consumer;

/**
 * The result of handling an admin request: either a finished reply or a reply that will be generated on another thread.
 */
sealed interface HandlerResult permits Reply, HandlerResult.Later {
    /** A reply that is generated asynchronously. */
    non-sealed interface Later extends HandlerResult {
        /**
         * Requests the reply.
         *
         * @param client the callback that receives the reply on a worker thread
         * @return false if too many clients are already waiting
         */
        boolean request(Consumer<Reply> client);
    }
}
