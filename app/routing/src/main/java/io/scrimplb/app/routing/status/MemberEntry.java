package io.scrimplb.app.routing.status;

import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.membership.Role;

/**
 * A member as the API lists it.
 *
 * @param name see {@link MemberStatus#handle}
 * @param state the label of a {@link MemberStatus.Condition}
 */
public record MemberEntry(String id, String name, String host, Role role, String address, String state) {
    public static MemberEntry of(MemberStatus member) {
        return new MemberEntry(
                member.id(),
                member.handle(),
                member.host(),
                member.role(),
                member.address(),
                member.condition().label());
    }
}
