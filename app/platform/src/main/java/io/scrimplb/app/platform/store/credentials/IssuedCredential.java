package io.scrimplb.app.platform.store.credentials;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.EnumNamingStrategies.UpperSnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.EnumNaming;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The cluster's record of an invitation, token, machine or console session. It contains no secrets.
 *
 * @param id an ID derived from the credential's key or token text
 * @param name a display name, which may be empty and need not be unique
 * @param role {@value #BACKEND}, {@value #LOAD_BALANCER}, or the role of an API token
 * @param authority the fingerprint of the issuing cluster secret
 * @param parent the ID of the invitation, token or ticket used to obtain this credential; may be empty
 * @param expires the expiry time, if any
 * @param rule for a console login, the configuration entry that allowed it; otherwise empty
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

    /**
     * Sorts conflicting copies of a credential, with the winner last. A renewal beats the original, and an ended
     * session beats its active copy.
     */
    static final Comparator<IssuedCredential> PRECEDENCE = Comparator.comparing(
                    (IssuedCredential issued) -> issued.expires().orElse(Instant.MAX))
            .thenComparing(issued -> issued.kind() == Kind.ENDED_SESSION)
            .thenComparing(IssuedCredential::created, Comparator.reverseOrder())
            .thenComparing(IssuedCredential::name);

    @EnumNaming(UpperSnakeCaseStrategy.class)
    public enum Kind {
        /** Lets one machine join the cluster and get its own credential. */
        INVITATION,
        /** Lets any number of backends join the cluster and ask for their own credentials. */
        JOIN_TOKEN,
        API_TOKEN,
        /** An invited backend, or any load balancer. */
        MACHINE,
        /**
         * A backend that got its credential with a join token. The credential expires unless the backend renews it.
         * Revoking the join token also revokes the credential.
         */
        TOKEN_MACHINE,
        /**
         * A short-lived credential for a backend process that joined with the cluster secret itself. It lets the
         * process fetch the new secret when the secret is rotated.
         */
        PROCESS,
        /** A single-use ticket that starts a console session. */
        TICKET,
        /** A console session, whose token is valid only while this entry exists. */
        SESSION,
        /** A console session that has been ended. The record is kept until the session would have expired. */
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

    /** Creates a credential that is not for a console login, and therefore has no {@code rule}. */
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

    /** Returns whether this entry is a console ticket or session. */
    boolean isOfConsole() {
        return kind == Kind.TICKET || kind == Kind.SESSION || kind == Kind.ENDED_SESSION;
    }

    IssuedCredential ended() {
        return new IssuedCredential(
                id, Kind.ENDED_SESSION, name, role, claims, authority, parent, created, expires, rule);
    }

    /** Returns what the list of tokens calls this kind of credential. */
    public String kindLabel() {
        return switch (kind) {
            case INVITATION -> "invitation";
            case TICKET -> "link";
            case SESSION -> "session";
            default -> "token";
        };
    }

    public static String label(Role role) {
        return role == Role.BACKEND ? BACKEND : LOAD_BALANCER;
    }

    /**
     * Returns the ID under which this credential appears in certificates and revocations. That is normally its own ID.
     * A machine that joined with a token uses the token's ID, so revoking the token also revokes the machine.
     */
    public String credential() {
        return kind == Kind.TOKEN_MACHINE ? parent : id;
    }

    /** Returns true if this credential belongs to a machine or process, and false for an invitation or token. */
    public boolean isMachine() {
        return kind == Kind.MACHINE || kind == Kind.TOKEN_MACHINE || kind == Kind.PROCESS;
    }

    /**
     * Returns whether this credential was issued under the current cluster secret or an earlier one that we remember.
     *
     * <p>A {@code PROCESS} credential is a temporary pass for use after a change of secret. It is valid only until it
     * expires or the secret changes again.
     *
     * @param secrets the cluster's secrets, with the current secret last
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
