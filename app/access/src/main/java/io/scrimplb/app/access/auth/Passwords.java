package io.scrimplb.app.access.auth;

import io.scrimplb.app.core.config.Bcrypt;
import io.scrimplb.app.core.config.RoutingHints;
import io.scrimplb.app.model.application.AuthSpec;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Checks and hashes passwords for the console, with the queue, the limits and the bans of the filter {@code auth}. Thread-safe; never blocks. */
public final class Passwords {
    /** The console takes turns with the applications, so those who guess at a site do not delay its login. */
    private static final AuthSpec.Scope CONSOLE =
            new AuthSpec.Scope(RoutingHints.CONSOLE_UPSTREAM, true, Optional.empty());

    /** What came of a check. */
    public enum Verdict {
        RIGHT,
        WRONG,
        /** The client has too many attempts waiting. */
        TOO_MANY,
        /** All clients together have. */
        BUSY
    }

    private final PasswordChecks checks;

    Passwords(PasswordChecks checks) {
        this.checks = checks;
    }

    /** @param hashes by user name; not empty */
    public CompletableFuture<Verdict> check(
            Map<String, String> hashes, String user, String password, InetAddress client) {
        var filter = new PasswordFilter(new AuthSpec(hashes, "", List.of(), List.of(), CONSOLE), checks);
        CompletableFuture<Verdict> verdict = new CompletableFuture<>();
        checks.check(filter.guess(BasicCredentials.of(user, password), client), verdict::complete);
        return verdict;
    }

    /**
     * @param password at most {@link Bcrypt#MAX_PASSWORD_BYTES}
     * @return empty if too many wait
     */
    public CompletableFuture<Optional<String>> hash(byte[] password) {
        return checks.hash(password);
    }
}
