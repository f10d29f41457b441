package io.scrimplb.app.core.cluster;

import io.scrimplb.app.core.admin.ApiTokenKey;
import io.scrimplb.app.core.config.ClusterConfig;
import io.scrimplb.app.core.config.ScrimpConfig;
import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.app.core.process.StartException;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.MachineKey;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.io.IoErrorText;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The credential of a running member: the configured one, or what has taken its place by an enrollment or a rotation of the secret. Each
 * change is saved in the state directory. Thread-safe; changes block.
 */
public final class ClusterIdentity {
    /** Secrets that a load balancer keeps. A machine that has missed more rotations needs a new invitation. */
    static final int MAX_SECRETS = 64;

    /** A token that ends within this time is a problem. */
    public static final Duration NEAR_END = Duration.ofDays(7);

    private static final Logger log = LoggerFactory.getLogger(ClusterIdentity.class);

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

    /** As {@link #of}, with the configured state directory. */
    public static ClusterIdentity ofLoadBalancer(ScrimpConfig config) throws StartException {
        return of(
                config.cluster(),
                Role.LOAD_BALANCER,
                Optional.of(config.loadBalancer().tls().statePath()));
    }

    /**
     * Reads the state directory, and writes nothing. Takes up to half a second if a person chose the secret.
     *
     * @param state empty if changes last only as long as this member runs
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
                .filter(one -> one.origin().equals(origin)
                        || cluster.secret().filter(one.secrets()::contains).isPresent()
                        || one.token()
                                .filter(token -> token.key().id().equals(origin))
                                .isPresent())
                .findFirst()
                .orElse(SavedCredential.of(origin, cluster.name()));
        // A backend beside a load balancer has just got a certificate of the present secret.
        saved = cluster.joinToken()
                .filter(token -> token.grant().isOfMachine())
                .map(saved::withToken)
                .orElse(saved);
        boolean needsKey =
                role == Role.LOAD_BALANCER && cluster.secured() && saved.key().isEmpty();
        return new ClusterIdentity(cluster, role, directory, needsKey ? saved.withKey(MachineKey.generate()) : saved);
    }

    /** The configuration with the secret from before the first rotation, for what has to stay the same, such as cookies. */
    public ClusterConfig original() {
        List<ClusterSecret> all = saved.secrets();
        return all.size() < 2
                ? configured
                : configured.with(configured.name(), Optional.of(all.get(0)), Optional.empty());
    }

    /** The secrets that this member has had, the present one last. Empty if it has none. */
    public List<ClusterSecret> secrets() {
        List<ClusterSecret> all = saved.secrets();
        return all.isEmpty() ? configured.secret().stream().toList() : all;
    }

    /** The present secret. */
    public Optional<ClusterSecret> secret() {
        return secrets().stream().reduce((older, newer) -> newer);
    }

    /** The secrets whose certificates and tokens count without being listed, the present one first. */
    public List<ClusterSecret> accepted() {
        Optional<ClusterSecret> previous =
                secret().equals(configured.secret()) ? configured.previousSecret() : Optional.empty();
        return Stream.concat(secret().stream(), previous.stream()).distinct().toList();
    }

    /** For all {@link #secrets} and the {@link #accepted} ones. */
    public List<ApiTokenKey> apiTokenKeys() {
        return Stream.concat(accepted().stream(), secrets().stream())
                .distinct()
                .map(secret -> apiTokenKeys.computeIfAbsent(secret, ApiTokenKey::of))
                .toList();
    }

    /** For the {@link #accepted} secrets. */
    public List<ApiTokenKey> acceptedApiTokenKeys() {
        return apiTokenKeys().subList(0, accepted().size());
    }

    /** The token of a backend without the secret. */
    Optional<JoinToken> token() {
        return saved.token().or(configured::joinToken);
    }

    /** The name that its invitation has given it, else the host name. */
    public String name() {
        return saved.name().isEmpty() ? ClusterSetup.hostName() : saved.name();
    }

    /**
     * Returns whether a member's name suggests that it runs on a host. That is the host name itself, or the unique name that the package's
     * script {@code invite-backend} derives from it. A name proves nothing, so callers must also compare addresses.
     */
    public static boolean isNamedAfter(String member, String host) {
        String shortName = host.split("\\.", 2)[0];
        String prefix = shortName.substring(0, Math.min(shortName.length(), 40)) + "-backend-";
        return member.equals(host)
                || (member.startsWith(prefix)
                        && member.substring(prefix.length()).matches("[0-9a-f]{4}"));
    }

    /** Returns a member's name without the suffix that {@code invite-backend} adds. The result is only for display. */
    public static String displayName(String member) {
        return member.contains("-backend-") ? member.replaceFirst("(?<=.)-backend-[0-9a-f]{4}$", "") : member;
    }

    /** The id by which a load balancer is revoked; empty for a backend. */
    public String machineId() {
        return saved.key().map(MachineKey::id).orElse("");
    }

    /** Whether no seed provider has to be configured, because it has founded its cluster or was invited. */
    public boolean remembersLoadBalancers() {
        return saved.origin().equals(SavedCredential.GENERATED)
                || !saved.addresses().isEmpty();
    }

    /** Addresses of load balancers, the latest first. */
    public List<Seed> addresses() {
        return saved.addresses();
    }

    /** Empty in a cluster without a secret. */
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

    /** The key by which load balancers know this member. */
    MachineKey key() {
        return saved.key()
                .or(() -> token().map(JoinToken::key))
                .orElseGet(() -> credentials().orElseThrow().key());
    }

    /** Whether {@link #key} is that of a join token, which other machines may have too. */
    boolean sharesKey() {
        return saved.token().isEmpty() && configured.joinToken().isPresent();
    }

    /** Saves the key of a load balancer that has started, and where backends on this machine reach it. */
    public synchronized void started(Seed local) {
        if (configured.secured()) {
            save(saved.withLocal(configured.name(), local));
        }
    }

    /** Notes the load balancers that a backend sees. */
    synchronized void remember(List<Seed> loadBalancers) {
        if (remembersLoadBalancers() && !saved.addresses().containsAll(loadBalancers)) {
            save(saved.remembering(loadBalancers));
        }
    }

    /**
     * Changes to a new secret.
     *
     * @throws IOException if that cannot be saved; then nothing has changed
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

    /** @param listener runs when this member has got a new secret; must not block */
    public void onRotation(Runnable listener) {
        rotated = listener;
    }

    /** Takes the secrets that a load balancer has sent. @return whether the present one is new */
    synchronized boolean renewed(List<ClusterSecret> secrets) {
        if (secrets.isEmpty() || secrets().contains(secrets.get(secrets.size() - 1))) {
            return false;
        }
        // A backend keeps its first secret too, which its configuration may still name.
        save(saved.withSecrets(
                role == Role.BACKEND ? List.of(secrets().get(0), secrets.get(secrets.size() - 1)) : secrets));
        use(saved);
        return true;
    }

    /** Takes the credential that a load balancer has signed. @return whether it is of another secret, or the first of its own */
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

    /** The member goes on with what it has, also if that cannot be saved. */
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
            Problem problem = CoreProblem.CREDENTIAL_NOT_SAVED.of(directory.path(), IoErrorText.text(e));
            log.warn("{}", problem.sentence());
            unsaved = true;
            // A machine without a disk is no fault while its configuration still lets it in.
            problems.set(secrets().size() > 1 || remembersLoadBalancers() ? List.of(problem) : List.of());
        }
    }

    public List<Problem> problems() {
        if (directory != null && !unsaved) {
            return problems.get();
        }
        // With a state directory, the backend has a credential of its own, which outlasts the token.
        Instant now = Instant.now();
        return Stream.concat(
                        problems.get().stream(),
                        configured
                                .joinToken()
                                .flatMap(token -> token.grant().joinsUntil())
                                .filter(end -> end.isBefore(now.plus(NEAR_END)))
                                .map(end -> CoreProblem.JOIN_TOKEN_EXPIRING.of(end))
                                .stream())
                .toList();
    }
}
