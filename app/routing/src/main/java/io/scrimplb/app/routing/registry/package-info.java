/**
 * Knows which applications the backends offer, and decides which application gets which host, path and port.
 *
 * <p>The way of an announcement:
 *
 * <ol>
 *   <li>{@link io.scrimplb.app.routing.registry.Registry} records it in {@code Sources}, together with what the
 *       connection proves, and passes that table to the {@link io.scrimplb.app.routing.registry.Planner}. It may also come
 *       from a server without a backend process, as a {@link io.scrimplb.app.routing.registry.LeasedEndpoint}.
 *   <li>{@code EndpointAddressRules} checks the address of each application.
 *   <li>{@code OfferValidator} checks the routes that it asks for (hosts, paths, port) against the operator's policy and the
 *       member's join token. The result is an {@code Offer}. {@code ApplicationQuota} cuts what is too much.
 *       {@link io.scrimplb.app.routing.registry.ApplicationNames} gives it a name that only its owner can have.
 *   <li>{@code RegisteredApplication} unites the offers with the same application name, and claims their routes in the {@code
 *       ClaimTable}.
 *   <li>{@code RouteAssignment} decides who gets which host and path. {@code PortUsage} decides what each port is used for.
 *   <li>{@code ApplicationPlanner} and {@code SpecDerivation} write the result into a {@link io.scrimplb.proxy.spec.ProxySpec}.
 * </ol>
 *
 * <p>Steps 1 to 4 happen with each announcement, the others once for a whole burst, in {@code Plan}. A backend
 * that left the cluster is <i>away</i>: {@code RetainedOffers} keep its applications served until another one offers them.
 * {@code ClosedPaths} keep the routes of a protected application from falling to another one after it has gone.
 *
 * <p>This package has no threads and no clock of its own, and its only I/O is to read the addresses of this host. Everything
 * except previews runs on the control thread; everything that is handed out is immutable.
 */
@NullMarked
package io.scrimplb.app.routing.registry;

import org.jspecify.annotations.NullMarked;
