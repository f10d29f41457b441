/**
 * Messages between the load balancers of a cluster. {@link io.scrimplb.app.core.peers.Peers} is the only way to
 * them. Each protocol has its own rules for merging and for choosing a leader.
 */
@NullMarked
package io.scrimplb.app.core.peers;

import org.jspecify.annotations.NullMarked;
