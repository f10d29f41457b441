package io.scrimplb.app.platform.cluster;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.admin.ApiTokenKey;
import io.scrimplb.app.platform.config.ClusterConfig;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.Restoration.MergedFiles;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.seed.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Holds the current credential of a running member. This is the configured credential until an enrollment or secret
 * rotation replaces it. Every change is saved in the state directory. Thread-safe; modifying methods block.
 */
public final class ClusterIdentity {
    /**
     * Maximum number of cluster secrets that a load balancer remembers. Old secrets let a machine rejoin without a new
     * invitation after missing a rotation.
     */
    static final int MAX_SECRETS = 64;

    /** A token that expires within this time is reported as a problem. */
    public static final Duration NEAR_END = Duration.ofDays(7);

    private final ClusterConfig configured;
    private final Role role;
    private final @Nullable StateDirectory directory;
    private final Problems problems = new Problems();
    private final Map<ClusterSecret, ApiTokenKey> apiTokenKeys = new ConcurrentHashMap<>();
    private volatile Runnable rotated = () -> {};
    private volatile SavedCredential saved;
    private volatile boolean unsaved;
    private volatile @Nullable Credentials credentials;

    private ClusterIdentity(
            ClusterConfig configured, Role role, @Nullable StateDirectory directory, SavedCredential saved) {
        this.configured = configured;
        this.role = role;
        this.directory = directory;
        this.saved = saved;
    }

    /** Loads the identity of a load balancer from the configured state directory. See {@link #of}. */
    public static ClusterIdentity ofLoadBalancer(ScrimpConfig config) throws StartException {
        return of(
                config.cluster(),
                Role.LOAD_BALANCER,
                Optional.of(config.loadBalancer().tls().statePath()));
    }

    /**
     * Loads the identity without modifying the state directory. If the secret is a passphrase, key derivation takes up
     * to half a second.
     *
     * @param state the state directory, or empty to keep changes only in memory
     */
    public static ClusterIdentity of(ClusterConfig cluster, Role role, Optional<Path> state) throws StartException {
        StateDirectory directory =
                state.map(path -> SavedCredential.directory(path, role)).orElse(null);
        String origin = cluster.secret()
                .map(SavedCredential::originOf)
                .or(() -> cluster.joinToken().map(token -> token.key().id()))
                .orElse("");
        List<SavedCredential> all =
                cluster.secured() && directory != null ? SavedCredential.readAll(directory) : List.of();
        SavedCredential saved = all.stream()
                .filter(credential -> credential.origin().equals(origin)
                        || cluster.secret()
                                .filter(credential.secrets()::contains)
                                .isPresent()
                        || credential
                                .token()
                                .filter(token -> token.key().id().equals(origin))
                                .isPresent())
                .findFirst()
                .orElse(SavedCredential.of(origin, cluster.name()));
        // A backend on the same machine as a load balancer is given a fresh join token at every start. Prefer it to the
        // saved token, which may have been signed with an old cluster secret.
        saved = cluster.joinToken()
                .filter(token -> token.grant().isOfMachine())
                .map(saved::withToken)
                .orElse(saved);
        boolean needsKey =
                role == Role.LOAD_BALANCER && cluster.secured() && saved.key().isEmpty();
        return new ClusterIdentity(cluster, role, directory, needsKey ? saved.withKey(MachineKey.generate()) : saved);
    }

    /**
     * Returns the cluster configuration with the original secret, from before any rotation. Use it to derive keys that
     * must survive a rotation, such as cookie keys.
     */
    public ClusterConfig original() {
        List<ClusterSecret> all = saved.secrets();
        return all.size() < 2
                ? configured
                : configured.with(configured.name(), Optional.of(all.get(0)), Optional.empty());
    }

    /**
     * Returns this member's past and current secrets, with the current secret last. The list is empty if it has no
     * secret.
     */
    public List<ClusterSecret> secrets() {
        List<ClusterSecret> all = saved.secrets();
        return all.isEmpty() ? configured.secret().stream().toList() : all;
    }

    /** Returns the current secret. */
    public Optional<ClusterSecret> secret() {
        return secrets().stream().reduce((older, newer) -> newer);
    }

    /**
     * Returns the fully trusted cluster secrets. A certificate or token signed with one of these needs no other proof.
     *
     * <p>The current secret comes first. The configuration may add a previous secret, which is trusted until the next
     * rotation.
     */
    public List<ClusterSecret> accepted() {
        Optional<ClusterSecret> previous =
                secret().equals(configured.secret()) ? configured.previousSecret() : Optional.empty();
        return Stream.concat(secret().stream(), previous.stream()).distinct().toList();
    }

    /**
     * Returns the keys for verifying API tokens. There is one key per known cluster secret. Keys of retired secrets
     * come last.
     */
    public List<ApiTokenKey> apiTokenKeys() {
        return Stream.concat(accepted().stream(), secrets().stream())
                .distinct()
                .map(secret -> apiTokenKeys.computeIfAbsent(secret, ApiTokenKey::of))
                .toList();
    }

    /** Returns the API token keys for the {@link #accepted} secrets. */
    public List<ApiTokenKey> acceptedApiTokenKeys() {
        return apiTokenKeys().subList(0, accepted().size());
    }

    /** Returns the join token of a backend that does not have the secret. */
    Optional<JoinToken> token() {
        return saved.token().or(configured::joinToken);
    }

    /** Returns the name assigned by this member's invitation, or the host name by default. */
    public String name() {
        return saved.name().isEmpty() ? ClusterSetup.hostName() : saved.name();
    }

    /** Returns the ID that is used to revoke this load balancer. On a backend, returns an empty string. */
    public String machineId() {
        return saved.key().map(MachineKey::id).orElse("");
    }

    /**
     * Returns whether this member founded the cluster or was invited to it. Such a member can find the cluster without
     * a configured seed provider.
     */
    public boolean remembersLoadBalancers() {
        return saved.origin().equals(SavedCredential.GENERATED)
                || !saved.addresses().isEmpty();
    }

    /** Returns whether this load balancer founded the cluster with a secret that it generated itself. */
    public boolean generatedSecret() {
        return saved.origin().equals(SavedCredential.GENERATED);
    }

    /** Returns whether this load balancer got the cluster secret by redeeming an invitation. */
    public boolean wasInvited() {
        return configured.secret().isPresent()
                && !generatedSecret()
                && secrets().stream().map(SavedCredential::originOf).noneMatch(saved.origin()::equals);
    }

    /** Returns the remembered load balancer addresses, most recent first. */
    public List<Seed> addresses() {
        return saved.addresses();
    }

    /** Returns this member's credentials, or empty in a cluster without a secret. */
    public Optional<Credentials> credentials() {
        return Optional.ofNullable(credentials).or(this::createCredentials);
    }

    private synchronized Optional<Credentials> createCredentials() {
        if (credentials == null && configured.secured()) {
            credentials =
                    token().map(Credentials::of).orElseGet(() -> Credentials.of(accepted(), retired(), machineId()));
        }
        return Optional.ofNullable(credentials);
    }

    private List<ClusterSecret> retired() {
        List<ClusterSecret> all = secrets();
        return all.subList(0, all.size() - 1);
    }

    /** Returns the key by which load balancers identify this member. */
    MachineKey key() {
        return saved.key()
                .or(() -> token().map(JoinToken::key))
                .orElseGet(() -> credentials().orElseThrow().key());
    }

    /** Returns whether {@link #key} comes from a join token, which other machines may also have. */
    boolean sharesKey() {
        return saved.token().isEmpty() && configured.joinToken().isPresent();
    }

    /**
     * Called after the load balancer starts. Saves this machine's key and the address that local backends should
     * connect to.
     */
    public synchronized void started(Seed local) {
        if (configured.secured()) {
            save(saved.withLocal(configured.name(), local));
        }
    }

    /** Saves the addresses of the load balancers that this backend currently sees. */
    synchronized void remember(List<Seed> loadBalancers) {
        if (remembersLoadBalancers() && !saved.addresses().containsAll(loadBalancers)) {
            save(saved.remembering(loadBalancers));
        }
    }

    /**
     * Generates a new secret and switches to it.
     *
     * @throws IOException if the secret cannot be saved, in which case nothing changes
     */
    public synchronized void rotate() throws IOException {
        List<ClusterSecret> next = new ArrayList<>(secrets());
        next.add(ClusterSecret.generate());
        if (next.size() > MAX_SECRETS) {
            next.remove(1);
        }
        SavedCredential changed = saved.withSecrets(next);
        if (directory != null) {
            changed.write(directory);
        }
        use(changed);
    }

    /** Returns the files with a load balancer's secrets, whose rotation a restore must not undo. */
    public static MergedFiles mergedOnRestore() {
        return new MergedFiles("credentials/[^/]*[.]json", SavedCredential::keepRotations);
    }

    /**
     * Sets the rotation listener.
     *
     * @param listener called when this member switches to a new secret; must not block
     */
    public void onRotation(Runnable listener) {
        rotated = listener;
    }

    /**
     * Adopts the secrets received from a load balancer.
     *
     * @return whether the current secret changed
     */
    synchronized boolean renewed(List<ClusterSecret> secrets) {
        if (secrets.isEmpty() || secrets().contains(secrets.get(secrets.size() - 1))) {
            return false;
        }
        // A backend saves only its original secret and the newest one. After a restart, the original secret shows that
        // the saved credential belongs to the configured cluster.
        save(saved.withSecrets(
                role == Role.BACKEND ? List.of(secrets().get(0), secrets.get(secrets.size() - 1)) : secrets));
        use(saved);
        return true;
    }

    /**
     * Saves and starts using a credential that a load balancer has issued to this member.
     *
     * @return false if the member already had this credential, in which case nothing changes
     */
    synchronized boolean renewed(JoinToken token) {
        if (saved.token().map(JoinToken::credential).equals(Optional.of(token.credential()))) {
            return false;
        }
        save(saved.withToken(token));
        credentials().orElseThrow().use(token);
        return true;
    }

    private void use(SavedCredential next) {
        saved = next;
        credentials().orElseThrow().use(secret().orElseThrow(), retired(), machineId());
        rotated.run();
    }

    /** Updates the credential and writes it to disk. The member uses the new credential even if the write fails. */
    private void save(SavedCredential next) {
        saved = next;
        if (directory == null) {
            return;
        }
        try {
            next.write(directory);
            unsaved = false;
            problems.set(List.of());
        } catch (IOException e) {
            Problem problem = PlatformProblem.CREDENTIAL_NOT_SAVED.of(
                    arg("directory", directory.path()), arg("error", IoErrorText.text(e)));
            // The logger is not a constant, because commands use this class and need no logging library.
            LoggerFactory.getLogger(ClusterIdentity.class).warn("{}", problem.sentence());
            unsaved = true;
            // Report a problem only if we may need this file to rejoin the cluster after a restart. For example, the
            // file may hold a newer cluster secret than the configuration does.
            problems.set(secrets().size() > 1 || remembersLoadBalancers() ? List.of(problem) : List.of());
        }
    }

    public List<Problem> problems() {
        if (directory != null && !unsaved) {
            return problems.get();
        }
        // The credential is not on disk, so the backend will need its join token again after a restart. Warn if the
        // token expires soon.
        Instant now = Instant.now();
        return Stream.concat(
                        problems.get().stream(),
                        configured
                                .joinToken()
                                .flatMap(token -> token.grant().joinsUntil())
                                .filter(end -> end.isBefore(now.plus(NEAR_END)))
                                .map(end -> PlatformProblem.JOIN_TOKEN_EXPIRING.of(arg("time", end)))
                                .stream())
                .toList();
    }
}
