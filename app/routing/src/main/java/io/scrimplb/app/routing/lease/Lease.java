package io.scrimplb.app.routing.lease;

import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.time.Duration;
import java.util.function.UnaryOperator;

/**
 * A time-limited announcement of an endpoint, made through the admin API.
 *
 * @param endpoint the endpoint as the granting load balancer sees it; see {@link #seenFrom}
 * @param stampMillis when the lease was last renewed
 * @param definedMillis when the endpoint last changed. A mere renewal keeps this time
 */
record Lease(LeasedEndpoint endpoint, long stampMillis, long definedMillis, Terms terms) implements LeaseEntry {
    /**
     * @param by the name of the caller that last announced the endpoint
     * @param grantor the cluster address of the load balancer that received the announcement
     * @param cluster that load balancer's {@link ClusterMark#text}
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
                definedMillis,
                terms);
    }
}
