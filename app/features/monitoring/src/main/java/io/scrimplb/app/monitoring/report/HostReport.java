package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.routing.condition.HostLoadMeter;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.membership.HostLoad;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Reports this load balancer's CPU and memory use, and how many requests it has in flight to each member. Thread-safe.
 */
public final class HostReport {
    /**
     * @param id the load balancer's member ID; empty before it has joined
     * @param cpu the host's CPU utilization, from 0 to 1
     * @param memory the host's memory utilization, from 0 to 1
     * @param inFlight the number of active requests and connections to each member, keyed by member handle
     */
    public record Entry(
            String version, String id, Optional<Double> cpu, Optional<Double> memory, Map<String, Integer> inFlight) {}

    /**
     * Maximum period over which CPU load is averaged. If the previous report is older than this, the load is measured
     * afresh.
     */
    private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Duration of a fresh CPU load measurement, taken when the previous measurement is missing or too old. */
    private static final long MEASURING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private @Nullable HostLoadMeter meter;
    private long measuredNanos;
    private Optional<HostLoad> load = Optional.empty();

    /** Returns the current report. May block for the duration of a measurement. */
    Entry read(Status status) {
        Map<String, Integer> inFlight = new HashMap<>();
        for (ApplicationStatus application : status.applications()) {
            for (EndpointStatus endpoint : application.endpoints()) {
                if (endpoint.inFlight() > 0) {
                    inFlight.merge(endpoint.member(), endpoint.inFlight(), Integer::sum);
                }
            }
        }
        Optional<HostLoad> measured = measure();
        return new Entry(
                status.version(),
                status.members().stream()
                        .filter(MemberStatus::self)
                        .map(MemberStatus::id)
                        .findAny()
                        .orElse(""),
                measured.map(host -> TrafficStats.rounded(host.cpu())),
                measured.map(host -> TrafficStats.rounded(host.memory())),
                inFlight);
    }

    private synchronized Optional<HostLoad> measure() {
        HostLoadMeter running = meter;
        if (running == null || System.nanoTime() - measuredNanos > STALE_NANOS) {
            running = new HostLoadMeter();
            meter = running;
            var unused = running.measure();
            LockSupport.parkNanos(MEASURING_NANOS);
        }
        measuredNanos = System.nanoTime();
        load = running.measure().or(() -> load);
        return load;
    }
}
