package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.deploy.DeployStatus.State;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import io.scrimplb.membership.HoldMode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A deploy that moves an application, and the others in its containers, to other containers. Not thread-safe.
 *
 * <p>Until it ends, a {@link Gate} decides which containers are announced. The incoming ones pass it only after the
 * same tests as in a {@link SwitchDeploy}. If old and new cannot run side by side, requests wait in between, and the old
 * containers are started again after a failure.
 */
final class ContainerDeploy implements Deploy {
    private interface Step {
        void run(long nowNanos) throws DeployRefused;
    }

    private final ApplicationHost host;
    private final Sleepers sleepers;
    private final ContainerSwap swap;
    private final ContainerAction action;
    private final DeployRequest request;
    private final DeployProgress progress;
    private final String name;

    /** The definition of each affected application when the deploy began, by name. */
    private final Map<String, Application> affected = new TreeMap<>();

    private Step step = this::wake;
    private Gate gate;
    private HealthWait health;
    private Optional<RequestHold> hold = Optional.empty();
    private List<Handover> handovers = List.of();
    private boolean isAwake;
    private boolean onTrial;
    private boolean hasStoppedLeaving;

    /** Whether an interruption or an error still leads back to the old containers. */
    private boolean mayUndo = true;

    ContainerDeploy(
            ApplicationHost host,
            Sleepers sleepers,
            String name,
            ContainerAction action,
            DeployRequest request,
            long nowNanos)
            throws DeployRefused {
        this.host = host;
        this.sleepers = sleepers;
        this.name = name;
        this.action = action;
        this.request = request;
        LabelledContainers engine = host.labelled(name)
                .orElseThrow(() -> DeployRefused.because(name + " is not defined by the labels of a container"));
        Generations before = Generations.of(host, name, engine);
        this.swap =
                new ContainerSwap(engine, name, before, action, request.canary().isPresent());
        this.gate = Gate.of(swap.serving());
        this.progress = new DeployProgress(name, nowNanos);
        this.health = new HealthWait(host, true);
        Gate own = Gate.of(before.all());
        host.defined().forEach((application, defined) -> {
            if (defined.get(0).isContainer() && !own.among(defined).isEmpty()) {
                List<Application> serving = Gate.of(before.current()).among(defined);
                affected.put(application, (serving.isEmpty() ? defined : serving).get(0));
            }
        });
        if (request.canary().isPresent()
                && affected.values().stream()
                        .anyMatch(definition -> definition.sleep().isPresent())) {
            throw DeployRefused.because(
                    name + " sleeps when it is idle, so it cannot have a canary; leave out --canary");
        }
    }

    /** Returns the names of the containers to which a promotion or rollback leads. */
    String incomingNames() {
        return ContainerSwap.namesOf(swap.incoming());
    }

    @Override
    public DeployProgress progress() {
        return progress;
    }

    @Override
    public Set<String> applications() {
        return affected.keySet();
    }

    @Override
    public HoldMode mode() {
        return hold.map(RequestHold::mode).orElse(HoldMode.SWITCH);
    }

    @Override
    public boolean needsItAlone() {
        return isAwake;
    }

    @Override
    public Overlay.Extras extras(String application) {
        Application old = Objects.requireNonNull(affected.get(application));
        return new Overlay.Extras(onTrial ? standby(old) : List.of(), List.of(), Optional.of(old), Optional.of(gate));
    }

    /**
     * Returns the incoming endpoints that the load balancers can test without sending them clients. Those with other
     * settings are left out, because announcing them would change how the old containers are served.
     */
    private List<Application> standby(Application old) {
        return incoming(old.name()).stream()
                .filter(endpoint -> !gate.admits(endpoint)
                        && endpoint.hasRoutesOf(old)
                        && endpoint.options().equals(old.options()))
                .map(endpoint -> endpoint.withVersion(old.version()).withWeight(0))
                .toList();
    }

    private List<Application> incoming(String application) {
        return endpointsOf(swap.incoming(), application);
    }

    private List<Application> endpointsOf(List<Container> containers, String application) {
        return Gate.of(containers).among(host.defined().getOrDefault(application, List.of())).stream()
                .filter(Application::hasPort)
                .toList();
    }

    @Override
    public void commandEnded(boolean succeeded, long nowNanos) {
        if (progress.status().state() == State.READY) {
            after(swap.lookForNew(), now -> adoptNew(succeeded, now), nowNanos);
        }
    }

    @Override
    public void step(long nowNanos) {
        try {
            step.run(nowNanos);
        } catch (DeployRefused failure) {
            if (mayUndo) {
                undo(String.valueOf(failure.getMessage()), nowNanos);
            } else {
                progress.end(
                        State.FAILED,
                        failure.getMessage() + "; see 'docker ps --all' and 'scrimp status' for what serves " + name
                                + " now");
            }
        }
    }

    private void enter(Step next, long nowNanos) {
        step = next;
        progress.beginStep(State.WORKING, nowNanos);
    }

    /** Continues with {@code next} once the engine has done some work. The engine's requests have their own time limits. */
    private void after(CompletableFuture<?> work, Step next, long nowNanos) {
        enter(
                now -> {
                    progress.setWaitingFor("the container engine");
                    if (work.isDone()) {
                        try {
                            work.join();
                        } catch (CompletionException e) {
                            throw DeployRefused.because(IoErrorText.text(Objects.requireNonNullElse(e.getCause(), e)));
                        }
                        enter(next, now);
                    }
                },
                nowNanos);
    }

    private void checkNotAbandoned(long nowNanos) throws DeployRefused {
        if (progress.isAbandoned(nowNanos)) {
            throw DeployRefused.because("the deploy was interrupted");
        }
    }

    // ---- Until the incoming containers run

    /** A sleeping application is woken first, so that it can serve during the deploy. */
    private void wake(long nowNanos) throws DeployRefused {
        checkNotAbandoned(nowNanos);
        if (sleepers.isAwake(name)
                || sleepers.failure(name).isPresent()
                || progress.hasTaken(request.timeout(), nowNanos)) {
            isAwake = true;
            after(swap.clearLeftovers(), action.needsCommand() ? this::requestCommand : this::makeRoom, nowNanos);
        } else {
            sleepers.wake(name, nowNanos);
            progress.setWaitingFor("it is waking up");
        }
    }

    /** The old containers still serve, so the command may take any time, for example to build an image. */
    private void requestCommand(long nowNanos) {
        progress.beginStep(State.READY, nowNanos);
        step = now -> {
            if (progress.isAbandoned(now)) {
                commandEnded(false, now);
            }
        };
    }

    private void adoptNew(boolean commandSucceeded, long nowNanos) throws DeployRefused {
        swap.adoptNew();
        checkNotAbandoned(nowNanos);
        if (!commandSucceeded) {
            throw DeployRefused.because("the command has failed");
        }
        swap.checkLabels();
        after(swap.markUntested(), this::makeRoom, nowNanos);
    }

    private void makeRoom(long nowNanos) {
        CompletableFuture<Boolean> pause = swap.needsPause();
        after(
                pause,
                now -> {
                    if (pause.join()) {
                        hold = Optional.of(new RequestHold(host, progress, affected.keySet(), request.drainTimeout()));
                    }
                    enter(hold.isPresent() ? this::stopLeaving : this::startIncoming, now);
                },
                nowNanos);
    }

    private void stopLeaving(long nowNanos) throws DeployRefused {
        checkNotAbandoned(nowNanos);
        if (hold.orElseThrow().isDrained(nowNanos)) {
            hasStoppedLeaving = true;
            after(swap.stopLeaving(), this::startIncoming, nowNanos);
        }
    }

    private void startIncoming(long nowNanos) {
        after(
                swap.startIncoming(),
                now -> {
                    swap.noteStart();
                    progress.logStep("waiting until " + ContainerSwap.subject(swap.incoming()) + " healthy");
                    enter(this::check, now);
                },
                nowNanos);
    }

    // ---- Testing them

    private void check(long nowNanos) throws DeployRefused {
        checkNotAbandoned(nowNanos);
        swap.checkRunning();
        List<Application> all = affected.keySet().stream()
                .flatMap(application -> incoming(application).stream())
                .toList();
        Optional<String> unready = incoming(name).size() < swap.incoming().size()
                ? Optional.of("it does not accept connections")
                : Optional.of("its container has not passed its HEALTHCHECK")
                        .filter(unused -> all.stream().anyMatch(Application::isUnhealthy));
        if (unready.isEmpty() && health.hasPassed(all, nowNanos)) {
            for (Application endpoint : all) {
                checkAccepted(Objects.requireNonNull(affected.get(endpoint.name())), endpoint);
            }
            // The load balancers do not test the endpoints of an application whose requests they hold.
            Step next = hold.isEmpty() ? this::tryIncoming : this::admitIncoming;
            boolean isNew = action.needsCommand() && request.canary().isEmpty();
            after(isNew ? swap.markTested() : CompletableFuture.completedFuture(null), next, nowNanos);
            return;
        }
        String reason = unready.orElseGet(health::reason);
        if (progress.hasTaken(request.timeout(), nowNanos)) {
            throw DeployRefused.because(ContainerSwap.subject(swap.incoming()) + " not healthy after "
                    + request.timeout().toSeconds() + " s (" + reason + ")");
        }
        progress.setWaitingFor(reason);
    }

    /** Refuses labels with which the load balancers would answer 503, or let somebody in who has been locked out. */
    private void checkAccepted(Application old, Application next) throws DeployRefused {
        SettingsLayer settings = next.options().settings();
        boolean differs = !settings.accessHash().equals(old.options().settings().accessHash());
        if (differs && (action == ContainerAction.ROLL_BACK || request.canary().isPresent())) {
            throw DeployRefused.because(next.endpointName() + " is not protected like " + old.endpointName()
                    + "; deploy its image with the same labels for passwords, logins and lists");
        }
        Set<Restriction.Kind> kinds =
                Restriction.in(next).stream().map(Restriction::kind).collect(Collectors.toSet());
        for (Restriction restriction : Restriction.in(old)) {
            if (!kinds.contains(restriction.kind()) && !SettingsSchema.saysPublic(settings)) {
                throw DeployRefused.because(next.endpointName() + " lacks " + restriction.summary() + ", which "
                        + old.endpointName() + " has; keep that label, or add the label scrimp.public=true");
            }
        }
        String version = Objects.requireNonNullElse(next.version(), "");
        if (!version.isEmpty()
                && !version.equals(old.version())
                && host.usage(next.name())
                        .remembers(VersionChoice.text(next.name(), version), VersionState.ROLLED_BACK)) {
            throw DeployRefused.because("version " + version
                    + " was rolled back, and gets no requests; give the label scrimp.version another value");
        }
    }

    private void tryIncoming(long nowNanos) throws DeployRefused {
        checkNotAbandoned(nowNanos);
        swap.checkRunning();
        onTrial = true;
        for (Application old : affected.values()) {
            List<Application> tested = Stream.concat(standby(old).stream(), gate.among(incoming(old.name())).stream())
                    .toList();
            if (!new Handover(host, progress, old.name(), tested, List.of()).isTried(ANSWER, nowNanos)) {
                return;
            }
        }
        onTrial = false;
        if (request.canary().isPresent()) {
            after(swap.markCanaries(request.canary().getAsInt()), this::admitIncoming, nowNanos);
        } else {
            admitIncoming(nowNanos);
        }
    }

    // ---- Switching

    private void admitIncoming(long nowNanos) {
        handovers = affected.keySet().stream()
                .map(application -> new Handover(
                        host, progress, application, incoming(application), endpointsOf(swap.leaving(), application)))
                .toList();
        List<Container> staying = request.canary().isPresent() ? swap.serving() : List.of();
        gate = Gate.of(Stream.concat(staying.stream(), swap.incoming().stream()).toList());
        hold.ifPresent(RequestHold::release);
        enter(this::confirm, nowNanos);
    }

    private void confirm(long nowNanos) throws DeployRefused {
        swap.checkRunning();
        Optional<Handover> behind = handovers.stream()
                .filter(handover -> !handover.hasSwitched(nowNanos))
                .findFirst();
        if (behind.isEmpty()) {
            handovers.forEach(Handover::reportSwitch);
            enter(this::drain, nowNanos);
        } else if (progress.hasTaken(ANSWER, nowNanos)) {
            throw DeployRefused.because(behind.get().obstacle());
        } else {
            progress.setWaitingFor("the load balancers are switching");
        }
    }

    private void drain(long nowNanos) throws DeployRefused {
        swap.checkRunning();
        if (handovers.stream().allMatch(handover -> handover.isDrained(request, nowNanos))) {
            handovers.forEach(handover -> handover.reportDrain(request, "which its stop will close"));
            mayUndo = false;
            after(
                    request.canary().isPresent() ? CompletableFuture.completedFuture(null) : swap.finish(),
                    now -> end(),
                    nowNanos);
        }
    }

    private void end() {
        String incoming = ContainerSwap.namesOf(
                swap.incoming().stream().map(swap::present).toList());
        String command = "scrimp deploy " + QuotedText.forShell(name);
        if (request.canary().isPresent()) {
            progress.end(
                    State.DONE,
                    incoming + " gets " + request.canary().getAsInt() + " % of the clients of " + name
                            + "; decide with " + command + " --promote or " + command + " --rollback");
        } else {
            progress.end(
                    State.DONE,
                    name + " is served by " + incoming + " now"
                            + (swap.kept().isEmpty()
                                    ? ""
                                    : "; " + ContainerSwap.subject(swap.kept()) + " stopped, and kept for " + command
                                            + " --rollback"));
        }
    }

    // ---- After a failure

    private void undo(String why, long nowNanos) {
        mayUndo = false;
        onTrial = false;
        gate = Gate.of(swap.serving());
        CompletableFuture<List<String>> output = swap.output();
        after(
                output,
                now -> {
                    progress.quote(output.join());
                    CompletableFuture<?> undone = swap.takeDownIncoming()
                            .thenCompose(done -> hasStoppedLeaving
                                    ? CompletableFuture.allOf(swap.restartLeaving())
                                    : CompletableFuture.<Void>completedFuture(null))
                            .exceptionallyCompose(failure -> CompletableFuture.failedFuture(new IOException(why
                                    + ", and "
                                    + IoErrorText.text(Objects.requireNonNullElse(failure.getCause(), failure)))));
                    health = new HealthWait(host, true);
                    after(undone, later -> awaitRestored(why, later), now);
                },
                nowNanos);
    }

    private void awaitRestored(String why, long nowNanos) {
        String old = ContainerSwap.namesOf(swap.serving());
        if (old.isEmpty()) {
            enter(now -> giveUp(why + "; no container serves " + name, now), nowNanos);
        } else if (!hasStoppedLeaving || health.hasPassed(endpointsOf(swap.leaving(), name), nowNanos)) {
            progress.end(State.FAILED, why + "; " + name + " stays with " + old);
        } else if (endpointsOf(swap.leaving(), name).isEmpty() && swap.kept().isEmpty()) {
            enter(
                    now -> giveUp(why + "; " + old + " has removed itself, so no container serves " + name, now),
                    nowNanos);
        } else if (progress.hasTaken(request.timeout(), nowNanos)) {
            enter(
                    now -> giveUp(
                            why + "; " + old + " was started again, but is not healthy either (" + health.reason()
                                    + ")",
                            now),
                    nowNanos);
        }
    }

    private void giveUp(String result, long nowNanos) {
        if (hold.isEmpty() || hold.get().hasGivenUp(nowNanos)) {
            progress.end(State.FAILED, result);
        }
    }
}
