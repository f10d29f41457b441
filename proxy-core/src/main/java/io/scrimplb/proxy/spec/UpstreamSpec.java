package io.scrimplb.proxy.spec;

import java.util.ArrayList;
import java.util.List;

/**
 * The endpoints and settings of one application.
 *
 * @param name the application name, also used as the {@code app} metric label
 * @param policy the balancing policy
 * @param endpoints the endpoints. If there are none, the application keeps its routes, and requests receive a 503
 * @param connection how to connect to the endpoints
 * @param endpointPolicy health checks, timeouts and connection reuse
 * @param queue the concurrency limit and request queue
 * @param filters the filters applied to every request, in order
 * @param split how traffic is split between versions
 */
public record UpstreamSpec(
        String name,
        BalancePolicy policy,
        List<EndpointSpec> endpoints,
        ConnectionSpec connection,
        EndpointPolicy endpointPolicy,
        QueueSpec queue,
        List<FilterSpec> filters,
        SplitSpec split) {
    public UpstreamSpec {
        endpoints = List.copyOf(endpoints);
        filters = List.copyOf(filters);
    }

    /** An upstream that uses HTTP/1.1 in clear text. */
    public UpstreamSpec(String name, BalancePolicy policy, List<EndpointSpec> endpoints) {
        this(name, policy, endpoints, ConnectionSpec.HTTP);
    }

    /** An upstream with the default health and queue settings, and without filters. */
    public UpstreamSpec(String name, BalancePolicy policy, List<EndpointSpec> endpoints, ConnectionSpec connection) {
        this(name, policy, endpoints, connection, EndpointPolicy.DEFAULT, QueueSpec.DEFAULT, List.of(), SplitSpec.NONE);
    }

    /** Creates an upstream without endpoints, whose requests are answered by a {@code Responder} or another filter. */
    public static UpstreamSpec local(String name, FilterSpec... filters) {
        return new UpstreamSpec(name, BalancePolicy.ROUND_ROBIN, List.of()).with(filters);
    }

    /** Returns a copy with the given filters appended. */
    public UpstreamSpec with(FilterSpec... added) {
        List<FilterSpec> all = new ArrayList<>(filters);
        all.addAll(List.of(added));
        return withOnly(all);
    }

    /** Returns a copy with its filters replaced. */
    public UpstreamSpec withOnly(List<FilterSpec> all) {
        return new UpstreamSpec(name, policy, endpoints, connection, endpointPolicy, queue, all, split);
    }

    public UpstreamSpec with(BalancePolicy next) {
        return new UpstreamSpec(name, next, endpoints, connection, endpointPolicy, queue, filters, split);
    }

    public UpstreamSpec with(EndpointPolicy next) {
        return new UpstreamSpec(name, policy, endpoints, connection, next, queue, filters, split);
    }

    public UpstreamSpec with(QueueSpec next) {
        return new UpstreamSpec(name, policy, endpoints, connection, endpointPolicy, next, filters, split);
    }

    public UpstreamSpec with(SplitSpec next) {
        return new UpstreamSpec(name, policy, endpoints, connection, endpointPolicy, queue, filters, next);
    }
}
