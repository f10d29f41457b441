package io.scrimplb.app.monitoring.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.scrimplb.io.KebabCase;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.telemetry.CacheUsage;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.HandshakeResult;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.MetricNames;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.StatusClass;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Exports the proxy's counters to Prometheus. The series are rebuilt at each scrape, so removed applications and
 * endpoints disappear automatically. Thread-safe.
 *
 * <p>This class bypasses Micrometer to save memory. For 1,000 applications with two endpoints each, it needs 0.3 MB,
 * whereas Micrometer would need 5.8 MB.
 */
final class TrafficCollector implements MultiCollector {
    /** Maximum number of applications that get individual metrics. Each application adds up to about 30 time series. */
    static final int MAX_APPLICATIONS = 500;
    /** Maximum total number of endpoints that get individual metrics. Each endpoint adds about 9 time series. */
    static final int MAX_ENDPOINTS = 2_000;

    /** The value of the {@code state} label for an endpoint that is healthy and in service. */
    private static final String FIT = "fit";

    private static final String CACHE_REQUESTS = "scrimp_cache_requests_total";
    private static final String CACHE_OBJECTS = "scrimp_cache_objects";
    private static final String CACHE_BYTES = "scrimp_cache_bytes";

    private static final StatusClass[] CLASSES = StatusClass.values();
    private static final ErrorCause[] CAUSES = ErrorCause.values();

    private final TrafficCounters source;
    private final CardinalityLimit applications = new CardinalityLimit(MAX_APPLICATIONS);
    private final CardinalityLimit endpointLabels = new CardinalityLimit(MAX_ENDPOINTS);
    private final OverflowTotals others = new OverflowTotals();

    private final UnaryOperator<String> labels;

    TrafficCollector(TrafficCounters source, UnaryOperator<String> labels) {
        this.labels = labels;
        this.source = source;
    }

    @Override
    public synchronized MetricSnapshots collect() {
        Collection<RequestCounters> requests = source.requests();
        Collection<EndpointCounters> endpoints = source.endpoints();
        Collection<ApplicationCounters> faults = source.applications();
        Set<String> names = new LinkedHashSet<>();
        // Only a limited number of names get their own metric series; the rest are merged into "other". Add
        // NO_APPLICATION first, so that unrouted requests always have a series.
        names.add(RequestCounters.NO_APPLICATION);
        faults.forEach(counters -> names.add(counters.application()));
        requests.forEach(counters -> names.add(counters.application()));
        endpoints.forEach(counters -> names.add(counters.application()));
        applications.refresh(names);
        endpointLabels.refresh(
                endpoints.stream().map(TrafficCollector::identity).toList());
        MetricSnapshots.Builder snapshots = MetricSnapshots.builder();
        collectRequests(requests, snapshots);
        collectEndpoints(endpoints, snapshots);
        collectConditions(source.conditions(), snapshots);
        collectFaults(faults, snapshots);
        collectCache(faults, source.cacheUsage(), snapshots);
        collectListeners(source.listeners(), snapshots);
        collectTable(snapshots);
        return snapshots.build();
    }

    private static String identity(EndpointCounters counters) {
        return identity(counters.application(), counters.backend());
    }

    private static String identity(String application, String backend) {
        return application + ' ' + backend;
    }

    /** Returns the value of the {@code backend} label for an endpoint. */
    private String endpointLabel(String application, String backend) {
        String identity = identity(application, backend);
        boolean own = endpointLabels.label(identity).equals(identity);
        return own && !applications.label(application).equals(CardinalityLimit.OTHER)
                ? labels.apply(backend)
                : CardinalityLimit.OTHER;
    }

    private void collectRequests(Collection<RequestCounters> all, MetricSnapshots.Builder snapshots) {
        MetricFamily requests =
                new MetricFamily(MetricNames.REQUESTS, "Finished requests.", "app", "listener", "code_class");
        MetricFamily durations = new MetricFamily(
                MetricNames.REQUEST_DURATION,
                "Time from the first byte of a request to the end of its response.",
                "app");
        for (RequestCounters counters : all) {
            String app = applications.label(counters.application());
            for (StatusClass codeClass : CLASSES) {
                long count = counters.requests(codeClass);
                // Omit empty status classes, except 2xx and 5xx, which dashboards use in ratios.
                if (count > 0 || codeClass == StatusClass.SUCCESS || codeClass == StatusClass.SERVER_ERROR) {
                    requests.add(count, app, counters.listener(), codeClass.label());
                }
            }
            durations.add(counters.requests(), counters.durationNanos(), app);
        }
        others.keepMonotonic(requests);
        others.keepMonotonic(durations);
        snapshots.metricSnapshot(requests.counter()).metricSnapshot(durations.summary());
    }

    private void collectEndpoints(Collection<EndpointCounters> all, MetricSnapshots.Builder snapshots) {
        MetricFamily requests = new MetricFamily(
                MetricNames.BACKEND_REQUESTS,
                "Finished requests to an endpoint, retries included.",
                "app",
                "backend",
                "code_class");
        MetricFamily responses = new MetricFamily(
                MetricNames.BACKEND_RESPONSE, "Time until an endpoint starts its response.", "app", "backend");
        MetricFamily inFlight = new MetricFamily(
                MetricNames.BACKEND_IN_FLIGHT, "Requests that an endpoint is handling now.", "app", "backend");
        for (EndpointCounters counters : all) {
            String app = applications.label(counters.application());
            String endpoint = endpointLabel(counters.application(), counters.backend());
            for (StatusClass codeClass : CLASSES) {
                long count = counters.requests(codeClass);
                if (count > 0 || codeClass == StatusClass.SUCCESS || codeClass == StatusClass.SERVER_ERROR) {
                    requests.add(count, app, endpoint, codeClass.label());
                }
            }
            responses.add(counters.responses(), counters.responseNanos(), app, endpoint);
            inFlight.add(counters.inFlight(), app, endpoint);
        }
        others.keepMonotonic(requests);
        others.keepMonotonic(responses);
        snapshots
                .metricSnapshot(requests.counter())
                .metricSnapshot(responses.summary())
                .metricSnapshot(inFlight.gauge());
    }

    private void collectConditions(Collection<UpstreamCondition> all, MetricSnapshots.Builder snapshots) {
        MetricFamily states = new MetricFamily(
                MetricNames.BACKEND_STATE,
                "1 for the endpoint's current state. The series for the state 'fit' is always present,"
                        + " and is 0 while the endpoint is in another state.",
                "app",
                "backend",
                "state");
        MetricFamily waiting =
                new MetricFamily(MetricNames.WAITING, "Requests waiting for an endpoint to become available.", "app");
        for (UpstreamCondition condition : all) {
            String app = applications.label(condition.application());
            waiting.add(condition.waiting(), app);
            for (UpstreamCondition.OfEndpoint endpoint : condition.endpoints()) {
                String label = endpointLabel(condition.application(), endpoint.backend());
                states.add(endpoint.facts().isEmpty() ? 1 : 0, app, label, FIT);
                endpoint.facts().keySet().forEach(fact -> states.add(1, app, label, fact.label()));
            }
        }
        snapshots.metricSnapshot(states.gauge()).metricSnapshot(waiting.gauge());
    }

    private void collectFaults(Collection<ApplicationCounters> all, MetricSnapshots.Builder snapshots) {
        MetricFamily errors =
                new MetricFamily(MetricNames.ERRORS, "Failed requests and connections, by cause.", "app", "cause");
        MetricFamily retries = new MetricFamily(
                MetricNames.RETRIES, "Requests that were sent to another endpoint after a failure.", "app");
        for (ApplicationCounters counters : all) {
            String app = applications.label(counters.application());
            for (ErrorCause cause : CAUSES) {
                long count = counters.errors(cause);
                if (count > 0) {
                    errors.add(count, app, cause.label());
                }
            }
            retries.add(counters.retries(), app);
        }
        others.keepMonotonic(errors);
        others.keepMonotonic(retries);
        snapshots.metricSnapshot(errors.counter()).metricSnapshot(retries.counter());
    }

    /** @param usage has an entry for each application whose cache is on */
    private void collectCache(
            Collection<ApplicationCounters> all, Map<String, CacheUsage> usage, MetricSnapshots.Builder snapshots) {
        MetricFamily requests = new MetricFamily(
                CACHE_REQUESTS,
                "Requests to an application with a cache, by what the cache did.",
                "app",
                "kind",
                "outcome");
        MetricFamily objects = new MetricFamily(CACHE_OBJECTS, "Responses in the cache.", "app");
        MetricFamily bytes = new MetricFamily(CACHE_BYTES, "Memory that the responses in the cache use.", "app");
        for (ApplicationCounters counters : all) {
            CacheUsage held = usage.get(counters.application());
            if (held == null) {
                continue;
            }
            String app = applications.label(counters.application());
            for (CacheOutcome outcome : CacheOutcome.values()) {
                long count = counters.cacheOutcomes(outcome);
                // Dashboards divide the hits by all requests, so that series exists from the start.
                if (count > 0 || outcome == CacheOutcome.HIT) {
                    requests.add(count, app, KebabCase.of(outcome.kind()), outcome.label());
                }
            }
            objects.add(held.objects(), app);
            bytes.add(held.bytes(), app);
        }
        others.keepMonotonic(requests);
        snapshots
                .metricSnapshot(requests.counter())
                .metricSnapshot(objects.gauge())
                .metricSnapshot(bytes.gauge());
    }

    private static void collectListeners(Collection<ListenerCounters> all, MetricSnapshots.Builder snapshots) {
        MetricFamily connections = new MetricFamily(
                MetricNames.CONNECTIONS,
                "Number of open client connections. For a UDP port, the number of flows.",
                "listener");
        MetricFamily bytes = new MetricFamily(
                MetricNames.BYTES,
                "Bytes received from clients (in) and sent to clients (out).",
                "listener",
                "direction");
        MetricFamily handshakes = new MetricFamily(
                MetricNames.TLS_HANDSHAKES, "TLS handshakes with clients, by result.", "listener", "result");
        MetricFamily dropped = new MetricFamily(
                MetricNames.DATAGRAMS_DROPPED,
                "Datagrams that a UDP port has dropped, by reason.",
                "listener",
                "reason");
        for (ListenerCounters counters : all) {
            for (DropReason reason : DropReason.values()) {
                if (counters.dropped(reason) > 0) {
                    dropped.add(counters.dropped(reason), counters.listener(), reason.label());
                }
            }
            for (HandshakeResult result : HandshakeResult.values()) {
                if (counters.handshakes(result) > 0) {
                    handshakes.add(counters.handshakes(result), counters.listener(), result.label());
                }
            }
            connections.add(counters.connections(), counters.listener());
            bytes.add(counters.bytesIn(), counters.listener(), "in");
            bytes.add(counters.bytesOut(), counters.listener(), "out");
        }
        snapshots
                .metricSnapshot(connections.gauge())
                .metricSnapshot(bytes.counter())
                .metricSnapshot(handshakes.counter())
                .metricSnapshot(dropped.counter());
    }

    private void collectTable(MetricSnapshots.Builder snapshots) {
        MetricFamily routes = new MetricFamily(MetricNames.ROUTES, "Routes in use.");
        routes.add(source.routes());
        MetricFamily swaps = new MetricFamily(MetricNames.ROUTING_SWAPS, "Number of changes to the routing table.");
        swaps.add(source.swaps());
        snapshots.metricSnapshot(routes.gauge()).metricSnapshot(swaps.counter());
    }

    /**
     * When there are too many applications or endpoints, the excess counters are summed under the label "other". Removing
     * an application lowers that sum, which Prometheus mistakes for a counter reset. This class prevents that by counting
     * only the increases between scrapes. Not thread-safe.
     */
    private static final class OverflowTotals {
        private record Key(String metric, List<String> labels) {}

        private record Total(double seen, double shown, double seenSum, double shownSum) {}

        private final Map<Key, Total> totals = new HashMap<>();

        /** Adjusts each series that has the label value "other", so that it never decreases between scrapes. */
        void keepMonotonic(MetricFamily family) {
            family.series().forEach((labels, cell) -> {
                if (labels.contains(CardinalityLimit.OTHER)) {
                    Key key = new Key(family.name(), labels);
                    Total last = totals.getOrDefault(key, new Total(0, 0, 0, 0));
                    Total next = new Total(
                            cell[0],
                            last.shown() + Math.max(0, cell[0] - last.seen()),
                            cell[1],
                            last.shownSum() + Math.max(0, cell[1] - last.seenSum()));
                    totals.put(key, next);
                    cell[0] = next.shown();
                    cell[1] = next.shownSum();
                }
            });
        }
    }
}
