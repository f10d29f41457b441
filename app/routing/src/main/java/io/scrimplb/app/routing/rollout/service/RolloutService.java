package io.scrimplb.app.routing.rollout.service;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.PauseDetector;
import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Replicator;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.routing.control.RegistryAccess;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.RolloutMessage;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.membership.Member;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets time pass for the roll-outs of a load balancer, tells the other load balancers about them, and keeps them on disk. Thread-safe. */
public final class RolloutService implements Feature {
    /** The text of the message that asks for all roll-outs. */
    private static final String ASK = "?";

    /** The text of the message that ends the answer. */
    private static final String END = ".";

    private static final Duration TICK = Duration.ofSeconds(1);

    /** Messages may be lost, so everything is said again after so many ticks. */
    private static final int REPEAT_TICKS = 5;

    /** A process that was stopped for longer has seen nothing meanwhile, so that time does not count. */
    private static final Duration LONGEST_TICK = Duration.ofSeconds(3);

    /** How often a load balancer that has joined asks the others, with a tick in between. Requests wait longer than that. */
    private static final int ASK_ATTEMPTS = 3;

    /** How long an operator waits to learn who has a decision on disk. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(3);

    private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);
    private static final Logger log = LoggerFactory.getLogger(RolloutService.class);

    /** @param signal {@link #ASK} or {@link #END} in a message without roll-outs; else empty */
    private record Batch(List<RolloutMessage> rollouts, String signal) {
        Batch(List<RolloutMessage> rollouts) {
            this(rollouts, "");
        }
    }

    private final RegistryAccess control;
    private final Worker worker;
    private final LongSupplier nanoTime;
    private final Peers peers;
    private final Roster roster;
    private final PauseDetector pauses;
    private final Topic<Batch> topic;
    private final Replicator<Batch> decisions;

    /** Whether a tick waits for the control thread. So they do not pile up. */
    private final AtomicBoolean ticking = new AtomicBoolean();

    private final AtomicBoolean viewed = new AtomicBoolean();
    private volatile boolean asking;
    private volatile boolean measuring;
    private volatile long lastTickNanos;

    /** This field and the next ones are used only by the control thread. */
    private final Rollouts rollouts;

    private final SavedRollouts saved;
    private final Rollouts.Traffic meter;

    /** Ids of the load balancers that were there first and have not told their roll-outs yet. */
    private final Set<String> unanswered = new HashSet<>();

    /**
     * For each peer ID, the time at which that peer last sent its roll-outs after this process had been paused, as
     * {@link #millis}.
     */
    private final Map<String, Long> answeredAt = new HashMap<>();

    private long ticks;
    private boolean changedByMessage;
    private boolean publishing;

    /**
     * The result of a decision.
     *
     * @param changes the versions that do something else afterwards
     * @param replication who has it on disk; empty for a dry run
     */
    public record Decided(List<RolloutPlan.Entry> changes, Optional<Replication> replication) {}

    /**
     * @param rollouts those of the registry
     * @param nanoTime as {@link System#nanoTime}
     */
    public RolloutService(
            RegistryAccess control,
            Rollouts rollouts,
            Rollouts.Traffic meter,
            Peers peers,
            Roster roster,
            SavedRollouts saved,
            Worker worker,
            LongSupplier nanoTime) {
        this.control = control;
        this.rollouts = rollouts;
        this.meter = meter;
        this.peers = peers;
        this.roster = roster;
        this.saved = saved;
        this.worker = worker;
        this.nanoTime = nanoTime;
        this.pauses = new PauseDetector(this::millis);
        Codec<Batch> batches = new Codec<>(this::encode, this::decode);
        this.topic = peers.topic("rollout", batches);
        this.decisions = new Replicator<>("rollout", batches, peers, roster, worker);
    }

    /** Reads what an earlier run knew, before the control loop starts. */
    @Override
    public void open(FeatureContext context) {
        saved.read().forEach(message -> rollouts.received("", message));
        rollouts.onServingChanged(this::publishSoon);
        topic.subscribe(this::onControlThread, this::received);
        decisions.open(this::onControlThread, (from, batch) -> {
            received(from, batch);
            return saved.write(rollouts.toSave());
        });
        // On the cluster's thread, so that the roll-outs get a view before the backends in it announce anything.
        peers.watch(Runnable::run, view -> viewChanged(view, context));
        context.addCatchUpCheck(() -> asking || hasMissedDecisions()
                ? List.of("the other load balancers have not said yet which versions serve")
                : List.of());
    }

    @Override
    public void start() {
        lastTickNanos = nanoTime.getAsLong();
        worker.every(TICK, () -> {
            if (hasMissedDecisions()) {
                topic.send(peers.otherIds(), new Batch(List.of(), ASK));
            }
            askForTick();
        });
        // Requests wait until the others have heard of it.
        meter.onNews(() -> {
            if (!peers.otherIds().isEmpty()) {
                worker.execute(this::askForTick);
            }
        });
    }

    private void viewChanged(PeerView view, FeatureContext context) {
        boolean first = !viewed.getAndSet(true);
        // One that catches up with anything else, as after a pause, has missed decisions too. One that is ready stays
        // so.
        if (!view.others().isEmpty() && (first || (!asking && !context.isCaughtUp()))) {
            asking = true;
            onControlThread(() -> {
                rollouts.asking(first);
                changedByMessage = true;
                unanswered.addAll(view.otherIds());
                ask(ASK_ATTEMPTS);
            });
        } else {
            view.joined().forEach(other -> topic.send(other.id(), new Batch(List.of(), ASK)));
        }
        for (Member gone : view.left()) {
            onControlThread(() -> {
                changedByMessage |= rollouts.left(gone.id());
                answeredAt.remove(gone.id());
                answered(List.of(gone.id()));
            });
        }
    }

    private void ask(int attempts) {
        if (attempts == 0) {
            answered(List.copyOf(unanswered));
        } else if (!unanswered.isEmpty()) {
            topic.send(List.copyOf(unanswered), new Batch(List.of(), ASK));
            worker.after(TICK, () -> onControlThread(() -> ask(attempts - 1)));
        }
    }

    private void answered(List<String> ids) {
        if (unanswered.removeAll(ids) && unanswered.isEmpty()) {
            rollouts.asking(false);
            var unused = control.change(registry -> registry.rolloutsChanged()).thenRun(() -> asking = false);
        }
    }

    private long millis() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
    }

    private boolean hasMissedDecisions() {
        return pauses.isStale()
                && (!peers.otherIds().isEmpty() || !roster.unreachable().isEmpty());
    }

    private void askForTick() {
        if (!rollouts.isActive() && !measuring) {
            lastTickNanos = nanoTime.getAsLong();
            return;
        }
        if (!ticking.compareAndSet(false, true)) {
            return;
        }
        try {
            var unused = control.change(registry -> tick() && registry.rolloutsChanged());
        } catch (OutOfMemoryError e) {
            ticking.set(false);
            throw e;
        }
    }

    private boolean tick() {
        ticking.set(false);
        long now = nanoTime.getAsLong();
        Duration elapsed = Duration.ofNanos(Math.min(now - lastTickNanos, LONGEST_TICK.toNanos()));
        lastTickNanos = now;
        boolean changed = rollouts.tick(elapsed, meter, timestamp());
        measuring = meter.endTick();
        publish(++ticks % REPEAT_TICKS == 0);
        return changed;
    }

    /** The roll-outs raise it above the timestamps that they know. */
    private Instant timestamp() {
        return Instant.ofEpochMilli(roster.clock().after(0));
    }

    /** Not at the next tick: the others may let requests wait until they hear that a version has stopped here too. */
    private void publishSoon() {
        if (!publishing) {
            publishing = true;
            onControlThread(() -> {
                publishing = false;
                publish(false);
            });
        }
    }

    /**
     * Passes the present state on to the other load balancers and the disk. Called on the control thread.
     *
     * @param all whether to repeat what is no news
     */
    private void publish(boolean all) {
        List<RolloutMessage> news = new ArrayList<>(rollouts.takeUpdates());
        if (all) {
            Set<String> told = news.stream().map(RolloutMessage::application).collect(Collectors.toSet());
            rollouts.messages().stream()
                    .filter(message -> !told.contains(message.application()))
                    .forEach(news::add);
        }
        if (!news.isEmpty()) {
            worker.execute(() -> topic.sendSplit(peers.otherIds(), news, Batch::new));
        }
        var unused = saved.write(rollouts.toSave());
    }

    private String encode(Batch batch) {
        return batch.signal()
                + batch.rollouts().stream()
                        .map(one -> RolloutCodec.write(one) + '\n')
                        .collect(Collectors.joining());
    }

    private Batch decode(String text) throws IOException {
        if (text.equals(ASK) || text.equals(END)) {
            return new Batch(List.of(), text);
        }
        List<RolloutMessage> all = RolloutCodec.read(text);
        if (all.isEmpty()) {
            throw new IOException("no line is a roll-out");
        }
        return new Batch(all);
    }

    private void onControlThread(Runnable task) {
        var unused = control.change(registry -> {
            changedByMessage = false;
            task.run();
            return changedByMessage && registry.rolloutsChanged();
        });
    }

    private void received(Member from, Batch batch) {
        batch.rollouts().forEach(one -> changedByMessage |= rollouts.received(from.id(), one));
        if (rollouts.isProbeDue()) {
            askForTick();
        }
        if (batch.signal().equals(END)) {
            answered(List.of(from.id()));
            if (pauses.isStale()) {
                answeredAt.put(from.id(), millis());
                // Wait for all peers, because the first one to answer may have missed a decision too.
                long heardAt = peers.otherIds().stream()
                        .mapToLong(id -> answeredAt.getOrDefault(id, Long.MIN_VALUE))
                        .reduce(millis(), Math::min);
                var unused = control.change(Registry::rolloutsChanged).thenRun(() -> pauses.caughtUpTo(heardAt));
            }
        } else if (batch.signal().equals(ASK)) {
            List<RolloutMessage> all = rollouts.messages();
            worker.execute(() -> {
                topic.sendSplit(List.of(from.id()), all, Batch::new);
                topic.send(from.id(), new Batch(List.of(), END));
            });
        } else if (changedByMessage) {
            // Not at the next tick: this process may be replaced right after a decision elsewhere.
            publishSoon();
        }
    }

    /**
     * Takes a person's decision. The parameters are those of {@link Rollouts#decide}.
     *
     * @return completed when it is in force here, and the load balancers have said whether they have stored it; never if the control loop
     *     ends before. Fails with {@link RolloutAction.Refused}
     */
    public CompletableFuture<Decided> decide(
            String application, RolloutAction action, String version, String who, boolean dryRun) {
        CompletableFuture<Decided> decided = new CompletableFuture<>();
        return control.change(registry -> {
                    try {
                        List<RolloutPlan.Entry> changes =
                                rollouts.decide(application, action, version, who, dryRun, timestamp());
                        if (dryRun) {
                            decided.complete(new Decided(changes, Optional.empty()));
                            return false;
                        }
                        log.info("{} decided about {} of {}: {}", who, version, application, action.label());
                        var unused = replicate(application)
                                .thenAccept(stored -> decided.complete(new Decided(changes, Optional.of(stored))));
                        return registry.rolloutsChanged();
                    } catch (RolloutAction.Refused refused) {
                        decided.completeExceptionally(refused);
                        return false;
                    }
                })
                .thenCompose(inForce -> decided);
    }

    private CompletableFuture<Replication> replicate(String application) {
        Batch state = new Batch(rollouts.messages().stream()
                .filter(message -> message.application().equals(application))
                .toList());
        CompletableFuture<Optional<String>> written = saved.write(rollouts.toSave());
        return worker.submit(() -> decisions.replicate(state, written, STORE_WAIT))
                .thenCompose(stored -> stored);
    }

    @Override
    public void leave() {
        close();
    }

    @Override
    public void close() {
        worker.close(CLOSE_WAIT);
        decisions.close();
    }
}
