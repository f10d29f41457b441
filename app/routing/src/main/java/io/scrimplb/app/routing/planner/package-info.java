/**
 * Turns the definitions of all sources into the proxy's spec, by the rules in {@code docs/concepts/routing-rules.md}.
 *
 * <p>{@link io.scrimplb.app.routing.registry.Registry} collects the definitions of members, leases and static backends.
 * Once per burst of changes, {@link io.scrimplb.app.routing.planner.Planner} computes a new plan in these steps:
 *
 * <ol>
 * <li>{@code HeapLimit} leaves out the applications that do not fit into the memory.
 * <li>{@code Admission} accepts or refuses each definition as a whole. {@code EndpointAddressRules} checks its address.
 * <li>The accepted definitions are sorted by {@code Candidate.ORDER}.
 * <li>{@code Guards} ends the protection that a command has removed, and holds back the definitions that would open
 * a protected route.
 * <li>{@code MergedApplication} combines the definitions with one name, and decides which versions serve.
 * <li>{@code RouteAssignment} gives each route to the first application in that order, and sets the guards. It closes
 * the remaining routes that are guarded or belong to a refused definition.
 * <li>{@code Inheritance} adds the protection of the routes above. If a guard has changed, the steps so far are repeated.
 * <li>{@code Listeners}, {@code Upstreams} and {@code AuthBinding} write the spec of the {@link
 * io.scrimplb.app.routing.planner.Plan}.
 * </ol>
 *
 * <p>The steps report their problems to {@code Findings}.
 *
 * <p>This package has no threads or clock of its own, and its only I/O is reading this host's addresses. The registry
 * belongs to the control thread. The planner is a pure function, which any thread may call.
 */
@NullMarked
package io.scrimplb.app.routing.planner;

import org.jspecify.annotations.NullMarked;
