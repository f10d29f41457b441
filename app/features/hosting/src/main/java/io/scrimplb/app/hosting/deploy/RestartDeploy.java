package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.hosting.deploy.DeployStatus.State;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.HoldMode;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * A deploy in which the load balancers queue an application's requests while a command restarts the application. Each
 * step has a time limit, so requests never stay queued indefinitely. Not thread-safe.
 */
final class RestartDeploy implements Deploy {
    /**
     * How long to wait for the application to become healthy after the restart command fails or is interrupted. The
     * command may already have begun restarting the application.
     */
    static final Duration RECOVERY = Duration.ofSeconds(10);

    private enum Phase {
        DRAINING,
        RUNNING,
        CHECKING,
        RELEASING,
        GIVING_UP
    }

    private final ApplicationHost host;
    private final Sleepers sleepers;
    private final DeployRecords records;
    private final DeployRequest request;
    private final DeployProgress progress;
    private final HealthWait health;
    private final RequestHold hold;
    private final String name;

    /** An endpoint of each application that the restart interrupts, by application name. */
    private final Map<String, Application> affected;

    /** What this process restarts; empty if the caller runs a command. */
    private final Optional<Service> containers;

    /** Completes when {@link #containers} have been restarted. */
    private CompletableFuture<?> restarted = new CompletableFuture<>();

    private Phase phase = Phase.DRAINING;
    private Duration healthLimit = Duration.ZERO;
    private boolean interrupted;
    private final long beganNanos;

    private String failure = "";

    /** The last output of the application's container, once the deploy has failed. */
    private CompletableFuture<List<String>> output = CompletableFuture.completedFuture(List.of());

    RestartDeploy(
            ApplicationHost host,
            Sleepers sleepers,
            DeployRecords records,
            List<Application> defined,
            DeployRequest request,
            Optional<Service> containers,
            long nowNanos) {
        this.beganNanos = nowNanos;
        this.containers = containers;
        this.host = host;
        this.sleepers = sleepers;
        this.records = records;
        this.request = request;
        List<Application> endpoints = records.of(defined).endpoints(defined);
        this.name = endpoints.get(0).name();
        this.affected = records.usersOf(endpoints, host.defined());
        affected.put(name, endpoints.get(0));
        this.progress = new DeployProgress(name, nowNanos);
        this.health = new HealthWait(host, true);
        this.hold = new RequestHold(host, progress, affected.keySet(), request.drainTimeout());
    }

    @Override
    public DeployProgress progress() {
        return progress;
    }

    @Override
    public Set<String> applications() {
        return phase == Phase.RELEASING ? Set.of(name) : affected.keySet();
    }

    @Override
    public HoldMode mode() {
        return hold.mode();
    }

    /**
     * Keeps the application's routes announced even while it has no endpoint. The restart command may delete the old
     * container before it creates the new one.
     */
    @Override
    public Overlay.Extras extras(String application) {
        return new Overlay.Extras(List.of(), List.of(), Optional.ofNullable(affected.get(application)));
    }

    /** Returns true until the restart command has ended. */
    @Override
    public boolean needsItAlone() {
        return phase == Phase.DRAINING || phase == Phase.RUNNING;
    }

    /** A command that has failed or timed out may have replaced the applications too. */
    @Override
    public Set<String> restarted() {
        return needsItAlone() ? Set.of() : affected.keySet();
    }

    @Override
    public void commandEnded(boolean succeeded, long nowNanos) {
        if (phase == Phase.RUNNING && !progress.hasEnded()) {
            progress.logStep("waiting until " + name + " is healthy");
            sleepers.wake(name, nowNanos);
            awaitHealth(succeeded ? request.timeout() : RECOVERY, nowNanos);
        }
    }

    private void awaitHealth(Duration limit, long nowNanos) {
        phase = Phase.CHECKING;
        healthLimit = Collections.min(List.of(limit, request.timeout()));
        progress.beginStep(State.WORKING, nowNanos);
    }

    @Override
    public void step(long nowNanos) {
        if (progress.isAbandoned(nowNanos) && !interrupted && phase != Phase.RELEASING && phase != Phase.GIVING_UP) {
            interrupted = true;
            if (phase == Phase.DRAINING) {
                progress.end(
                        State.FAILED,
                        "the deploy was interrupted before its command ran; " + name + " is still being served");
                return;
            }
            commandEnded(false, nowNanos);
            awaitHealth(RECOVERY, nowNanos);
        }
        switch (phase) {
            case DRAINING -> drain(nowNanos);
            case RUNNING -> watchCommand(nowNanos);
            case CHECKING -> check(nowNanos);
            case RELEASING -> release(nowNanos);
            case GIVING_UP -> giveUp(nowNanos);
        }
    }

    private void drain(long nowNanos) {
        try {
            if (!hold.isDrained(nowNanos)) {
                return;
            }
        } catch (DeployRefused silence) {
            progress.end(
                    State.FAILED,
                    silence.getMessage() + ", so the command was not run; " + name + " is still being served");
            return;
        }
        phase = Phase.RUNNING;
        progress.beginStep(containers.isPresent() ? State.WORKING : State.HOLDING, nowNanos);
        containers.ifPresent(service -> {
            progress.logStep("restarting the " + service.name());
            restarted = service.restart();
        });
    }

    private void fail(String why, long nowNanos) {
        failure = why;
        phase = Phase.GIVING_UP;
        progress.beginStep(State.WORKING, nowNanos);
        output = host.labelled(name).map(LabelledContainers::outputOfNewest).orElse(output);
    }

    private void giveUp(long nowNanos) {
        if (hold.hasGivenUp(nowNanos) && (output.isDone() || progress.hasTaken(ANSWER, nowNanos))) {
            progress.quote(output.getNow(List.of()));
            progress.end(State.FAILED, failure);
        }
    }

    private void watchCommand(long nowNanos) {
        if (restarted.isDone()) {
            try {
                restarted.join();
                commandEnded(true, nowNanos);
            } catch (CompletionException e) {
                fail(
                        name + " was not restarted: " + IoErrorText.text(Objects.requireNonNullElse(e.getCause(), e)),
                        nowNanos);
            }
        } else if (progress.hasTaken(request.timeout(), nowNanos)) {
            fail(
                    "the command took more than " + request.timeout().toSeconds() + " s. Requests to " + name
                            + " wait only that long for a restart, so some might have failed. Run slow steps before"
                            + " the deploy, or raise --timeout",
                    nowNanos);
        }
    }

    private void check(long nowNanos) {
        List<Application> defined = host.defined().get(name);
        Optional<String> unstarted =
                sleepers.failure(name).map(error -> "could not be started, so its clients get 503: " + error);
        if (defined != null
                && sleepers.isAwake(name)
                && health.hasPassed(records.of(defined).endpoints(defined), nowNanos)) {
            phase = Phase.RELEASING;
            hold.release();
            progress.beginStep(State.WORKING, nowNanos);
        } else if (unstarted.isPresent()) {
            progress.end(State.FAILED, name + " " + unstarted.get());
        } else if (progress.hasTaken(healthLimit, nowNanos)) {
            fail(
                    name + " is not healthy after " + healthLimit.toSeconds() + " s (" + health.reason()
                            + "). Requests have stopped waiting for the restart and can now fail; check the"
                            + " application's log and its 'health' setting",
                    nowNanos);
        } else {
            if (health.awaitsContainer() && nowNanos - beganNanos >= Sleeper.START_LIMIT.toNanos()) {
                // The requests cannot wait any longer, so they try the unhealthy container. The deploy still waits.
                hold.release();
            }
            progress.setWaitingFor(health.reason() + "; "
                    + DeployProgress.requests(host.usage(name).waiting()) + " held");
        }
    }

    private void release(long nowNanos) {
        FleetUsage usage = host.usage(name);
        boolean known = usage.isComplete()
                && usage.endpoints()
                        .noneMatch(endpoint -> endpoint.name().equals(Application.STOPPED)
                                && endpoint.role() != ApplicationUsage.EndpointRole.WITHDRAWN);
        if (known || progress.hasTaken(ANSWER, nowNanos)) {
            progress.warnOfOperatorDrain(host, usage);
            progress.end(
                    interrupted ? State.FAILED : State.DONE,
                    (interrupted ? "the deploy was interrupted; " : "")
                            + name
                            + (host.drainReminder(name).isEmpty() && !usage.isDrained()
                                    ? " is healthy and serving again"
                                    : " is healthy, but still drained"));
        }
    }
}
