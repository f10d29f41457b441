package io.scrimplb.app.core.admin;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/**
 * Something at the admin address that can be read or changed.
 *
 * @param method such as {@code GET}, which also answers HEAD
 * @param path such as {@code /api/v1/config/{kind}/{name}}; a variable stands for one segment
 * @param access what a caller needs
 */
public record Resource(String method, String path, Access access, Handler handler) {
    /** Answers requests. Called on worker threads, so it must be thread-safe and may block for a few seconds. */
    @FunctionalInterface
    public interface Handler {
        Reply answer(AdminRequest request) throws IOException;

        /** What the server calls. */
        default CompletableFuture<Reply> answerLater(AdminRequest request) throws IOException {
            try {
                return CompletableFuture.completedFuture(answer(request));
            } catch (RequestRefusedException refused) {
                return CompletableFuture.completedFuture(refused.reply());
            }
        }
    }

    /** A handler that waits without a thread. It has to limit how many requests wait, and for how long. */
    @FunctionalInterface
    public interface LateHandler {
        CompletableFuture<Reply> answerLater(AdminRequest request) throws IOException;
    }

    /** A resource whose handler waits without a thread. */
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

    /** Tells a client who it is. It is public, but a token counts if there is one. */
    public static final String SESSION = "/api/v1/session";

    /** On the domain of the console, behind its login. Only this resource gets all headers. */
    public static final String LOGIN = "/login";
}
