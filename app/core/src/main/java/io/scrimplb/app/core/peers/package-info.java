/**
 * Messages between the load balancers of a cluster. {@link io.scrimplb.app.core.peers.Peers} is the only way to
 * them. State that they share is kept in a {@link io.scrimplb.app.core.peers.ReplicatedTable}.
 */
@NullMarked
package io.scrimplb.app.core.peers;

import org.jspecify.annotations.NullMarked;
