package io.scrimplb.app.main.balancer;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Function;

/**
 * Keeps the time limits of logins from deciding a test of a whole load balancer, where no setting changes them. A
 * request is sent again only if it took long enough for a limit to expire, and got the refusal that this causes.
 * Every other response counts at once, in particular one that admits the client.
 */
public final class LoginTimeouts {
    /** How long a request waits for an auth service, and a password for its check. */
    private static final Duration LIMIT = Duration.ofSeconds(10);

    public interface Request<T> {
        T send() throws IOException;
    }

    private LoginTimeouts() {}

    /** @param text returns the text of a response, which must include its body */
    public static <T> T repeatIfExpired(Request<T> request, Function<T, String> text) throws IOException {
        while (true) {
            long startNanos = System.nanoTime();
            T response = request.send();
            if (System.nanoTime() - startNanos < LIMIT.toNanos() || !asksToTryAgain(text.apply(response))) {
                return response;
            }
        }
    }

    private static boolean asksToTryAgain(String text) {
        return text.contains("the login is not available") || text.contains("too many login attempts");
    }
}
