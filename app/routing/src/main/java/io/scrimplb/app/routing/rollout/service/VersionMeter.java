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

    private final TrafficCounters traffic;
    private final VersionProbes probes;

    /** The applications that have answered a probe. This set is updated from the event loops. */
    private final Set<String> answered = ConcurrentHashMap.newKeySet();

    private volatile Runnable onUpdate = () -> {};
    private final Supplier<List<ApplicationStatus>> applications;
    private final Supplier<Set<String>> held;

    private Map<EndpointCounters, Reading> before = Map.of();
    private Map<EndpointCounters, Reading> now = new HashMap<>();

    /** Per-application caches for the current tick. They are filled lazily, because most ticks do not need them. */
    private final Map<String, List<EndpointCounters>> counters = new HashMap<>();

    private final Map<String, ApplicationStatus> known = new HashMap<>();
    private final Map<String, UpstreamCondition> conditions = new HashMap<>();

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
        for (EndpointCounters endpoint : counters.getOrDefault(application, List.of())) {
            if (addresses.contains(endpoint.backend()) && !now.containsKey(endpoint)) {
                sum = sum.plus(read(endpoint, version));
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

    private static Outage outage(UpstreamCondition.OfEndpoint endpoint) {
        Set<EndpointFact> facts = endpoint.facts().keySet();
        if (facts.contains(EndpointFact.DRAINING) || facts.contains(EndpointFact.DISABLED)) {
            return Outage.DRAINED;
        }
        if (endpoint.stopped()
                && !Set.of(EndpointFact.LEAVING, EndpointFact.SUSPECTED, EndpointFact.UNCHECKED)
                        .containsAll(facts)) {
            return Outage.FAILED;
        }
        return facts.contains(EndpointFact.UNCHECKED) ? Outage.UNPROVEN : Outage.NONE;
    }

    @Override
    public long goodResponses(String application, ApplicationVersion version) {
        Set<String> addresses = addresses(application, version);
        return counters.getOrDefault(application, List.of()).stream()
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
        return Stream.ofNullable(conditions.get(application))
                .flatMap(condition -> condition.endpoints().stream())
                .filter(endpoint -> addresses.contains(endpoint.backend()));
    }

    private Set<String> addresses(String application, ApplicationVersion version) {
        if (known.isEmpty()) {
            applications.get().forEach(status -> known.put(status.name(), status));
            counters.putAll(traffic.endpoints().stream().collect(Collectors.groupingBy(EndpointCounters::application)));
            traffic.conditions().forEach(condition -> conditions.put(condition.application(), condition));
        }
        ApplicationStatus status = known.get(application);
        return status == null
                ? Set.of()
                : status.endpoints().stream()
                        .filter(endpoint -> version.text().equals(Objects.requireNonNullElse(endpoint.version(), "")))
                        .map(EndpointStatus::address)
                        .collect(Collectors.toSet());
    }

    private VersionSample read(EndpointCounters endpoint, ApplicationVersion version) {
        Reading reading = new Reading(version, endpoint.ended(), endpoint.failures());
        now.put(endpoint, reading);
        Reading last = before.get(endpoint);
        if (last == null || !last.version().equals(version)) {
            endpoint.takeLatencies();
            return VersionSample.EMPTY;
        }
        return new VersionSample(
                reading.requests() - last.requests(), reading.failures() - last.failures(), endpoint.takeLatencies());
    }

    /** Stops measuring the endpoints that were not queried during this tick. */
    @Override
    public boolean endTick() {
        before.keySet().stream()
                .filter(endpoint -> !now.containsKey(endpoint))
                .forEach(EndpointCounters::stopCollecting);
        before = now;
        now = new HashMap<>();
        counters.clear();
        known.clear();
        conditions.clear();
        return !before.isEmpty();
    }
}
