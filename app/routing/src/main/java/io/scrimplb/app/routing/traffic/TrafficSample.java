package io.scrimplb.app.routing.traffic;

import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.RecentPeriod;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.StatusClass;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The recent traffic of this load balancer at one moment, by application and endpoint. */
public final class TrafficSample {
    private static final LatencyDistribution NO_LATENCIES = new LatencyDistribution();

    private final long nowNanos;
    private final double seconds;
    private final TrafficCounters source;
    private final Map<String, List<RequestCounters>> requests = new HashMap<>();
    private final Map<String, Map<String, EndpointCounters>> endpoints = new HashMap<>();
    private final Map<String, ApplicationCounters> applications = new HashMap<>();

    /** @param nowNanos the current {@link System#nanoTime()} */
    public TrafficSample(TrafficCounters source, long nowNanos) {
        this(source, nowNanos, name -> true);
    }

    /** @param wanted selects the applications to include, by name */
    public TrafficSample(TrafficCounters source, long nowNanos, Predicate<String> wanted) {
        this.source = source;
        this.nowNanos = nowNanos;
        this.seconds = RecentPeriod.RATE.seconds(nowNanos);
        for (RequestCounters counters : source.requests()) {
            if (wanted.test(counters.application())) {
                requests.computeIfAbsent(counters.application(), name -> new ArrayList<>())
                        .add(counters);
            }
        }
        for (EndpointCounters counters : source.endpoints(wanted)) {
            endpoints
                    .computeIfAbsent(counters.application(), name -> new HashMap<>())
                    .put(counters.backend(), counters);
        }
        for (ApplicationCounters counters : source.applications()) {
            if (wanted.test(counters.application())) {
                applications.put(counters.application(), counters);
            }
        }
    }

    public TrafficStats endpoint(String application, String address) {
        EndpointCounters counters =
                endpoints.getOrDefault(application, Map.of()).get(address);
        return counters == null ? new TrafficStats() : TrafficStats.of(counters, nowNanos);
    }

    /**
     * Returns an application's request statistics, or its connection statistics if it has no HTTP requests.
     *
     * @param waiting the number of requests waiting for an endpoint
     */
    public TrafficStats application(String name, int waiting) {
        long inFlight = waiting + inFlight(name);
        List<RequestCounters> http = requests.get(name);
        if (http != null) {
            // These failures have no status of 500 or more.
            long failed = recent(name, ErrorCause.RESPONSE_CUT) + recent(name, ErrorCause.NO_ANSWER);
            return http(http).add(0, failed / seconds, inFlight, NO_LATENCIES);
        }
        long sessions = endpoints.getOrDefault(name, Map.of()).values().stream()
                .mapToLong(counters -> counters.recentAttempts(nowNanos))
                .sum();
        double errors = errors(name).entrySet().stream()
                .filter(error -> !error.getKey().isByClient())
                .mapToDouble(Map.Entry::getValue)
                .sum();
        return new TrafficStats().add(sessions / seconds, errors, inFlight, NO_LATENCIES);
    }

    /** Returns the number of active requests and connections at an application's endpoints. */
    long inFlight(String application) {
        return endpoints.getOrDefault(application, Map.of()).values().stream()
                .mapToLong(EndpointCounters::inFlight)
                .sum();
    }

    private TrafficStats http(Collection<RequestCounters> all) {
        TrafficStats sum = new TrafficStats();
        for (RequestCounters counters : all) {
            long finished = 0;
            for (StatusClass codeClass : StatusClass.values()) {
                finished += counters.recent(codeClass, nowNanos);
            }
            long failed = counters.recent(StatusClass.SERVER_ERROR, nowNanos);
            sum.add(finished / seconds, failed / seconds, 0, counters.latencies(nowNanos));
        }
        return sum;
    }

    /**
     * Returns the traffic by application. Requests that matched no application are under {@link
     * RequestCounters#NO_APPLICATION}. The values must not be modified.
     */
    public Map<String, TrafficStats> all() {
        Map<String, Integer> waiting = new HashMap<>();
        source.conditions().forEach(condition -> waiting.put(condition.application(), condition.waiting()));
        Set<String> names = new HashSet<>(requests.keySet());
        names.addAll(endpoints.keySet());
        Map<String, TrafficStats> all = new HashMap<>();
        TrafficStats none = new TrafficStats();
        for (String name : names) {
            int waits = waiting.getOrDefault(name, 0);
            all.put(name, waits == 0 && isUnused(name) ? none : application(name, waits));
        }
        return all;
    }

    /**
     * Returns whether an application has never had a request. Unused applications are common in a large cluster, so
     * they share one empty statistics object to save memory.
     */
    private boolean isUnused(String name) {
        for (RequestCounters counters : requests.getOrDefault(name, List.of())) {
            if (counters.requests() > 0) {
                return false;
            }
        }
        for (EndpointCounters counters : endpoints.getOrDefault(name, Map.of()).values()) {
            if (counters.begun() > 0) {
                return false;
            }
        }
        ApplicationCounters counters = applications.get(name);
        return counters == null || counters.requests() == 0;
    }

    /** Sets an application's threshold for slow requests. Does nothing if {@code nanos} is 0. */
    public void setSlowThreshold(String application, long nanos) {
        if (nanos > 0) {
            requests.getOrDefault(application, List.of()).forEach(counters -> counters.setSlow(nanos));
        }
    }

    /** Returns the total traffic, including requests that matched no application. */
    public TrafficStats total() {
        TrafficStats sum = new TrafficStats();
        all().values().forEach(sum::add);
        return sum;
    }

    /** Returns the number of client connections. */
    public long connections() {
        return source.listeners().stream()
                .mapToLong(ListenerCounters::connections)
                .sum();
    }

    /** Returns an application's errors per second, by cause. Causes with no errors are omitted. */
    public Map<ErrorCause, Double> errors(String application) {
        Map<ErrorCause, Double> errors = new TreeMap<>();
        for (ErrorCause cause : ErrorCause.values()) {
            long count = recent(application, cause);
            if (count > 0) {
                errors.put(cause, count / seconds);
            }
        }
        return errors;
    }

    private long recent(String application, ErrorCause cause) {
        ApplicationCounters counters = applications.get(application);
        return counters == null ? 0 : counters.recentErrors(cause, nowNanos);
    }
}
