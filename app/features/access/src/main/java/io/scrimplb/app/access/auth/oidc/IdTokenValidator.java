package io.scrimplb.app.access.auth.oidc;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwt.NumericDate;
import org.jose4j.jwt.consumer.ErrorCodes;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jose4j.keys.resolvers.JwksVerificationKeyResolver;
import org.jose4j.lang.JoseException;

/** Validates ID tokens with the provider's public keys (OpenID Connect Core, 3.1.3.7). Blocks; not thread-safe. */
final class IdTokenValidator {

    /**
     * The allowed signature algorithms. The list omits {@code none}, which means unsigned. It also omits HMAC, because
     * an attacker could sign a token by using the provider's public key as the HMAC secret.
     */
    private static final String[] ALGORITHMS = {
        "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"
    };

    private static final int CLOCK_SKEW_SECONDS = 120;

    /** How long to cache the provider's keys. A revoked key may be accepted until the cache expires. */
    private static final Duration KEYS_LIFETIME = Duration.ofMinutes(10);

    /**
     * Minimum interval between unscheduled fetches of the provider's keys. Such a fetch happens when the cached keys
     * cannot verify a token, because the provider may have rotated its keys.
     */
    private static final Duration REFETCH_PAUSE = Duration.ofSeconds(10);

    /** Fetches the provider's key set. */
    interface KeySource {
        JsonNode fetch() throws IOException;
    }

    private final String clientId;
    private final Clock clock;
    private List<JsonWebKey> keys = List.of();
    private Instant fetched = Instant.EPOCH;
    private Instant refetched = Instant.EPOCH;

    IdTokenValidator(String clientId, Clock clock) {
        this.clientId = clientId;
        this.clock = clock;
    }

    /**
     * Validates a token and returns its claims. The caller must check the nonce.
     *
     * @throws IOException if the token is invalid. The message never contains any part of the token
     */
    JsonNode claims(String token, String issuer, KeySource source) throws IOException {
        if (isOver(fetched, KEYS_LIFETIME)) {
            fetch(source);
        } else if (!isSigned(token) && isOver(refetched, REFETCH_PAUSE)) {
            refetched = clock.instant();
            fetch(source);
        }
        if (!isSigned(token)) {
            throw new IOException("the ID token is not signed with a key that the provider publishes; configure the"
                    + " provider to sign with RS256 or ES256");
        }
        JsonNode claims;
        try {
            claims = Json.parse(signed().setExpectedIssuer(issuer)
                    .setExpectedAudience(clientId)
                    .setRequireSubject()
                    .setRequireExpirationTime()
                    .setRequireIssuedAt()
                    .setEvaluationTime(NumericDate.fromMilliseconds(clock.millis()))
                    .setAllowedClockSkewInSeconds(CLOCK_SKEW_SECONDS)
                    .build()
                    .processToClaims(token)
                    .toJson());
        } catch (InvalidJwtException invalid) {
            // Do not chain the exception, because its message contains the token.
            throw new IOException(
                    invalid.hasExpired() || invalid.hasErrorCode(ErrorCodes.NOT_YET_VALID)
                            ? "the ID token has expired or is not valid yet; check the clocks of this machine and the"
                                    + " provider"
                            : "the ID token has the wrong issuer or audience, or lacks a claim; check 'issuer' and"
                                    + " 'client-id'");
        }
        if ((claims.has("azp") || claims.path("aud").size() > 1)
                && !claims.path("azp").asText().equals(clientId)) {
            throw new IOException("the ID token was issued to another client; check client-id");
        }
        return claims;
    }

    private boolean isOver(Instant start, Duration time) {
        return Duration.between(start, clock.instant()).abs().compareTo(time) >= 0;
    }

    private void fetch(KeySource source) throws IOException {
        try {
            keys = new JsonWebKeySet(Json.text(source.fetch())).getJsonWebKeys();
            fetched = clock.instant();
        } catch (JoseException | ClassCastException bad) {
            throw new IOException("the provider's 'jwks_uri' does not return a key set", bad);
        }
    }

    private boolean isSigned(String token) {
        try {
            signed().setSkipAllValidators().build().process(token);
            return true;
        } catch (InvalidJwtException notSigned) {
            return false;
        }
    }

    private JwtConsumerBuilder signed() {
        JwksVerificationKeyResolver resolver = new JwksVerificationKeyResolver(keys);
        resolver.setDisambiguateWithVerifySignature(true);
        return new JwtConsumerBuilder()
                .setJwsAlgorithmConstraints(AlgorithmConstraints.ConstraintType.PERMIT, ALGORITHMS)
                .setVerificationKeyResolver(resolver);
    }
}
