package io.scrimplb.app.monitoring.report;

import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;

/** Computes each application's usage since the previous reading of the traffic counters. Not thread-safe. */
final class UsageMeter {
    /**
     * A removed application is metered until it has been idle for an hour (900 readings). Its open connections may
     * still carry traffic.
     */
    private static final int LINGER_READINGS = 900;

    /** Maximum number of removed applications whose counters are still read. */
    private static final int MAX_LINGERING = 256;

    private static final class Reading {
        private Usage usage = Usage.NONE;
        private long presentAt;
        private long changedAt;
    }

    private final TrafficCounters traffic;
    private final Map<ApplicationCounters, Reading> readings = new IdentityHashMap<>();
    private long round;

    UsageMeter(TrafficCounters traffic) {
        this.traffic = traffic;
    }

    /** Returns the applications that had received any request as of the last reading. */
    Set<String> used() {
        Set<String> names = new HashSet<>();
        readings.keySet().forEach(counters -> names.add(counters.application()));
        return names;
    }

    /**
     * Returns the usage since the last call, keyed by application and omitting idle applications. Requests without an
     * application use the key {@code RequestCounters.NO_APPLICATION}.
     */
    Map<String, Usage> take() {
        round++;
        for (ApplicationCounters counters : traffic.applications()) {
            if (counters.requests() > 0) {
                readings.computeIfAbsent(counters, first -> new Reading()).presentAt = round;
            }
        }
        Map<String, Usage> served = new HashMap<>();
        int lingering = 0;
        for (var all = readings.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<ApplicationCounters, Reading> entry = all.next();
            Reading reading = entry.getValue();
            Usage now = Usage.of(entry.getKey());
            if (!now.equals(reading.usage)) {
                served.merge(entry.getKey().application(), now.since(reading.usage), Usage::plus);
                reading.usage = now;
                reading.changedAt = round;
            }
            if (reading.presentAt != round
                    && (round - reading.changedAt > LINGER_READINGS || ++lingering > MAX_LINGERING)) {
                all.remove();
            }
        }
        return served;
    }
}
