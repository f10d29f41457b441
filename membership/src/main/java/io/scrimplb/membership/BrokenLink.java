package io.scrimplb.membership;

/**
 * A cluster member that this member cannot talk to directly, so that a third member relays their messages.
 *
 * @param relay the role of the third member. A backend may be on the same machine as the member for which it relays, so
 *     its success proves less about the network than a load balancer's
 * @param confirmed false while the first direct connection may still be in progress. Report only confirmed links to the
 *     operator
 */
public record BrokenLink(Member member, Role relay, boolean confirmed) {}
