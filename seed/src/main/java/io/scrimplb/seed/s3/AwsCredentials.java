package io.scrimplb.seed.s3;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.seed.SeedException;
import java.io.IOException;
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
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Creates credentials that do not expire. */
    static AwsCredentials lasting(String accessKey, String secretKey, Optional<String> sessionToken, String from) {
        return new AwsCredentials(accessKey, secretKey, sessionToken, Optional.empty(), from);
    }

    /** Reads the JSON in which AWS hands out the credentials of containers and instances. */
    static AwsCredentials parse(byte[] json, String from) throws SeedException {
        try {
            JsonNode node = JSON.readTree(json);
            String access = node.path("AccessKeyId").asText();
            String secret = node.path("SecretAccessKey").asText();
            String token = node.path("Token").asText();
            String expiration = node.path("Expiration").asText();
            if (access.isEmpty() || secret.isEmpty()) {
                throw new SeedException(from + ": the response has no credentials");
            }
            return new AwsCredentials(
                    access,
                    secret,
                    Optional.of(token).filter(text -> !text.isEmpty()),
                    expiration.isEmpty() ? Optional.empty() : Optional.of(Instant.parse(expiration)),
                    from);
        } catch (IOException | DateTimeException e) {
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
