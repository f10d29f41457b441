package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.deploy.SwitchDeploy.Kind;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.config.application.ApplicationTarget;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MembershipEvents;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs deployments and puts idle applications to sleep. Both tasks share one worker thread, which exists only while
 * needed. Thread-safe.
 */
public final class Deploys implements Feature, MembershipEvents {
    private static final Logger log = LoggerFactory.getLogger(Deploys.class);

    /** The polling interval while an application is being deployed, put to sleep or woken up. */
    private static final Duration BUSY_PAUSE = Duration.ofMillis(10);

    private static final Duration IDLE_PAUSE = Duration.ofSeconds(1);

    private final ApplicationHost host;
    private final Worker worker;
    private final LongSupplier nanoTime;
    private final AtomicBoolean stepDue = new AtomicBoolean();

    /**
     * Whether any application uses deployments or stops when idle. If not, most events are ignored to avoid starting
     * the worker thread.
     */
    private volatile boolean active;

    private volatile boolean started;

    private volatile Set<String> deploying = Set.of();

    // Accessed only on the worker thread.
    private final DeployRecords records;
    private final Sleepers sleepers;
    private final CanaryDecisions decisions;

    /** The latest deploy of each application. Finished deploys are kept so that the CLI can fetch the result. */
    private final Map<String, Deploy> deploys = new HashMap<>();

    /** The {@link #deploys} that are counted in {@link #restarts}. */
    private final Set<Deploy> restarted = new HashSet<>();

    /** See {@link Overlay#restarts}. */
    private final Map<String, Integer> restarts = new HashMap<>();

    private Map<String, List<Application>> followed = Map.of();
    private List<String> containerCanaries = List.of();
    private Worker.Scheduled next = Worker.Scheduled.NONE;

    /**
     * @param file records what has been deployed for each application, so that deploys survive a restart; absent if
     *     this process saves no state
     * @param nanoTime a time source equivalent to {@link System#nanoTime}
     */
    public Deploys(ApplicationHost host, Optional<SavedState> file, Worker worker, LongSupplier nanoTime) {
        this.host = host;
        this.worker = worker;
        this.nanoTime = nanoTime;
        this.records = new DeployRecords(file);
        this.sleepers = new Sleepers(host);
        this.decisions = new CanaryDecisions(host, records, sleepers);
    }

    /** Loads the deploys of earlier runs. Must be called before the first announcement. */
    @Override
    public void open(FeatureContext context) {
        context.addListener(this);
        context.addProblems(sleepers::problems);
        records.read();
        active = !records.all().isEmpty();
        host.use(new Overlay(records.all(), Map.of(), Set.of(), Set.of(), Map.of()));
    }

    @Override
    public void start() {
        started = true;
        definitionsChanged();
    }

    /** Called when the application definitions may have changed. */
    public void definitionsChanged() {
        if (active
                || host.defined().values().stream()
                        .flatMap(List::stream)
                        .anyMatch(endpoint -> endpoint.sleep().isPresent())
                || host.defined().values().stream()
                        .anyMatch(defined -> ContainerRoles.hasCanary(defined) || ContainerRoles.hasRevived(defined))) {
            stepSoon();
        }
    }

    @Override
    public void progressed(Member loadBalancer, DrainProgress progress) {
        if (active) {
            stepSoon();
        }
    }

    private void stepSoon() {
        if (started && stepDue.compareAndSet(false, true)) {
            worker.execute(this::step);
        }
    }

    /** Returns the names of the applications on this machine. */
    public Set<String> applications() {
        return host.defined().keySet();
    }

    /** Returns the names of the applications with a deploy in progress. */
    public Set<String> deploying() {
        return deploying;
    }

    /**
     * Starts a deploy, which the caller must keep alive with {@link #renew}. As with the other deploy operations, the
     * future fails with {@link DeployRefused} if the request is rejected.
     */
    public CompletableFuture<DeployStatus> begin(String application, DeployRequest request) {
        return begin(application, request, Optional.empty());
    }

    /** Like {@link #begin}, but this process restarts the application's containers, so the caller runs no command. */
    public CompletableFuture<DeployStatus> restartContainers(String application, DeployRequest request) {
        Optional<Service> containers = host.containers(application);
        if (containers.isEmpty()) {
            return CompletableFuture.failedFuture(
                    DeployRefused.because(
                            application
                                    + " has no containers to restart; use either '--to TARGET' to move the application or '-- COMMAND' to restart it"));
        }
        return begin(application, request, containers);
    }

    private CompletableFuture<DeployStatus> begin(
            String application, DeployRequest request, Optional<Service> containers) {
        return worker.submit(() -> {
            long now = nanoTime.getAsLong();
            List<Application> defined = definitionForDeploy(application);
            if (containers.isPresent() && records.of(defined).overridesTarget()) {
                throw DeployRefused.because(
                        application + " was moved from its container with '--to'; use '-- COMMAND' to restart it");
            }
            Deploy deploy = request.target().isEmpty()
                    ? new RestartDeploy(host, sleepers, records, defined, request, containers, now)
                    : switchTo(defined, request, now);
            return runForCaller(deploy, now);
        });
    }

    /** Like {@link #begin}, but moves the application to other containers. */
    public CompletableFuture<DeployStatus> begin(String application, ContainerAction action, DeployRequest request) {
        return worker.submit(() -> {
            long now = nanoTime.getAsLong();
            definitionForDeploy(application);
            return runForCaller(new ContainerDeploy(host, sleepers, application, action, request, now), now);
        });
    }

    /** Describes the containers of an application. */
    public CompletableFuture<ContainerSurvey> survey(String application) {
        return host.defined().containsKey(application)
                ? ContainerSurvey.of(host, application)
                : CompletableFuture.failedFuture(
                        DeployRefused.unknown("this machine has no application with that name"));
    }

    private DeployStatus runForCaller(Deploy deploy, long now) throws DeployRefused {
        checkNotDeploying(deploy);
        host.drainReminder(deploy.progress().application()).ifPresent(deploy.progress()::warn);
        deploy.progress().renew(now);
        return run(deploy).status();
    }

    private void checkNotDeploying(Deploy next) throws DeployRefused {
        for (String affected : next.applications()) {
            checkNotDeploying(affected);
        }
    }

    private void checkNotDeploying(String application) throws DeployRefused {
        if (running().anyMatch(deploy -> deploy.applications().contains(application))) {
            throw DeployRefused.because("another deploy of " + application + " is running; wait until it has finished");
        }
    }

    private List<Application> definitionForDeploy(String application) throws DeployRefused {
        checkNotDeploying(application);
        List<Application> defined = host.defined().get(application);
        if (defined == null) {
            throw DeployRefused.unknown("this machine has no application with that name");
        }
        List<String> sources = host.sourcesOf(application);
        if (sources.size() > 1) {
            throw DeployRefused.because(application + " is defined by " + String.join(" and by ", sources)
                    + "; keep only one of these definitions");
        }
        if (!defined.get(0).protocol().usesTcp()) {
            throw DeployRefused.because(
                    application + " uses UDP, which 'scrimp deploy' does not support; restart the application yourself,"
                            + " or edit its definition to change the target");
        }
        if (defined.stream().noneMatch(endpoint -> Overlay.hasAddress(endpoint) || endpoint.endpoint() != null)) {
            throw DeployRefused.because(
                    application + " has no endpoint to restart or move, because a filter such as a redirect answers all"
                            + " its requests; edit its definition instead");
        }
        Set<String> others = new HashSet<>(withCanaries());
        running().forEach(deploy -> others.add(deploy.progress().application()));
        others.remove(application);
        if (others.size() >= ApplicationUsage.MAX_DEPLOYS) {
            throw DeployRefused.because("this machine already has " + others.size()
                    + " deploys and canaries in progress; finish one first");
        }
        return defined;
    }

    private Deploy switchTo(List<Application> defined, DeployRequest request, long now) throws DeployRefused {
        String name = defined.get(0).name();
        boolean labelled = host.containers(name).isPresent() && !defined.get(0).namesContainer();
        if (labelled || Overlay.sleepOf(defined).isPresent()) {
            throw DeployRefused.because(name
                    + (host.containers(name).isPresent()
                            ? " is served by containers"
                            : " is stopped and started through its systemd unit")
                    + ", so it cannot move to another target; use scrimp deploy " + QuotedText.forShell(name)
                    + (host.containers(name).isPresent()
                            ? " -- docker compose up -d, or the same with 'docker run'"
                            : " -- COMMAND"));
        }
        DeployRecord record = records.of(defined);
        String named = request.target().orElseThrow();
        String target = named.equals(Release.targets(defined)) ? Release.AS_DEFINED : named;
        Optional<Release> canary = record.canary().map(DeployRecord.Canary::release);
        if (canary.filter(other -> !other.target().equals(target)).isPresent()) {
            throw DeployRefused.because(
                    name + " has a canary at " + Release.label(canary.get().endpoints(defined))
                            + "; end the canary first with scrimp deploy --promote " + QuotedText.forShell(name)
                            + " or scrimp deploy --rollback " + QuotedText.forShell(name));
        }
        if (request.canary().isPresent()
                && record.current().endpoints(defined).stream()
                        .map(ApplicationTarget::of)
                        .anyMatch(named::equals)) {
            throw DeployRefused.because(
                    name + " is already served from " + named + "; start the canary on another target");
        }
        Release wanted = new Release(
                target, request.version().orElse(canary.orElse(record.current()).version()));
        try {
            ApplicationTarget.checkDeploy(defined.get(0), target);
            return new SwitchDeploy(host, records, defined, wanted, request, Kind.DEPLOY, now);
        } catch (IllegalArgumentException mismatch) {
            throw DeployRefused.because(String.valueOf(mismatch.getMessage()));
        }
    }

    /**
     * Undoes {@code scrimp deploy --to}, so that the application uses its configured target again.
     *
     * @return one-line notes for the user; empty if there was nothing to undo
     */
    public CompletableFuture<List<String>> returnToDefinition(String application) {
        CompletableFuture<List<String>> unchanged = CompletableFuture.completedFuture(List.of());
        if (!active) {
            return unchanged;
        }
        return worker.submit(() -> {
                    DeployRecord record = records.all().get(application);
                    if (record == null || !record.overridesTarget()) {
                        return unchanged;
                    }
                    CompletableFuture<Optional<String>> saved = records.remove(application);
                    publish(nanoTime.getAsLong());
                    return saved.thenApply(
                            failure -> List.of("the application no longer uses the target set by 'scrimp deploy'"
                                    + failure.map(why ->
                                                    ". This change could not be saved and will be undone when Scrimp LB restarts: "
                                                            + why)
                                            .orElse("")));
                })
                .thenCompose(notes -> notes);
    }

    /**
     * While a deploy runs, the CLI polls for its progress. With each poll, the CLI reports its own state as one of
     * these values.
     */
    public enum Signal {
        /** The CLI is still running. */
        ALIVE,
        /** The restart command has exited successfully. */
        SUCCEEDED,
        FAILED,
        /** The CLI was interrupted. */
        ABORTED
    }

    /** Handles a poll from the CLI and returns the deploy's status. A deploy that is no longer polled is abandoned. */
    public CompletableFuture<DeployStatus> renew(String application, String id, Signal signal) {
        return worker.submit(() -> {
            Deploy deploy = deploys.get(application);
            if (deploy == null || !deploy.progress().status().id().equals(id)) {
                throw DeployRefused.unknown(
                        "the Scrimp process no longer knows this deploy, because the process has restarted or"
                                + " another deploy has begun");
            }
            long now = nanoTime.getAsLong();
            deploy.progress().renew(now);
            if (signal == Signal.ABORTED) {
                deploy.progress().abort();
            } else if (signal != Signal.ALIVE) {
                deploy.commandEnded(signal == Signal.SUCCEEDED, now);
            }
            return deploy.progress().status();
        });
    }

    /**
     * Promotes or rolls back an application's canary, or undoes its last deploy.
     *
     * @param promote true to keep the canary, false to return to the previous release
     * @param version the version to promote or roll back; empty for the latest deployed version
     * @param dryRun whether to only report what would happen
     * @return a future that completes when the operation has finished
     */
    public CompletableFuture<DeployStatus> decide(
            String application, boolean promote, Optional<String> version, boolean dryRun) {
        return worker.submit(() -> {
                    if (host.labelled(application).isPresent() && version.isEmpty()) {
                        return decideForContainers(application, promote, dryRun);
                    }
                    List<Application> defined = host.defined().get(application);
                    DeployRecord record = defined == null ? null : records.of(defined);
                    Release winner = record == null
                            ? null
                            : winner(application, record, promote, version).orElse(null);
                    if (winner == null) {
                        throw DeployRefused.unknown(
                                "this machine has no such deploy to " + (promote ? "promote" : "roll back"));
                    }
                    if (dryRun) {
                        return unchanged(
                                application, Release.label(winner.endpoints(definitionForDeploy(application))));
                    }
                    Kind kind = promote ? Kind.DEPLOY : Kind.ROLL_BACK;
                    return run(new SwitchDeploy(
                                    host,
                                    records,
                                    definitionForDeploy(application),
                                    winner,
                                    CanaryDecisions.REQUEST,
                                    kind,
                                    nanoTime.getAsLong()))
                            .result();
                })
                .thenCompose(result -> result);
    }

    private CompletableFuture<DeployStatus> decideForContainers(String application, boolean promote, boolean dryRun)
            throws DeployRefused {
        ContainerDeploy deploy = new ContainerDeploy(
                host,
                sleepers,
                application,
                promote ? ContainerAction.PROMOTE : ContainerAction.ROLL_BACK,
                DeployRequest.DEFAULT,
                nanoTime.getAsLong());
        checkNotDeploying(deploy);
        return dryRun
                ? unchanged(application, deploy.incomingNames())
                : run(deploy).result();
    }

    private static CompletableFuture<DeployStatus> unchanged(String application, String target) {
        String effect = "nothing was changed; " + application + " would be served only from " + target;
        return CompletableFuture.completedFuture(
                new DeployStatus("", DeployStatus.State.DONE, "", List.of(effect), List.of()));
    }

    private static Optional<Release> winner(
            String application, DeployRecord record, boolean promote, Optional<String> version) {
        Optional<Release> canary = record.canary().map(DeployRecord.Canary::release);
        String newest =
                VersionChoice.text(application, canary.orElse(record.current()).version());
        if (version.filter(named -> !VersionChoice.text(application, named).equals(newest))
                .isPresent()) {
            return Optional.empty();
        }
        return promote ? canary : canary.isPresent() ? Optional.of(record.current()) : record.previous();
    }

    private DeployProgress run(Deploy deploy) {
        deploys.put(deploy.progress().application(), deploy);
        follow(nanoTime.getAsLong());
        // Tell the load balancers about the deploy right away. They respond with the application's request counts,
        // which the deploy needs in order to proceed.
        publish(nanoTime.getAsLong());
        return deploy.progress();
    }

    private Stream<Deploy> running() {
        return deploys.values().stream().filter(deploy -> !deploy.progress().hasEnded());
    }

    /** Returns the names of the defined applications that have a canary. */
    private List<String> withCanaries() {
        Stream<String> moved = records.all().entrySet().stream()
                .filter(entry -> entry.getValue().canary().isPresent() && followed.containsKey(entry.getKey()))
                .map(Map.Entry::getKey);
        return Stream.concat(moved, containerCanaries.stream()).toList();
    }

    private void step() {
        stepDue.set(false);
        long now = nanoTime.getAsLong();
        try {
            follow(now);
            running().toList().forEach(deploy -> deploy.step(now));
            withCanaries().forEach(name -> followDecision(name, now));
            sleepers.step(
                    running()
                            .filter(Deploy::needsItAlone)
                            .flatMap(deploy -> deploy.applications().stream())
                            .collect(Collectors.toSet()),
                    now);
        } finally {
            publish(now);
        }
    }

    private void follow(long now) {
        Map<String, List<Application>> definitions = host.defined();
        if (!definitions.equals(followed)) {
            followed = definitions;
            containerCanaries = definitions.entrySet().stream()
                    .filter(entry -> ContainerRoles.hasCanary(entry.getValue()))
                    .map(Map.Entry::getKey)
                    .toList();
            records.follow(definitions);
            sleepers.follow(definitions, records, now);
            definitions.forEach(this::stopRevived);
            deploys.values()
                    .removeIf(deploy -> deploy.progress().result().isDone()
                            && !definitions.containsKey(deploy.progress().application()));
        }
    }

    /** An earlier version gets no requests, but it would still do its background work. */
    private void stopRevived(String name, List<Application> defined) {
        if (ContainerRoles.hasRevived(defined)
                && running().noneMatch(deploy -> deploy.applications().contains(name))) {
            host.labelled(name).ifPresent(containers -> {
                var unused = containers.stopRevived().whenComplete((stopped, failure) -> {
                    if (failure != null) {
                        log.warn(
                                "the previous container of {} runs, and cannot be stopped: {}",
                                name,
                                failure.getMessage());
                    }
                });
            });
        }
    }

    /** Ends a canary that was promoted or rolled back on a load balancer. */
    private void followDecision(String name, long now) {
        Deploy last = deploys.get(name);
        if (running().noneMatch(deploy -> deploy.applications().contains(name))
                && (last == null || last.progress().hasTaken(IDLE_PAUSE, now))) {
            decisions
                    .deployFor(Objects.requireNonNull(followed.get(name)), now)
                    .ifPresent(deploy -> deploys.put(name, deploy));
        }
    }

    /**
     * Tells the load balancers which endpoints to use and which requests to queue. Also schedules the next {@code step}
     * if needed.
     */
    private void publish(long now) {
        Map<String, HoldMode> modes = new HashMap<>();
        Map<String, Overlay.Extras> extras = new HashMap<>();
        withCanaries().forEach(name -> modes.put(name, HoldMode.CANARY));
        modes.putAll(sleepers.modes(now));
        running().forEach(deploy -> {
            for (String name : deploy.applications()) {
                modes.put(name, deploy.mode());
                extras.put(name, deploy.extras(name));
            }
        });
        for (Deploy deploy : deploys.values()) {
            if (!deploy.restarted().isEmpty() && restarted.add(deploy)) {
                deploy.restarted().forEach(name -> restarts.merge(name, 1, Integer::sum));
            }
        }
        restarted.retainAll(deploys.values());
        active = !modes.isEmpty()
                || !records.all().isEmpty()
                || !sleepers.problems().isEmpty();
        deploying = extras.keySet();
        next.cancel();
        boolean busy =
                !extras.isEmpty() || !sleepers.applications(Sleeper::isBusy).isEmpty();
        next = modes.isEmpty() ? Worker.Scheduled.NONE : worker.after(busy ? BUSY_PAUSE : IDLE_PAUSE, this::step);
        host.use(new Overlay(
                records.all(),
                extras,
                sleepers.applications(Sleeper::isAwake),
                sleepers.applications(Sleeper::isWarming),
                Map.copyOf(restarts)));
        host.hold(modes, sleepers.applications(sleeper -> sleeper.startFailure().isPresent()));
        deploys.values().forEach(deploy -> deploy.progress().publish());
    }

    /**
     * Stops managing deploys and sleeping applications. Nothing will wake those applications now, so we also tell the
     * load balancers to stop queueing requests.
     */
    @Override
    public void leave() {
        worker.close(IDLE_PAUSE);
        host.hold(Map.of(), Set.of());
    }

    @Override
    public void release() {
        leave();
    }

    @Override
    public void close() {
        worker.close();
    }
}
