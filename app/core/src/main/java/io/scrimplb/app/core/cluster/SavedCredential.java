package io.scrimplb.app.core.cluster;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.core.process.StartException;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.io.IoErrorText;
import io.scrimplb.seed.io.JsonBinding;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a machine keeps in its state directory to get into its cluster again. There is one file for each origin, so a start with a wrong
 * secret or another invitation overwrites nothing.
 *
 * @param origin id of the invitation, token or configured secret that it began with; {@value #GENERATED} for a secret that it made itself
 * @param name that the invitation has given it; empty for its host name
 * @param secrets the oldest first, the present one last. Empty for a backend with a token, and while the configured secret is the present one
 * @param token the credential of a backend that has enrolled
 * @param key of a load balancer
 * @param addresses of load balancers, the latest first. Empty if its configuration names them
 * @param local where a backend on the same machine reaches this load balancer
 */
record SavedCredential(
        String origin,
        String cluster,
        String name,
        List<ClusterSecret> secrets,
        Optional<JoinToken> token,
        Optional<MachineKey> key,
        @JsonProperty("load-balancers") List<Seed> addresses,
        Optional<Seed> local) {

    static final String GENERATED = "own";

    private static final String ENDING = ".json";

    /** Writes secrets and keys in the clear. */
    static final JsonBinding BINDING = JsonBinding.STANDARD
            .withZeroForAbsent()
            .with(ClusterSecret.class, String.class, ClusterSecret::reveal, text -> ClusterSecret.parse(text, true))
            .with(JoinToken.class, String.class, JoinToken::reveal, JoinToken::parse)
            .with(MachineKey.class, String.class, MachineKey::reveal, MachineKey::parse)
            .with(Seed.class, String.class, Seed::hostPort, text -> Seed.parse(text, Seed.DEFAULT_PORT));

    /** One that has nothing to save yet. */
    static SavedCredential of(String origin, String cluster) {
        return new SavedCredential(
                origin, cluster, "", List.of(), Optional.empty(), Optional.empty(), List.of(), Optional.empty());
    }

    /** Tells nothing about the secret. */
    static String originOf(ClusterSecret secret) {
        return HexFormat.of().formatHex(secret.deriveKey("name of the saved credential"), 0, 16);
    }

    /** The roles have a directory each, because they may run as different users. */
    static StateDirectory directory(Path state, Role role) {
        return new StateDirectory(state).below(role == Role.BACKEND ? "backend-credentials" : "credentials");
    }

    /** Whether it is all that a machine needs. */
    boolean isComplete() {
        return token.isPresent() || !secrets.isEmpty();
    }

    Optional<ClusterSecret> secret() {
        return secrets.isEmpty() ? Optional.empty() : Optional.of(secrets.get(secrets.size() - 1));
    }

    SavedCredential withSecrets(List<ClusterSecret> next) {
        return new SavedCredential(origin, cluster, name, List.copyOf(next), token, key, addresses, local);
    }

    SavedCredential withToken(JoinToken next) {
        return new SavedCredential(origin, cluster, name, secrets, Optional.of(next), key, addresses, local);
    }

    SavedCredential withKey(MachineKey next) {
        return new SavedCredential(origin, cluster, name, secrets, token, Optional.of(next), addresses, local);
    }

    SavedCredential withLocal(String clusterName, Seed next) {
        return new SavedCredential(origin, clusterName, name, secrets, token, key, addresses, Optional.of(next));
    }

    /** Puts addresses before those that it has, and forgets the oldest. */
    SavedCredential remembering(List<Seed> latest) {
        List<Seed> all = Stream.concat(latest.stream(), addresses.stream())
                .distinct()
                .limit(2L * Invitation.MAX_ADDRESSES)
                .toList();
        return new SavedCredential(origin, cluster, name, secrets, token, key, all, local);
    }

    /** As {@link #readAll}, for the directory of a process that may have another user. */
    static List<SavedCredential> readIfAllowed(StateDirectory directory) throws StartException {
        return Files.isReadable(directory.path()) ? readAll(directory) : List.of();
    }

    /**
     * All that a directory has, the one written last first.
     *
     * @throws StartException if a file is damaged or cannot be read. Going on without it would found a second cluster
     */
    static List<SavedCredential> readAll(StateDirectory directory) throws StartException {
        if (!Files.isDirectory(directory.path())) {
            return List.of();
        }
        Path file = directory.path();
        try {
            Map<SavedCredential, FileTime> written = new IdentityHashMap<>();
            for (String name : directory.names(ENDING)) {
                file = directory.path().resolve(name);
                written.put(parse(directory.read(name).orElse("")), Files.getLastModifiedTime(file));
            }
            return written.keySet().stream()
                    .sorted(Comparator.comparing(written::get, Comparator.reverseOrder()))
                    .toList();
        } catch (IOException | IllegalArgumentException e) {
            // Not the parser's text, which may quote a key.
            String why = e instanceof FileSystemException io ? "cannot be read: " + IoErrorText.text(io) : "is damaged";
            throw new StartException(
                    StartException.Kind.CONFIGURATION,
                    file + " " + why + "; restore it, or delete it and invite the machines again");
        }
    }

    private static SavedCredential parse(String text) throws IOException {
        SavedCredential saved = BINDING.fromText(text, SavedCredential.class);
        if (!saved.origin().matches("[0-9a-z]+")) {
            throw new IOException("no origin");
        }
        return saved;
    }

    /** It is on disk when this returns. */
    void write(StateDirectory directory) throws IOException {
        String text = BINDING.toText(this);
        try {
            // Also without a change, because the file that was written last counts.
            directory.write(origin + ENDING, text);
        } catch (IOException e) {
            if (!isIn(directory, text)) {
                throw e;
            }
        }
    }

    private boolean isIn(StateDirectory directory, String text) {
        try {
            return directory.read(origin + ENDING).equals(Optional.of(text));
        } catch (IOException e) {
            return false;
        }
    }
}
