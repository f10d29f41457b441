package io.scrimplb.seed.s3;

import io.scrimplb.seed.Environment;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.address.InstanceMetadata;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * Gets AWS credentials from the first configured source. Like the AWS tools, it tries the environment, the profile
 * files, the container role and the instance role, in that order.
 */
final class CredentialsChain {
    private static final String ROLES = "iam/security-credentials/";

    /** A source of credentials. Thread-safe. May block for a few seconds. */
    @FunctionalInterface
    interface Source {
        /**
         * Reads the credentials.
         *
         * @return the credentials, or empty if this source is not configured
         * @throws SeedException if the source is configured but unusable; the message never contains a secret
         */
        Optional<AwsCredentials> find() throws SeedException;
    }

    private final List<Source> sources;

    CredentialsChain(Environment environment) {
        InstanceMetadata metadata = new InstanceMetadata(environment);
        this.sources = List.of(
                () -> fromEnvironment(environment),
                new ProfileCredentials(environment),
                new ContainerCredentials(environment),
                () -> fromInstance(metadata));
    }

    /** Returns the credentials from the first configured source. See {@link Source#find}. */
    Optional<AwsCredentials> find() throws SeedException {
        for (Source source : sources) {
            Optional<AwsCredentials> found = source.find();
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    private static Optional<AwsCredentials> fromEnvironment(Environment environment) throws SeedException {
        Optional<String> access = environment.get("AWS_ACCESS_KEY_ID");
        Optional<String> secret = environment.get("AWS_SECRET_ACCESS_KEY");
        if (access.isPresent() != secret.isPresent()) {
            throw new SeedException("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither");
        }
        return access.flatMap(key -> secret.map(
                value -> AwsCredentials.lasting(key, value, environment.get("AWS_SESSION_TOKEN"), "the environment")));
    }

    /** Returns the credentials of the EC2 instance's role, if it has one. */
    private static Optional<AwsCredentials> fromInstance(InstanceMetadata metadata) throws SeedException {
        if (metadata.disabled()) {
            return Optional.empty();
        }
        try {
            Optional<String> role =
                    metadata.get(ROLES).flatMap(list -> list.lines().findFirst());
            if (role.isEmpty()) {
                return Optional.empty();
            }
            Optional<String> document = metadata.get(ROLES + role.get());
            return document.isEmpty()
                    ? Optional.empty()
                    : Optional.of(AwsCredentials.parse(
                            document.get().getBytes(StandardCharsets.UTF_8), "the instance role " + role.get()));
        } catch (IOException e) {
            throw new SeedException(
                    "there is no AWS_ACCESS_KEY_ID, no profile and no container role, and " + e.getMessage(), e);
        }
    }
}
