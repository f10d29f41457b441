package io.scrimplb.app.access.abuse;

import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.HybridClock;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.ReplicatedTable;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.TableDefinition;
import io.scrimplb.app.core.peers.TableStorage;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.membership.Member;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Persists the {@link BanTable} and replicates it to all load balancers. Any thread may read the table, but only the
 * worker modifies it.
 */
final class BanStore implements TableStorage<Ban> {
    static final TableDefinition<Ban> DEFINITION = TableDefinition.<Ban>of(
                    "bans",
                    new Codec<>(bans -> Ban.encode(Ban.pack(bans)), Ban::decode),
                    ban -> ban.network().sortKey(),
                    ban -> Ban.digest(ban.pack()))
            .withInterval(Duration.ofSeconds(5))
            .withTimeout(Duration.ofSeconds(3));

    /** Maximum number of bans in one message. A full message is 54 kB. */
    static final int BATCH = 1_000;

    /** How long an operator's request waits for the load balancers to confirm that a change is on disk. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(5);

    /**
     * How often to update {@code nowSeconds}, the cached time used to check whether a ban has expired. Updates stop
     * while the table is empty.
     */
    private static final Duration TICK = Duration.ofSeconds(1);

    /**
     * How long to wait before saving bans received from peers. The delay combines several messages into one disk write.
     */
    private static final Duration FETCHED_SAVE_DELAY = Duration.ofSeconds(1);

    /** The first line of each ban file, which identifies the format version. */
    private static final String FORMAT = "bans 2\n";

    private final Worker worker;
    private final HybridClock clock;
    private final List<SavedState> files;
    private final ReplicatedTable<Ban> replicated;
    private final Runnable changed;

    private volatile BanTable table = BanTable.EMPTY;

    /** The cached current time. Event loops use it to check ban expiry, because reading the clock would be too slow. */
    private volatile long nowSeconds;

    private boolean ticking;

    /** @param changed runs after each change of the table */
    BanStore(Peers peers, Roster roster, SavedStates states, Worker worker, Runnable changed) {
        this.worker = worker;
        this.clock = roster.clock();
        this.files = states.files(
                IntStream.range(0, BanTable.SHARDS)
                        .mapToObj(index -> "bans-" + index)
                        .toList(),
                "bans may be lost when this load balancer restarts");
        this.replicated = new ReplicatedTable<>(DEFINITION, this, peers, roster, worker);
        this.changed = changed;
    }

    /** Loads the saved bans, blocking on file I/O. Must be called before any task is submitted to the worker. */
    void open(FeatureContext context) {
        for (int index = 0; index < files.size(); index++) {
            table = table.merge(files.get(index).read(BanStore::parse).orElse(List.of()), earliestSeconds());
            if (table.shard(index).size() > 0) {
                files.get(index).holds(text(index));
            }
        }
        tick();
        changed.run();
        keepTicking();
        replicated.open(context, "waiting for the other load balancers to send their bans");
    }

    private static List<Ban> parse(String text) throws IOException {

        if (!text.startsWith(FORMAT)) {
            throw new IOException("unknown file format");
        }
        return Ban.decode(text.substring(FORMAT.length()));
    }

    private Supplier<String> text(int shard) {
        return () -> FORMAT + table.shard(shard).encode();
    }

    BanTable table() {
        return table;
    }

    /** Returns the cached current time, which is at most one second old while there are bans. */
    long nowSeconds() {
        return nowSeconds;
    }

    /** Refreshes the cached time and returns it. */
    long tick() {
        long now = TimeUnit.MILLISECONDS.toSeconds(clock.nearestMedianMillis());
        nowSeconds = now;
        return now;
    }

    /** Returns the time from which the duration of a new ban is counted. */
    long startSeconds() {
        return TimeUnit.MILLISECONDS.toSeconds(clock.medianMillis());
    }

    /** Returns the time by which entries are discarded. A clock that runs ahead must not delete bans for good. */
    private long earliestSeconds() {
        return TimeUnit.MILLISECONDS.toSeconds(clock.earliestMillis());
    }

    private void keepTicking() {
        if (ticking || table.size() == 0) {
            return;
        }
        ticking = true;
        long step = earliestSeconds() / BanTable.FORGET_STEP_SECONDS;
        worker.after(TICK, () -> {
            ticking = false;
            tick();
            long earliest = earliestSeconds();
            if (earliest / BanTable.FORGET_STEP_SECONDS != step) {
                use(table.pruned(earliest), Duration.ZERO);
            }
            keepTicking();
        });
    }

    private void use(BanTable next, Duration saveDelay) {
        BanTable before = table;
        table = next;
        int[] touched = IntStream.range(0, BanTable.SHARDS)
                .filter(index -> next.shard(index) != before.shard(index))
                .toArray();
        for (int index : touched) {
            var unused = files.get(index).save(saveDelay, text(index));
        }
        if (touched.length > 0) {
            keepTicking();
            changed.run();
        }
    }

    @Override
    public CompletableFuture<List<Shard<Ban>>> read() {
        return CompletableFuture.completedFuture(table.shards());
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<Ban> bans) {
        tick();
        use(table.merge(bans, earliestSeconds()), FETCHED_SAVE_DELAY);
        return CompletableFuture.completedFuture(true);
    }

    @Override
    public CompletableFuture<Optional<String>> saved() {
        return files.stream()
                .map(SavedState::saved)
                .reduce(
                        CompletableFuture.completedFuture(Optional.empty()),
                        (one, other) -> one.thenCombine(other, (first, second) -> first.or(() -> second)));
    }

    /**
     * Builds the record for banning or unbanning {@code network} now, merged with any existing record for it. Does not
     * store the result.
     *
     * @param length the duration of the ban; zero for an unban, empty for a permanent ban
     * @param remembered the minimum time to keep the record after the ban has ended
     */
    Ban decide(Network network, boolean automatic, Optional<Duration> length, Duration remembered) {
        Optional<Ban> known = table.find(network, automatic);
        long stamp = clock.after(known.map(Ban::stampMillis).orElse(0L));
        long now = startSeconds();
        long until = length.map(time -> time.isZero() ? 0 : now + time.toSeconds() + 1)
                .orElse(Ban.FOR_EVER);
        Ban ban = new Ban(network, automatic, stamp, until, Math.max(now, until) + remembered.toSeconds());
        return known.map(ban::merge).orElse(ban);
    }

    /**
     * Stores bans and unbans locally, and sends them to the other load balancers. The result tells which load balancers
     * have confirmed storing all of them.
     */
    CompletableFuture<Replication> write(List<Ban> decisions) {
        List<Ban> bans = decisions.stream()
                .sorted(Comparator.comparing(Ban::network, Network.BY_SHARD))
                .toList();
        return replicated.put(bans, STORE_WAIT);
    }

    void close() {
        replicated.close();
    }
}
