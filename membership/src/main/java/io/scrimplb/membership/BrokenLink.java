package io.scrimplb.membership;

/**
 * A cluster member whose messages are relayed by a third member, because direct communication fails in at least one
 * direction.
 *
 * <p>A backend can relay for a member on its own machine. Relaying by a backend therefore says less about the state of
 * the network than relaying by a load balancer.
 *
 * @param relay the role of the relaying member
 * @param confirmed false while the first direct connection may still be in progress. Report only confirmed links to the
 *     operator
 */
public record BrokenLink(Member member, Role relay, boolean confirmed) {}
