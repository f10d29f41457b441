package io.scrimplb.app.platform.store.credentials;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.ApiToken;
import io.scrimplb.app.platform.admin.ApiTokenKey;
import io.scrimplb.app.platform.admin.ApiTokens;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.config.ClusterConfig;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.store.credentials.CredentialTable.Change;
import io.scrimplb.app.platform.store.credentials.IssuedCredential.Kind;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.seed.Seed;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Controls who may join the cluster. This class creates invitations, issues and revokes credentials, and rotates the
 * cluster secret. It also tells routing whether a member's credential is still valid, because applications are served
 * only for valid members. Thread-safe.
 */
public final class AccessControl implements Feature, ApiTokens {
    /** The grace period for connected backends to fetch the new cluster secret after a rotation. */
    static final Duration FETCH_TIME = Duration.ofMinutes(10);

    private static final String REVOKED =
            "this load balancer was revoked; stop it, or readmit it with 'scrimp invite --role lb' on"
                    + " another load balancer";
    private static final String STARTING = "this load balancer is still starting; try again in a moment";
    private static final int FORGET_SECONDS = 60;
    private static final Logger log = LoggerFactory.getLogger(AccessControl.class);

    /** Thrown when an operation on credentials is rejected. The message is one line for the operator. */
    public static final class RefusedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        RefusedException(String message) {
            super(message);
        }
    }

    /** The result of a change, and which load balancers have saved that change. */
    public record Stored<T>(T result, Replication replication) {}

    /**
     * The result of a revocation.
     *
     * @param rotated whether the secret was rotated because the revoked member held it
     * @param freedNames the names of the revoked machines that no other machine has
     */
    public record Revoked(String what, boolean rotated, List<String> freedNames) {}

    private final CredentialStore store;
    private final CredentialTable table;
    private final CredentialDirectory directory;
    private final ClusterIdentity identity;
    private final Roster roster;
    private final Supplier<Membership> cluster;

    /**
     * Creates the feature.
     *
     * @param cluster supplies the membership; throws {@link IllegalStateException} until the cluster has been joined
     */
    public AccessControl(CredentialStore store, ClusterIdentity identity, Roster roster, Supplier<Membership> cluster) {
        this.store = store;
        this.table = store.table();
        this.directory = new CredentialDirectory(store, identity, cluster);
        this.identity = identity;
        this.roster = roster;
        this.cluster = cluster;
    }

    @Override
    public void open(FeatureContext context) {
        identity.credentials().ifPresent(own -> own.setRevocationCheck(table::isRevoked));
        context.addProblems(() -> isRevoked() ? List.of(PlatformProblem.CREDENTIAL_REVOKED.of()) : List.of());
    }

    private boolean isRevoked() {
        return table.isRevoked(identity.machineId());
    }

    @Override
    public void start() {
        if (isRevoked()) {
            log.warn(REVOKED);
            return;
        }
        cluster.get().trust().ifPresent(port -> {
            var enrollments = new EnrollmentService(
                    store, identity::secrets, identity.original().name());
            // Leave enrollment requests unanswered if this load balancer has been revoked. A machine must get its
            // credential from a load balancer that still belongs to the cluster.
            port.acceptEnrollments((applicant, request) ->
                    isRevoked() ? new CompletableFuture<>() : enrollments.answer(applicant, request));
            store.acceptOnlyFrom(directory::isCurrent);
            var unused = record(line(
                    identity.machineId(),
                    Kind.MACHINE,
                    identity.name(),
                    IssuedCredential.LOAD_BALANCER,
                    Claims.UNLIMITED,
                    Optional.empty()));
        });
    }

    /**
     * Creates the manager of web console sessions.
     *
     * @param rules maps the id of a configured login rule to that rule's session lifetime. The function returns empty
     *     if the rule no longer exists, and must not block
     */
    public ConsoleSessions sessions(Function<String, Optional<Duration>> rules) {
        directory.useRules(rules);
        return new ConsoleSessions(store, this);
    }

    public CredentialDirectory directory() {
        return directory;
    }

    /**
     * Returns whether a member's credential is still valid, so that its applications may be served. Does not block.
     *
     * <p>Members that joined with an old cluster secret still pass this check after the secret is edited in the
     * configuration file. To lock them out, use {@code rotate()}.
     */
    public boolean admits(MemberFacts facts) {
        CredentialRef credential = facts.credential();
        return credential.equals(CredentialRef.NONE)
                || (facts.claims().unlimited() ? directory.admitsHolder(credential) : directory.isValid(credential));
    }

    /**
     * Creates an invitation.
     *
     * @param name the name for the invited machine, or empty to use its host name
     * @param hosts the load balancer addresses to include instead of the advertised addresses
     */
    public CompletableFuture<Stored<Invitation>> invite(
            String name, Role role, Claims claims, Duration ttl, List<Seed> hosts) {
        return store.update(() -> {
            TokenFlags.checkName(name);
            checkNameIsFree(name);
            if (role == Role.BACKEND) {
                // Check that the allowed domains, ports and addresses fit in a certificate, by creating a throwaway
                // token. Otherwise the error would appear only when the machine tries to join.
                var unused = JoinToken.create(secret(), role, claims, store.now());
            }
            Invitation invitation = Invitation.create(secret(), hosts.isEmpty() ? advertised() : hosts);
            Claims limits = role == Role.BACKEND ? claims : Claims.UNLIMITED;
            var line = line(
                    invitation.id(),
                    Kind.INVITATION,
                    name,
                    IssuedCredential.label(role),
                    limits,
                    Optional.of(store.now().plus(ttl)));
            return write(line).thenApply(replication -> new Stored<>(invitation, replication));
        });
    }

    /** Drains and alerts go by a machine's name, so they would treat two machines with one name as one. */
    private void checkNameIsFree(String name) {
        if (name.isEmpty()) {
            return;
        }
        for (MemberListing machine : members()) {
            if (machine.name().equalsIgnoreCase(name)) {
                String replacement = machine.present().isPresent()
                        ? ""
                        : ", or, if the new machine replaces it, first run 'scrimp revoke "
                                + QuotedText.forShell(machine.name()) + "'";
                throw new RefusedException(
                        "a machine is already named " + machine.name() + "; choose another name" + replacement);
            }
        }
    }

    private List<MemberListing> members() {
        try {
            return directory.members();
        } catch (IllegalStateException notJoinedYet) {
            throw new RefusedException(STARTING);
        }
    }

    /** Signs a token for the admin API, and lists it. */
    public CompletableFuture<Stored<String>> createToken(ApiToken token) {
        return store.update(() -> {
            String text = ApiTokenKey.of(secret()).sign(token);
            String id = verify(text).orElseThrow().credential().id();
            // Equal tokens have the same text, which a revocation has made useless.
            if (table.isRevoked(id)) {
                throw new RefusedException("an equal token has just been revoked; try again in a moment");
            }
            return write(line(
                            id,
                            Kind.API_TOKEN,
                            token.name(),
                            token.access().role(),
                            token.claims(),
                            Optional.of(token.expires())))
                    .thenApply(replication -> new Stored<>(text, replication));
        });
    }

    /**
     * Issues a credential for a machine started by the orchestrator: an invitation for a load balancer, or a join token
     * for a backend. Returns empty in a cluster without a secret. This method blocks.
     */
    public Optional<String> issue(String machine, Role role, Claims claims, Duration ttl) {
        return identity.secret().map(secret -> {
            if (role == Role.LOAD_BALANCER) {
                return invite(machine, role, claims, ttl, List.of())
                        .join()
                        .result()
                        .reveal();
            }
            JoinToken token = JoinToken.create(secret, role, claims, store.now().plus(ttl));
            var unused = register(token, "");
            return token.reveal();
        });
    }

    /** Returns the advertised addresses of all load balancers, starting with this one. */
    private List<Seed> advertised() {
        ClusterView view;
        try {
            view = cluster.get().view();
        } catch (IllegalStateException notJoinedYet) {
            throw new RefusedException(STARTING);
        }
        if (!cluster.get().joined() && view.self().address().getAddress().isLoopbackAddress()) {
            throw new RefusedException(
                    "this load balancer has not found its own address yet, so an invitation could not name it; run 'scrimp status' to see why");
        }
        return Stream.concat(Stream.of(view.self()), view.members().stream())
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .map(member -> new Seed(
                        AddressText.host(member.address()), member.address().getPort(), null))
                .distinct()
                .toList();
    }

    /**
     * Adds a join token to the credential table. Operators can then list it, and it stays valid when the cluster secret
     * is rotated. The result is empty if the token is already registered.
     */
    public CompletableFuture<Optional<Replication>> register(JoinToken token, String name) {
        TokenFlags.checkName(name);
        Grant grant = token.grant();
        return register(
                token.credential(),
                Kind.JOIN_TOKEN,
                name,
                IssuedCredential.BACKEND,
                grant.claims(),
                grant.joinsUntil());
    }

    /**
     * Adds an admin API token to the credential table. Operators can then list it, and it stays valid when the cluster
     * secret is rotated. The result is empty if the token is already registered.
     */
    public CompletableFuture<Optional<Replication>> register(ApiTokens.Signed signed) {
        ApiToken token = signed.token();
        if (token.isOfSession()) {
            throw new IllegalArgumentException("this is a session token, which does not need to be registered");
        }
        return register(
                signed.credential(),
                Kind.API_TOKEN,
                token.name(),
                token.access().role(),
                token.claims(),
                Optional.of(token.expires()));
    }

    private CompletableFuture<Optional<Replication>> register(
            CredentialRef token, Kind kind, String name, String role, Claims claims, Optional<Instant> expires) {
        return CredentialDirectory.isOf(identity.secret().stream().toList(), token.authority())
                ? record(line(token.id(), kind, name, role, claims, expires))
                : CompletableFuture.failedFuture(
                        new RefusedException("the token is not signed with the current secret of this cluster"));
    }

    @Override
    public List<ApiTokenKey> keys() {
        return identity.apiTokenKeys();
    }

    /**
     * Returns what an admin API token is allowed to do, or empty if it is no longer valid. A correctly signed token can
     * be valid without being in the credential table. Such a token is added on first use, so that operators can list
     * it.
     */
    @Override
    public Optional<Access> access(Signed signed) {
        if (signed.token().isOfSession()) {
            return table.find(signed.credential().id())
                    .filter(directory::isLive)
                    .map(line -> signed.token().access());
        }
        if (!directory.isValid(signed.credential())) {
            return Optional.empty();
        }
        var unused = register(signed);
        return Optional.of(signed.token().access());
    }

    private CompletableFuture<Optional<Replication>> record(IssuedCredential line) {
        CompletableFuture<Optional<Replication>> listed = CompletableFuture.completedFuture(Optional.empty());
        return table.find(line.id()).isPresent()
                ? listed
                : store.update(() ->
                        table.find(line.id()).isPresent() ? listed : write(line).thenApply(Optional::of));
    }

    private CompletableFuture<Replication> write(IssuedCredential line) {
        if (table.isFull()) {
            throw new RefusedException("the cluster has reached its limit of " + CredentialTable.MAX_ENTRIES
                    + " invitations, tokens and machines; wait until some have expired, and use one token"
                    + " for many machines");
        }
        return store.write(Change.of(line));
    }

    private IssuedCredential line(
            String id, Kind kind, String name, String role, Claims claims, Optional<Instant> expires) {
        return new IssuedCredential(id, kind, name, role, claims, secret().fingerprint(), "", store.now(), expires);
    }

    ClusterSecret secret() {
        if (isRevoked()) {
            throw new RefusedException(REVOKED);
        }
        return identity.secret().orElseThrow(() -> new RefusedException(ClusterConfig.OPEN_WARNING));
    }

    /**
     * Revokes a machine, invitation or token. If the revoked machine knows the cluster secret, the secret is rotated as
     * well, so that the machine cannot rejoin.
     *
     * @param name the name, or an id prefix of at least {@value CredentialDirectory#SHORT_ID} digits
     */
    public CompletableFuture<Stored<Revoked>> revoke(String name) {
        return store.update(() -> {
            var unused = secret();
            List<MemberListing> members = directory.members();
            String id = directory.idOf(name, members);
            List<MemberListing> users = members.stream()
                    .filter(listing -> listing.credential().equals(id))
                    .toList();
            if (id.equals(identity.machineId())) {
                throw new RefusedException(
                        name + " is this load balancer, or a backend on the same machine; revoke it from another"
                                + " load balancer");
            }
            Set<InetAddress> hosts = users.stream()
                    .flatMap(listing -> listing.present().stream())
                    .map(member -> member.address().getAddress())
                    .collect(Collectors.toSet());
            String what = describe(id, users);
            List<String> freedNames = users.stream()
                    .map(MemberListing::name)
                    .distinct()
                    .filter(freed ->
                            members.stream().noneMatch(other -> other.name().equals(freed) && !users.contains(other)))
                    .toList();
            boolean rotates = users.stream().anyMatch(MemberListing::holdsSecret);
            log.info("revoking {}", what);
            users.stream()
                    .filter(listing -> listing.role().equals(IssuedCredential.LOAD_BALANCER))
                    .forEach(listing -> forget(
                            listing.present()
                                    .map(member -> AddressText.of(member.address()))
                                    .orElse(listing.name()),
                            FORGET_SECONDS));
            return (rotates ? rotateWithout(Set.of(id), hosts) : store.write(new Change(List.of(), Set.of(id))))
                    .thenApply(replication -> new Stored<>(new Revoked(what, rotates, freedNames), replication));
        });
    }

    /** Names a credential and the machines that use it. Only a credential without a name is called by its id. */
    private String describe(String id, List<MemberListing> users) {
        Optional<IssuedCredential> listed = table.find(id);
        Optional<String> name = listed.map(IssuedCredential::name).filter(given -> !given.isEmpty());
        String shortId = id.substring(0, CredentialDirectory.SHORT_ID);
        if (users.isEmpty()) {
            return name.orElse(listed.map(IssuedCredential::kindLabel).orElse("token") + " " + shortId);
        }
        String machines = users.stream().map(MemberListing::name).distinct().collect(Collectors.joining(", "));
        return users.get(0).joinedBy().equals("token") ? machines + " and the token " + name.orElse(shortId) : machines;
    }

    /**
     * Stops counting a revoked load balancer towards the quorum. Retries for the given number of seconds, because the
     * load balancer must disconnect first.
     */
    private void forget(String loadBalancer, int seconds) {
        if (!roster.forget(loadBalancer) && seconds > 0) {
            store.worker().after(Duration.ofSeconds(1), () -> forget(loadBalancer, seconds - 1));
        }
    }

    /**
     * Rotates the cluster secret. Other members detect the change and fetch the new secret; {@link
     * CredentialDirectory#members} shows their progress.
     */
    public CompletableFuture<Replication> rotate() {
        return store.update(() -> rotateWithout(Set.of(), Set.of()));
    }

    /**
     * Replaces the cluster secret. Only currently connected backends may fetch the new secret, because the old one may
     * have leaked.
     *
     * <p>To lock out revoked members quickly, the change takes effect without waiting for the other load balancers.
     *
     * @param hosts the hosts of the revoked members. No process on these hosts gets the new secret
     */
    private CompletableFuture<Replication> rotateWithout(Set<String> revoked, Set<InetAddress> hosts)
            throws IOException {
        var unused = secret();
        Optional<Instant> end = Optional.of(store.now().plus(FETCH_TIME));
        List<IssuedCredential> processes = directory.members().stream()
                .filter(listing -> listing.holdsSecret() && listing.role().equals(IssuedCredential.BACKEND))
                .filter(listing -> listing.present()
                        .filter(member -> !hosts.contains(member.address().getAddress()))
                        .isPresent())
                .map(listing ->
                        line(listing.credential(), Kind.PROCESS, listing.name(), listing.role(), listing.claims(), end))
                .toList();
        CompletableFuture<Replication> stored = store.write(new Change(processes, revoked));
        identity.rotate();
        log.info("the cluster has a new secret");
        return stored;
    }
}
