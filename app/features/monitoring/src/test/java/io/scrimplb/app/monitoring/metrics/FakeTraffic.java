package io.scrimplb.app.monitoring.metrics;

import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.CacheUsage;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Traffic counters set by a test. */
public final class FakeTraffic implements TrafficCounters {
    public final List<RequestCounters> requests = new ArrayList<>();
    public final List<EndpointCounters> endpoints = new ArrayList<>();
    public final List<ApplicationCounters> applications = new ArrayList<>();
    public final List<ListenerCounters> listeners = new ArrayList<>();
    public final List<UpstreamCondition> conditions = new ArrayList<>();
    public final Map<String, CacheUsage> cacheUsage = new HashMap<>();

    @Override
    public Collection<RequestCounters> requests() {
        return requests;
    }

    @Override
    public Collection<EndpointCounters> endpoints(Predicate<String> applications) {
        return endpoints.stream()
                .filter(counters -> applications.test(counters.application()))
                .toList();
    }

    @Override
    public Collection<ApplicationCounters> applications() {
        return applications;
    }

    @Override
    public Collection<ListenerCounters> listeners() {
        return listeners;
    }

    @Override
    public Collection<UpstreamCondition> conditions() {
        return conditions;
    }

    @Override
    public int routes() {
        return 7;
    }

    @Override
    public long swaps() {
        return 9;
    }

    @Override
    public Map<String, CacheUsage> cacheUsage() {
        return cacheUsage;
    }
}
