package io.scrimplb.proxy.spec;

/**
 * What is behind an endpoint that is a port of another load balancer, one level down in a tree.
 *
 * @param endpoints number of endpoints that it stands for, at least 1. {@link QueueSpec#maxInFlight} counts for each of them
 * @param levels number of load balancers on the longest way to one of them, at least 1
 * @param ready false if all of them have stopped
 */
public record ChildSpec(int endpoints, int levels, boolean ready) {}
