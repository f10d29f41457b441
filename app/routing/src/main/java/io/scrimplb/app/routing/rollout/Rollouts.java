package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.RolloutPlan.Entry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The versions of all applications, as one load balancer knows them. Only for one thread, except {@link #isActive}. */
public final class Rollouts {
    /** Applications that nobody offers here, but that are remembered. Those with the latest decisions of persons stay. */
    static final int MAX_EXPECTED = 1_000;

    private final Map<String, Rollout> known = new HashMap<>();

    /** Applications in {@link #known} that nobody offers here, and for how long. */
    private final Map<String, Duration> expected = new HashMap<>();

    private volatile boolean active;
    private boolean asking;
    private Runnable onServingChanged = () -> {};

    /** Tells how requests went. */
    @FunctionalInterface
    public interface Traffic {
        /** The requests to a version that have ended since the last tick. */
        VersionSample take(String application, ApplicationVersion version);

        /** A tick has asked all its questions. Returns whether requests are being measured, so that another tick has to follow. */
        default boolean endTick() {
            return false;
        }

        /** Whether no endpoint of a version is ejected or unhealthy. */
        default boolean isFit(String application, ApplicationVersion version) {
            return true;
        }

        /** Whether this load balancer has found that no endpoint of a version can serve. */
        default boolean hasStopped(String application, ApplicationVersion version) {
            return false;
        }

        /** Number of requests to the present endpoints of a version that have ended without a failure. */
        default long goodResponses(String application, ApplicationVersion version) {
            return 0;
        }

        /** Sends a request to the serving versions. The result shows in {@link #hasStopped} or {@link #takeProbeAnswer}. */
        default void probe(String application) {}

        /** Whether a probe was answered since the last call. */
        default boolean takeProbeAnswer(String application) {
            return false;
        }

        /** @param listener runs on any thread when a version may have stopped, or has answered a probe; must not block */
        default void onNews(Runnable listener) {}
    }

    /** @param listener runs when {@link #plan} lets other versions serve. It must not call this object */
    public void onServingChanged(Runnable listener) {
        onServingChanged = listener;
    }

    /** @param waits whether this load balancer has just joined others and waits for their state. Meanwhile no version begins to serve */
    public void asking(boolean waits) {
        asking = waits;
        known.values().forEach(rollout -> rollout.asking(waits));
    }

    /**
     * Takes the versions that an application has now, and says what each does. Call it for the {@link #applications} and for all that have
     * changed, then {@link #keepOnly}.
     *
     * @param versions may have the same version several times
     * @param settled whether all backends in the cluster have announced their applications
     */
    public RolloutPlan plan(String application, List<OfferedVersion> versions, boolean settled, Instant now) {
        Rollout rollout = known.get(application);
        if (rollout == null) {
            if (versions.stream().allMatch(one -> one.version().equals(ApplicationVersion.NONE))) {
                return RolloutPlan.NONE;
            }
            rollout = new Rollout(application, RolloutState.UNKNOWN, asking);
            known.put(application, rollout);
        }
        expected.remove(application);
        if (rollout.offer(OfferedVersion.joined(versions), settled, now)) {
            onServingChanged.run();
        }
        return rollout.plan();
    }

    /** A live view of the applications that have versions, or had some. */
    public Set<String> applications() {
        return Collections.unmodifiableSet(known.keySet());
    }

    /** Forgets the applications that are gone, except for what was decided about them. */
    public void keepOnly(Set<String> applications, Instant now) {
        for (String name : List.copyOf(known.keySet())) {
            if (!applications.contains(name) && !expected.containsKey(name)) {
                Rollout gone = known.remove(name);
                if (gone != null && gone.state().hasDecisions()) {
                    gone.offer(List.of(), true, now);
                    expect(name, gone);
                }
            }
        }
        active = !known.isEmpty();
    }

    private void expect(String application, Rollout rollout) {
        known.put(application, rollout);
        expected.put(application, Duration.ZERO);
        if (expected.size() > MAX_EXPECTED) {
            // Members with join tokens can cause many roll-outs, but no decisions of persons.
            String least = Collections.min(
                    expected.keySet(),
                    Comparator.comparing(
                            this::state,
                            Comparator.comparingLong(RolloutState::decidedAt)
                                    .thenComparing(RolloutState::hasDecisions)));
            expected.remove(least);
            known.remove(least);
        }
        active = true;
    }

    /** What was decided about the versions of an application. */
    public RolloutState state(String application) {
        Rollout rollout = known.get(application);
        return rollout == null ? RolloutState.UNKNOWN : rollout.state();
    }

    /** Whether {@link #tick} has anything to do. Callable from any thread. */
    public boolean isActive() {
        return active;
    }

    /** Whether another load balancer waits for what the next {@link #tick} finds out. */
    public boolean isProbeDue() {
        return known.values().stream().anyMatch(Rollout::isProbeDue);
    }

    /**
     * Lets time pass, and judges canaries. Call it about every second.
     *
     * @param elapsed since the last call, by a clock that is never set
     * @return whether a {@link #status} has changed
     */
    public boolean tick(Duration elapsed, Traffic traffic, Instant now) {
        expected.replaceAll((name, time) -> time.plus(elapsed));
        expected.entrySet()
                .removeIf(entry -> entry.getValue().compareTo(Rollout.FORGET) >= 0
                        && !state(entry.getKey()).hasDecisions()
                        && known.remove(entry.getKey()) != null);
        active = !known.isEmpty();
        return changes(rollout -> rollout.tick(elapsed, traffic, now));
    }

    /**
     * Forgets what a load balancer served, because it has left the cluster.
     *
     * @return whether a {@link #status} has changed
     */
    public boolean left(String id) {
        return changes(rollout -> rollout.left(id));
    }

    private boolean changes(Consumer<Rollout> event) {
        boolean changed = false;
        for (Rollout rollout : known.values()) {
            RolloutStatus before = rollout.status();
            event.accept(rollout);
            changed |= !rollout.status().equals(before);
        }
        return changed;
    }

    /**
     * Takes what another load balancer says, or what an earlier run of this one has written down.
     *
     * @param from id of the load balancer
     * @return whether a {@link #status} has changed
     */
    public boolean received(String from, RolloutMessage message) {
        Rollout rollout = known.get(message.application());
        if (rollout == null) {
            rollout = new Rollout(message.application(), message.state(), asking);
            expect(message.application(), rollout);
        }
        RolloutStatus before = rollout.status();
        rollout.received(from, message);
        return !rollout.status().equals(before);
    }

    /**
     * Takes a person's decision.
     *
     * @param version as the status shows it; empty for endpoints without a version
     * @param who name of the person's token
     * @param dryRun whether only to tell the effects
     * @return the versions that do something else afterwards
     * @throws RolloutAction.Refused if there is no such version, or the action does not fit it
     */
    public List<Entry> decide(
            String application, RolloutAction action, String version, String who, boolean dryRun, Instant now)
            throws RolloutAction.Refused {
        Rollout rollout = known.get(application);
        if (rollout == null || rollout.plan().versions().isEmpty()) {
            throw new RolloutAction.Refused(
                    application + " has no endpoint with a version; set 'version' of the application");
        }
        RolloutPlan before = rollout.plan();
        Entry entry = before.entry(ApplicationVersion.of(application, version))
                .orElseThrow(() -> new RolloutAction.Refused(application + " has no endpoint with that version; it has "
                        + before.versions().stream()
                                .limit(RolloutPlanner.MAX_VERSIONS)
                                .map(one -> one.version().toString())
                                .collect(Collectors.joining(", "))));
        return rollout.decide(action, entry, who, dryRun, now).changesSince(before);
    }

    public RolloutStatus status(String application) {
        Rollout rollout = known.get(application);
        return rollout == null ? RolloutStatus.NONE : rollout.status();
    }

    /** What the other load balancers have not heard yet. */
    public List<RolloutMessage> takeUpdates() {
        List<RolloutMessage> messages = new ArrayList<>();
        for (Rollout rollout : known.values()) {
            if (rollout.takeUpdates()) {
                messages.add(rollout.message());
            }
        }
        return messages;
    }

    /** All that the other load balancers have to know, by application. */
    public List<RolloutMessage> messages() {
        return messages(Rollout::isWorthSharing).toList();
    }

    /** What the next run of this load balancer could not find out by itself, by application. */
    public List<RolloutMessage> toSave() {
        return messages(Rollout::isWorthKeeping)
                .map(message -> new RolloutMessage(message.application(), message.state()))
                .toList();
    }

    private Stream<RolloutMessage> messages(Predicate<Rollout> which) {
        return known.values().stream()
                .filter(which)
                .map(Rollout::message)
                .sorted(Comparator.comparing(RolloutMessage::application));
    }
}
