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
     * Decides which copy of a credential to keep in a conflict; the greater copy wins. A later expiry has priority, so
     * that renewals reach all load balancers. If the expiry is equal, a record of an ended session wins. Otherwise the
     * older copy wins.
     */
    static final Comparator<IssuedCredential> PRECEDENCE = Comparator.comparing(
                    (IssuedCredential one) -> one.expires().orElse(Instant.MAX))
            .thenComparing(one -> one.kind() == Kind.ENDED_SESSION)
            .thenComparing(IssuedCredential::created, Comparator.reverseOrder())
            .thenComparing(IssuedCredential::name);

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
         * A short-lived credential for fetching the new cluster secret after a rotation. It is issued only to backend
         * processes that know the old secret.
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

    public static String label(Role role) {
        return role == Role.BACKEND ? BACKEND : LOAD_BALANCER;
    }

    /**
     * Returns the ID used in certificates and revocations. For a machine that joined with a token, this is the token's
     * ID.
     */
    public String credential() {
        return kind == Kind.TOKEN_MACHINE ? parent : id;
    }

    /**
     * Returns whether this credential belongs to a machine or process, as opposed to being an invitation or token.
     *
     * <p>The holder of such a credential can get a new one with just its private key. Member lists must show all these
     * holders, so that operators know who has access.
     */
    public boolean isMachine() {
        return kind == Kind.MACHINE || kind == Kind.TOKEN_MACHINE || kind == Kind.PROCESS;
    }

    /**
     * Returns whether this credential was issued under one of the cluster's secrets.
     *
     * <p>The test is stricter for a {@code PROCESS} credential, which must be unexpired and issued under the previous
     * secret. The only purpose of such a credential is to fetch the new secret after a rotation.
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
