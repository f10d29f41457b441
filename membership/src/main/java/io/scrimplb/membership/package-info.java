/**
 * The basic types that describe cluster members and what they announce. To join a cluster, use {@code
 * jgroups.JGroupsMembership}.
 */
@NullMarked
package io.scrimplb.membership;

import org.jspecify.annotations.NullMarked;
