package io.scrimplb.membership;

/**
 * A member of the view that this one cannot reach, or that cannot reach this one. Their messages pass through a third member.
 *
 * @param relay the role of that third member. A backend may be on the same machine as the member, so it proves nothing about the network
 * @param confirmed false while a member that never had a direct link may still be about to make one. That is no fault to tell a person
 */
public record BrokenLink(Member member, Role relay, boolean confirmed) {}
