package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.routing.rollout.RolloutPlan.Entry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** One load balancer's view of the rollouts of all applications. Not thread-safe, except for {@link #isActive}. */
public final class Rollouts {
    /**
     * Maximum number of rollouts to remember for applications that currently have no backend. Rollouts with recent
     * operator decisions have priority.
     */
    static final int MAX_EXPECTED = 1_000;

    private final Map<String, Rollout> known = new HashMap<>();

    /**
     * The applications that have a rollout but currently no backend. Each value is how long the application has been
     * missing.
     */
    private final Map<String, Duration> expected = new HashMap<>();

    private volatile boolean active;
    private final CompletableFuture<Boolean> firstActive = new CompletableFuture<>();
    private boolean awaitingPeers;
    private Runnable onServingChanged = () -> {};

    /** The state of a version as a whole. Its best endpoint decides, in this order. */
    public enum Outage {
        NONE,
        /** It may be running, but has not passed a health check. This neither causes a takeover nor allows one. */
        UNPROVEN,
        FAILED,
        DRAINED
    }

    /** Supplies request measurements and endpoint health for each version. */
    public interface Traffic {
        /** Returns a version's request statistics since the previous tick. Only finished requests count. */
        VersionSample take(String application, ApplicationVersion version);

        /**
         * Called at the end of a tick. Returns whether measurements are in progress, in which case another tick must
         * follow.
         */
        boolean endTick();

        /** Returns true if none of a version's endpoints is ejected or unhealthy. */
        boolean isFit(String application, ApplicationVersion version);

        /** Returns whether all of a version's endpoints are down, as seen from this load balancer. */
        boolean hasStopped(String application, ApplicationVersion version);

        /** Returns what keeps all of a version's endpoints from serving, as seen from this load balancer. */
        Outage outage(String application, ApplicationVersion version);

        /** Like {@link #outage}, but may be called between two ticks. */
        default Outage presentOutage(String application, ApplicationVersion version) {
            return outage(application, version);
        }

        /** Returns whether a backend holds the application's requests, because it is deploying or waking it. */
        boolean isHeld(String application);

        /** Returns the number of successful requests to a version's current endpoints. */
        long goodResponses(String application, ApplicationVersion version);

        /**
         * Sends a test request to the application's active versions. To get the result, check {@link #takeProbeAnswer}
         * for success and {@link #hasStopped} for failure.
         */
        void probe(String application);

        /**
         * Returns whether the application has answered a test request from {@code probe} since this method was last
         * called.
         */
        boolean takeProbeAnswer(String application);

        /**
         * Registers a listener that is called when a version may have stopped or has answered a probe.
         *
         * @param listener may run on any thread and must not block
         */
        void onUpdate(Runnable listener);
    }

    /**
     * @param listener called when {@link #apply} changes which versions get requests; must not call back into this
     *     object
     */
    public void onServingChanged(Runnable listener) {
        onServingChanged = listener;
    }

    /**
     * Pauses or resumes the activation of new versions. A load balancer pauses right after joining the cluster, until
     * it knows which versions its peers use.
     *
     * @param waits true to pause, false to resume
     */
    public void setAwaitingPeers(boolean waits) {
        awaitingPeers = waits;
        known.values().forEach(rollout -> rollout.setAwaitingPeers(waits));
    }

    /** Returns the current rollouts for the routing planner. Later changes to this object do not affect the result. */
    public RolloutInput input(boolean settled, Instant now) {
        Map<String, RolloutSnapshot> snapshots = new HashMap<>();
        for (var entry : known.entrySet()) {
            snapshots.put(entry.getKey(), entry.getValue().snapshot());
        }
        return new RolloutInput(Collections.unmodifiableMap(snapshots), awaitingPeers, settled, now);
    }

    /**
     * Applies the routing planner's results. They must come from the latest {@link #input}, with no changes to this
     * object in between.
     *
     * <p>Decisions such as rollbacks are kept for vanished applications, in case those applications return.
     *
     * @param decided the rollouts of the currently registered applications
     */
    public void apply(Map<String, RolloutSnapshot> decided) {
        for (var entry : decided.entrySet()) {
            expected.remove(entry.getKey());
            Rollout rollout = known.computeIfAbsent(
                    entry.getKey(),
                    name -> new Rollout(name, RolloutState.UNKNOWN, SourceHistory.EMPTY, awaitingPeers));
            if (rollout.apply(entry.getValue())) {
                onServingChanged.run();
            }
        }
        for (String name : List.copyOf(known.keySet())) {
            if (!decided.containsKey(name) && !expected.containsKey(name)) {
                Rollout gone = known.remove(name);
                if (gone != null && gone.state().hasDecisions()) {
                    gone.withdraw();
                    expect(name, gone);
                }
            }
        }
        setActive(!known.isEmpty());
    }

    private void expect(String application, Rollout rollout) {
        known.put(application, rollout);
        expected.put(application, Duration.ZERO);
        if (expected.size() > MAX_EXPECTED) {
            // The table is full. Evict rollouts with operator decisions last.
            String least = Collections.min(
                    expected.keySet(),
                    Comparator.comparing(
                            this::state,
                            Comparator.comparingLong(RolloutState::decidedAt)
                                    .thenComparing(RolloutState::hasDecisions)));
            expected.remove(least);
            known.remove(least);
        }
        setActive(true);
    }

    /** Returns an application's rollout state. */
    public RolloutState state(String application) {
        Rollout rollout = known.get(application);
        return rollout == null ? RolloutState.UNKNOWN : rollout.state();
    }

    private void setActive(boolean next) {
        active = next;
        if (next) {
            firstActive.complete(true);
        }
    }

    /**
     * Runs a task once, as soon as {@link #tick} first has work to do. The task runs immediately if that moment has
     * passed. May be called from any thread.
     */
    public void runWhenFirstActive(Runnable task) {
        var unused = firstActive.thenRun(task);
    }

    /** Returns whether {@link #tick} has any work to do. May be called from any thread. */
    public boolean isActive() {
        return active;
    }

    /**
     * Returns whether the next {@link #tick} will probe an application to verify an outage that a peer has reported.
     */
    public boolean isProbeDue() {
        return known.values().stream().anyMatch(Rollout::isProbeDue);
    }

    /**
     * Advances the timers and evaluates the canaries. Should be called about once a second.
     *
     * @param elapsed the time since the previous call, measured on a monotonic clock
     * @return whether any {@link #status} has changed
     */
    public boolean tick(Duration elapsed, Traffic traffic, Instant now) {
        expected.replaceAll((name, time) -> time.plus(elapsed));
        expected.entrySet()
                .removeIf(entry -> entry.getValue().compareTo(Rollout.FORGET) >= 0
                        && !state(entry.getKey()).hasDecisions()
                        && known.remove(entry.getKey()) != null);
        setActive(!known.isEmpty());
        return changes(rollout -> rollout.tick(elapsed, traffic, now));
    }

    /**
     * Discards the reports of a load balancer that has left the cluster.
     *
     * @return whether any {@link #status} has changed
     */
    public boolean left(String id) {
        return changes(rollout -> rollout.left(id));
    }

    private boolean changes(Consumer<Rollout> event) {
        boolean changed = false;
        for (Rollout rollout : known.values()) {
            RolloutStatus before = rollout.snapshot().status();
            event.accept(rollout);
            changed |= !rollout.snapshot().status().equals(before);
        }
        return changed;
    }

    /**
     * Merges a message from a peer or from the state saved by a previous run.
     *
     * @param from the sender's ID
     * @return whether any {@link #status} has changed
     */
    public boolean received(String from, RolloutMessage message) {
        Rollout rollout = known.get(message.application());
        if (rollout == null) {
            rollout = new Rollout(
                    message.application(), message.state(), SourceHistory.restored(message.sources()), awaitingPeers);
            expect(message.application(), rollout);
        }
        RolloutStatus before = rollout.snapshot().status();
        rollout.received(from, message);
        return !rollout.snapshot().status().equals(before);
    }

    /**
     * Applies an operator's decision.
     *
     * @param version the version as shown in the status; empty for endpoints without a version
     * @param who the name of the operator's token
     * @param dryRun whether to compute the effects without applying them
     * @return the plan entries that change as a result
     * @throws RolloutAction.Refused if the version does not exist or the action cannot be applied to it
     */
    public List<Entry> decide(
            String application, RolloutAction action, String version, String who, boolean dryRun, Instant now)
            throws RolloutAction.Refused {
        Rollout rollout = rolloutToDecide(application);
        RolloutPlan before = rollout.plan();
        return rollout.decide(action, entry(application, before, version), who, dryRun, now)
                .changesSince(before);
    }

    /**
     * Checks that a decision would not move all requests from a version that works to versions that are known not to.
     * The parameters are those of {@link #decide}.
     */
    public void checkTarget(String application, RolloutAction action, String version, Traffic traffic, Instant now)
            throws RolloutAction.Refused {
        Rollout rollout = rolloutToDecide(application);
        RolloutPlan before = rollout.plan();
        List<ApplicationVersion> next = rollout.decide(action, entry(application, before, version), "", true, now)
                .serving();
        Predicate<ApplicationVersion> mayWork =
                served -> traffic.presentOutage(application, served).compareTo(Outage.FAILED) < 0;
        if (!next.isEmpty()
                && next.stream().noneMatch(mayWork)
                && before.serving().stream().anyMatch(mayWork)) {
            boolean drained = traffic.presentOutage(application, next.get(0)) == Outage.DRAINED;
            throw new RolloutAction.Refused("version " + next.get(0) + " of " + application + " is "
                    + (drained ? "drained" : "not healthy") + ", so nothing was changed; scrimp status "
                    + QuotedText.forShell(application) + " shows why. Try again when it is ready for requests");
        }
    }

    private Rollout rolloutToDecide(String application) throws RolloutAction.Refused {
        Rollout rollout = known.get(application);
        if (rollout == null || rollout.plan().versions().isEmpty()) {
            throw new RolloutAction.Refused(
                    application + " has no endpoint with a version; set 'version' in the application's definition");
        }
        return rollout;
    }

    private static Entry entry(String application, RolloutPlan plan, String version) throws RolloutAction.Refused {
        return plan.entry(ApplicationVersion.of(application, version))
                .orElseThrow(() -> new RolloutAction.Refused(application + " has no endpoint with that version; it has "
                        + plan.versions().stream()
                                .limit(RolloutPlanner.MAX_VERSIONS)
                                .map(candidate -> candidate.version().toString())
                                .collect(Collectors.joining(", "))));
    }

    public RolloutStatus status(String application) {
        Rollout rollout = known.get(application);
        return rollout == null ? RolloutStatus.NONE : rollout.snapshot().status();
    }

    /** Returns the updates that have not been sent to the peers yet, and marks them as sent. */
    public List<RolloutMessage> takeUpdates() {
        List<RolloutMessage> messages = new ArrayList<>();
        for (Rollout rollout : known.values()) {
            if (rollout.takeUpdates()) {
                messages.add(rollout.message());
            }
        }
        return messages;
    }

    /** Returns the complete state to share with the peers, sorted by application. */
    public List<RolloutMessage> messages() {
        return messages(Rollout::isWorthSharing, Rollout::message);
    }

    /** Returns the rollout states that must be saved to survive a restart, sorted by application. */
    public List<RolloutMessage> toSave() {
        return messages(Rollout::isWorthKeeping, Rollout::toSave);
    }

    private List<RolloutMessage> messages(Predicate<Rollout> which, Function<Rollout, RolloutMessage> form) {
        return known.values().stream()
                .filter(which)
                .map(form)
                .sorted(Comparator.comparing(RolloutMessage::application))
                .toList();
    }
}
