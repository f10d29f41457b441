package io.scrimplb.app.routing.rollout.service;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.ReplicatedTable;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.TableDefinition;
import io.scrimplb.app.core.peers.TableStorage;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.routing.control.RegistryAccess;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.RolloutMessage;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.membership.Member;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets time pass for the roll-outs of a load balancer, tells the other load balancers about them, and keeps them on disk. Thread-safe. */
public final class RolloutService implements Feature, TableStorage<RolloutMessage> {
    /**
     * An entry also reports which versions serve at its sender, so it is fetched even if the state is equal. These
     * reports expire and are pushed every {@link #REPEAT_TICKS}, which leaves little for comparisons to repair. The
     * timeout is shorter than the time for which requests wait for a version.
     */
    private static final TableDefinition<RolloutMessage> DEFINITION = TableDefinition.of(
                    "rollout",
                    new Codec<>(RolloutService::encode, RolloutService::decode),
                    RolloutMessage::application,
                    message -> message.state().decidedAt())
            .withFetch(TableDefinition.Fetch.EVERYTHING)
            .withInterval(Duration.ofMinutes(10))
            .withTimeout(Duration.ofSeconds(3));

    private static final String NOT_READY = "waiting for the other load balancers to report which versions they serve";

    private static final Duration TICK = Duration.ofSeconds(1);

    /** Messages may be lost, so everything is said again after so many ticks. */
    private static final int REPEAT_TICKS = 5;

    /** A process that was stopped for longer has seen nothing meanwhile, so that time does not count. */
    private static final Duration LONGEST_TICK = Duration.ofSeconds(3);

    /** How long an operator waits to learn who has a decision on disk. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(3);

    private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);
    private static final Logger log = LoggerFactory.getLogger(RolloutService.class);

    private final RegistryAccess control;
    private final Worker worker;
    private final Peers peers;
    private final Roster roster;
    private final ReplicatedTable<RolloutMessage> table;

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

    private long ticks;
    private boolean publishing;

    /**
     * The result of a decision.
     *
     * @param changes the versions that do something else afterwards
     * @param replication who has it on disk; empty for a dry run
     */
    public record Decided(List<RolloutPlan.Entry> changes, Optional<Replication> replication) {}

    /** @param rollouts those of the registry */
    public RolloutService(
            RegistryAccess control,
            Rollouts rollouts,
            Rollouts.Traffic meter,
            Peers peers,
            Roster roster,
            SavedRollouts saved,
            Worker worker) {
        this.control = control;
        this.rollouts = rollouts;
        this.meter = meter;
        this.peers = peers;
        this.roster = roster;
        this.saved = saved;
        this.worker = worker;
        this.table = new ReplicatedTable<>(DEFINITION, this, peers, roster, worker);
    }

    /** Reads what an earlier run knew, before the control loop starts. */
    @Override
    public void open(FeatureContext context) {
        saved.read().forEach(message -> rollouts.received("", message));
        rollouts.onServingChanged(this::publishSoon);
        // On the cluster's thread, so that the roll-outs get a view before the backends in it announce anything.
        peers.watch(Runnable::run, this::viewChanged);
        table.open(context, NOT_READY);
        // After the table has caught up, the versions still have to be chosen.
        context.addCatchUpCheck(() -> asking && table.isCaughtUp() ? List.of(NOT_READY) : List.of());
    }

    @Override
    public void start() {
        lastTickNanos = worker.nanoTime();
        worker.every(TICK, this::askForTick);
        // Requests wait until the others have heard of it.
        meter.onNews(() -> {
            if (!peers.otherIds().isEmpty()) {
                worker.execute(this::askForTick);
            }
        });
    }

    private void viewChanged(PeerView view) {
        if (!viewed.getAndSet(true) && !view.others().isEmpty()) {
            asking = true;
            var unusedStart = setAsking(true);
            var unusedEnd = table.firstCatchUp()
                    .thenCompose(caughtUp -> setAsking(false))
                    .thenRun(() -> asking = false);
        }
        for (Member gone : view.left()) {
            // Pass through the worker, so that this does not overtake the peer's last reports.
            worker.execute(() -> {
                var unused = control.change(registry -> rollouts.left(gone.id()) && registry.rolloutsChanged());
            });
        }
    }

    private CompletableFuture<?> setAsking(boolean waits) {
        return control.change(registry -> {
            rollouts.asking(waits);
            return registry.rolloutsChanged();
        });
    }

    private void askForTick() {
        if (!rollouts.isActive() && !measuring) {
            lastTickNanos = worker.nanoTime();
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
        long now = worker.nanoTime();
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
            var unused = control.change(registry -> {
                publishing = false;
                publish(false);
                return false;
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
            worker.execute(() -> table.push(news));
        }
        var unused = saved.write(rollouts.toSave());
    }

    private static String encode(List<RolloutMessage> messages) {
        return messages.stream().map(RolloutCodec::write).collect(Collectors.joining("\n"));
    }

    private static List<RolloutMessage> decode(String text) throws IOException {
        List<RolloutMessage> all = RolloutCodec.read(text);
        if (all.isEmpty() && !text.isEmpty()) {
            throw new IOException("no line contains a valid roll-out");
        }
        return all;
    }

    @Override
    public CompletableFuture<List<Shard<RolloutMessage>>> read() {
        return control.ask(registry -> DEFINITION.snapshot(rollouts.messages()));
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<RolloutMessage> messages) {
        String id = sender.orElseThrow().id();
        return control.change(registry -> {
            boolean changed = false;
            for (RolloutMessage message : messages) {
                changed |= rollouts.received(id, message);
            }
            if (rollouts.isProbeDue()) {
                askForTick();
            }
            if (changed) {
                // Not at the next tick: this process may be replaced right after a decision elsewhere.
                publishSoon();
            }
            return changed && registry.rolloutsChanged();
        });
    }

    @Override
    public CompletableFuture<Optional<String>> saved() {
        return control.ask(registry -> saved.write(rollouts.toSave())).thenCompose(written -> written);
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
                        log.info(
                                "{} changed the roll-out of version {} of {}: {}",
                                who,
                                version,
                                application,
                                action.label());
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
        List<RolloutMessage> state = rollouts.messages().stream()
                .filter(message -> message.application().equals(application))
                .toList();
        return worker.submit(() -> table.replicate(state, STORE_WAIT)).thenCompose(stored -> stored);
    }

    @Override
    public void leave() {
        close();
    }

    @Override
    public void close() {
        worker.close(CLOSE_WAIT);
        table.close();
    }
}
