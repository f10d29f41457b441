package io.scrimplb.seed.address;

import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.seed.Environment;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;

/** Reads EC2 instance metadata, version 2. Gets a new token for every call, because calls are rare. Thread-safe. */
public final class InstanceMetadata {
    /**
     * The request timeout. It is short because the metadata service is local, and answers either quickly or not at all.
     */
    public static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final String DEFAULT_ENDPOINT = "http://169.254.169.254";
    private static final String TOKEN_SECONDS = "60";

    private final Environment environment;
    private final BoundedHttpClient http;

    /**
     * Creates a client.
     *
     * @param environment provides {@code AWS_EC2_METADATA_SERVICE_ENDPOINT} and {@code AWS_EC2_METADATA_DISABLED}
     */
    public InstanceMetadata(Environment environment) {
        this(environment, TIMEOUT);
    }

    InstanceMetadata(Environment environment, Duration timeout) {
        this.environment = environment;
        this.http = BoundedHttpClient.direct(timeout);
    }

    /** Returns whether {@code AWS_EC2_METADATA_DISABLED} is set to true. */
    public boolean disabled() {
        return environment
                .get("AWS_EC2_METADATA_DISABLED")
                .filter("true"::equalsIgnoreCase)
                .isPresent();
    }

    /**
     * Returns the value at the given path under {@code /latest/meta-data/}, or empty if there is none.
     *
     * @throws IOException with a one-line message if the metadata service is unavailable or rejects the request
     */
    public Optional<String> get(String path) throws IOException {
        if (disabled()) {
            throw new IOException("instance metadata is disabled by AWS_EC2_METADATA_DISABLED");
        }
        String endpoint = endpoint();
        try {
            BoundedHttpClient.Reply token = http.send(HttpRequest.newBuilder(URI.create(endpoint + "/latest/api/token"))
                    .header("X-aws-ec2-metadata-token-ttl-seconds", TOKEN_SECONDS)
                    .PUT(HttpRequest.BodyPublishers.noBody())
                    .build());
            if (token.status() != 200) {
                throw new IOException("the token request returned status " + token.status());
            }
            BoundedHttpClient.Reply value =
                    http.send(HttpRequest.newBuilder(URI.create(endpoint + "/latest/meta-data/" + path))
                            .header("X-aws-ec2-metadata-token", text(token))
                            .build());
            return switch (value.status()) {
                case 200 -> Optional.of(text(value)).filter(text -> !text.isEmpty());
                case 404 -> Optional.empty();
                default -> throw new IOException("status " + value.status() + " for " + path);
            };
        } catch (IllegalArgumentException e) {
            throw new IOException("instance metadata at " + endpoint + ": invalid address or response", e);
        } catch (IOException e) {
            throw new IOException("instance metadata at " + endpoint + ": " + e.getMessage(), e);
        }
    }

    /** Returns the URL of the metadata service, without a trailing slash. */
    public String endpoint() {
        String endpoint = environment.get("AWS_EC2_METADATA_SERVICE_ENDPOINT").orElse(DEFAULT_ENDPOINT);
        return endpoint.endsWith("/") ? endpoint.substring(0, endpoint.length() - 1) : endpoint;
    }

    private static String text(BoundedHttpClient.Reply reply) {
        return new String(reply.body(), StandardCharsets.UTF_8).strip();
    }
}
