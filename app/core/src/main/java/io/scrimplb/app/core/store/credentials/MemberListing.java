package io.scrimplb.app.core.store.credentials;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import java.util.Optional;

/**
 * A machine or process as {@code scrimp members} shows it.
 *
 * @param credential the id by which it is revoked; empty if that is not known, as in an open cluster
 * @param joinedBy {@code invitation}, {@code token}, {@code secret}, {@code its lb} for a backend beside a load balancer, or empty if that is not known
 * @param present the member in the cluster; empty if it is away
 * @param hasPresentSecret whether it has shown a certificate of the present secret
 */
public record MemberListing(
        String name,
        String role,
        String credential,
        String joinedBy,
        Claims claims,
        Optional<Member> present,
        boolean hasPresentSecret) {

    /** By its name, or by the one with a suffix that the status and the log show. */
    boolean isCalled(String text) {
        return name.equals(text)
                || present.filter(member ->
                                text.equals(name + "-" + member.id().substring(0, CredentialDirectory.SHORT_ID)))
                        .isPresent();
    }

    /** Whether only a rotation keeps it out. */
    boolean holdsSecret() {
        return claims.unlimited();
    }
}
