package io.scrimplb.app.core.store.credentials;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import java.util.Optional;

/**
 * A machine or process as shown by {@code scrimp members}.
 *
 * @param credential the id with which it can be revoked; empty if unknown, as in a cluster without a secret
 * @param joinedBy {@code invitation}, {@code token}, {@code secret}, {@code its lb} for a backend on a load balancer's
 *     machine, or empty if unknown
 * @param present the cluster member, or empty if the machine is away
 * @param hasPresentSecret whether it has presented a certificate issued under the current secret
 */
public record MemberListing(
        String name,
        String role,
        String credential,
        String joinedBy,
        Claims claims,
        Optional<Member> present,
        boolean hasPresentSecret) {

    /** Returns whether the text is this member's name, with or without the id suffix shown in the status and log. */
    boolean isCalled(String text) {
        return name.equals(text)
                || present.filter(member ->
                                text.equals(name + "-" + member.id().substring(0, CredentialDirectory.SHORT_ID)))
                        .isPresent();
    }

    /**
     * Returns whether this member knows the cluster secret. If so, it can be locked out only by rotating that secret.
     */
    boolean holdsSecret() {
        return claims.unlimited();
    }
}
