package io.scrimplb.app.routing.status;

import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Role;

/**
 * A member as the API lists it.
 *
 * @param name see {@link MemberStatus#handle}
 */
public record MemberEntry(
        String id, String name, String host, Role role, String address, MemberStatus.Condition state) {
    public static MemberEntry of(MemberStatus member) {
        return new MemberEntry(
                member.id(),
                member.handle(),
                member.host(),
                member.role(),
                AddressText.of(member.address()),
                member.condition());
    }

    /**
     * Converts this entry back to a status, for use by the CLI. The result is never marked as the local member, and has
     * no claims because the API does not list them here.
     */
    public MemberStatus toStatus() {
        return new MemberStatus(id, name, host, role, AddressText.parse(address), state, false, null);
    }
}
