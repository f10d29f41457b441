package io.scrimplb.membership;

/**
 * A cluster member that we cannot reach directly, so that another member has to relay our messages.
 *
 * @param relay whether the relaying member is a load balancer or a backend
 * @param confirmed true once a direct connection attempt has actually failed. Warn the operator only then
 */
public record BrokenLink(Member member, Role relay, boolean confirmed) {}
