package io.scrimplb.app.core.store.credentials;

import io.scrimplb.app.core.admin.Access;
import io.scrimplb.app.core.admin.ApiToken;
import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.store.credentials.AccessControl.RefusedException;
import io.scrimplb.app.core.store.credentials.CredentialTable.Change;
import io.scrimplb.app.core.store.credentials.IssuedCredential.Kind;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Begins and ends sessions in the console. A session is a token of the admin API that counts only while it is in the list of credentials. A
 * ticket is a random text whose hash is in that list, and it begins one session. So both hold on all load balancers, and after a restart.
 * Thread-safe; nothing blocks. The futures fail with a {@link RefusedException} if the cluster has no secret, or the list no room.
 */
public final class ConsoleSessions {
    /** How long a session lasts that began with a link or a password. */
    public static final Duration SESSION_TIME = Duration.ofDays(7);

    /** Enough to get a link to a phone, or to open an SSH tunnel. */
    static final Duration TICKET_TIME = Duration.ofMinutes(10);

    /** Tickets and sessions of the users of one role, ended ones included. Links have as many. So no viewer locks out an operator, and nobody the owner. */
    static final int MAX_LINES = 600;

    /** The same for one user. */
    static final int MAX_LINES_OF_USER = 100;

    private static final int RANDOM_BYTES = 16;

    /**
     * Somebody who may have a session.
     *
     * @param rule stands for the entry of the file that allows it; empty for the link of {@code scrimp console}
     */
    public record User(String name, boolean isOperator, String rule) {}

    /** A ticket, or the token of a session. */
    public record Issued(String text, Instant expires) {}

    private final CredentialStore store;
    private final CredentialTable table;
    private final AccessControl access;

    ConsoleSessions(CredentialStore store, AccessControl access) {
        this.store = store;
        this.table = store.table();
        this.access = access;
    }

    /** False in a cluster without a secret, where anybody could join and write to the list. */
    public boolean arePossible() {
        return !access.keys().isEmpty();
    }

    /** Makes a ticket. It is done when the other load balancers know it. */
    public CompletableFuture<Issued> ticket(User user) {
        return store.update(() -> {
            var ticket = new Issued(random(), store.now().plus(TICKET_TIME).truncatedTo(ChronoUnit.SECONDS));
            return write(id(ticket.text()), Kind.TICKET, user, "", ticket.expires())
                    .thenApply(stored -> ticket);
        });
    }

    /** Begins the session of a ticket. Empty if that is unknown, used or expired. */
    public CompletableFuture<Optional<Issued>> redeem(String ticket) {
        String id = id(ticket);
        CompletableFuture<Optional<Issued>> none = CompletableFuture.completedFuture(Optional.empty());
        // Strangers get no further than this.
        return liveTicket(id).isEmpty()
                ? none
                : store.update(() -> liveTicket(id)
                        .map(line -> start(
                                new User(line.name(), line.role().equals(Access.OPERATE.role()), line.rule()), id))
                        .orElse(none));
    }

    private Optional<IssuedCredential> liveTicket(String id) {
        return table.find(id)
                .filter(line -> line.kind() == Kind.TICKET && access.directory().isLive(line));
    }

    /** Begins a session. Empty if the user's rule is gone. */
    public CompletableFuture<Optional<Issued>> begin(User user) {
        return store.update(() -> start(user, ""));
    }

    private CompletableFuture<Optional<Issued>> start(User user, String ticket) {
        // Fails with the reason if there is no key.
        var unused = access.secret();
        Duration time = access.directory().sessionTime(user.rule()).orElse(Duration.ZERO);
        Instant end = store.now().plus(time).truncatedTo(ChronoUnit.SECONDS);
        String token =
                access.keys().get(0).sign(new ApiToken(user.name(), role(user), Claims.UNLIMITED, end, random()));
        String id = access.verify(token).orElseThrow().credential().id();
        // Another load balancer that has taken the same ticket sends its session before it acknowledges this one.
        return write(id, Kind.SESSION, user, ticket, end)
                .thenCompose(stored -> store.worker()
                        .submit(() -> table.find(id)
                                .filter(access.directory()::isLive)
                                .map(line -> new Issued(token, end))));
    }

    /**
     * Ends a session. The result says which load balancers have stored the change, and is empty if the credential is
     * not a session.
     */
    public CompletableFuture<Optional<Replication>> end(CredentialRef credential) {
        return store.update(() -> table.find(credential.id())
                .filter(line -> line.kind() == Kind.SESSION)
                .map(line -> store.write(Change.of(line.ended())).thenApply(Optional::of))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty())));
    }

    private CompletableFuture<Replication> write(String id, Kind kind, User user, String parent, Instant end) {
        boolean link = user.rule().isEmpty();
        Instant forgotten = store.now().minus(CredentialTable.KEEP_SESSIONS);
        List<IssuedCredential> alike = table.all().stream()
                .filter(one -> one.isOfConsole() && one.rule().isEmpty() == link && !one.isExpired(forgotten))
                .filter(one -> link || one.role().equals(role(user).role()))
                .toList();
        if (alike.size() >= MAX_LINES
                || (!link
                        && alike.stream()
                                        .filter(one -> one.name().equals(user.name()))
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
        return JdkCrypto.hex(bytes);
    }

    private static String id(String ticket) {
        return JdkCrypto.hex(JdkCrypto.sha256(ticket.getBytes(StandardCharsets.UTF_8)))
                .substring(0, 2 * RANDOM_BYTES);
    }
}
