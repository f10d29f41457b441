package io.scrimplb.app.routing.lease;

import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.TableDefinition;
import io.scrimplb.app.core.peers.TableStorage;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.membership.Member;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Saves a {@link LeaseTable} to disk, and ends expired leases. Used only on the lease worker thread.
 *
 * <p>After a crash, each lease restarts with its full duration, so renewals need not be saved immediately. A clean
 * shutdown saves the exact remaining time.
 */
final class LeaseStorage implements TableStorage<LeaseEntry> {
    /** How long to collect changes before writing them. Writes are batched because each one saves all leases. */
    private static final Duration BATCH = Duration.ofMillis(50);

    /**
     * How often to rewrite the lease file while leases are being renewed. Without these writes, the file looks stale
     * and is ignored after a restart.
     */
    private static final Duration REFRESH = Duration.ofSeconds(15);

    /**
     * Maximum number of tombstones in the lease file. A tombstone marks an ended lease and takes up to 150 characters.
     */
    private static final int SAVED_TOMBSTONES = 2_000;

    private final LeaseTable table;
    private final LeaseCodec codec;
    private final SavedLeases file;
    private final Worker worker;
    private final TableDefinition<LeaseEntry> definition;

    /**
     * Completes when the latest change has been written to disk. Its value is the error message, or empty on success.
     */
    private CompletableFuture<Optional<String>> stored = CompletableFuture.completedFuture(Optional.empty());

    private boolean writePlanned;
    private Worker.@Nullable Scheduled refresh;
    private Worker.Scheduled expiry = Worker.Scheduled.NONE;

    /** @param reached translates a host's address into an address that other load balancers can reach */
    LeaseStorage(
            LeaseTable table, LeaseCodec codec, SavedLeases file, UnaryOperator<InetAddress> reached, Worker worker) {
        this.table = table;
        this.codec = codec;
        this.file = file;
        this.worker = worker;
        Codec<List<LeaseEntry>> messages = new Codec<>(
                entries -> codec.write(entries, reached, worker.nanoTime()),
                text -> codec.read(text, worker.nanoTime()).orElseThrow());
        // Replication detects changes by comparing version numbers. An expired lease leaves a tombstone with the same
        // number, so negate the tombstone's number to make the change visible.
        this.definition = TableDefinition.of(
                "leases",
                messages,
                LeaseEntry::id,
                entry -> entry instanceof Lease ? entry.version() : -entry.version());
    }

    TableDefinition<LeaseEntry> definition() {
        return definition;
    }

    /** Reads the file of an earlier run. Blocks. */
    void load() {
        SavedLeases.Content content = file.read().orElse(null);
        if (content == null) {
            return;
        }
        for (LeaseEntry entry : codec.read(content.text(), worker.nanoTime()).orElse(List.of())) {
            boolean ofToken = entry instanceof Lease lease
                    && !lease.endpoint().facts().claims().unlimited();
            if (content.withTokens() || !ofToken) {
                table.merge(entry);
            }
        }
        table.takeUnsaved();
        changed();
    }

    @Override
    public boolean isDormant() {
        return table.isEmpty();
    }

    @Override
    public CompletableFuture<List<Shard<LeaseEntry>>> read() {
        expire();
        return CompletableFuture.completedFuture(definition.snapshot(table.entries()));
    }

    @Override
    public CompletableFuture<?> merge(Optional<Member> sender, List<LeaseEntry> entries) {
        entries.forEach(table::merge);
        changed();
        if (refresh == null && !entries.isEmpty()) {
            refresh = worker.after(REFRESH, () -> {
                refresh = null;
                expire();
                write(false);
            });
        }
        return CompletableFuture.completedFuture(true);
    }

    @Override
    public CompletableFuture<Optional<String>> saved() {
        // Retry a failed write, because the disk may have recovered.
        if (table.takeUnsaved() || stored.getNow(Optional.empty()).isPresent()) {
            planWrite();
        }
        return stored;
    }

    /**
     * Reschedules the lease expiry timer. Also schedules a write if there are unsaved changes. Call this after
     * modifying the {@code LeaseTable} directly.
     */
    void changed() {
        expiry.cancel();
        table.nextEndNanos(worker.nanoTime())
                .ifPresent(left -> expiry = worker.after(Duration.ofNanos(left), this::expire));
        if (table.takeUnsaved()) {
            planWrite();
        }
    }

    private void expire() {
        table.expire(worker.nanoTime());
        changed();
    }

    private void planWrite() {
        if (!writePlanned) {
            writePlanned = true;
            stored = new CompletableFuture<>();
            worker.after(BATCH, () -> write(false));
        }
    }

    /**
     * Saves the leases to disk. Each lease is saved with its full duration, so that it does not expire too early after
     * a crash.
     *
     * @param last true at shutdown, to save the exact remaining times instead
     */
    void write(boolean last) {
        long now = worker.nanoTime();
        List<LeaseEntry> entries = new ArrayList<>();
        table.toSave().forEach(lease -> entries.add(last ? lease : lease.withFullTime(now)));
        table.tombstones()
                .limit(SAVED_TOMBSTONES)
                .forEach(ended -> entries.add(LeaseEntry.Ended.at(now, ended.id(), ended.version())));
        writePlanned = false;
        var unused =
                file.write(codec.write(entries, UnaryOperator.identity(), now)).thenAccept(stored::complete);
    }
}
