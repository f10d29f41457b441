package io.scrimplb.membership;

/**
 * A cluster member that can be reached only through another member, called the relay.
 *
 * @param relay the relay's role. A backend relay does not prove that the network works, because it may be on the same
 *     machine as {@code member}
 * @param confirmed false while the first attempt to connect directly is still pending. Do not warn the operator until
 *     this is true
 */
public record BrokenLink(Member member, Role relay, boolean confirmed) {}
