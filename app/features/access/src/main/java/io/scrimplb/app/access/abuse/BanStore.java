package io.scrimplb.app.access.abuse;

import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;

/** The replicated table of bans. Any thread may read it, but only the worker changes it. */
final class BanStore {
    static final TableDefinition<Ban> DEFINITION = TableDefinition.of("bans", Ban.CODEC.lines(), Ban::key)
            .withInterval(Duration.ofSeconds(5))
            .withTimeout(Duration.ofSeconds(3));

    /** The heap that one entry takes, with its key and its place in the index. */
    private static final int ENTRY_BYTES = 200;

    /** How long an operator's request waits for the load balancers to confirm that a change is on disk. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(5);

    private static final Duration PURGE_INTERVAL = Duration.ofMinutes(5);

    private final Worker worker;
    private final Roster roster;
    private final MapStorage<Ban> storage;
    private final ReplicatedTable<Ban> replicated;
    private final Runnable changed;
    private volatile BanTable table = BanTable.EMPTY;
    private Worker.Scheduled purging = Worker.Scheduled.NONE;

    /** @param changed runs after each change of the table */
    BanStore(Peers peers, Roster roster, SavedStates files, Worker worker, Runnable changed) {
        this.worker = worker;
        this.roster = roster;
        this.changed = changed;
        SavedState file = files.file("bans", "bans may be lost when this load balancer restarts");
        storage = new MapStorage<>(DEFINITION, BinaryOperator.maxBy(Ban.PRECEDENCE), file, Integer.MAX_VALUE);
        storage.expireIf(ban -> ban.keepSeconds() <= nowSeconds());
        // Neither automatic bans nor unbans can push out an operator's bans, which are limited when they are made.
        storage.keepNewest(Ban::automatic, Ban::stampMillis, ban -> 1, Bans.MAX_BANS);
        storage.keepNewest(
                ban -> !ban.automatic() && !ban.holdsAt(nowSeconds()), Ban::stampMillis, ban -> 1, Bans.MAX_BANS);
        storage.onChange(bans -> rebuild());
        replicated = new ReplicatedTable<>(DEFINITION, storage, peers, roster, worker);
    }

    /** Loads the saved bans, blocking on file I/O. Must be called before any task is submitted to the worker. */
    void open(FeatureContext context) {
        storage.load();
        rebuild();
        replicated.open(context, "waiting for the other load balancers to send their bans");
    }

    private void rebuild() {
        table = new BanTable(storage.values());
        purging.cancel();
        if (!storage.values().isEmpty()) {
            purging = worker.repeat(PURGE_INTERVAL, storage::purge);
        }
        changed.run();
    }

    BanTable table() {
        return table;
    }

    long heapBytes() {
        return (long) storage.values().size() * ENTRY_BYTES;
    }

    /** Returns the entry for exactly this network, even if the ban has ended. */
    Optional<Ban> find(Network network, boolean automatic) {
        return storage.get(Ban.key(network, automatic));
    }

    long nowSeconds() {
        return TimeUnit.MILLISECONDS.toSeconds(roster.clock().millis());
    }

    /**
     * Builds the record for banning or unbanning {@code network} now. A ban never shortens a known ban.
     *
     * @param length the duration of the ban; zero for an unban, empty for a permanent ban
     * @param remembered the minimum time to keep the record after the ban has ended
     */
    Ban decide(Network network, boolean automatic, Optional<Duration> length, Duration remembered) {
        Ban known = find(network, automatic).orElse(new Ban(network, automatic, 0, 0, 0));
        long now = nowSeconds();
        long until = length.map(time -> time.isZero() ? 0 : Math.max(known.untilSeconds(), now + time.toSeconds() + 1))
                .orElse(Ban.FOR_EVER);
        long keep = Math.max(known.keepSeconds(), Math.max(now, until) + remembered.toSeconds());
        return new Ban(network, automatic, roster.stampAfter(known.stampMillis()), until, keep);
    }

    /** Stores bans and unbans. The result tells which load balancers have all of them on disk. */
    CompletableFuture<Replication> write(List<Ban> decisions) {
        return replicated.put(decisions, STORE_WAIT);
    }

    void close() {
        replicated.close();
    }
}
