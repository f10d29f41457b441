package io.scrimplb.app.platform.api;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.ApiToken;
import io.scrimplb.app.platform.admin.ApiTokens;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.credentials.AccessControl;
import io.scrimplb.app.platform.store.credentials.IssuedCredential;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.Json;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.membership.trust.SecretException;
import io.scrimplb.seed.Seed;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The admin resources for invitations, tokens, revocation and rotation of the cluster secret. Thread-safe. */
public final class CredentialResources {
    public static final String TOKENS = "/api/v1/tokens";
    public static final String INVITATIONS = "/api/v1/invitations";

    /** The default lifetime of an API token. It is long, because a client needs the token for every request. */
    public static final String API_TOKEN_TTL = "90d";

    /** In the host's network, the new member has the machine's name and address, and reaches all its containers. */
    private static final String DOCKER_RUN = "docker run -d --name scrimp --restart unless-stopped --stop-timeout 40"
            + " --network host --user root -v /var/run/docker.sock:/var/run/docker.sock -v scrimp:/data -e "
            + Installation.CONTAINER_VARIABLE + "=scrimp scrimp-lb ";

    private static final Logger log = LoggerFactory.getLogger(CredentialResources.class);
    private static final Duration WAIT = Duration.ofSeconds(10);
    private static final String DEFAULT_TTL = "1h";

    /** A request for an invitation. Each value has the syntax of the corresponding flag of {@code scrimp invite}. */
    private record InvitationRequest(
            Optional<String> name,
            Optional<String> role,
            Optional<String> domains,
            Optional<String> ports,
            Optional<String> addresses,
            Optional<String> ttl,
            Optional<String> hosts) {}

    /**
     * What a form needs to know before it asks for an invitation.
     *
     * @param host the domain that is used if a host is needed and none is given
     */
    private record InvitationDefaults(boolean needsHost, Optional<String> host) {}

    /** A request for an API token. Each value has the syntax of the corresponding flag of {@code scrimp token create}. */
    private record TokenRequest(
            Optional<String> name, Optional<String> role, Optional<String> ttl, Optional<String> domains) {}

    private record CreatedToken(String token, Instant expires) {}

    /** A request to list a token that {@code scrimp token create} has signed. */
    @Json.EmptyIfMissing
    public record Registration(String token, String name) {}

    /** A request to revoke the credential with this name or id. */
    @Json.EmptyIfMissing
    public record Revocation(String name) {}

    /** The response to {@code GET /api/v1/tokens}. */
    public record Tokens(List<Token> tokens) {}

    /**
     * An entry in the list of tokens.
     *
     * @param kind {@code token}, {@code invitation}, {@code link} or {@code session}
     * @param own whether the request was made with it
     */
    public record Token(
            String id,
            String name,
            String kind,
            String role,
            Instant created,
            Optional<Instant> expires,
            Claims limits,
            boolean own) {}

    /**
     * The response for a new invitation.
     *
     * @param command the command to run on the invited machine
     * @param dockerCommand the command to run instead if that machine has only Docker
     * @param hosts the addresses at which that machine looks for the load balancers
     * @param warnings what must be checked before the command is run
     */
    public record Invited(
            String invitation,
            String command,
            String dockerCommand,
            String id,
            Instant expires,
            List<String> hosts,
            List<String> warnings) {}

    /**
     * The response to a revocation.
     *
     * @param rotated whether the cluster secret was rotated because the revoked member knew it
     * @param settingsRemainOf the revoked load balancers whose settings stay in force until they are dropped
     */
    public record Revoked(String revoked, boolean rotated, List<String> settingsRemainOf) {}

    private final AccessControl access;
    private final ConfigStore store;
    private final Supplier<LoadedConfig> loaded;
    private final CertificateRegistry certificates;
    private final Supplier<Set<String>> ownHosts;
    private final Supplier<Set<String>> trustedHosts;
    private final Supplier<CompletableFuture<?>> inForce;
    private final Predicate<String> hasSettings;

    /**
     * @param ownHosts the hosts of this load balancer's own applications
     * @param trustedHosts the hosts that an invitation may name. Whoever controls their DNS can keep a machine from joining
     * @param inForce returns a future that completes when the routes reflect all revocations so far
     * @param hasSettings tells whether the load balancer of a name has shared any setting
     */
    public CredentialResources(
            AccessControl access,
            ConfigStore store,
            Supplier<LoadedConfig> loaded,
            CertificateRegistry certificates,
            Supplier<Set<String>> ownHosts,
            Supplier<Set<String>> trustedHosts,
            Supplier<CompletableFuture<?>> inForce,
            Predicate<String> hasSettings) {
        this.hasSettings = hasSettings;
        this.inForce = inForce;
        this.access = access;
        this.store = store;
        this.loaded = loaded;
        this.certificates = certificates;
        this.ownHosts = ownHosts;
        this.trustedHosts = trustedHosts;
    }

    public List<Resource> resources() {
        return List.of(
                new Resource("GET", TOKENS, Access.READ, this::tokens),
                post("/api/v1/api-tokens", this::createToken),
                post(TOKENS, this::register),
                new Resource("GET", INVITATIONS + "/defaults", Access.READ, request -> Reply.jsonLine(200, defaults())),
                post(INVITATIONS, this::invite),
                post("/api/v1/revocations", this::revoke),
                post("/api/v1/secret/rotate", request -> rotate()));
    }

    @FunctionalInterface
    private interface Operation {
        CompletableFuture<Reply> run(AdminRequest request)
                throws RequestRefusedException, SecretException, ExecutionException, TimeoutException,
                        InterruptedException;
    }

    private Resource post(String path, Operation operation) {
        return new Resource("POST", path, Access.OPERATE, request -> {
            try {
                return TimeLimit.await(operation.run(request), WAIT);
            } catch (IllegalArgumentException | SecretException e) {
                return Reply.text(400, String.valueOf(e.getMessage()));
            } catch (ExecutionException e) {
                return failure(e);
            } catch (TimeoutException e) {
                return Reply.text(
                        504,
                        "timed out after " + WAIT.toSeconds()
                                + " s, so it is not known whether the request took effect; check 'scrimp members'"
                                + " before you try again");
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return Reply.text(
                        504, "this load balancer is shutting down; check 'scrimp members' on another load balancer");
            }
        });
    }

    private static Reply failure(ExecutionException failed) throws IOException {
        Throwable cause = failed.getCause();
        if (cause instanceof AccessControl.RefusedException || cause instanceof IllegalArgumentException) {
            return Reply.text(
                    cause instanceof IllegalArgumentException ? 400 : 409, String.valueOf(cause.getMessage()));
        }
        if (cause instanceof IOException disk) {
            return Reply.text(
                    507,
                    "the secret was not changed, because a new one cannot be saved in state-dir: "
                            + IoErrorText.text(disk));
        }
        if (cause instanceof RejectedExecutionException) {
            return Reply.text(503, "this load balancer is shutting down; try another load balancer");
        }
        throw new IOException(failed);
    }

    private Reply tokens(AdminRequest request) {
        String own = request.caller().credential().id();
        List<Token> tokens = access.directory().tokens().stream()
                .map(issued -> new Token(
                        issued.id(),
                        issued.name(),
                        issued.kindLabel(),
                        issued.role(),
                        issued.created().truncatedTo(ChronoUnit.SECONDS),
                        issued.expires(),
                        issued.claims(),
                        issued.id().equals(own)))
                .toList();
        return Reply.jsonLine(200, new Tokens(tokens));
    }

    /** Creates a token for the admin API. The holder of such a token is refused, who could otherwise outlast it. */
    private CompletableFuture<Reply> createToken(AdminRequest request) throws RequestRefusedException {
        if (!request.caller().ownsProcess()) {
            throw new RequestRefusedException(
                    403, "creating a token requires the admin-token or the link from 'scrimp console'");
        }
        TokenRequest body = request.exactJson(TokenRequest.class);
        Access role = body.role()
                .flatMap(Access::ofRole)
                .orElseThrow(() -> new IllegalArgumentException("the role must be operator, viewer or announcer"));
        if (role != Access.ANNOUNCE && body.domains().isPresent()) {
            throw new IllegalArgumentException("domains can be restricted only for an announcer");
        }
        Claims claims = role == Access.ANNOUNCE
                ? TokenFlags.claims(body.domains(), Optional.empty(), Optional.empty())
                : Claims.UNLIMITED;
        Instant end = Instant.now()
                .plus(TokenFlags.ttl(body.ttl().orElse(API_TOKEN_TTL)))
                .truncatedTo(ChronoUnit.SECONDS);
        var token = new ApiToken(body.name().orElse(""), role, claims, end);
        return access.createToken(token)
                .thenApply(made -> ReplicatedReply.of(made.replication(), new CreatedToken(made.result(), end))
                        .withChange(created("Token", token.name(), role.role())));
    }

    /**
     * Creates an invitation for a new machine. Callers that have only an API token are refused. They could redeem the
     * invitation themselves to obtain the cluster secret, and so keep access after their token expires.
     */
    private CompletableFuture<Reply> invite(AdminRequest request) throws RequestRefusedException {
        if (!request.caller().ownsProcess()) {
            return CompletableFuture.completedFuture(Reply.text(
                    403,
                    "creating an invitation requires the admin-token or the link from 'scrimp"
                            + " console'; alternatively, run 'scrimp invite' on a load balancer"));
        }
        InvitationRequest body = request.exactJson(InvitationRequest.class);
        Role role = TokenFlags.memberRole(body.role().orElse(IssuedCredential.BACKEND));
        if (role == Role.LOAD_BALANCER
                && Stream.of(body.domains(), body.ports(), body.addresses()).anyMatch(Optional::isPresent)) {
            throw new IllegalArgumentException(
                    "domains, ports and addresses can be restricted only for a backend, not for a load balancer");
        }
        Duration ttl = TokenFlags.ttl(body.ttl().orElse(DEFAULT_TTL));
        Instant end = Instant.now().plus(ttl).truncatedTo(ChronoUnit.SECONDS);
        Optional<String> proposed = proposedHost(role, body.hosts());
        return access.invite(
                        body.name().orElse(""),
                        role,
                        TokenFlags.claims(body.domains(), body.ports(), body.addresses()),
                        ttl,
                        body.hosts().or(() -> proposed).map(TokenFlags::hosts).orElse(List.of()))
                .thenApply(made -> {
                    String invitation = made.result().reveal();
                    String arguments = IssuedCredential.label(role) + " --join " + QuotedText.forShell(invitation);
                    List<String> warnings = proposed.map(CredentialResources::hostWarning).stream()
                            .toList();
                    if (role == Role.LOAD_BALANCER) {
                        warnings = InvitationWarnings.forLoadBalancer(loaded.get());
                    }
                    List<String> hosts = made.result().addresses().stream()
                            .map(Seed::hostPort)
                            .toList();
                    String command = (Installation.CURRENT == Installation.JAR
                                    ? Installation.JAR
                                    : Installation.PACKAGE)
                            .command(arguments);
                    String dockerCommand = DOCKER_RUN + arguments + " --docker";
                    return ReplicatedReply.of(
                                    made.replication(),
                                    new Invited(
                                            invitation,
                                            command,
                                            dockerCommand,
                                            made.result().id(),
                                            end,
                                            hosts,
                                            warnings))
                            .withChange(created("Invitation", body.name().orElse(""), IssuedCredential.label(role)));
                });
    }

    /** Returns whether the advertised address is that of a container, which other machines cannot reach. */
    private boolean needsHost() {
        LoadedConfig config = loaded.get();
        return ContainerBridges.IS_BRIDGED && !config.isSet("advertise-address") && !config.isSet("resolver");
    }

    private InvitationDefaults defaults() {
        if (!needsHost()) {
            return new InvitationDefaults(false, Optional.empty());
        }
        Optional<String> consoleDomain = loaded.get().config().loadBalancer().sections(RoutingHints.class).stream()
                .flatMap(hints -> hints.consoleDomain().stream())
                .findFirst();
        return new InvitationDefaults(
                true,
                consoleDomain.or(() -> publicDomain(
                        trustedHosts.get(), ownHosts.get(), certificates.hostsOfValid(CertificateSource.ACME))));
    }

    /**
     * Chooses a public domain. It prefers this machine's own, and then one with an automatic certificate, because the CA
     * has usually reached us there.
     */
    static Optional<String> publicDomain(Set<String> hosts, Set<String> own, Set<String> certified) {
        return hosts.stream()
                .filter(host -> host.contains(".") && !host.startsWith("*"))
                .filter(host -> !CertificateNames.isLocal(host)
                        && IpLiteral.parseHost(host).isEmpty())
                .min(Comparator.comparing((String host) -> !own.contains(host))
                        .thenComparing(host -> !certified.contains(host))
                        .thenComparing(Comparator.naturalOrder()));
    }

    /** Returns the domain to put into an invitation, or empty if the given or the advertised addresses will do. */
    private Optional<String> proposedHost(Role role, Optional<String> given) {
        String unknown = "this container does not know the address of its machine";
        if (needsHost() && role == Role.LOAD_BALANCER) {
            throw new IllegalArgumentException(
                    unknown
                            + ", which another load balancer needs; set SCRIMP_ADVERTISE_ADDRESS in .env to that IP address, and run 'docker compose up -d'");
        }
        if (!needsHost() || given.isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                defaults()
                        .host()
                        .orElseThrow(
                                () -> new IllegalArgumentException(
                                        unknown
                                                + ", and has no public domain of its own yet; enter the address on the console's Machines page, or run 'scrimp invite --host HOST'")));
    }

    private static String hostWarning(String host) {
        return "The machine will connect to port 9999 of " + host
                + ", which must lead here, and does not through Cloudflare's proxy."
                + " To choose another address, use the console's Machines page or 'scrimp invite --host HOST'.";
    }

    /** Adds a token signed by {@code scrimp token create} to the list of issued tokens. */
    private CompletableFuture<Reply> register(AdminRequest request) throws RequestRefusedException, SecretException {
        Registration body = request.json(Registration.class);
        String text = body.token();
        if (!text.startsWith(ClusterSecret.API_TOKEN_PREFIX)) {
            return registered(
                    access.register(JoinToken.parse(text), body.name()),
                    created("Token", body.name(), IssuedCredential.BACKEND));
        }
        ApiTokens.Signed signed = access.verify(text)
                .orElseThrow(() -> new IllegalArgumentException("the token does not belong to this cluster"));
        return registered(
                access.register(signed),
                created("Token", signed.token().name(), signed.token().access().role()));
    }

    private static Change created(String what, String name, String role) {
        return Change.of(Change.Kind.CREDENTIAL, (what + " " + name).strip(), "created")
                .withDetail("role " + role);
    }

    private static CompletableFuture<Reply> registered(CompletableFuture<Optional<Replication>> listed, Change change) {
        return listed.thenApply(replication -> replication
                .map(stored -> ReplicatedReply.of(stored, Json.object()).withChange(change))
                .orElseGet(() -> Reply.message("the token is already listed")));
    }

    private CompletableFuture<Reply> revoke(AdminRequest request)
            throws RequestRefusedException, ExecutionException, TimeoutException, InterruptedException {
        String name = request.json(Revocation.class).name();
        if (name.isEmpty()) {
            throw new IllegalArgumentException("specify what to revoke, as in {\"name\": \"web1\"}");
        }
        var done = TimeLimit.await(access.revoke(name).thenCompose(this::whenInForce), WAIT);
        AccessControl.Revoked revoked = done.result();
        revoked.freedNames()
                .forEach(machine -> endDrain(machine, request.caller().author()));
        List<String> authors = revoked.freedNames().stream().filter(hasSettings).toList();
        return CompletableFuture.completedFuture(
                ReplicatedReply.of(done.replication(), new Revoked(revoked.what(), revoked.rotated(), authors))
                        .withChange(revoked(revoked)));
    }

    /** A drain goes by the name, so it would otherwise keep the next machine with that name out of service. Blocks. */
    private void endDrain(String machine, String author) {
        if (!store.current().contents(DocumentSchema.MEMBERS).containsKey(machine)) {
            return;
        }
        var key = new DocumentKey(DocumentSchema.MEMBERS, machine);
        try {
            store.save(new Edit(key, Optional.empty(), Optional.empty(), author, "drain ended by its revocation"));
        } catch (StoreException e) {
            log.warn("the next machine named {} will start out drained, because {}", machine, e.getMessage());
        }
    }

    private static Change revoked(AccessControl.Revoked revoked) {
        return Change.of(Change.Kind.CREDENTIAL, revoked.what(), "revoked")
                .withDetail(revoked.rotated() ? "the cluster secret was rotated too" : "");
    }

    private CompletableFuture<Reply> rotate() {
        return access.rotate()
                .thenCompose(this::whenInForce)
                .thenApply(replication -> ReplicatedReply.of(replication, Json.object())
                        .withChange(Change.of(Change.Kind.CREDENTIAL, "Cluster secret", "rotated")));
    }

    private <T> CompletableFuture<T> whenInForce(T result) {
        return inForce.get().thenApply(applied -> result);
    }
}
