package io.scrimplb.app.core.store.credentials;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * One line in the list of credentials.
 *
 * @param id of its key, or of the text of a token for the admin API
 * @param name for people; may be empty, and need not be unique
 * @param role {@value #BACKEND}, {@value #LOAD_BALANCER}, or that of a token for the admin API
 * @param authority fingerprint of the secret under which it was issued
 * @param parent id of the invitation or token with which a machine has enrolled, or of the ticket of a session; else empty
 * @param expires empty if it does not
 * @param rule of a ticket or session, as in {@link ConsoleSessions.User}; else empty
 */
public record IssuedCredential(
        String id,
        Kind kind,
        String name,
        String role,
        Claims claims,
        String authority,
        String parent,
        Instant created,
        Optional<Instant> expires,
        @JsonInclude(NON_DEFAULT) String rule) {
    public static final String BACKEND = "backend";
    public static final String LOAD_BALANCER = "lb";

    /** Of two lines with the same id, the greater one counts: a renewal, else the end of a session, else the first that was made. */
    static final Comparator<IssuedCredential> PRECEDENCE = Comparator.comparing(
                    (IssuedCredential one) -> one.expires().orElse(Instant.MAX))
            .thenComparing(one -> one.kind() == Kind.ENDED_SESSION)
            .thenComparing(IssuedCredential::created, Comparator.reverseOrder())
            .thenComparing(IssuedCredential::name);

    public enum Kind {
        /** Lets one machine enroll. */
        INVITATION,
        /** Lets any number of backends join and enroll. */
        JOIN_TOKEN,
        API_TOKEN,
        /** An invited backend, or any load balancer. */
        MACHINE,
        /** A backend that has enrolled with a join token. It is revoked with that token, and expires unless it renews. */
        TOKEN_MACHINE,
        /** The process of a backend with the secret, which may fetch the new one for a short time after a rotation. */
        PROCESS,
        /** Begins one session in the console. */
        TICKET,
        /** Its token counts only while this line is there. */
        SESSION,
        /** Unlike a revocation, which stays for ever, it is forgotten when it has expired. */
        ENDED_SESSION
    }

    public IssuedCredential {
        boolean maySecret = kind == Kind.MACHINE || kind == Kind.INVITATION;
        if (role.equals(LOAD_BALANCER) && !(maySecret && claims.unlimited())) {
            throw new IllegalArgumentException("a " + kind + " with the role of a load balancer");
        }
        created = created.truncatedTo(ChronoUnit.MILLIS);
        expires = expires.map(end -> end.truncatedTo(ChronoUnit.SECONDS));
    }

    /** One that depends on no rule. */
    public IssuedCredential(
            String id,
            Kind kind,
            String name,
            String role,
            Claims claims,
            String authority,
            String parent,
            Instant created,
            Optional<Instant> expires) {
        this(id, kind, name, role, claims, authority, parent, created, expires, "");
    }

    /** Whether it is a ticket or a session. */
    boolean isOfConsole() {
        return kind == Kind.TICKET || kind == Kind.SESSION || kind == Kind.ENDED_SESSION;
    }

    IssuedCredential ended() {
        return new IssuedCredential(
                id, Kind.ENDED_SESSION, name, role, claims, authority, parent, created, expires, rule);
    }

    public static String label(Role role) {
        return role == Role.BACKEND ? BACKEND : LOAD_BALANCER;
    }

    /** The id that its certificate carries, and by which it is revoked. */
    public String credential() {
        return kind == Kind.TOKEN_MACHINE ? parent : id;
    }

    /** Whether the holder of its key gets a credential without enrolling. Lists have to show all of these. */
    public boolean isMachine() {
        return kind == Kind.MACHINE || kind == Kind.TOKEN_MACHINE || kind == Kind.PROCESS;
    }

    /**
     * Whether it belongs to the cluster as that is now. A process fetches only the secret that follows its own.
     *
     * @param secrets of the cluster, the present one last
     */
    boolean counts(List<ClusterSecret> secrets, Instant now) {
        int own = secrets.stream().map(ClusterSecret::fingerprint).toList().indexOf(authority);
        return own >= 0 && (kind != Kind.PROCESS || (own == secrets.size() - 2 && !isExpired(now)));
    }

    public boolean isExpired(Instant now) {
        return expires.filter(end -> !now.isBefore(end)).isPresent();
    }

    IssuedCredential until(Instant end) {
        return new IssuedCredential(id, kind, name, role, claims, authority, parent, created, Optional.of(end));
    }
}
