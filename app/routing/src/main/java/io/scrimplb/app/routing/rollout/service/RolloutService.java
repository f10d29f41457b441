package io.scrimplb.app.routing.rollout.service;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.peers.TableSnapshot;
import io.scrimplb.app.platform.peers.TableStorage;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.control.RegistryAccess;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.RolloutMessage;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.membership.Member;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives a load balancer's rollouts with a periodic tick, replicates their state to the peers, and saves it to disk.
 * Thread-safe.
 */
public final class RolloutService implements Feature, TableStorage<RolloutMessage> {
    /**
     * Configures how load balancers share rollout state. A full synchronization every ten minutes is enough, because
     * peers also push updates every few seconds.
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

    /** Number of ticks after which the full state is resent, in case messages were lost. */
    private static final int REPEAT_TICKS = 5;

    /**
     * The maximum elapsed time credited to one tick. Otherwise, time during which the process was suspended would count
     * towards a canary's observation period.
     */
    private static final Duration LONGEST_TICK = Duration.ofSeconds(3);

    /** How long to wait for the load balancers to confirm that an operator's decision is saved. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(3);

    private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);
    private static final Logger log = LoggerFactory.getLogger(RolloutService.class);

    private final RegistryAccess control;
    private final Worker worker;
    private final Peers peers;
    private final Roster roster;
    private final ReplicatedTable<RolloutMessage> table;

    /** Whether a tick is queued for the control thread. This prevents ticks from piling up. */
    private final AtomicBoolean ticking = new AtomicBoolean();

    private final AtomicBoolean viewed = new AtomicBoolean();
    private volatile boolean awaitingPeers;
    private volatile boolean measuring;
    private volatile long lastTickNanos;

    /** This field and the following fields are accessed only on the control thread. */
    private final Rollouts rollouts;

    private final SavedRollouts saved;
    private final Rollouts.Traffic meter;

    private long ticks;
    private boolean publishing;

    /**
     * The result of an operator's decision.
     *
     * @param changes the plan entries that change as a result
     * @param replication which load balancers have saved the decision; empty for a dry run
     */
    public record Decided(List<RolloutPlan.Entry> changes, Optional<Replication> replication) {}

    /** @param rollouts the registry's rollouts */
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

    /** Restores the state saved by a previous run. Called before the control loop starts. */
    @Override
    public void open(FeatureContext context) {
        saved.read().forEach(message -> rollouts.received("", message));
        rollouts.onServingChanged(this::publishSoon);
        // Run viewChanged directly on the cluster thread instead of queuing it. This ensures that we learn of a new
        // member before its announcement of applications is processed.
        peers.watch(Runnable::run, this::viewChanged);
        table.openForReadiness(context, NOT_READY);
        // Report ready only after the control thread has applied the peers' rollout state to the routes.
        context.addCatchUpCheck(() -> awaitingPeers && table.isCaughtUp() ? List.of(NOT_READY) : List.of());
    }

    @Override
    public void start() {
        rollouts.runWhenFirstActive(() -> {
            lastTickNanos = worker.nanoTime();
            worker.repeat(TICK, this::askForTick);
        });
        // When we learn whether a version is up or down, tell the other load balancers at once. They need our
        // confirmation of an outage before they fail over, and may be holding client requests until then.
        meter.onUpdate(() -> {
            if (!peers.otherIds().isEmpty()) {
                worker.execute(this::askForTick);
            }
        });
    }

    private void viewChanged(PeerView view) {
        if (!viewed.getAndSet(true) && !view.others().isEmpty()) {
            awaitingPeers = true;
            var unusedStart = setAsking(true);
            var unusedEnd = table.firstCatchUp()
                    .thenCompose(caughtUp -> setAsking(false))
                    .thenRun(() -> awaitingPeers = false);
        }
        for (Member gone : view.left()) {
            // Forget the departed peer's reports. Queue this behind the peer's remaining messages, so that a late
            // message cannot restore a report.
            worker.execute(() -> {
                var unused = control.change(registry -> rollouts.left(gone.id()) && registry.rolloutsChanged());
            });
        }
    }

    private CompletableFuture<?> setAsking(boolean waits) {
        return control.change(registry -> {
            rollouts.setAwaitingPeers(waits);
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
        boolean changed = rollouts.tick(elapsed, meter, roster.clock().instant());
        measuring = meter.endTick();
        publish(++ticks % REPEAT_TICKS == 0);
        return changed;
    }

    /**
     * Publishes and saves the rollout state without waiting for the next tick. This speeds up failover, because other
     * load balancers may be waiting for us to confirm an outage.
     */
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
     * Sends the current state to the peers and saves it. Called on the control thread.
     *
     * @param all whether to also resend unchanged state
     */
    private void publish(boolean all) {
        List<RolloutMessage> updates = new ArrayList<>(rollouts.takeUpdates());
        if (all) {
            Set<String> alreadySent =
                    updates.stream().map(RolloutMessage::application).collect(Collectors.toSet());
            rollouts.messages().stream()
                    .filter(message -> !alreadySent.contains(message.application()))
                    .forEach(updates::add);
        }
        if (!updates.isEmpty()) {
            worker.execute(() -> table.push(updates));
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
    public CompletableFuture<TableSnapshot<RolloutMessage>> read() {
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
                // Save the peer's change without waiting for the next tick, because this process might be stopped
                // before then.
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
     * Applies an operator's decision. See {@link Rollouts#decide} for the parameters.
     *
     * @return a future that completes once the decision is applied locally and the load balancers have reported whether
     *     they saved it. It fails with {@link RolloutAction.Refused} if the decision is rejected, and never completes
     *     if the control loop stops first
     */
    public CompletableFuture<Decided> decide(
            String application, RolloutAction action, String version, String who, boolean dryRun) {
        CompletableFuture<Decided> decided = new CompletableFuture<>();
        return control.change(registry -> {
                    try {
                        rollouts.checkTarget(
                                application,
                                action,
                                version,
                                meter,
                                roster.clock().instant());
                        List<RolloutPlan.Entry> changes = rollouts.decide(
                                application,
                                action,
                                version,
                                who,
                                dryRun,
                                roster.clock().instant());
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
