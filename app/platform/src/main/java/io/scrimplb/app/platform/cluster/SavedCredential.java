package io.scrimplb.app.platform.cluster;

import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.membership.trust.SecretException;
import io.scrimplb.seed.Seed;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The data that a machine keeps in its state directory to rejoin its cluster. A machine is started with an invitation,
 * a token or a secret. The file is named after that credential, so starting with a wrong one cannot overwrite the data
 * saved for the right one.
 *
 * @param origin the id of the invitation, token or secret used to join; {@value #GENERATED} if the machine generated
 *     the secret
 * @param name the name assigned by the invitation, or empty to use the host name
 * @param secrets the cluster secrets from oldest to current. Empty if none need saving, because the machine uses a
 *     token or its configuration already has the current secret
 * @param token the credential of an enrolled backend
 * @param key the machine key of a load balancer
 * @param addresses the load balancer addresses, most recent first. Empty if the configuration supplies the addresses
 * @param local the address at which backends on the same machine reach this load balancer
 */
record SavedCredential(
        String origin,
        String cluster,
        String name,
        List<ClusterSecret> secrets,
        Optional<JoinToken> token,
        Optional<MachineKey> key,
        List<Seed> addresses,
        Optional<Seed> local) {
    static final String GENERATED = "own";

    private static final String ENDING = ".json";

    /** The content of the file, with secrets and keys in plain text. */
    @Json.EmptyIfMissing
    private record Stored(
            String origin,
            String cluster,
            String name,
            List<String> secrets,
            Optional<String> token,
            Optional<String> key,
            List<String> loadBalancers,
            Optional<String> local) {}

    /** Creates an empty credential. */
    static SavedCredential of(String origin, String cluster) {
        return new SavedCredential(
                origin, cluster, "", List.of(), Optional.empty(), Optional.empty(), List.of(), Optional.empty());
    }

    /**
     * Derives the id of a saved credential from the secret that the machine first joined with. The id reveals nothing
     * about the secret.
     */
    static String originOf(ClusterSecret secret) {
        return HexFormat.of().formatHex(secret.deriveKey("name of the saved credential"), 0, 16);
    }

    /**
     * Returns the credential directory of a role. Each role has its own, because the roles may run as different users.
     */
    static StateDirectory directory(Path state, Role role) {
        return new StateDirectory(state).below(role == Role.BACKEND ? "backend-credentials" : "credentials");
    }

    /** Returns whether this credential alone is sufficient to join the cluster. */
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

    /**
     * Returns a copy with the given addresses at the front of the list. The oldest addresses are dropped if the list
     * gets too long.
     */
    SavedCredential remembering(List<Seed> latest) {
        List<Seed> all = Stream.concat(latest.stream(), addresses.stream())
                .distinct()
                .limit(2L * Invitation.MAX_ADDRESSES)
                .toList();
        return new SavedCredential(origin, cluster, name, secrets, token, key, all, local);
    }

    /**
     * Reads all credentials in a directory. Returns an empty list if the directory is unreadable, for example because
     * another user owns it.
     */
    static List<SavedCredential> readIfAllowed(StateDirectory directory) throws StartException {
        return Files.isReadable(directory.path()) ? readAll(directory) : List.of();
    }

    /**
     * Reads all credentials in a directory, most recently written first.
     *
     * @throws StartException if a file is corrupt or unreadable. If the file were skipped, a load balancer would
     *     generate a new secret and start a separate cluster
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
        } catch (IOException | SecretException | IllegalArgumentException e) {
            // Omit the parser's message, because it may quote a key.
            String why = e instanceof FileSystemException io ? "cannot be read: " + IoErrorText.text(io) : "is damaged";
            throw new StartException(
                    StartException.Kind.CONFIGURATION,
                    file + " " + why + "; restore the file, or delete it and invite the machines again");
        }
    }

    private static SavedCredential parse(String text) throws IOException, SecretException {
        Stored saved = Json.read(text, Stored.class);
        if (!saved.origin().matches("[0-9a-z]+")) {
            throw new IOException("no origin");
        }
        return new SavedCredential(
                saved.origin(),
                saved.cluster(),
                saved.name(),
                parseSecrets(saved.secrets()),
                saved.token().isEmpty()
                        ? Optional.empty()
                        : Optional.of(JoinToken.parse(saved.token().get())),
                saved.key().isEmpty()
                        ? Optional.empty()
                        : Optional.of(MachineKey.parse(saved.key().get())),
                saved.loadBalancers().stream()
                        .map(address -> Seed.parse(address, Seed.DEFAULT_PORT))
                        .toList(),
                saved.local().map(address -> Seed.parse(address, Seed.DEFAULT_PORT)));
    }

    static List<ClusterSecret> parseSecrets(List<String> texts) throws SecretException {
        List<ClusterSecret> secrets = new ArrayList<>();
        for (String text : texts) {
            secrets.add(ClusterSecret.parse(text, true));
        }
        return List.copyOf(secrets);
    }

    /**
     * Gives a credential from a backup the secrets of this disk, if they have been rotated since. The older secret may
     * be known to a revoked machine. All rotations keep the first secret, which thus identifies the cluster.
     */
    static String keepRotations(String restored, String present) {
        try {
            SavedCredential before = parse(restored);
            List<ClusterSecret> secrets = parse(present).secrets();
            boolean sameCluster = before.secrets.isEmpty() || secrets.indexOf(before.secrets.get(0)) == 0;
            boolean rotated = secrets.size() >= Math.max(1, before.secrets.size())
                    && !before.secrets.contains(secrets.get(secrets.size() - 1));
            return sameCluster && rotated ? before.withSecrets(secrets).text() : restored;
        } catch (IOException | SecretException | IllegalArgumentException missingOrDamaged) {
            return restored;
        }
    }

    private String text() {
        return Json.text(new Stored(
                origin,
                cluster,
                name,
                secrets.stream().map(ClusterSecret::reveal).toList(),
                token.map(JoinToken::reveal),
                key.map(MachineKey::reveal),
                addresses.stream().map(Seed::hostPort).toList(),
                local.map(Seed::hostPort)));
    }

    /** Writes the credential durably to disk. */
    void write(StateDirectory directory) throws IOException {
        String text = text();
        try {
            // The directory may hold several credential files, and startup prefers the most recently modified one. So
            // write this file even if its content is unchanged.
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
