/**
 * Implements the child's side of a load balancer tree. The parent's side is in the planner.
 *
 * <p>A child joins its parents' cluster as a backend and announces its applications. The child opens one port per
 * application version, so that a parent can choose a version and track its health separately. Only parents may connect
 * to these ports.
 *
 * <p>The entry point is {@link io.scrimplb.app.fleet.tree.Parents}.
 */
@NullMarked
package io.scrimplb.app.fleet.tree;

import org.jspecify.annotations.NullMarked;
