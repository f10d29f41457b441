/**
 * Tracks the applications that backends offer, and assigns hosts, paths and ports to them.
 *
 * <p>An announcement is processed in these steps:
 *
 * <ol>
 * <li>{@link io.scrimplb.app.routing.registry.Registry} records it in {@code Sources}, together with the facts verified
 * from the connection, and passes that table to the {@link io.scrimplb.app.routing.registry.Planner}. An announcement
 * from a server without a backend process arrives as a {@link io.scrimplb.app.routing.registry.LeasedEndpoint}.
 * <li>{@code EndpointAddressRules} checks the address of each application.
 * <li>{@code OfferValidator} checks the requested hosts, paths and port against the operator's policy and the member's
 * join token, and produces an {@code Offer}. {@code ApplicationQuota} trims offers that exceed the limits. {@link
 * io.scrimplb.app.routing.registry.ApplicationNames} assigns a name that only the application's owner can use.
 * <li>{@code RegisteredApplication} combines the offers with the same name, and claims their routes in the {@code
 * ClaimTable}.
 * <li>{@code RouteAssignment} assigns each host and path to an application. {@code PortUsage} decides how each port is
 * used.
 * <li>{@code ApplicationPlanner} and {@code SpecDerivation} write the result into a {@link
 * io.scrimplb.proxy.spec.ProxySpec}.
 * </ol>
 *
 * <p>Steps 1 to 4 run for every announcement. The remaining steps run in {@code Plan}, once per burst of announcements.
 * A backend that has left the cluster is <i>away</i> (or <i>absent</i>), and {@code RetainedOffers} keeps its
 * applications in service until another backend offers them. {@code ClosedPaths} prevents another application from
 * taking over the routes of a protected application that has disappeared.
 *
 * <p>This package has no threads or clock of its own, and its only I/O is reading this host's addresses. Everything
 * except previews runs on the control thread, and all returned values are immutable.
 */
@NullMarked
package io.scrimplb.app.routing.registry;

import org.jspecify.annotations.NullMarked;
