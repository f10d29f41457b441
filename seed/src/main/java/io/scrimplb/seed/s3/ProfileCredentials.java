package io.scrimplb.seed.s3;

import io.scrimplb.io.IoErrorText;
import io.scrimplb.seed.Environment;
import io.scrimplb.seed.SeedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Reads credentials from {@code ~/.aws/credentials} and {@code ~/.aws/config}. The variables {@code
 * AWS_SHARED_CREDENTIALS_FILE} and {@code AWS_CONFIG_FILE} override these paths.
 *
 * <p>{@code AWS_PROFILE} selects the profile; if it is unset, the profile named "default" is used. A profile is
 * rejected if it gets its credentials from another service or a command.
 */
final class ProfileCredentials implements CredentialsChain.Source {
    private static final String ACCESS = "aws_access_key_id";
    private static final String SECRET = "aws_secret_access_key";
    private static final String TOKEN = "aws_session_token";
    private static final long MAX_FILE_BYTES = 1 << 20;

    private final Environment environment;

    ProfileCredentials(Environment environment) {
        this.environment = environment;
    }

    @Override
    public Optional<AwsCredentials> find() throws SeedException {
        Optional<String> asked = environment.get("AWS_PROFILE");
        String profile = asked.orElse("default");
        Map<String, String> values = new HashMap<>();
        values.putAll(section(file("AWS_CONFIG_FILE", "config"), profile, true));
        values.putAll(section(file("AWS_SHARED_CREDENTIALS_FILE", "credentials"), profile, false));
        String access = values.getOrDefault(ACCESS, "");
        String secret = values.getOrDefault(SECRET, "");
        String from = "profile " + profile;
        if (!access.isEmpty() && !secret.isEmpty()) {
            return Optional.of(AwsCredentials.lasting(access, secret, Optional.ofNullable(values.get(TOKEN)), from));
        }
        for (String key : values.keySet()) {
            if (key.equals("role_arn") || key.equals("credential_process") || key.startsWith("sso_")) {
                throw new SeedException(
                        from + " uses " + key + ", which is not supported: use access keys or an instance role");
            }
        }
        if (asked.isPresent()) {
            throw new SeedException("AWS_PROFILE is " + profile + ", but that profile has no access keys in "
                    + file("AWS_SHARED_CREDENTIALS_FILE", "credentials"));
        }
        return Optional.empty();
    }

    private Path file(String variable, String name) {
        String home = environment.get("HOME").orElseGet(() -> System.getProperty("user.home", "."));
        return environment.get(variable).map(Path::of).orElseGet(() -> Path.of(home, ".aws", name));
    }

    /**
     * Returns the settings of a profile. In the config file, profiles other than the default have the heading {@code
     * [profile NAME]}.
     */
    private static Map<String, String> section(Path file, String profile, boolean configFile) throws SeedException {
        String heading = configFile && !profile.equals("default") ? "profile " + profile : profile;
        Map<String, String> values = new HashMap<>();
        boolean inside = false;
        for (String line : read(file).lines().toList()) {
            String text = line.strip();
            if (text.startsWith("#") || text.startsWith(";") || text.isEmpty()) {
                continue;
            }
            if (text.startsWith("[")) {
                int end = text.indexOf(']');
                inside = end > 0
                        && text.substring(1, end)
                                .strip()
                                .replaceAll("\\s+", " ")
                                .equals(heading);
                continue;
            }
            int equals = text.indexOf('=');
            if (inside && equals > 0) {
                values.put(
                        text.substring(0, equals).strip().toLowerCase(java.util.Locale.ROOT),
                        text.substring(equals + 1).strip());
            }
        }
        return values;
    }

    private static String read(Path file) throws SeedException {
        try {
            if (!Files.exists(file)) {
                return "";
            }
            if (Files.size(file) > MAX_FILE_BYTES) {
                throw new SeedException(file + " is larger than " + MAX_FILE_BYTES + " bytes");
            }
            return Files.readString(file, StandardCharsets.UTF_8);
        } catch (NoSuchFileException e) {
            return "";
        } catch (IOException e) {
            throw new SeedException(file + " cannot be read: " + IoErrorText.text(e), e);
        }
    }
}
