package io.scrimplb.app.platform.admin;

import io.scrimplb.app.platform.config.AdminConfig;
import io.scrimplb.membership.trust.ClusterSecret;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates requests by their bearer token (RFC 6750, 2.1). Not thread-safe.
 *
 * <p>An address that sends too many wrong tokens gets status 429. Valid tokens normally still work from that address,
 * so that an attacker cannot lock out the operator. The exception is an {@code admin-token} short enough to be found by
 * brute force.
 */
final class Authentication {
    /** The value of {@code WWW-Authenticate} in a response with status 401. */
    static final String CHALLENGE = "Bearer realm=\"scrimp admin\"";

    private static final String BEARER = "Bearer ";

    private final byte @Nullable [] adminToken;
    private final boolean guessable;
    private final ApiTokens tokens;
    private final Caller withoutToken;
    private final FailedLoginLimiter wrong;
    private final InstantSource clock;

    /**
     * Creates the authenticator.
     *
     * @param adminToken the token that grants full access, or null at the Unix socket and at the console's domain
     * @param withoutToken the identity given to clients without a token. This is {@link
     *     Caller#ANONYMOUS}, except at the Unix socket
     * @param tokens verifies API tokens
     */
    Authentication(
            @Nullable String adminToken,
            Caller withoutToken,
            ApiTokens tokens,
            FailedLoginLimiter wrong,
            InstantSource clock) {
        this.withoutToken = withoutToken;
        this.adminToken = adminToken == null ? null : adminToken.getBytes(StandardCharsets.UTF_8);
        this.guessable = adminToken != null && AdminConfig.isWeak(adminToken);
        this.tokens = tokens;
        this.wrong = wrong;
        this.clock = clock;
    }

    /**
     * Identifies the sender of a request.
     *
     * @param authorization the values of all {@code Authorization} headers
     * @throws RequestRefusedException if the token is wrong or invalid
     */
    Caller identify(List<String> authorization, InetAddress client) throws RequestRefusedException {
        Optional<String> shown = token(authorization);
        if (shown.isPresent() && shown.get().startsWith(ClusterSecret.API_TOKEN_PREFIX)) {
            return ofToken(shown.get(), client);
        }
        if (adminToken == null || shown.isEmpty()) {
            return withoutToken;
        }
        if (guessable && wrong.tooMany(client)) {
            throw tooMany();
        }
        // Netty decodes headers as ISO-8859-1, so encoding with the same charset recovers the original bytes.
        byte[] bytes = shown.get().getBytes(StandardCharsets.ISO_8859_1);
        // Compare in constant time, so that the token cannot be guessed byte by byte.
        if (!MessageDigest.isEqual(bytes, adminToken)) {
            throw failed(client, "the admin-token is wrong");
        }
        return Caller.ADMIN;
    }

    private Caller ofToken(String text, InetAddress client) throws RequestRefusedException {
        if (tokens.keys().isEmpty()) {
            throw unauthorized(
                    "this member has no cluster-secret, so it cannot verify tokens from 'scrimp token create'");
        }
        ApiTokens.Signed signed = tokens.verify(text)
                .orElseThrow(() -> failed(
                        client,
                        "the token is not valid here; it was created with a different cluster-secret, or"
                                + " has been modified"));
        ApiToken token = signed.token();
        Instant now = clock.instant();
        if (!now.isBefore(token.expires())) {
            throw failed(
                    client,
                    "the token of " + token.name() + " expired at " + token.expires() + "; the time on this machine is "
                            + now.truncatedTo(ChronoUnit.SECONDS));
        }
        Access access = tokens.access(signed)
                .orElseThrow(() -> failed(
                        client,
                        token.isOfSession()
                                ? "the session of " + token.name() + " has ended; log in again"
                                : "the token of " + token.name()
                                        + " was revoked, or was created with a retired cluster-secret"));
        boolean owner = token.isOfSession() && access == Access.OPERATE;
        return new Caller(token.name(), access, token.claims(), signed.credential(), owner);
    }

    private static Optional<String> token(List<String> headers) {
        return headers.size() == 1 && headers.get(0).regionMatches(true, 0, BEARER, 0, BEARER.length())
                ? Optional.of(headers.get(0).substring(BEARER.length()).strip())
                : Optional.empty();
    }

    private RequestRefusedException failed(InetAddress client, String why) {
        boolean before = wrong.tooMany(client);
        wrong.count(client);
        return before ? tooMany() : unauthorized(why);
    }

    static RequestRefusedException unauthorized(String why) {
        return new RequestRefusedException(Reply.text(401, why).with("WWW-Authenticate", CHALLENGE));
    }

    private static RequestRefusedException tooMany() {
        return new RequestRefusedException(Reply.text(429, "too many invalid tokens from this address; wait a minute")
                .with("Retry-After", Long.toString(FailedLoginLimiter.INTERVAL.toSeconds())));
    }
}
