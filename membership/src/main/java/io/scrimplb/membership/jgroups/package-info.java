/**
 * The cluster: the JGroups protocol stack, discovery through seeds, failure detection, and the messages between
 * members. Start at {@link io.scrimplb.membership.jgroups.JGroupsMembership}.
 *
 * <p>The {@code Bounded*} classes extend JGroups' protocols to validate what other members send and to limit the memory
 * it uses. Each keeps its superclass's protocol id, so the message headers are unchanged.
 *
 * <p>JGroups threads never wait for our code. Views and messages are handled on the thread of {@code
 * MembershipDispatcher}, and seed sources are read on the thread of {@code SeedReader}.
 */
@NullMarked
package io.scrimplb.membership.jgroups;

import org.jspecify.annotations.NullMarked;
