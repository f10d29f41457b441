package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointLoad;
import io.scrimplb.proxy.endpoint.ExpectedUse;
import io.scrimplb.proxy.spec.RequestCost;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the endpoint whose free CPU and memory best fit the request. A machine's dominant resource is the resource
 * with the higher utilization (Ghodsi et al., "Dominant Resource Fairness", NSDI 2011, section 4). The request goes to
 * the machine where that utilization will be lowest, so CPU-heavy requests go to machines with spare CPU, and
 * memory-heavy requests to machines with spare memory.
 *
 * <p>Members report their load about once a second. Between reports, the load is estimated from the costs of the
 * requests that started and finished. If any endpoint lacks a recent report, the policy behaves like {@link
 * LeastConnectionsBalancer}.
 */
final class DominantResourceBalancer implements Balancer {
    /** Utilization differences below this value are treated as a tie, which is broken by weight. */
    private static final double EQUAL = 0.01;

    private final Endpoint[] endpoints;
    private final List<RequestCost> costs;

    DominantResourceBalancer(List<Endpoint> endpoints, List<RequestCost> costs) {
        this.endpoints = endpoints.toArray(new Endpoint[0]);
        this.costs = costs;
        endpoints.forEach(endpoint -> endpoint.state().countUse());
    }

    @Override
    public boolean reads() {
        return true;
    }

    @Override
    public void read(RequestView request, Pick pick) {
        pick.cost(costOf(request));
    }

    private RequestCost costOf(RequestView request) {
        // The path may be long, so copy it only once.
        String path = costs.isEmpty() ? "" : request.path();
        for (RequestCost cost : costs) {
            boolean suits = cost.path().isEmpty() || path.startsWith(cost.path().get());
            if (suits
                    && (cost.header().isEmpty() || request.header(cost.header().get()) != null)) {
                return cost;
            }
        }
        return RequestCost.DEFAULT;
    }

    @Override
    public @Nullable Endpoint pick(Pick pick) {
        if (!allReport(pick.nowNanos())) {
            return Candidates.leastLoaded(endpoints, pick);
        }
        RequestCost cost = cost(pick);
        return Candidates.best(endpoints, pick, (a, b) -> {
            double difference = shareWith(cost, a) - shareWith(cost, b);
            return difference < -EQUAL ? -1 : difference > EQUAL ? 1 : 0;
        });
    }

    private static RequestCost cost(Pick pick) {
        RequestCost known = pick.cost();
        return known == null ? RequestCost.DEFAULT : known;
    }

    @Override
    public Rating rate(Endpoint endpoint, Pick pick) {
        return allReport(pick.nowNanos())
                ? new Rating(Rating.Measure.RESOURCE_USE, shareWith(cost(pick), endpoint))
                : Rating.load(endpoint);
    }

    private boolean allReport(long nowNanos) {
        for (Endpoint endpoint : endpoints) {
            EndpointLoad load = endpoint.state().load();
            if (load == null || !load.isCurrent(nowNanos)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Estimates the endpoint's CPU and memory utilization after it accepts a request with this cost, and returns the
     * higher of the two.
     */
    private static double shareWith(RequestCost cost, Endpoint endpoint) {
        EndpointLoad load = endpoint.state().load();
        ExpectedUse expected = endpoint.state().expectedUse();
        if (load == null || expected == null) {
            return 1;
        }
        double cpu = expected.cpu(load.cpu(), load.cores()) + cost.cores() / load.cores();
        double memory =
                expected.memory(load.memory(), load.memoryBytes()) + (double) cost.memoryBytes() / load.memoryBytes();
        return Math.max(cpu, memory);
    }
}
