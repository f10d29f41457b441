/**
 * Implements the cluster with JGroups, including discovery, failure detection and messaging. Start at {@link
 * io.scrimplb.membership.jgroups.JGroupsMembership}.
 *
 * <p>Load balancers connect to each other, and backends connect to load balancers. Only load balancers create the views
 * that other members install; see {@code SenderRules}.
 *
 * <p>JGroups threads never wait for our code. {@code MembershipDispatcher} handles views and messages on its own
 * thread, and {@code SeedReader} reads seeds on another.
 */
@NullMarked
package io.scrimplb.membership.jgroups;

import org.jspecify.annotations.NullMarked;
