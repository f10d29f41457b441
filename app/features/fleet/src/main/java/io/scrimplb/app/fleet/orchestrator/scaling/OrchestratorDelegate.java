package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.fleet.config.OrchestratorConfig.Metric;
import io.scrimplb.app.fleet.orchestrator.actuator.MachineOrder;
import io.scrimplb.app.fleet.orchestrator.context.OrchestratorContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.routing.condition.HostLoadMeter;
import io.scrimplb.app.routing.traffic.TrafficSample;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the requests that an orchestrator sends to this load balancer: to report its load
 * and to drain machines. The orchestrator may run elsewhere, so this delegate is active even if the local
 * configuration has no {@code orchestrator} section. Thread-safe.
 */
public final class OrchestratorDelegate {

    private static final Logger log = LoggerFactory.getLogger(OrchestratorDelegate.class);
    private static final int MAX_APPLICATIONS = 20;

    /** Minimum sampling period. Rates measured over a shorter time are mostly noise. */
    private static final long MIN_PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final HostLoadMeter meter = new HostLoadMeter();
    private final OrchestratorContext context;
    private final TrafficCounters traffic;
    private final boolean capacity;
    private final BooleanSupplier ready;
    private final Runnable stop;
    private Map<String, Double> rates = Map.of();
    private long measuredNanos = System.nanoTime();
    private long bytes;
    private boolean stopping;

    /**
     * @param capacity whether this load balancer serves clients
     * @param stop starts a graceful shutdown, as SIGTERM does; must not block
     */
    public OrchestratorDelegate(
            OrchestratorContext context,
            TrafficCounters traffic,
            boolean capacity,
            BooleanSupplier ready,
            Runnable stop) {
        this.context = context;
        this.traffic = traffic;
        this.capacity = capacity;
        this.ready = ready;
        this.stop = stop;
        this.bytes = bytes();
    }

    /** Starts handling orchestrator requests on the given worker, until the worker is closed. */
    public void start(Executor worker) {
        Peers peers = context.peers();
        peers.answer(
                OrchestratorTopics.LOAD,
                worker,
                (from, applications) ->
                        read(applications.stream().limit(MAX_APPLICATIONS).toList()));

        new OrchestratorTopics(peers).retirements.subscribe(worker, (from, ids) -> retire(ids));
    }

    /**
     * Takes the given members out of service before their machines are removed. Backends stop receiving requests from
     * this load balancer. If the list includes this load balancer, it shuts down. Machines that the orchestrator did
     * not create are ignored.
     */
    synchronized void retire(List<String> ids) {
        ClusterView view = context.cluster().get().view();
        for (Member member : view.members()) {
            if (!ids.contains(member.id()) || !MachineOrder.isName(member.name())) {
                continue;
            }
            if (member.role() == Role.BACKEND) {
                context.conditions().retire(member);
            } else if (member.id().equals(view.self().id()) && !stopping) {
                stopping = true;
                log.info("the orchestrator is removing this machine");
                stop.run();
            }
        }
    }

    synchronized LoadReport read(List<String> applications) {
        measureRates();
        Map<String, Double> figures = new HashMap<>(rates);
        Map<String, TrafficStats> all = new TrafficSample(traffic, System.nanoTime()).all();
        applications.forEach(name -> addTraffic(figures, name, all.getOrDefault(name, new TrafficStats())));
        addTraffic(figures, "", all.values().stream().reduce(new TrafficStats(), TrafficStats::add));
        // Unlike the per-application counts above, this total includes idle client connections.
        long connections = traffic.listeners().stream()
                .mapToLong(ListenerCounters::connections)
                .sum();
        figures.put(LoadReport.key("", Metric.CONNECTIONS), (double) connections);
        return new LoadReport(capacity, ready.getAsBoolean(), figures);
    }

    /** @param application empty for the traffic of all applications */
    private static void addTraffic(Map<String, Double> figures, String application, TrafficStats stats) {
        double p99Seconds =
                stats.latencies().count() == 0 ? 0 : stats.latencies().percentile(0.99);
        figures.put(LoadReport.key(application, Metric.REQUESTS), stats.requestsPerSecond());
        figures.put(LoadReport.key(application, Metric.CONNECTIONS), (double) stats.inFlight());
        figures.put(LoadReport.key(application, Metric.P99), 1e3 * p99Seconds);
    }

    private void measureRates() {
        long now = System.nanoTime();
        if (now - measuredNanos >= MIN_PERIOD_NANOS) {
            long total = bytes();
            double megabits = Math.max(0, total - bytes) * 8 / 1e6;
            Map<String, Double> fresh = LoadReport.figuresOf(meter.measure());
            fresh.put(LoadReport.key("", Metric.BANDWIDTH), megabits / ((now - measuredNanos) / 1e9));
            rates = fresh;
            bytes = total;
            measuredNanos = now;
        }
    }

    private long bytes() {
        return traffic.listeners().stream()
                .mapToLong(listener -> listener.bytesIn() + listener.bytesOut())
                .sum();
    }
}
