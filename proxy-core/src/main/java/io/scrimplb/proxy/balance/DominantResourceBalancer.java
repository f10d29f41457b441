package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointLoad;
import io.scrimplb.proxy.endpoint.ExpectedUse;
import io.scrimplb.proxy.spec.RequestCost;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends CPU-heavy requests to machines with spare CPU, and memory-heavy requests to machines with spare memory.
 *
 * <p>The policy estimates each machine's CPU and memory utilization with the request added. The higher of the two
 * values is the machine's score, and the lowest score wins. See Ghodsi et al., "Dominant Resource Fairness", NSDI 2011,
 * section 4.
 *
 * <p>Members report their load about once a second. Between reports, the estimate is adjusted as requests start and
 * finish. If any endpoint lacks a recent report, the policy behaves like {@link LeastConnectionsBalancer}.
 */
final class DominantResourceBalancer implements Balancer {
    /**
     * Two utilization values count as equal if they differ by less than this amount. Endpoint weights then break the
     * tie.
     */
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
        pick.setCost(costOf(request));
    }

    private RequestCost costOf(RequestView request) {
        // Call request.path() at most once, because each call copies the path.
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
     * Estimates how busy the endpoint would be if it accepted the request. Returns the CPU utilization or the memory
     * utilization, whichever is higher.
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
