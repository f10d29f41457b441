package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.routing.condition.HostLoadMeter;
import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.app.routing.registry.EndpointStatus;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.app.routing.status.AdminStatus;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.membership.HostLoad;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** What this load balancer says about machines: the load of its own, and what it has in flight to each member. Thread-safe. */
final class HostReport {
    /** The share of the processor is that since the last question. If that is longer ago, it is measured anew, */
    private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** for this time. */
    private static final long MEASURING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private @Nullable HostLoadMeter meter;
    private long measuredNanos;
    private Optional<HostLoad> load = Optional.empty();

    /** One entry. May block for a moment. */
    ArrayNode read(AdminStatus status) {
        ArrayNode entries = JsonNodeFactory.instance.arrayNode();
        ObjectNode entry = entries.addObject().put("version", status.version());
        status.members().stream().filter(MemberStatus::self).forEach(self -> entry.put("id", self.id()));
        measure()
                .ifPresent(host -> entry.put("cpu", TrafficStats.rounded(host.cpu()))
                        .put("memory", TrafficStats.rounded(host.memory())));
        Map<String, Integer> inFlight = new HashMap<>();
        for (ApplicationStatus application : status.applications()) {
            for (EndpointStatus endpoint : application.endpoints()) {
                if (endpoint.inFlight() > 0) {
                    inFlight.merge(endpoint.member(), endpoint.inFlight(), Integer::sum);
                }
            }
        }
        inFlight.forEach(entry.putObject("in-flight")::put);
        return entries;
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
