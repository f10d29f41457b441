package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Role;

/**
 * A member joined, left, stopped answering or answers again.
 *
 * @param handle readable and unique name of the member, safe to print
 */
public record MemberChange(String handle, Role role, MemberEvent event) {}
