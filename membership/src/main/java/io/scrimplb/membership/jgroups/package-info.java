/**
 * Implements the cluster with JGroups, including discovery, failure detection and messaging. Start at {@link
 * io.scrimplb.membership.jgroups.JGroupsMembership}.
 *
 * <p>The {@code Bounded*} classes add input validation and memory limits to JGroups' protocols. They keep the original
 * protocol IDs, so the wire format is unchanged.
 *
 * <p>JGroups threads never wait for our code. {@code MembershipDispatcher} handles views and messages on its own
 * thread, and {@code SeedReader} reads seeds on another.
 */
@NullMarked
package io.scrimplb.membership.jgroups;

import org.jspecify.annotations.NullMarked;
