package io.scrimplb.proxy.spec;

/**
 * Describes an endpoint that is itself a load balancer (a child), and forwards requests to endpoints of its own.
 *
 * @param endpoints the number of endpoints behind the child, at least 1; {@link QueueSpec#maxInFlight} is multiplied by
 *     this number
 * @param levels the number of load balancers on the longest path to any of those endpoints, at least 1
 * @param ready false if all those endpoints have stopped
 */
public record ChildSpec(int endpoints, int levels, boolean ready) {}
