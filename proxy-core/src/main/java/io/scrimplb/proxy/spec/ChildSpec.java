package io.scrimplb.proxy.spec;

/**
 * Describes a child load balancer, which this proxy treats as a single endpoint.
 *
 * @param endpoints the number of endpoints behind the child, at least 1. It scales {@link QueueSpec#maxInFlight}
 * @param levels the depth of the child's load balancer tree; 1 if the child has no children
 * @param ready false if all endpoints behind the child have stopped
 */
public record ChildSpec(int endpoints, int levels, boolean ready) {}
