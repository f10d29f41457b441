/**
 * Messaging between the load balancers of a cluster. All messages to other load balancers go through {@link
 * io.scrimplb.app.platform.peers.Peers}. State that the load balancers share is kept in a {@link
 * io.scrimplb.app.platform.peers.ReplicatedTable}.
 */
@NullMarked
package io.scrimplb.app.platform.peers;

import org.jspecify.annotations.NullMarked;
