package io.scrimplb.app.routing.rollout.service;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.app.routing.rollout.Rollouts.Outage;
import io.scrimplb.app.routing.rollout.VersionSample;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.VersionProbes;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Periodically measures the traffic of each application version by adding up its endpoints' counters. Used only on the
 * control thread.
 */
public final class VersionMeter implements Rollouts.Traffic {
    /**
     * An endpoint's counter values at one tick. The version is recorded too, because the counters are not reset when an
     * endpoint changes its version.
     */
    private record Reading(ApplicationVersion version, long requests, long failures) {}

    /** What the registry and the proxy report during one tick, by application. */
    private record Tick(
            Map<String, List<ApplicationStatus>> statuses,
            Map<String, List<EndpointCounters>> counters,
            Map<String, List<UpstreamCondition>> conditions) {}

    /** These facts can stop an endpoint although its version has not failed. */
    private static final Set<EndpointFact> NOT_FAILURES =
            Set.of(EndpointFact.LEAVING, EndpointFact.SUSPECTED, EndpointFact.UNCHECKED);

    private final TrafficCounters traffic;
    private final VersionProbes probes;

    /** The applications that have answered a probe. This set is updated from the event loops. */
    private final Set<String> answered = ConcurrentHashMap.newKeySet();

    private volatile Runnable onUpdate = () -> {};
    private final Supplier<List<ApplicationStatus>> applications;
    private final Supplier<Set<String>> held;

    private Map<EndpointCounters, Reading> previousReadings = Map.of();
    private Map<EndpointCounters, Reading> readings = new HashMap<>();

    /** Created on first use, because most ticks do not need it. */
    private @Nullable Tick tick;

    /** @param held the names of the applications that are being deployed or woken up */
    public VersionMeter(ProxyEngine proxy, Supplier<List<ApplicationStatus>> applications, Supplier<Set<String>> held) {
        this.held = held;
        this.traffic = proxy.traffic();
        this.probes = proxy.versionProbes();
        this.applications = applications;
    }

    @Override
    public VersionSample take(String application, ApplicationVersion version) {
        Set<String> addresses = addresses(application, version);
        VersionSample sum = VersionSample.EMPTY;
        for (EndpointCounters endpoint : tick().counters().getOrDefault(application, List.of())) {
            if (addresses.contains(endpoint.backend()) && !readings.containsKey(endpoint)) {
                sum = sum.plus(takeSample(endpoint, version));
            }
        }
        return sum;
    }

    @Override
    public boolean isFit(String application, ApplicationVersion version) {
        return conditions(application, version)
                .noneMatch(endpoint -> endpoint.facts().containsKey(EndpointFact.EJECTED)
                        || endpoint.facts().containsKey(EndpointFact.UNHEALTHY));
    }

    @Override
    public boolean isHeld(String application) {
        return held.get().contains(application);
    }

    @Override
    public boolean hasStopped(String application, ApplicationVersion version) {
        return conditions(application, version).allMatch(UpstreamCondition.OfEndpoint::stopped);
    }

    @Override
    public Outage outage(String application, ApplicationVersion version) {
        return conditions(application, version)
                .map(VersionMeter::outage)
                .min(Comparator.naturalOrder())
                // The proxy does not know a waiting version whose routes or protection differ.
                .orElse(Outage.NONE);
    }

    @Override
    public Outage presentOutage(String application, ApplicationVersion version) {
        Outage outage = outage(application, version);
        // The next tick must take its own readings.
        tick = null;
        return outage;
    }

    private static Outage outage(UpstreamCondition.OfEndpoint endpoint) {
        Set<EndpointFact> facts = endpoint.facts().keySet();
        if (facts.contains(EndpointFact.DRAINING) || facts.contains(EndpointFact.DISABLED)) {
            return Outage.DRAINED;
        }
        if (endpoint.stopped() && !NOT_FAILURES.containsAll(facts)) {
            return Outage.FAILED;
        }
        return facts.contains(EndpointFact.UNCHECKED) ? Outage.UNPROVEN : Outage.NONE;
    }

    @Override
    public long goodResponses(String application, ApplicationVersion version) {
        Set<String> addresses = addresses(application, version);
        return tick().counters().getOrDefault(application, List.of()).stream()
                .filter(endpoint -> addresses.contains(endpoint.backend()))
                .mapToLong(endpoint -> endpoint.ended() - endpoint.failures())
                .sum();
    }

    @Override
    public void probe(String application) {
        probes.probe(application, () -> {
            if (answered.add(application)) {
                onUpdate.run();
            }
        });
    }

    @Override
    public boolean takeProbeAnswer(String application) {
        return answered.remove(application);
    }

    @Override
    public void onUpdate(Runnable listener) {
        onUpdate = listener;
        probes.onEjection(listener);
    }

    private Stream<UpstreamCondition.OfEndpoint> conditions(String application, ApplicationVersion version) {
        Set<String> addresses = addresses(application, version);
        return tick().conditions().getOrDefault(application, List.of()).stream()
                .flatMap(condition -> condition.endpoints().stream())
                .filter(endpoint -> addresses.contains(endpoint.backend()));
    }

    private Tick tick() {
        if (tick == null) {
            tick = new Tick(
                    applications.get().stream().collect(Collectors.groupingBy(ApplicationStatus::name)),
                    traffic.endpoints().stream().collect(Collectors.groupingBy(EndpointCounters::application)),
                    traffic.conditions().stream().collect(Collectors.groupingBy(UpstreamCondition::application)));
        }
        return tick;
    }

    private Set<String> addresses(String application, ApplicationVersion version) {
        return tick().statuses().getOrDefault(application, List.of()).stream()
                .flatMap(status -> status.endpoints().stream())
                .filter(endpoint -> version.text().equals(Objects.requireNonNullElse(endpoint.version(), "")))
                .map(EndpointStatus::address)
                .collect(Collectors.toSet());
    }

    private VersionSample takeSample(EndpointCounters endpoint, ApplicationVersion version) {
        Reading reading = new Reading(version, endpoint.ended(), endpoint.failures());
        readings.put(endpoint, reading);
        Reading last = previousReadings.get(endpoint);
        if (last == null || !last.version().equals(version)) {
            // Starts collecting latencies, and discards those of another version.
            endpoint.takeLatencies();
            return VersionSample.EMPTY;
        }
        return new VersionSample(
                reading.requests() - last.requests(), reading.failures() - last.failures(), endpoint.takeLatencies());
    }

    /** Stops measuring the endpoints that were not queried during this tick. */
    @Override
    public boolean endTick() {
        previousReadings.keySet().stream()
                .filter(endpoint -> !readings.containsKey(endpoint))
                .forEach(EndpointCounters::stopCollecting);
        previousReadings = readings;
        readings = new HashMap<>();
        tick = null;
        return !previousReadings.isEmpty();
    }
}
