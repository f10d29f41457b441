package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.lease.LeaseService;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.proxy.ProxyEngine;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/** Ends the routes, leases and requests of credentials that no longer count. The cluster port closes their connections and tunnels. Thread-safe. */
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

    /** Call it before the control loop starts, so that nothing of an earlier run is served without a valid credential. */
    void begin(Registry registry) {
        registry.admitOnly(admitted);
        leases.admitOnly(admitted);
    }

    /** Call it after a revocation or a rotation. Returns at once. */
    void enforce() {
        Set<InetSocketAddress> removed = new HashSet<>();
        // The connections end after the routes, or clients would open new ones.
        var unused = control.change(registry -> {
                    removed.addAll(registry.admitOnly(admitted));
                    leases.admitOnly(admitted);
                    return true;
                })
                .whenComplete((status, failure) -> proxy.disconnect(removed));
    }
}
