package io.scrimplb.app.access.auth;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.platform.config.settings.PasswordHashes;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Checks and hashes passwords for the console, using the same queue, limits and bans as the {@code auth} filter.
 * Thread-safe; never blocks.
 */
public final class Passwords {

    /** The result of a password check. */
    public enum Verdict {
        RIGHT,
        WRONG,
        /** The client has too many attempts waiting. */
        TOO_MANY,
        /** Too many attempts are waiting across all clients. */
        BUSY
    }

    private final PasswordChecks checks;

    Passwords(PasswordChecks checks) {
        this.checks = checks;
    }

    /** @param hashes password hashes keyed by user name; must not be empty */
    public CompletableFuture<Verdict> check(
            Map<String, String> hashes, String user, String password, InetAddress client) {
        var filter = new PasswordFilter(new AuthSpec(hashes, "", List.of(), List.of(), Optional.empty()), checks);
        CompletableFuture<Verdict> verdict = new CompletableFuture<>();
        checks.check(filter.guess(BasicCredentials.of(user, password), client), verdict::complete);
        return verdict;
    }

    /**
     * @param password at most {@link PasswordHashes#MAX_PASSWORD_BYTES} bytes
     * @return the hash, or empty if too many requests are pending
     */
    public CompletableFuture<Optional<String>> hash(byte[] password) {
        return checks.hash(password);
    }
}
