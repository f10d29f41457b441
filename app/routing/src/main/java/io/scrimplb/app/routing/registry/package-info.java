/**
 * Remembers the members, leases and static backends, and passes their definitions to the planner. The entry point is
 * {@link Registry}.
 */
@NullMarked
package io.scrimplb.app.routing.registry;

import org.jspecify.annotations.NullMarked;
