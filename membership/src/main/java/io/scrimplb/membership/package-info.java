/**
 * The basic types that describe cluster members and their applications. To join a cluster, use {@code
 * jgroups.JGroupsMembership}.
 */
@NullMarked
package io.scrimplb.membership;

import org.jspecify.annotations.NullMarked;
