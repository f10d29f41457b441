package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Role;

/**
 * Reports that a member has joined, left, stopped responding or recovered.
 *
 * @param handle the member's unique, readable name, which is safe to print
 */
public record MemberChange(String handle, Role role, MemberEvent event) {}
