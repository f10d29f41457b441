package io.scrimplb.app.platform.store.credentials;

import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.ApiToken;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.store.credentials.AccessControl.RefusedException;
import io.scrimplb.app.platform.store.credentials.CredentialTable.Change;
import io.scrimplb.app.platform.store.credentials.IssuedCredential.Kind;
import io.scrimplb.io.Sha256;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Starts and ends login sessions for the web console.
 *
 * <p>A session is a revocable admin API token. A ticket is a random string that can be exchanged once for a session.
 * Sessions and ticket hashes are recorded in the replicated credential table, so they work on every load balancer and
 * survive restarts.
 *
 * <p>Thread-safe and non-blocking. Returned futures fail with a {@link RefusedException} if the cluster has no secret
 * or the table is full.
 */
public final class ConsoleSessions {
    /** Lifetime of a session started with a link or password. */
    public static final Duration SESSION_TIME = Duration.ofDays(7);

    /** How long a single-use login link is valid. This leaves time to send it to a phone or to open an SSH tunnel. */
    static final Duration TICKET_TIME = Duration.ofMinutes(10);

    /**
     * Maximum number of stored tickets and sessions, including ended ones. Viewers, operators and {@code scrimp
     * console} links each have their own quota, so no group can lock out another.
     */
    static final int MAX_LINES = 600;

    /** Maximum number of tickets and sessions per user. */
    static final int MAX_LINES_OF_USER = 100;

    private static final int RANDOM_BYTES = 16;

    /**
     * A user who is allowed to start a session.
     *
     * @param rule identifies the configuration entry that grants access; empty for a link from {@code scrimp console}
     */
    public record User(String name, boolean isOperator, String rule) {}

    /** A newly issued login ticket or session token, with its expiry time. */
    public record Issued(String text, Instant expires) {}

    private final CredentialStore store;
    private final CredentialTable table;
    private final AccessControl access;

    ConsoleSessions(CredentialStore store, AccessControl access) {
        this.store = store;
        this.table = store.table();
        this.access = access;
    }

    /**
     * Returns whether sessions are available. Sessions require a cluster secret. Without a secret, anyone could join
     * the cluster and modify the credential table.
     */
    public boolean arePossible() {
        return !access.keys().isEmpty();
    }

    /**
     * Creates a ticket that lets {@code user} log in once. The future completes when the ticket has been replicated, so
     * that it also works on the other load balancers.
     */
    public CompletableFuture<Issued> ticket(User user) {
        return store.update(() -> {
            var ticket = new Issued(random(), store.now().plus(TICKET_TIME).truncatedTo(ChronoUnit.SECONDS));
            return write(id(ticket.text()), Kind.TICKET, user, "", ticket.expires())
                    .thenApply(stored -> ticket);
        });
    }

    /**
     * Exchanges a ticket for a session. The result is empty if the ticket is unknown, used or expired.
     *
     * @param device the name under which the session is listed if the ticket is a link, which names no user
     */
    public CompletableFuture<Optional<Issued>> redeem(String ticket, String device) {
        String id = id(ticket);
        CompletableFuture<Optional<Issued>> none = CompletableFuture.completedFuture(Optional.empty());
        // Reject invalid tickets here, before they can cause work on the store's worker.
        return liveTicket(id).isEmpty()
                ? none
                : store.update(() -> liveTicket(id)
                        .map(line -> start(
                                new User(line.name(), line.role().equals(Access.OPERATE.role()), line.rule()),
                                id,
                                line.rule().isEmpty() ? device : line.name()))
                        .orElse(none));
    }

    private Optional<IssuedCredential> liveTicket(String id) {
        return table.find(id)
                .filter(line -> line.kind() == Kind.TICKET && access.directory().isLive(line));
    }

    /** Starts a session. The result is empty if the configuration entry that gave the user access no longer exists. */
    public CompletableFuture<Optional<Issued>> begin(User user) {
        return store.update(() -> start(user, "", user.name()));
    }

    private CompletableFuture<Optional<Issued>> start(User user, String ticket, String listedAs) {
        // Signing the token requires the cluster secret. This call throws a clear error if the secret is missing.
        var unused = access.secret();
        Duration time = access.directory().sessionTime(user.rule()).orElse(Duration.ZERO);
        Instant end = store.now().plus(time).truncatedTo(ChronoUnit.SECONDS);
        String token =
                access.keys().get(0).sign(new ApiToken(user.name(), role(user), Claims.UNLIMITED, end, random()));
        String id = access.verify(token).orElseThrow().credential().id();
        // Someone may redeem a one-time login ticket on two load balancers at once. Only the first session is valid, so
        // check our session again after replicating it.
        return write(id, Kind.SESSION, new User(listedAs, user.isOperator(), user.rule()), ticket, end)
                .thenCompose(stored -> store.worker()
                        .submit(() -> table.find(id)
                                .filter(access.directory()::isLive)
                                .map(line -> new Issued(token, end))));
    }

    /**
     * Ends a session.
     *
     * @return the replication status of the change, or empty if the credential is not a session
     */
    public CompletableFuture<Optional<Replication>> end(CredentialRef credential) {
        return store.update(() -> table.find(credential.id())
                .filter(line -> line.kind() == Kind.SESSION)
                .map(line -> store.write(Change.of(line.ended())).thenApply(Optional::of))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty())));
    }

    /** Ends all sessions and login links of one user. */
    public CompletableFuture<?> endAll(String user) {
        return store.update(() -> {
            List<IssuedCredential> ended = table.all().stream()
                    .filter(line -> line.isOfConsole() && line.name().equalsIgnoreCase(user))
                    .filter(access.directory()::isLive)
                    .map(IssuedCredential::ended)
                    .toList();
            return ended.isEmpty()
                    ? CompletableFuture.completedFuture(false)
                    : store.write(new Change(ended, Set.of())).thenApply(stored -> true);
        });
    }

    private CompletableFuture<Replication> write(String id, Kind kind, User user, String parent, Instant end) {
        boolean link = user.rule().isEmpty();
        Instant forgotten = store.now().minus(CredentialTable.KEEP_SESSIONS);
        List<IssuedCredential> alike = table.all().stream()
                .filter(credential -> credential.isOfConsole()
                        && credential.rule().isEmpty() == link
                        && !credential.isExpired(forgotten))
                .filter(credential ->
                        link || credential.role().equals(role(user).role()))
                .toList();
        if (alike.size() >= MAX_LINES
                || (!link
                        && alike.stream()
                                        .filter(credential -> credential.name().equals(user.name()))
                                        .count()
                                >= MAX_LINES_OF_USER)) {
            throw new RefusedException("there have been too many logins; wait until some sessions have expired, or use "
                    + (link ? "a token from 'scrimp token create'" : "the link from 'scrimp console'"));
        }
        String authority = access.secret().fingerprint();
        return store.write(Change.of(new IssuedCredential(
                id,
                kind,
                user.name(),
                role(user).role(),
                Claims.UNLIMITED,
                authority,
                parent,
                store.now(),
                Optional.of(end),
                user.rule())));
    }

    private static Access role(User user) {
        return user.isOperator() ? Access.OPERATE : Access.READ;
    }

    private static String random() {
        byte[] bytes = new byte[RANDOM_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    private static String id(String ticket) {
        return Sha256.hex(ticket).substring(0, 2 * RANDOM_BYTES);
    }
}
