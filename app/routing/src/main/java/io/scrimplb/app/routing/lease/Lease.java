package io.scrimplb.app.routing.lease;

import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.time.Duration;
import java.util.function.UnaryOperator;

/**
 * A time-limited announcement of an endpoint, made through the admin API.
 *
 * @param endpoint the endpoint as the granting load balancer sees it; see {@link #seenFrom}
 * @param stampMillis when the lease was last renewed. The application's origin tells when it last changed
 */
record Lease(LeasedEndpoint endpoint, long stampMillis, Terms terms) implements LeaseEntry {
    /**
     * @param by the name of the caller that last announced the endpoint
     * @param grantor the cluster address of the load balancer that received the announcement
     * @param cluster that load balancer's {@link io.scrimplb.app.platform.process.state.ClusterMark#text}
     */
    record Terms(Duration length, String by, InetAddress grantor, String cluster) {}

    @Override
    public String id() {
        return endpoint.id();
    }

    /** Returns this lease for use on a load balancer. A loopback address refers to the machine that granted it. */
    Lease seenFrom(InetAddress loadBalancer) {
        if (loadBalancer.equals(terms.grantor())) {
            return this;
        }
        UnaryOperator<InetAddress> reached = address -> address.isLoopbackAddress() ? terms.grantor() : address;
        MemberFacts facts = endpoint.facts().at(endpoint.facts().address().map(reached));
        return new Lease(
                new LeasedEndpoint(id(), reached.apply(endpoint.address()), endpoint.application(), facts),
                stampMillis,
                terms);
    }

    /** Returns whether an announcement only renews this lease. */
    boolean isRenewedBy(LeasedEndpoint announced) {
        return endpoint.equals(
                definedAt(announced, endpoint.application().origin().timeMillis()));
    }

    /** Returns the endpoint with its lease as the origin of its application. */
    static LeasedEndpoint definedAt(LeasedEndpoint announced, long timeMillis) {
        var origin = new Origin(Origin.Kind.LEASE, announced.id(), timeMillis);
        return new LeasedEndpoint(
                announced.id(), announced.address(), announced.application().withOrigin(origin), announced.facts());
    }
}
