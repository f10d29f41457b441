package io.scrimplb.app.monitoring.report;

import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;

/** Reads what the applications have served since the last reading. Not thread-safe. */
final class UsageMeter {
    /** Connections of a removed application may go on. Its counters are read until they have stood still this often: for an hour. */
    private static final int LINGER_READINGS = 900;

    /** Counters of removed applications that are kept so. */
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

    /** The applications that have ever had a request, as of the last reading. */
    Set<String> used() {
        Set<String> names = new HashSet<>();
        readings.keySet().forEach(counters -> names.add(counters.application()));
        return names;
    }

    /** By application, with {@link RequestCounters#NO_APPLICATION} for requests without one. Those that have served nothing are missing. */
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
