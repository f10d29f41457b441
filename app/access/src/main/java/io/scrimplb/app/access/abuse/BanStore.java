package io.scrimplb.app.access.abuse;

import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.HybridClock;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.peers.Replicator;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.core.process.state.SavedStates;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Keeps the {@link BanTable} on disk, and the same on all load balancers. Any thread reads; only the worker changes. */
final class BanStore {
    /** Maximum number of bans in one message, which then has a size of 54 kB. */
    static final int BATCH = 1_000;

    /** How long an operator waits to learn who has a change on disk. */
    private static final Duration STORE_WAIT = Duration.ofSeconds(5);

    /** Between two looks at the clock, while there are bans. */
    private static final Duration TICK = Duration.ofSeconds(1);

    /** Pages that another load balancer sends within this time cause one write. */
    private static final Duration FETCHED_SAVE_DELAY = Duration.ofSeconds(1);

    /** The first line of a file. */
    private static final String FORMAT = "bans 2\n";

    /** The first line of a file whose entries have {@link Ban#SHORT_WORDS}. */
    private static final String OLD_FORMAT = "bans 1\n";

    private final Worker worker;
    private final HybridClock clock;
    private final List<SavedState> files;
    private final Replicator<List<Ban>> replicator;
    private final BanExchange exchange;
    private final Runnable changed;

    private volatile BanTable table = BanTable.EMPTY;

    /** Event loops compare the ends of bans with this time, because the clock is too slow for them. */
    private volatile long nowSeconds;

    /** By shard: the result of its last write. */
    private final Map<Integer, CompletableFuture<Optional<String>>> written = new HashMap<>();

    private boolean ticking;

    /** @param changed runs after each change of the table */
    BanStore(Peers peers, Roster roster, SavedStates states, Worker worker, LongSupplier nanoTime, Runnable changed) {
        this.worker = worker;
        this.clock = roster.clock();
        this.files = states.files(
                IntStream.range(0, BanTable.SHARDS)
                        .mapToObj(index -> "bans-" + index)
                        .toList(),
                "after a restart, this load balancer may not know who is banned");
        this.replicator = new Replicator<>(
                "bans", new Codec<>(bans -> Ban.encode(Ban.pack(bans)), Ban::decode), peers, roster, worker);
        this.exchange = new BanExchange(
                peers, worker, nanoTime, this::table, bans -> use(table.merge(bans, tick()), FETCHED_SAVE_DELAY));
        this.changed = changed;
    }

    /** Reads the files, before the worker has a task. Blocks. */
    void open(FeatureContext context) {
        for (int index = 0; index < files.size(); index++) {
            table = table.merge(files.get(index).read(BanStore::parse).orElse(List.of()), tick());
            if (table.shard(index).size() > 0) {
                files.get(index).holds(text(index));
            }
        }
        changed.run();
        keepTicking();
        replicator.open(worker, (from, bans) -> store(bans));
        exchange.open(context);
    }

    private static List<Ban> parse(String text) throws IOException {
        if (text.startsWith(OLD_FORMAT)) {
            return Ban.decode(text.substring(OLD_FORMAT.length()), Ban.SHORT_WORDS);
        }
        if (!text.startsWith(FORMAT)) {
            throw new IOException("it has another format");
        }
        return Ban.decode(text.substring(FORMAT.length()));
    }

    private Supplier<String> text(int shard) {
        return () -> FORMAT + table.shard(shard).encode();
    }

    BanTable table() {
        return table;
    }

    /** The time, a second old at most while there are bans. */
    long nowSeconds() {
        return nowSeconds;
    }

    /** Reads the clock. */
    long tick() {
        long now = TimeUnit.MILLISECONDS.toSeconds(clock.after(0));
        nowSeconds = now;
        return now;
    }

    private void keepTicking() {
        if (ticking || table.size() == 0) {
            return;
        }
        ticking = true;
        long step = nowSeconds / BanTable.FORGET_STEP_SECONDS;
        worker.after(TICK, () -> {
            ticking = false;
            if (tick() / BanTable.FORGET_STEP_SECONDS != step) {
                use(table.pruned(nowSeconds), Duration.ZERO);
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
            written.put(index, files.get(index).save(saveDelay, text(index)));
        }
        if (touched.length > 0) {
            keepTicking();
            changed.run();
        }
    }

    /** @return why the table is not on disk; empty once it is */
    private CompletableFuture<Optional<String>> store(List<Ban> bans) {
        // A write that has failed is tried again. It may be that of these very bans.
        written.replaceAll((index, last) ->
                last.getNow(Optional.empty()).isPresent() ? files.get(index).save(text(index)) : last);
        use(table.merge(bans, tick()), Duration.ZERO);
        return written.values().stream()
                .reduce(
                        CompletableFuture.completedFuture(Optional.empty()),
                        (one, other) -> one.thenCombine(other, (first, second) -> first.or(() -> second)));
    }

    /**
     * Creates the entry for a new ban or unban, merged with the known entry for that network.
     *
     * @param length how long the ban lasts; zero for an unban, empty until it is lifted
     * @param remembered how long it is kept at least, after it has ended
     */
    Ban decide(Network network, boolean automatic, Optional<Duration> length, Duration remembered) {
        Optional<Ban> known = table.find(network, automatic);
        long stamp = clock.after(known.map(Ban::stampMillis).orElse(0L));
        long now = tick();
        long until = length.map(time -> time.isZero() ? 0 : now + time.toSeconds() + 1)
                .orElse(Ban.FOR_EVER);
        Ban ban = new Ban(network, automatic, stamp, until, Math.max(now, until) + remembered.toSeconds());
        return known.map(ban::merge).orElse(ban);
    }

    /** Makes decisions here, and sends them to the others. A load balancer counts as having them only if it has all. */
    CompletableFuture<Replication> write(List<Ban> decisions) {
        List<Ban> bans = decisions.stream()
                .sorted(Comparator.comparing(Ban::network, Network.BY_SHARD))
                .toList();
        CompletableFuture<Optional<String>> own = store(bans);
        CompletableFuture<Replication> all = replicator.replicate(batch(bans, 0), own, STORE_WAIT);
        for (int from = BATCH; from < bans.size(); from += BATCH) {
            all = all.thenCombine(replicator.replicate(batch(bans, from), own, STORE_WAIT), Replication::and);
        }
        return all;
    }

    private static List<Ban> batch(List<Ban> bans, int from) {
        return bans.subList(from, Math.min(bans.size(), from + BATCH));
    }

    void close() {
        replicator.close();
    }
}
