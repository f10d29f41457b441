package io.scrimplb.membership;

/**
 * Describes a cluster member that cannot be reached directly, so that a third member has to relay its messages.
 *
 * @param relay the role of the relaying member. If it is a backend, it may share a machine with {@code member}, so do
 *     not conclude that {@code member} is reachable from other machines
 * @param confirmed false while the first attempt to connect directly is still pending. Do not warn the operator until
 *     this is true
 */
public record BrokenLink(Member member, Role relay, boolean confirmed) {}
