package io.scrimplb.app.access.api;

import io.scrimplb.app.access.auth.Passwords;
import io.scrimplb.app.access.config.ConsoleConfig;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.ApiToken;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.config.settings.PasswordHashes;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.app.platform.store.credentials.AccessControl;
import io.scrimplb.app.platform.store.credentials.ConsoleSessions;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.io.Json;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles console login and logout, creates the links for {@code scrimp console}, and hashes passwords. Thread-safe.
 */
public final class SessionResources {
    public static final String TICKETS = "/api/v1/tickets";

    /** The path that a browser visits to log in to the console through forward auth or OpenID Connect. */
    public static final String LOGIN = Resource.LOGIN;

    /**
     * The part of a console login link that precedes the secret ticket. The "#" puts the ticket in the URL fragment,
     * which browsers do not send, so it stays out of logs.
     */
    private static final String LANDING = "/#/login/";

    /**
     * Maximum number of pending password checks per client; further attempts get 429. The limit is per client, because
     * attackers could use up a shared limit and lock everybody out.
     */
    static final int MAX_WAITING_OF_CLIENT = 8;

    /**
     * How long a request may wait for its reply before it is answered with "busy". This is a safety net for replies
     * that are never completed because the load balancer is shutting down.
     */
    private static final long WAIT_SECONDS = 60;

    private static final Reply TOO_MANY =
            Reply.text(429, "too many login attempts; try again in a moment").with("Retry-After", "5");

    /**
     * A link to the console. Only login links have a ticket, role and expiry time.
     *
     * @param sshForward the {@code ssh -L} argument for reaching the URL from another machine; empty if no forwarding
     *     is needed
     * @param ticket the secret that logs the user in
     */
    public record Link(
            Optional<String> sshForward,
            Optional<String> note,
            String url,
            Optional<String> ticket,
            Optional<String> role,
            Optional<Instant> expires) {}

    /** A request for a {@link Link}. The default role is {@code operator}. */
    public record LinkRequest(Optional<String> role) {}

    /** @param device the browser and its system, such as "Firefox on Linux" */
    private record Login(
            @Nullable String ticket,
            Optional<String> device,
            @Nullable String user,
            @Nullable String password) {}

    private record Session(String token, Instant expires) {}

    private record LoggedIn(String name, String role, boolean owner) {}

    private record LoggedOut(
            String linkCommand, List<String> ways, @Nullable String loginUrl) {}

    @Json.EmptyIfMissing
    private record HashRequest(String password) {}

    private final ConsoleSessions sessions;
    private final Supplier<Optional<ConsoleConfig>> config;
    private final Supplier<Optional<Passwords>> passwords;

    /**
     * The clients that are waiting for a password check. A client appears once for each pending check. Guarded by the
     * list's own lock.
     */
    private final List<Long> waiting = new ArrayList<>();

    /** @param passwords called only when a password is submitted; returns empty during shutdown */
    public SessionResources(
            ConsoleSessions sessions,
            Supplier<Optional<ConsoleConfig>> config,
            Supplier<Optional<Passwords>> passwords) {
        this.sessions = sessions;
        this.config = config;
        this.passwords = passwords;
    }

    /**
     * @param published the console's URL on its own domain, without a trailing slash; empty if it is not served there
     * @param admin the bound admin address
     */
    public List<Resource> resources(Supplier<Optional<String>> published, Supplier<Optional<InetSocketAddress>> admin) {
        return List.of(
                new Resource("GET", Resource.SESSION, Access.PUBLIC, request -> show(request.caller(), false)),
                late("POST", Resource.SESSION, Access.PUBLIC, this::logIn),
                late("DELETE", Resource.SESSION, Access.READ, this::logOut),
                late("POST", TICKETS, Access.OPERATE, request -> link(request, published.get(), admin.get())),
                late("POST", "/api/v1/password-hashes", Access.OPERATE, this::hash));
    }

    /**
     * Returns the API resources that are specific to the console's public domain. On that domain, they take precedence
     * over regular resources with the same path.
     */
    List<Resource> onDomain() {
        return List.of(
                new Resource("GET", Resource.SESSION, Access.PUBLIC, request -> show(request.caller(), true)),
                late("GET", LOGIN, Access.PUBLIC, this::afterLogin));
    }

    private Resource late(String method, String path, Access access, Resource.LateHandler handler) {
        Resource.LateHandler limited = request -> {
            CompletableFuture<Reply> reply;
            try {
                reply = handler.answerLater(request);
            } catch (RequestRefusedException e) {
                reply = now(e.reply());
            } catch (IOException | RuntimeException e) {
                reply = CompletableFuture.failedFuture(e);
            }
            return reply.completeOnTimeout(Reply.BUSY, WAIT_SECONDS, TimeUnit.SECONDS)
                    .exceptionallyCompose(SessionResources::refusal);
        };
        return Resource.late(method, path, access, limited);
    }

    private boolean enter(Long client) {
        synchronized (waiting) {
            return Collections.frequency(waiting, client) < MAX_WAITING_OF_CLIENT && waiting.add(client);
        }
    }

    private void leave(Long client) {
        synchronized (waiting) {
            waiting.remove(client);
        }
    }

    private static CompletableFuture<Reply> refusal(Throwable failure) {
        Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
        if (cause instanceof AccessControl.RefusedException) {
            return now(Reply.text(409, String.valueOf(cause.getMessage())));
        }
        return cause instanceof RejectedExecutionException ? now(Reply.BUSY) : CompletableFuture.failedFuture(cause);
    }

    private static CompletableFuture<Reply> now(Reply reply) {
        return CompletableFuture.completedFuture(reply);
    }

    private Reply show(Caller caller, boolean onDomain) {
        Access access = caller.access();
        if (access == Access.READ || access == Access.OPERATE) {
            return Reply.jsonLine(200, new LoggedIn(caller.name(), access.role(), caller.ownsProcess()));
        }
        List<String> ways = hashes().isEmpty() ? List.of("link", "token") : List.of("link", "token", "password");
        boolean hasLogin =
                onDomain && config.get().flatMap(ConsoleConfig::login).isPresent();
        return Reply.jsonLine(
                200, new LoggedOut(Installation.CURRENT.command("console"), ways, hasLogin ? LOGIN : null));
    }

    private Map<String, String> hashes() {
        return sessions.arePossible() ? config.get().map(ConsoleConfig::hashes).orElse(Map.of()) : Map.of();
    }

    private CompletableFuture<Reply> logIn(AdminRequest request) throws IOException {
        Login body = request.json(Login.class);
        if (body.ticket() != null) {
            return sessions.redeem(body.ticket(), describeDevice(body.device(), request.client()))
                    .thenApply(session -> session.map(this::begun)
                            .orElseGet(() ->
                                    unauthorized("this link has already been used or has expired; run 'scrimp console'"
                                            + " to get a new one")));
        }
        String name = body.user();
        String password = body.password();
        if (name == null || password == null) {
            return now(Reply.text(400, "the request must contain either 'ticket' or both 'user' and 'password'"));
        }
        // Read the configuration only once. Otherwise a concurrent reload could make us check the password against one
        // version and take the user's role from another.
        ConsoleConfig users = config.get()
                .filter(configured -> !configured.hashes().isEmpty())
                .orElse(null);
        if (users == null) {
            return now(unauthorized("the console has no users; log in with the link from 'scrimp console'"));
        }

        Reply wrong = unauthorized("incorrect user name or password");
        Long client = ClientAddresses.clientKey(request.client());
        if (!enter(client)) {
            return now(TOO_MANY);
        }
        return passwords
                .get()
                .map(checks -> checks.check(users.hashes(), name, password, request.client()))
                .orElseGet(() -> CompletableFuture.completedFuture(Passwords.Verdict.BUSY))
                .whenComplete((verdict, failure) -> leave(client))
                .thenCompose(verdict -> switch (verdict) {
                    case RIGHT ->
                        sessions.begin(users.withPassword(name).orElseThrow())
                                .thenApply(session -> session.map(this::begun).orElse(wrong));
                    case WRONG -> now(wrong);
                    case TOO_MANY, BUSY -> now(TOO_MANY);
                });
    }

    /** A client on loopback has come through an SSH tunnel, so its address tells nothing. */
    private static String describeDevice(Optional<String> device, InetAddress client) {
        String name =
                device.filter(text -> text.matches("[A-Za-z][A-Za-z ]{0,39}")).orElse(ApiToken.CONSOLE);
        return client.isLoopbackAddress() ? name : name + " at " + IpLiteral.toHost(client);
    }

    private static Reply unauthorized(String why) {
        return Reply.text(401, why).with("WWW-Authenticate", "Bearer realm=\"scrimp admin\"");
    }

    private Reply begun(ConsoleSessions.Issued session) {
        return Reply.jsonLine(200, new Session(session.text(), session.expires()));
    }

    private CompletableFuture<Reply> logOut(AdminRequest request) {
        return sessions.end(request.caller().credential())
                .thenApply(ended -> ended.map(SessionResources::loggedOut)
                        .orElseGet(() -> Reply.text(200, "the request has no session to end")));
    }

    /**
     * Creates the reply to a logout. The session remains valid on any load balancer that missed the logout, so the
     * reply lists those load balancers.
     */
    private static Reply loggedOut(Replication stored) {
        return ReplicatedReply.text(
                stored, stored.missing().isEmpty() ? "logged out" : "logged out; " + stored.message());
    }

    /**
     * Issues a single-use console ticket to a user whom the external login service has authenticated.
     *
     * <p>The user's identity is read from request headers. Clients cannot forge these, because earlier filters
     * overwrite them with the values from the login service.
     */
    private CompletableFuture<Reply> afterLogin(AdminRequest request) {
        ConsoleConfig console = config.get()
                .filter(configured -> configured.login().isPresent())
                .orElse(null);
        if (console == null) {
            return now(Reply.text(404, "no login is configured for the console"));
        }
        return ConsoleDomain.user(console, request.headers())
                .map(user -> sessions.ticket(user)
                        .thenApply(ticket -> Reply.text(303, "logged in").with("Location", LANDING + ticket.text())))
                .orElseGet(() -> now(Reply.text(
                        403,
                        "you are logged in, but your account has no access to the console; ask an operator to add"
                                + " your e-mail address or group to console.operators or console.viewers")));
    }

    /**
     * Creates a console login link. The caller needs the admin token or local administrator access. A console session
     * is not enough (403), because its user could stockpile links and log in again after their access is revoked.
     */
    private CompletableFuture<Reply> link(
            AdminRequest request, Optional<String> published, Optional<InetSocketAddress> admin) throws IOException {
        if (!request.caller().ownsProcess() || !request.caller().credential().equals(CredentialRef.NONE)) {
            return now(Reply.text(
                    403,
                    "creating a login link requires the admin-token; if you do not have that token, run '"
                            + Installation.CURRENT.command("console") + "' on a load balancer"));
        }
        String role = request.json(LinkRequest.class).role().orElse(Access.OPERATE.role());
        boolean operator = role.equals(Access.OPERATE.role());
        if (!operator && !role.equals(Access.READ.role())) {
            return now(Reply.text(400, "the role must be 'operator' or 'viewer'"));
        }
        if (published.isEmpty() && admin.isEmpty()) {
            return now(Reply.text(
                    409,
                    "the console is not served at any address; set admin-address to an address that this machine"
                            + " has, or set console.domain (a domain also needs a certificate)"));
        }
        if (published.isEmpty()
                && ContainerBridges.IS_BRIDGED
                && admin.orElseThrow().getAddress().isLoopbackAddress()) {
            return now(Reply.text(
                    409,
                    "the console cannot be reached from outside this container. Set SCRIMP_CONSOLE_DOMAIN to a domain"
                            + " with HTTPS. Alternatively, start it with the compose.yaml of the Compose guide, which"
                            + " publishes the console on 127.0.0.1:9494"));
        }
        String base = published.orElseGet(() -> adminUrl(admin.orElseThrow()));
        Optional<String> forward = published.isPresent() ? Optional.empty() : sshForward(admin.orElseThrow());
        if (!sessions.arePossible()) {
            Optional<String> note =
                    Optional.of("this link does not log you in, because the cluster has no secret; to use"
                            + " the console, set cluster-secret or admin-token");
            return now(Reply.jsonLine(
                    200, new Link(forward, note, base + "/", Optional.empty(), Optional.empty(), Optional.empty())));
        }
        Optional<String> note = published.isEmpty()
                        && config.get().flatMap(ConsoleConfig::domain).isPresent()
                ? Optional.of("the console is not served at its domain; run 'scrimp status' for the reason")
                : Optional.empty();
        return sessions.ticket(new ConsoleSessions.User(ApiToken.CONSOLE, operator, ""))
                .thenApply(ticket -> {
                    String url = base + LANDING + ticket.text();
                    return Reply.jsonLine(
                            200,
                            new Link(
                                    forward,
                                    note,
                                    url,
                                    Optional.of(ticket.text()),
                                    Optional.of(role),
                                    Optional.of(ticket.expires())));
                });
    }

    /**
     * Creates a single-use operator login link for the given admin address, valid for ten minutes. Requires a cluster
     * secret.
     */
    public CompletableFuture<String> operatorLink(InetSocketAddress admin) {
        return sessions.ticket(new ConsoleSessions.User(ApiToken.CONSOLE, true, ""))
                .thenApply(ticket -> adminUrl(admin) + LANDING + ticket.text());
    }

    private static String adminUrl(InetSocketAddress bound) {
        return "http://" + AddressText.of(reachable(bound));
    }

    /** A container's port is published on the loopback address of its host. */
    private static InetSocketAddress reachable(InetSocketAddress bound) {
        return bound.getAddress().isAnyLocalAddress() || ContainerBridges.IS_BRIDGED
                ? new InetSocketAddress("127.0.0.1", bound.getPort())
                : bound;
    }

    private static Optional<String> sshForward(InetSocketAddress bound) {
        String text = AddressText.of(reachable(bound));
        return reachable(bound).getAddress().isLoopbackAddress()
                ? Optional.of((text.startsWith("127.0.0.1:") ? bound.getPort() : text) + ":" + text)
                : Optional.empty();
    }

    private CompletableFuture<Reply> hash(AdminRequest request) throws IOException {
        byte[] password = request.json(HashRequest.class).password().getBytes(StandardCharsets.UTF_8);
        if (password.length == 0 || password.length > PasswordHashes.MAX_PASSWORD_BYTES) {
            return now(
                    Reply.text(422, "the password must be 1 to " + PasswordHashes.MAX_PASSWORD_BYTES + " bytes long"));
        }
        return passwords
                .get()
                .map(checks -> checks.hash(password))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()))
                .thenApply(made -> made.map(hash -> Reply.jsonLine(200, Map.of("hash", hash)))
                        .orElse(Reply.BUSY));
    }
}
