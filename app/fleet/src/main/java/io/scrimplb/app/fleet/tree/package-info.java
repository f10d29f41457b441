/**
 * Implements the child's side of a load balancer tree. A child appears to its parents as a backend: it joins their
 * cluster and announces the applications that it serves ({@link io.scrimplb.app.fleet.tree.BranchAnnouncement}). Each
 * application version gets its own port ({@link io.scrimplb.app.fleet.tree.ParentPorts}), so a parent can choose the
 * version and track each application's health separately, as it does for backends. Only parents may connect to these
 * ports ({@link io.scrimplb.app.fleet.tree.ParentAddresses}).
 *
 * <p>The entry point is {@link io.scrimplb.app.fleet.tree.Parents}. The parent's side is implemented in the registry.
 */
@NullMarked
package io.scrimplb.app.fleet.tree;

import org.jspecify.annotations.NullMarked;
