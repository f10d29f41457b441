package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.membership.HoldMode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@link Sleeper} for each service. Applications of the same service sleep and wake together. Only {@link #problems} is thread-safe. */
final class Sleepers {
    private static final Logger log = LoggerFactory.getLogger(Sleepers.class);

    private final ApplicationHost host;
    private final Problems problems = new Problems();

    /** Keyed by service name. */
    private final Map<String, Sleeper> sleepers = new HashMap<>();

    private final Map<String, Sleeper> byApplication = new HashMap<>();
    private List<Problem> ofDefinitions = List.of();

    Sleepers(ApplicationHost host) {
        this.host = host;
    }

    /**
     * Keeps one {@code Sleeper} for each service whose applications are configured to sleep when idle.
     *
     * @param definitions the current definitions, by application name
     */
    void follow(Map<String, List<Application>> definitions, DeployRecords records, long nowNanos) {
        Map<String, Map<String, List<Application>>> groups = new HashMap<>();
        List<Problem> found = new ArrayList<>();
        byApplication.clear();
        definitions.forEach((name, defined) -> {
            SleepConfig sleep = Overlay.sleepOf(defined).orElse(null);
            if (sleep != null) {
                host.service(name, sleep).ifPresent(service -> {
                    String key = service.name();
                    byApplication.put(
                            name, sleepers.computeIfAbsent(key, unused -> new Sleeper(host, service, nowNanos)));
                    groups.computeIfAbsent(key, unused -> new HashMap<>())
                            .put(name, records.of(defined).endpoints(defined));
                });
            } else if (defined.stream().anyMatch(endpoint -> endpoint.sleep().isPresent())) {
                found.add(HostingProblem.SLEEP_SETTINGS_DIFFER.about(name));
            }
        });
        ofDefinitions = found;
        for (Map.Entry<String, Sleeper> entry : Map.copyOf(sleepers).entrySet()) {
            Map<String, List<Application>> group = groups.get(entry.getKey());
            if (group != null) {
                entry.getValue().follow(group);
            } else {
                sleepers.remove(entry.getKey());
                dismiss(entry.getValue(), definitions);
            }
        }
    }

    /**
     * Handles the removal of a {@code sleep-after} setting. If the unit or named container is asleep, it is started now, because
     * requests will no longer wake it.
     */
    private void dismiss(Sleeper sleeper, Map<String, List<Application>> definitions) {
        boolean needed = sleeper.applications().stream()
                .anyMatch(name -> definitions.containsKey(name)
                        && !byApplication.containsKey(name)
                        && (host.containers(name).isEmpty()
                                || definitions.get(name).get(0).namesContainer()));
        if (needed && !sleeper.isAwake()) {
            var unused = sleeper.service().start().whenComplete((started, failure) -> {
                if (failure != null) {
                    log.warn(
                            "{} is no longer configured to sleep, but could not be started: {}",
                            sleeper.applications(),
                            failure.getMessage());
                }
            });
        }
    }

    /**
     * Stops idle services, starts those with waiting requests, and updates the list of problems.
     *
     * @param excluded the applications to leave alone, because a deploy is restarting them
     */
    void step(Set<String> excluded, long nowNanos) {
        sleepers.values().stream()
                .filter(sleeper -> Collections.disjoint(sleeper.applications(), excluded))
                .forEach(sleeper -> sleeper.step(nowNanos));
        List<Problem> all = new ArrayList<>(ofDefinitions);
        byApplication.forEach((name, sleeper) -> sleeper.problem(name).ifPresent(all::add));
        problems.set(all).begun().forEach(problem -> log.warn("{}", problem.sentence()));
    }

    /** Wakes an application. Does nothing if the application is not configured to sleep. */
    void wake(String application, long nowNanos) {
        of(application).ifPresent(sleeper -> sleeper.wake(nowNanos));
    }

    /** Returns whether an application is awake. Always true if it is not configured to sleep. */
    boolean isAwake(String application) {
        return of(application).map(Sleeper::isAwake).orElse(true);
    }

    /** Returns the application's {@link Sleeper#startFailure}, if any. */
    Optional<String> failure(String application) {
        return of(application).flatMap(Sleeper::startFailure);
    }

    private Optional<Sleeper> of(String application) {
        return Optional.ofNullable(byApplication.get(application));
    }

    /** Returns the names of the applications whose sleeper matches the predicate. */
    Set<String> applications(Predicate<Sleeper> which) {
        return sleepers.values().stream()
                .filter(which)
                .flatMap(sleeper -> sleeper.applications().stream())
                .collect(Collectors.toSet());
    }

    Map<String, HoldMode> modes(long nowNanos) {
        Map<String, HoldMode> modes = new HashMap<>();
        byApplication.forEach((name, sleeper) -> modes.put(name, sleeper.mode(nowNanos)));
        return modes;
    }

    List<Problem> problems() {
        return problems.get();
    }
}
