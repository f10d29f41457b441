/**
 * Trees of load balancers, from the side of a child. To its parents a child is a backend: it joins their cluster and announces
 * what it serves ({@link io.scrimplb.app.fleet.tree.BranchAnnouncement}). Each version of each application gets a port of its own
 * ({@link io.scrimplb.app.fleet.tree.ParentPorts}), so a parent chooses the version and judges each application by itself, as it
 * does with backends. Only parents may connect there ({@link io.scrimplb.app.fleet.tree.ParentAddresses}).
 *
 * <p>The side of the parent is in the registry. {@link io.scrimplb.app.fleet.tree.Parents} is the feature.
 */
@NullMarked
package io.scrimplb.app.fleet.tree;

import org.jspecify.annotations.NullMarked;
