package io.scrimplb.seed.s3;

import io.scrimplb.seed.Environment;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.address.InstanceMetadata;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.identity.spi.AwsSessionCredentialsIdentity;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileLocation;

/**
 * Gets AWS credentials from the first configured source. Like the AWS tools, it tries the environment, the profile
 * files, the container role and the instance role, in that order. The AWS SDK reads the files, and fetches, caches and
 * renews the credentials of roles. Thread-safe. May block for a few seconds.
 *
 * <p>The SDK's default chain is not used. It passes over a misconfigured source and continues under another identity,
 * and it waits without a limit for the command that a profile names.
 */
final class CredentialsChain {
    private static final String ADVICE =
            "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give the instance a role";

    /** Credentials, and the name of their source for use in messages. */
    record Credentials(AwsCredentialsIdentity identity, String from) {}

    /** Supplies credentials, or fails with a message that never contains a secret. */
    @FunctionalInterface
    interface Source {
        Credentials find() throws SeedException;
    }

    private final Environment environment;
    private final InstanceMetadata metadata;
    private final AwsCredentialsProvider container =
            ContainerCredentialsProvider.builder().build();
    private final AwsCredentialsProvider instance;

    /**
     * Creates a chain.
     *
     * @param environment decides which source is used. The SDK takes the settings of a source, such as the path of a
     *     profile file, from the system properties and the environment of this process
     */
    CredentialsChain(Environment environment) {
        this.environment = environment;
        this.metadata = new InstanceMetadata(environment);
        this.instance = InstanceProfileCredentialsProvider.builder()
                .endpoint(metadata.endpoint())
                .profileFile(ProfileFile::defaultProfileFile)
                .build();
    }

    /** Returns the credentials from the first configured source. See {@link Source}. */
    Credentials find() throws SeedException {
        Optional<String> accessKey = environment.get("AWS_ACCESS_KEY_ID");
        Optional<String> secretKey = environment.get("AWS_SECRET_ACCESS_KEY");
        if (accessKey.isPresent() != secretKey.isPresent()) {
            throw new SeedException("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither");
        }
        if (accessKey.isPresent() && secretKey.isPresent()) {
            return fromEnvironment(accessKey.get(), secretKey.get());
        }
        Optional<Credentials> profile = fromProfile();
        if (profile.isPresent()) {
            return profile.get();
        }
        if (isSet("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") || isSet("AWS_CONTAINER_CREDENTIALS_FULL_URI")) {
            return resolve(container, "the container role", "");
        }
        if (metadata.disabled()) {
            throw new SeedException(ADVICE);
        }
        return resolve(instance, "the instance role", ADVICE + "; ");
    }

    private Credentials fromEnvironment(String accessKey, String secretKey) {
        Optional<String> token = environment.get("AWS_SESSION_TOKEN");
        AwsCredentialsIdentity identity = token.isPresent()
                ? AwsSessionCredentialsIdentity.create(accessKey, secretKey, token.get())
                : AwsCredentialsIdentity.create(accessKey, secretKey);
        return new Credentials(identity, "the environment");
    }

    /** Reads the files every time, so that an edit takes effect at once. */
    private Optional<Credentials> fromProfile() throws SeedException {
        String name = environment.get("AWS_PROFILE").orElse("default");
        // The SDK would ignore such a file, and we would continue under another identity.
        for (Path file :
                List.of(ProfileFileLocation.credentialsFilePath(), ProfileFileLocation.configurationFilePath())) {
            if (Files.exists(file) && !Files.isReadable(file)) {
                throw new SeedException(file + " cannot be read: permission denied");
            }
        }
        ProfileFile files;
        try {
            files = ProfileFile.defaultProfileFile();
        } catch (RuntimeException e) {
            throw new SeedException("the AWS profile files cannot be read: " + e.getMessage());
        }
        Map<String, String> values =
                files.profile(name).map(Profile::properties).orElse(Map.of());
        for (String key : values.keySet()) {
            if (key.equals("role_arn") || key.equals("credential_process") || key.startsWith("sso_")) {
                throw new SeedException("profile " + name + " uses " + key
                        + ", which is not supported: use access keys or an instance role");
            }
        }
        if (values.containsKey("aws_access_key_id") && values.containsKey("aws_secret_access_key")) {
            AwsCredentialsProvider provider = ProfileCredentialsProvider.builder()
                    .profileFile(files)
                    .profileName(name)
                    .build();
            return Optional.of(resolve(provider, "profile " + name, ""));
        }
        if (isSet("AWS_PROFILE")) {
            throw new SeedException("AWS_PROFILE is " + name + ", but that profile has no access keys");
        }
        return Optional.empty();
    }

    private boolean isSet(String variable) {
        return environment.get(variable).isPresent();
    }

    private static Credentials resolve(AwsCredentialsProvider provider, String from, String advice)
            throws SeedException {
        try {
            return new Credentials(provider.resolveCredentials(), from);
        } catch (RuntimeException e) {
            // The cause is not attached, because a parser's message may quote the secret.
            throw new SeedException(advice + from + ": " + reason(e));
        }
    }

    /** Returns the innermost message that is known to quote neither a response nor a token. */
    private static String reason(RuntimeException failure) {
        String reason = "the credentials are malformed";
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SdkException
                    || cause instanceof SocketException
                    || cause instanceof SocketTimeoutException
                    || cause instanceof FileSystemException) {
                reason = String.valueOf(cause.getMessage());
            }
        }
        return reason;
    }
}
