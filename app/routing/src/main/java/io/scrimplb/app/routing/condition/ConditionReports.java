package io.scrimplb.app.routing.condition;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.membership.HostLoad;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What this backend tells the load balancers about itself. Every change is passed on at once; the receiver limits how
 * often it is sent. Thread-safe.
 */
public final class ConditionReports {
    private static final Logger LOG = LoggerFactory.getLogger(ConditionReports.class);

    private final Consumer<BackendCondition> receiver;
    private Set<String> announced = Set.of();

    /** The same names, and the identities of the endpoints. */
    private Set<String> known = Set.of();

    private final Set<String> notReady = new HashSet<>();
    private Set<String> failing = Set.of();
    private final Set<String> drained = new HashSet<>();
    private boolean allDrained;
    private Map<String, HoldMode> holds = Map.of();
    private Set<String> unstarted = Set.of();
    private boolean leaving;
    private Optional<DrainRequest> request = Optional.empty();
    private long lastNumber;
    /** When the applications that drain were last changed. */
    private Instant drainedSince = Instant.EPOCH;

    private Optional<HostLoad> load = Optional.empty();

    /** @param receiver called while this object is locked; must not block */
    public ConditionReports(Consumer<BackendCondition> receiver) {
        this.receiver = receiver;
    }

    /**
     * Sets what is announced. What is known of others is forgotten. The other methods take the name of an application, or the identity of
     * one endpoint.
     *
     * @param identities as {@link Application#identity()}
     */
    public synchronized void announced(Collection<String> identities) {
        announced = identities.stream().map(Application::nameIn).collect(Collectors.toUnmodifiableSet());
        known = Stream.concat(identities.stream(), announced.stream()).collect(Collectors.toSet());
        notReady.retainAll(known);
        drained.retainAll(known);
        send();
    }

    /** Whether an application answers the health checks of this backend. It counts as ready until the first call. */
    public synchronized void ready(String application, boolean ready) {
        boolean changed = ready ? notReady.remove(application) : notReady.add(application);
        if (changed) {
            send();
        }
    }

    /** Sets the applications that are not ready whatever their health checks say, such as one whose directory is missing. */
    public synchronized void failing(Set<String> names) {
        if (!names.equals(failing)) {
            failing = Set.copyOf(names);
            send();
        }
    }

    /**
     * Sets the applications that this member deploys or lets sleep. One that is held counts as ready, whatever else is known.
     *
     * @param failedToStart the exceptions
     */
    public synchronized void hold(Map<String, HoldMode> modes, Set<String> failedToStart) {
        if (!modes.equals(holds) || !failedToStart.equals(unstarted)) {
            notReady.removeIf(this::isHeld);
            holds = Map.copyOf(modes);
            unstarted = Set.copyOf(failedToStart);
            send();
        }
    }

    /** Whether an endpoint may be stopped on purpose: it sleeps, restarts in a deploy, or drains. */
    public synchronized boolean mayBeStopped(String identity) {
        return isHeld(identity)
                || allDrained
                || drained.contains(identity)
                || drained.contains(Application.nameIn(identity));
    }

    private boolean isHeld(String identity) {
        return holds.getOrDefault(Application.nameIn(identity), HoldMode.WATCH).holds();
    }

    /** Sets the load of this host. */
    public synchronized void load(HostLoad next) {
        load = Optional.of(next);
        send();
    }

    /** Drains one application, or all, including those that are announced later. */
    public synchronized void drain(Optional<String> application) {
        Set<String> before = draining();
        application.ifPresentOrElse(drained::add, () -> allDrained = true);
        send();
        logDrain(before);
    }

    /** Takes {@link #drain} back for one application, or for all. */
    public synchronized void undrain(Optional<String> application) {
        Set<String> before = draining();
        if (application.isEmpty()) {
            drained.clear();
        } else {
            if (allDrained) {
                drained.addAll(announced);
            }
            drained.remove(application.get());
        }
        allDrained = false;
        send();
        logDrain(before);
    }

    /** Only changes, since scripts may repeat a request many times. */
    private void logDrain(Set<String> before) {
        if (!draining().equals(before)) {
            LOG.info(draining().isEmpty() ? "all applications are in service" : "out of service: {}", names());
        }
    }

    private String names() {
        return String.join(", ", new TreeSet<>(draining()));
    }

    /** A reminder while applications are out of service; empty if all are in service. */
    public synchronized Optional<Problem> problem() {
        return draining().isEmpty()
                ? Optional.empty()
                : Optional.of(RoutingProblem.APPLICATIONS_DRAINED.of(names()).withSince(drainedSince));
    }

    /** The backend is about to leave the cluster. */
    public synchronized void leave() {
        leaving = true;
        send();
    }

    /** Names of the announced applications. */
    public synchronized Set<String> applications() {
        return announced;
    }

    /** Names of the applications that drain. */
    public synchronized Set<String> draining() {
        return Stream.concat(drained.stream(), allDrained ? announced.stream() : Stream.empty())
                .collect(Collectors.toUnmodifiableSet());
    }

    private void send() {
        Set<String> names = draining();
        if (!leaving && names.isEmpty() && holds.isEmpty()) {
            request = Optional.empty();
        } else if (request.isEmpty()
                || request.get().leaving() != leaving
                || !request.get().applications().equals(names)
                || !request.get().holds().equals(holds)) {
            if (request.filter(before -> before.applications().equals(names)).isEmpty()) {
                drainedSince = Instant.now();
            }
            request = Optional.of(new DrainRequest(++lastNumber, leaving, names, holds));
        }
        Set<String> unready = new HashSet<>(failing);
        unready.retainAll(known);
        unready.addAll(notReady);
        unready.removeIf(this::isHeld);
        unready.addAll(unstarted);
        receiver.accept(new BackendCondition(request, unready, load));
    }
}
