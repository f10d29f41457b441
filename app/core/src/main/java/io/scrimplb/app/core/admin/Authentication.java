package io.scrimplb.app.core.admin;

import io.scrimplb.app.core.config.AdminConfig;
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
 * Finds out who sends a request, from the token in its header {@code Authorization} (RFC 6750, 2.1).
 *
 * <p>Wrong tokens are limited for each client address. That must not keep out an operator who shares the address with
 * the one who guesses. So a right token always counts, except for an {@code admin-token} that is so short that the limit
 * is its only protection. Not thread-safe.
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
     * @param adminToken allows everything; null if reading needs no token
     * @param withoutToken who a client is if there is no admin-token; {@link Caller#ANYBODY} to accept only tokens of the API
     * @param tokens for persons and programs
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
     * Who sends a request.
     *
     * @param authorization all headers of that name
     * @throws RequestRefusedException if a token is needed and it is missing or wrong, or if a token for the API is not valid
     */
    Caller identify(List<String> authorization, InetAddress client) throws RequestRefusedException {
        Optional<String> shown = token(authorization);
        if (shown.isPresent() && shown.get().startsWith(ClusterSecret.API_TOKEN_PREFIX)) {
            return ofToken(shown.get(), client);
        }
        if (withoutToken.equals(Caller.ANYBODY)) {
            throw unauthorized("log in, or send a token from 'scrimp token create' (Authorization: Bearer …); the"
                    + " admin-token is accepted only at the admin address");
        }
        if (adminToken == null) {
            return withoutToken;
        }
        if (shown.isEmpty()) {
            throw unauthorized("a token is missing (Authorization: Bearer …); use the admin-token, or one that 'scrimp"
                    + " token create' printed");
        }
        if (guessable && wrong.tooMany(client)) {
            throw tooMany();
        }
        // Netty turns each received byte into one character.
        byte[] bytes = shown.get().getBytes(StandardCharsets.ISO_8859_1);
        // Takes the same time wherever they differ, so that the token cannot be guessed byte by byte.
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

    private static RequestRefusedException unauthorized(String why) {
        return new RequestRefusedException(Reply.text(401, why).with("WWW-Authenticate", CHALLENGE));
    }

    private static RequestRefusedException tooMany() {
        return new RequestRefusedException(Reply.text(429, "too many invalid tokens from this address; wait a minute")
                .with("Retry-After", Long.toString(FailedLoginLimiter.INTERVAL.toSeconds())));
    }
}
