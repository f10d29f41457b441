package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.deploy.DeployStatus.State;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.config.application.ApplicationTarget;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.membership.HoldMode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * A deploy that moves all or some of an application's clients to a new target, such as another port. Not thread-safe.
 *
 * <p>The target must first pass a health check from this machine. It is then announced with weight 0, so that each load
 * balancer can test it without sending it clients. Finally, one announcement updates both the old and the new target,
 * so there is no moment at which neither is serving.
 */
final class SwitchDeploy implements Deploy {
    /** The reason for the switch. */
    enum Kind {
        DEPLOY,
        /** The user has requested a return to the previous release. */
        ROLL_BACK,
        /**
         * A load balancer has already promoted or rolled back the canary. The switch merely brings this machine in line
         * with that decision, so no health checks are run.
         */
        DECIDED
    }

    private enum Phase {
        CHECKING,
        TRYING,
        SWITCHING,
        DRAINING
    }

    private final ApplicationHost host;
    private final DeployRecords records;
    private final List<Application> defined;
    private final DeployRequest request;
    private final Kind kind;
    private final DeployProgress progress;
    private final HealthWait health;
    private final String name;
    private final DeployRecord before;
    private Release wanted;

    /** All endpoints of the release being deployed, including those already in use. */
    private final List<Application> incoming;

    private final List<Application> fresh;

    private List<Application> leaving = List.of();
    private Phase phase = Phase.CHECKING;
    private CompletableFuture<Optional<String>> saved = new CompletableFuture<>();

    /** @throws IllegalArgumentException if the release is incompatible with the definition */
    SwitchDeploy(
            ApplicationHost host,
            DeployRecords records,
            List<Application> defined,
            Release wanted,
            DeployRequest request,
            Kind kind,
            long nowNanos) {
        this.host = host;
        this.records = records;
        this.defined = defined;
        this.wanted = wanted;
        this.request = request;
        this.kind = kind;
        this.name = defined.get(0).name();
        this.before = records.of(defined);
        this.incoming = wanted.endpoints(defined);
        this.fresh = without(incoming, before.endpoints(defined));
        this.progress = new DeployProgress(name, nowNanos);
        this.health = new HealthWait(host, true);
        if (kind != Kind.DECIDED) {
            progress.logStep("waiting until " + Release.label(incoming) + " is healthy");
        }
    }

    private static List<Application> without(List<Application> given, List<Application> others) {
        Set<String> targets = others.stream().map(ApplicationTarget::of).collect(Collectors.toSet());
        return given.stream()
                .filter(endpoint -> !targets.contains(ApplicationTarget.of(endpoint)))
                .toList();
    }

    @Override
    public DeployProgress progress() {
        return progress;
    }

    @Override
    public HoldMode mode() {
        return HoldMode.SWITCH;
    }

    @Override
    public Overlay.Extras extras(String application) {
        // Give the new endpoints weight 0, so that load balancers can test them without sending traffic. Keep the old
        // version name to avoid starting a rollout.
        List<Application> standby = fresh.stream()
                .map(endpoint -> endpoint.withVersion(
                                before.current().versionOrNone().orElse(null))
                        .withWeight(0))
                .toList();
        return switch (phase) {
            case CHECKING -> new Overlay.Extras(List.of(), fresh, Optional.empty());
            case TRYING -> new Overlay.Extras(standby, List.of(), Optional.empty());
            case SWITCHING, DRAINING -> new Overlay.Extras(List.of(), leaving, Optional.empty());
        };
    }

    @Override
    public void step(long nowNanos) {
        if (phase == Phase.CHECKING || phase == Phase.TRYING) {
            if (progress.isAbandoned(nowNanos)) {
                fail("the deploy was interrupted");
                return;
            }
            if (!Application.haveSameContent(defined, host.defined().getOrDefault(name, List.of()))) {
                fail("the definition of " + name + " was edited during the deploy");
                return;
            }
        }
        FleetUsage usage = host.usage(name);
        switch (phase) {
            case CHECKING -> check(usage, nowNanos);
            case TRYING -> tryTarget(usage, nowNanos);
            case SWITCHING -> confirm(nowNanos);
            case DRAINING -> drain(nowNanos);
        }
    }

    private void check(FleetUsage usage, long nowNanos) {
        if (kind == Kind.DECIDED) {
            commit(usage, nowNanos);
        } else if (health.hasPassed(incoming, nowNanos)) {
            enter(Phase.TRYING, nowNanos);
        } else if (progress.hasTaken(request.timeout(), nowNanos)) {
            fail(Release.label(incoming) + " is not healthy after "
                    + request.timeout().toSeconds() + " s (" + health.reason() + ")");
        } else {
            progress.setWaitingFor(health.reason());
        }
    }

    private void tryTarget(FleetUsage usage, long nowNanos) {
        // The caller of a promotion or rollback names no target, and does not wait long.
        Duration limit = request.target().isPresent() ? ANSWER : request.timeout();
        try {
            if (handover().isTried(limit, nowNanos)) {
                commit(usage, nowNanos);
            }
        } catch (DeployRefused failed) {
            fail(String.valueOf(failed.getMessage()));
        }
    }

    private Handover handover() {
        return new Handover(host, progress, name, incoming, leaving);
    }

    private void commit(FleetUsage usage, long nowNanos) {
        boolean isCanary = request.canary().isPresent();
        boolean announced = before.canary().map(DeployRecord.Canary::release).equals(Optional.of(wanted));
        if (kind != Kind.DECIDED && !announced) {
            String version = VersionChoice.choose(
                    name,
                    wanted.version(),
                    Optional.of(before.current().version()).filter(unused -> isCanary),
                    usage);
            if (!version.equals(wanted.version())) {
                progress.logStep("its version is named " + version
                        + request.version()
                                .map(named -> ", because " + named + " was used before")
                                .orElse(""));
            }
            wanted = wanted.withVersion(version);
        }
        DeployRecord after = isCanary
                ? before.withCanary(wanted, request.canary().getAsInt())
                : before.withOnly(wanted, kind == Kind.ROLL_BACK);
        leaving = without(before.endpoints(defined), after.endpoints(defined));
        saved = records.put(name, after);
        enter(Phase.SWITCHING, nowNanos);
    }

    private void confirm(long nowNanos) {
        Handover handover = handover();
        // If saving the deploy failed, revert it now rather than lose it silently at the next restart. A DECIDED deploy
        // cannot be lost, because the load balancers have their own record of it.
        boolean decided = kind == Kind.DECIDED;
        Optional<String> unsaved = decided ? Optional.empty() : saved.getNow(Optional.empty());
        if (unsaved.isPresent()) {
            revert(unsaved.get());
        } else if (saved.isDone() && handover.hasSwitched(nowNanos)) {
            handover.reportSwitch();
            enter(Phase.DRAINING, nowNanos);
        } else if (progress.hasTaken(ANSWER, nowNanos) && decided) {
            enter(Phase.DRAINING, nowNanos);
        } else if (progress.hasTaken(ANSWER, nowNanos)) {
            revert(saved.isDone() ? handover.obstacle() : "the disk does not respond");
        } else {
            progress.setWaitingFor("the load balancers are switching");
        }
    }

    private void drain(long nowNanos) {
        Handover handover = handover();
        if (!handover.isDrained(request, nowNanos)) {
            return;
        }
        handover.reportDrain(request, "until you stop it");
        String old = Release.label(leaving);
        Set<String> others = records.usersOf(leaving, host.defined()).keySet();
        String advice = others.isEmpty() ? "you may stop " + old : old + " still serves " + String.join(", ", others);
        String target = Release.label(incoming)
                + wanted.versionOrNone()
                        .map(version -> " (version " + version + ")")
                        .orElse("");
        progress.end(
                State.DONE,
                request.canary().isPresent()
                        ? target + " gets " + request.canary().getAsInt() + " % of the clients of " + name
                                + "; keep both versions running until you run scrimp deploy --promote "
                                + QuotedText.forShell(name)
                                + " or scrimp deploy --rollback " + QuotedText.forShell(name)
                        : name + " is at " + target
                                + (leaving.isEmpty() ? ", as before; there is nothing to stop" : " now; " + advice));
    }

    private void enter(Phase next, long nowNanos) {
        phase = next;
        progress.beginStep(State.WORKING, nowNanos);
    }

    private void revert(String why) {
        var unused = records.put(name, before);
        fail(why);
    }

    private void fail(String why) {
        progress.end(State.FAILED, why + "; " + name + " stays at " + Release.label(before.endpoints(defined)));
    }
}
