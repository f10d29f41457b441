package io.scrimplb.app.platform.config.load;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Warns about world-readable secrets and world-writable configuration files. Does nothing on file systems without POSIX
 * permissions.
 */
final class FilePermissionChecks {
    /** Docker and Podman mount secrets here. */
    private static final Path CONTAINER_SECRETS = Path.of("/run/secrets");

    private static final Pattern KEY_FILE =
            Pattern.compile("(?:.*\\.)?(?:certificates\\[[0-9]+]\\.key|tls-key-location)");
    private static final Pattern TRUSTED_FILE = Pattern.compile(
            "(?:.*\\.)?(?:certificates\\[[0-9]+]\\.chain|tls-chain-location|ca|application-config-dir)");

    private final Map<String, String> environment;
    private final Set<String> warnings = new LinkedHashSet<>();

    private FilePermissionChecks(Map<String, String> environment) {
        this.environment = environment;
    }

    /**
     * Returns the one-line warnings.
     *
     * @param file the configuration file
     * @param values all effective values, with secrets masked
     * @param substituted the locations in the file whose values come from the environment
     */
    static List<String> warnings(
            Optional<Path> file,
            List<EffectiveValue> values,
            Set<ValueOrigin> substituted,
            Map<String, String> environment) {
        FilePermissionChecks exposure = new FilePermissionChecks(environment);
        file.ifPresent(configuration -> exposure.checkWritable(configuration, "the configuration file"));
        // Warn only once per file, however many secrets it contains.
        Set<Path> withSecrets = new HashSet<>();
        for (EffectiveValue value : values) {
            if (value.text().contains(QuotedText.MASK) && !substituted.contains(value.origin())) {
                exposure.secretFile(value, file)
                        .filter(withSecrets::add)
                        .ifPresent(secret -> exposure.checkReadable(secret, "it contains " + value.path()));
            } else if (!(value.origin() instanceof ValueOrigin.Default)) {
                exposure.checkNamed(value);
            }
        }
        return new ArrayList<>(exposure.warnings);
    }

    private void checkNamed(EffectiveValue value) {
        boolean key = KEY_FILE.matcher(value.path()).matches();
        if (!key && !TRUSTED_FILE.matcher(value.path()).matches()) {
            return;
        }
        path(value.text()).ifPresent(named -> {
            checkWritable(named, value.path());
            if (key) {
                checkReadable(named, "it contains a private key");
            }
        });
    }

    /** Returns the file that contains a secret, or empty if the secret comes from a variable or flag. */
    private Optional<Path> secretFile(EffectiveValue secret, Optional<Path> file) {
        if (secret.origin() instanceof ValueOrigin.InFile in) {
            // Check that the origin really is the configuration file. Values from a JSON document in an environment
            // variable have an InFile origin too.
            return file.filter(path -> path.toString().equals(in.file()));
        }
        return secret.origin() instanceof ValueOrigin.Environment variable && variable.isFile()
                ? path(environment.getOrDefault(variable.name(), ""))
                : Optional.empty();
    }

    private void checkReadable(Path file, String why) {
        if (everybodyMay(PosixFilePermission.OTHERS_READ, file) && !isMountedSecret(file)) {
            String keepAccess = Installation.CURRENT == Installation.IMAGE ? "sudo chgrp 10001 and " : "";
            warnings.add(UntrustedText.printable(file + ": every user of this machine can read this file, and " + why
                    + "; run " + keepAccess + "chmod o-r on the file"));
        }
    }

    private void checkWritable(Path file, String what) {
        if (everybodyMay(PosixFilePermission.OTHERS_WRITE, file)) {
            warnings.add(UntrustedText.printable(file + ": every user of this machine can change this file, which is "
                    + what + "; run chmod o-w on the file"));
        }
    }

    /**
     * Returns whether every user has the given access to the file, taking the permissions of parent directories into
     * account.
     */
    private static boolean everybodyMay(PosixFilePermission wanted, Path file) {
        try {
            Path real = file.toRealPath();
            if (!Files.getPosixFilePermissions(real).contains(wanted)) {
                return false;
            }
            for (Path above = real.getParent(); above != null; above = above.getParent()) {
                if (!Files.getPosixFilePermissions(above).contains(PosixFilePermission.OTHERS_EXECUTE)) {
                    return false;
                }
            }
            return true;
        } catch (IOException | UnsupportedOperationException unknown) {
            // The permissions are unknown, so do not warn. If the file is unreadable, the code that loads it reports
            // the error.
            return false;
        }
    }

    /**
     * Returns whether the file is a Docker or Kubernetes secret. Such files are usually world-readable, which is
     * harmless in a container with no other users. Docker keeps secrets in a fixed directory, and Kubernetes keeps them
     * on a read-only tmpfs.
     */
    private static boolean isMountedSecret(Path file) {
        try {
            Path real = file.toRealPath();
            FileStore store = Files.getFileStore(real);
            return real.startsWith(CONTAINER_SECRETS) || (store.type().equals("tmpfs") && store.isReadOnly());
        } catch (IOException unknown) {
            return false;
        }
    }

    private static Optional<Path> path(String text) {
        try {
            return text.isEmpty() ? Optional.empty() : Optional.of(Path.of(text));
        } catch (InvalidPathException reportedElsewhere) {
            return Optional.empty();
        }
    }
}
