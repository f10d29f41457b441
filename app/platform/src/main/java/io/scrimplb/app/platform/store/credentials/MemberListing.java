package io.scrimplb.app.platform.store.credentials;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import java.util.Optional;

/**
 * A machine or process as shown by {@code scrimp members}.
 *
 * @param credential the ID needed to revoke the member; empty if unknown, as in a cluster without a secret
 * @param joinedBy how the member joined: "invitation", "token", "secret", or empty if unknown. The value "its lb" marks
 *     a backend that shares a machine with a load balancer
 * @param present the cluster member, or empty if the machine is disconnected
 * @param hasPresentSecret whether the member's certificate is based on the current cluster secret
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
     * Returns whether this member knows the cluster secret. The only way to lock out such a member is to rotate the
     * secret.
     */
    boolean holdsSecret() {
        return claims.unlimited();
    }
}
