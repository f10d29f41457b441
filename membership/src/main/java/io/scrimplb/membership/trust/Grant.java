package io.scrimplb.membership.trust;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import java.time.Instant;
import java.util.Optional;

/**
 * The permissions in a member's certificate.
 *
 * @param role the member's permitted role; empty to allow any role
 * @param claims the limits on the member's applications
 * @param joinsUntil the deadline for joining the cluster, such as a token's expiry; empty for no limit
 */
public record Grant(Optional<Role> role, Claims claims, Optional<Instant> joinsUntil) {
    /** The unrestricted grant of members with the cluster secret, and of all members in a cluster without a secret. */
    public static final Grant FULL = new Grant(Optional.empty(), Claims.UNLIMITED, Optional.empty());

    /** The expiry value that marks an enrolled machine's certificate as never expiring. */
    static final Instant FOREVER = Instant.ofEpochSecond(GrantExtension.MAX_SECOND);

    /**
     * Returns whether this grant belongs to an enrolled machine's credential. Unlike a join token, such a credential
     * never expires.
     */
    public boolean isOfMachine() {
        return joinsUntil.equals(Optional.of(FOREVER));
    }

    /**
     * Returns false if the member's join token has expired by the given time. Expiry only prevents joining; it does not
     * affect members that are already in the cluster.
     */
    public boolean mayJoin(Instant now) {
        return joinsUntil.isEmpty() || now.isBefore(joinsUntil.get());
    }
}
