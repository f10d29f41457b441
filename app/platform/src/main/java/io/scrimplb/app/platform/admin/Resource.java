package io.scrimplb.app.platform.admin;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/**
 * An operation of the admin API and its handler.
 *
 * @param method the HTTP method; a {@code GET} resource also answers HEAD requests
 * @param path the path template, such as {@code /api/v1/config/{kind}/{name}}; each variable matches one segment
 * @param access the required access level
 * @param maxBodyBytes the size of the largest request body that is accepted
 */
public record Resource(String method, String path, Access access, int maxBodyBytes, Handler handler) {
    /** Creates a resource with the usual limit for request bodies. */
    public Resource(String method, String path, Access access, Handler handler) {
        this(method, path, access, AdminConnection.MAX_BODY_BYTES, handler);
    }

    /** Answers requests. Called on worker threads, so it must be thread-safe and may block for a few seconds. */
    @FunctionalInterface
    public interface Handler {
        Reply answer(AdminRequest request) throws IOException;

        /**
         * Returns the reply as a future. The server always goes through this method, so that asynchronous handlers can
         * override it. By default, it calls {@code answer} and returns a completed future.
         */
        default CompletableFuture<Reply> answerLater(AdminRequest request) throws IOException {
            try {
                return CompletableFuture.completedFuture(answer(request));
            } catch (RequestRefusedException refused) {
                return CompletableFuture.completedFuture(refused.reply());
            }
        }
    }

    /** An asynchronous handler. It must limit the number of pending requests and how long they wait. */
    @FunctionalInterface
    public interface LateHandler {
        CompletableFuture<Reply> answerLater(AdminRequest request) throws IOException;
    }

    /** Creates a resource with an asynchronous handler. */
    public static Resource late(String method, String path, Access access, LateHandler late) {
        return new Resource(method, path, access, new Handler() {
            @Override
            public Reply answer(AdminRequest request) throws IOException {
                return late.answerLater(request).join();
            }

            @Override
            public CompletableFuture<Reply> answerLater(AdminRequest request) throws IOException {
                return late.answerLater(request);
            }
        });
    }

    /**
     * The path of the resource that returns the caller's identity. A caller without a valid token is treated as
     * anonymous rather than rejected.
     */
    public static final String SESSION = "/api/v1/session";

    /**
     * The path for logging in to the console through forward auth or OpenID Connect. Unlike other resources, it
     * receives all request headers, because any header may carry the authenticated user's identity.
     */
    public static final String LOGIN = "/login";
}
