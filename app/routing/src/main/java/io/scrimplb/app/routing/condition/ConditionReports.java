package io.scrimplb.app.routing.condition;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.membership.HostLoad;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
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
 * Tracks the state that this backend reports to the load balancers: the host's load and each application's condition,
 * such as draining or asleep. A callback receives every change immediately, and must do its own rate limiting.
 * Thread-safe.
 */
public final class ConditionReports {
    private static final Logger log = LoggerFactory.getLogger(ConditionReports.class);

    /** The file lists one drained application per line. This line stands for all applications. */
    private static final String ALL = "*";

    private final Consumer<BackendCondition> receiver;
    private Optional<SavedState> file = Optional.empty();
    private Set<String> announced = Set.of();

    /**
     * The names of the announced applications and the identities of their endpoints, such as {@code blog} and {@code
     * blog/8081}.
     */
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
    /** When the set of draining applications last changed. */
    private Instant drainedSince = Instant.EPOCH;

    private Optional<HostLoad> load = Optional.empty();

    /** @param receiver called while this object is locked; must not block */
    public ConditionReports(Consumer<BackendCondition> receiver) {
        this.receiver = receiver;
    }

    /** Restores the drains of an earlier run, and saves all later changes. Blocks on file I/O. */
    public synchronized void restoreDrains(SavedStates files) {
        String name = "drained";
        file = Optional.of(files.file(name, "a restart reverts the latest 'scrimp drain'"));
        if (Files.exists(files.path(name))) {
            try {
                // If another backend holds the lock, the file describes that backend's applications.
                files.hold();
                file.get().read(text -> text.lines().toList()).ifPresent(drained::addAll);
                allDrained = drained.remove(ALL);
            } catch (IOException e) {
                log.info("{} is ignored: {}", files.path(name), IoErrorText.text(e));
            }
        }
    }

    private void saveDrains() {
        String text = allDrained ? ALL : String.join("\n", drained);
        var unused = file.map(saved -> saved.save(() -> text));
    }

    /**
     * Sets the endpoints that this backend currently announces. Discards the health and drain state of endpoints and
     * applications that are no longer announced. A restored drain is kept until its application appears, because a
     * container may start later than this process.
     *
     * @param identities the {@link Application#identity()} of each endpoint, such as {@code blog/8081}
     */
    public synchronized void setAnnounced(Collection<String> identities) {
        Set<String> removed = new HashSet<>(known);
        announced = identities.stream().map(Application::nameIn).collect(Collectors.toUnmodifiableSet());
        known = Stream.concat(identities.stream(), announced.stream()).collect(Collectors.toSet());
        notReady.retainAll(known);
        removed.removeAll(known);
        if (drained.removeAll(removed)) {
            saveDrains();
        }
        send();
    }

    /**
     * Records whether an application passes this backend's health checks. An application is considered ready until the
     * first call.
     */
    public synchronized void setReady(String application, boolean ready) {
        boolean changed = ready ? notReady.remove(application) : notReady.add(application);
        if (changed) {
            send();
        }
    }

    /**
     * Sets the applications that are not ready regardless of their health checks, for example because a directory is
     * missing.
     */
    public synchronized void setFailing(Set<String> names) {
        if (!names.equals(failing)) {
            failing = Set.copyOf(names);
            send();
        }
    }

    /**
     * Tells the load balancers which applications are being deployed or put to sleep. Health check failures during a
     * planned stop are not reported.
     *
     * @param modes how to handle requests (for example, by queueing them), keyed by application name
     * @param failedToStart the applications that failed to restart; these are reported as not ready
     */
    public synchronized void hold(Map<String, HoldMode> modes, Set<String> failedToStart) {
        if (!modes.equals(holds) || !failedToStart.equals(unstarted)) {
            notReady.removeIf(this::isHeld);
            holds = Map.copyOf(modes);
            unstarted = Set.copyOf(failedToStart);
            send();
        }
    }

    /**
     * Returns whether an endpoint may have been stopped deliberately, because it is sleeping, being redeployed or
     * draining.
     */
    public synchronized boolean mayBeStopped(String identity) {
        return isHeld(identity)
                || allDrained
                || drained.contains(identity)
                || drained.contains(Application.nameIn(identity));
    }

    /** Returns whether an application is drained, even if it has not been announced yet. */
    public synchronized boolean isDrained(String application) {
        return allDrained || drained.contains(application);
    }

    private boolean isHeld(String identity) {
        return holds.getOrDefault(Application.nameIn(identity), HoldMode.WATCH).holds();
    }

    public synchronized void load(HostLoad next) {
        load = Optional.of(next);
        send();
    }

    /**
     * Drains the given application. If none is given, drains all applications, including any that are announced later.
     */
    public synchronized void drain(Optional<String> application) {
        Set<String> before = draining();
        application.ifPresentOrElse(drained::add, () -> allDrained = true);
        saveDrains();
        send();
        logDrain(before);
    }

    /** Undoes {@link #drain} for the given application, or for all applications if none is given. */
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
        saveDrains();
        send();
        logDrain(before);
    }

    /**
     * Logs the set of draining applications if it has changed. A script that repeats the same drain command therefore
     * does not flood the log.
     */
    private void logDrain(Set<String> before) {
        if (!draining().equals(before)) {
            log.info(draining().isEmpty() ? "all applications are in service" : "out of service: {}", names());
        }
    }

    private String names() {
        return String.join(", ", new TreeSet<>(draining()));
    }

    /** Returns a reminder that applications are out of service, or empty if all are in service. */
    public synchronized Optional<Problem> problem() {
        return Collections.disjoint(draining(), known)
                ? Optional.empty()
                : Optional.of(RoutingProblem.APPLICATIONS_DRAINED
                        .of(arg("applications", names()))
                        .withSince(drainedSince));
    }

    /** Returns a reminder for a user who changes a drained application, or empty if the application is in service. */
    public synchronized Optional<String> drainReminder(String application) {
        return allDrained || drained.contains(application)
                ? Optional.of(application
                        + " is drained, and receives no requests on this machine until you run 'scrimp drain "
                        + QuotedText.forShell(application) + " --undo'")
                : Optional.empty();
    }

    /** Reports that the backend is about to leave the cluster. */
    public synchronized void leave() {
        leaving = true;
        send();
    }

    /** Returns the names of the announced applications. */
    public synchronized Set<String> applications() {
        return announced;
    }

    /** Returns the names of the draining applications. */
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
