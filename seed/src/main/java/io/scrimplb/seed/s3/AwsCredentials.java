package io.scrimplb.seed.s3;

import com.fasterxml.jackson.databind.PropertyNamingStrategies.UpperCamelCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.scrimplb.io.Json;
import io.scrimplb.seed.SeedException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Optional;

/**
 * AWS credentials for signing requests.
 *
 * @param expires the expiry time, if any
 * @param from the source of the credentials, for use in messages
 */
record AwsCredentials(
        String accessKey, String secretKey, Optional<String> sessionToken, Optional<Instant> expires, String from) {
    @Json.EmptyIfMissing
    @JsonNaming(UpperCamelCaseStrategy.class)
    private record Response(String accessKeyId, String secretAccessKey, String token, String expiration) {}

    /** Creates credentials that do not expire. */
    static AwsCredentials lasting(String accessKey, String secretKey, Optional<String> sessionToken, String from) {
        return new AwsCredentials(accessKey, secretKey, sessionToken, Optional.empty(), from);
    }

    /** Reads the JSON in which AWS hands out the credentials of containers and instances. */
    static AwsCredentials parse(byte[] json, String from) throws SeedException {
        try {
            Response response = Json.read(json, Response.class);
            if (response.accessKeyId().isEmpty() || response.secretAccessKey().isEmpty()) {
                throw new SeedException(from + ": the response has no credentials");
            }
            return new AwsCredentials(
                    response.accessKeyId(),
                    response.secretAccessKey(),
                    Optional.of(response.token()).filter(text -> !text.isEmpty()),
                    Optional.of(response.expiration())
                            .filter(text -> !text.isEmpty())
                            .map(Instant::parse),
                    from);
        } catch (IllegalArgumentException | DateTimeException e) {
            // The parser's message is left out because it may quote the secret.
            throw new SeedException(from + ": the response is not a credentials document");
        }
    }

    /** Leaves out the secrets, in case this is logged. */
    @Override
    public String toString() {
        return "AwsCredentials[" + from + "]";
    }
}
