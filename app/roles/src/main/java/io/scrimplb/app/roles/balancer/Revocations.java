package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.lease.LeaseService;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.proxy.ProxyEngine;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Enforces credential revocations by removing the affected routes and leases and aborting their requests. The
 * membership layer closes the cluster connections and tunnels. Thread-safe.
 */
final class Revocations {
    private final Predicate<MemberFacts> admitted;
    private final ControlLoop control;
    private final LeaseService leases;
    private final ProxyEngine proxy;

    Revocations(Predicate<MemberFacts> admitted, ControlLoop control, LeaseService leases, ProxyEngine proxy) {
        this.admitted = admitted;
        this.control = control;
        this.leases = leases;
        this.proxy = proxy;
    }

    /**
     * Enables credential checks in the registry and the lease service. Call this before the control loop starts, so
     * that the checks also cover applications restored from disk.
     */
    void begin(Registry registry) {
        registry.admitOnly(admitted);
        leases.admitOnly(admitted);
    }

    /**
     * Removes the routes and leases whose credentials are no longer valid, and closes the connections to their
     * endpoints. Called after a token is revoked or the cluster secret is rotated. Does not block.
     */
    void enforce() {
        Set<InetSocketAddress> removed = new HashSet<>();
        // Remove the routes before closing the connections, or clients would simply reconnect.
        var unused = control.change(registry -> {
                    removed.addAll(registry.admitOnly(admitted));
                    leases.admitOnly(admitted);
                    return true;
                })
                .whenComplete((status, failure) -> proxy.disconnect(removed));
    }
}
