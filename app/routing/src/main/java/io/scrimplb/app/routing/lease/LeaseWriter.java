package io.scrimplb.app.routing.lease;

import io.scrimplb.app.core.process.Worker;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the leases are written to disk. Until the process stops, the file gives each lease its full time. So a crash shortens no lease,
 * and a renewal that changes nothing else needs no write. Only for the worker of the leases.
 */
final class LeaseWriter {
    /** Time in which changes are collected for one write, because it takes all leases. */
    private static final Duration BATCH = Duration.ofMillis(50);

    /** Time until renewals are written. They keep the file from getting too old. */
    private static final Duration REFRESH = Duration.ofSeconds(15);

    /** Ended leases that are written to disk, the latest. Each takes up to 150 characters. */
    private static final int SAVED_ENDS = 2_000;

    private final LeaseTable table;
    private final LeaseCodec codec;
    private final SavedLeases saved;
    private final Worker worker;

    /** The result of the write that has the last change. */
    private CompletableFuture<Optional<String>> stored = CompletableFuture.completedFuture(Optional.empty());

    /** Whether that write has not begun. */
    private boolean planned;

    private Worker.@Nullable Scheduled refresh;

    LeaseWriter(LeaseTable table, LeaseCodec codec, SavedLeases saved, Worker worker) {
        this.table = table;
        this.codec = codec;
        this.saved = saved;
        this.worker = worker;
    }

    /** The table has a change that the file lacks. */
    void changed() {
        if (!planned) {
            planned = true;
            stored = new CompletableFuture<>();
            worker.after(BATCH, () -> write(false));
        }
    }

    void renewed() {
        if (refresh == null) {
            refresh = worker.after(REFRESH, () -> {
                refresh = null;
                write(false);
            });
        }
    }

    /** Why the changes so far are not on disk; empty once they are. */
    CompletableFuture<Optional<String>> stored() {
        if (stored.getNow(Optional.empty()).isPresent()) {
            // The disk may work again.
            changed();
        }
        return stored;
    }

    /** @param last whether no renewal follows, so that each lease needs only the time that is left */
    void write(boolean last) {
        long now = System.nanoTime();
        Map<String, Long> ended = new HashMap<>();
        table.ended().entrySet().stream()
                .skip(Math.max(0, table.ended().size() - SAVED_ENDS))
                .forEach(end -> ended.put(end.getKey(), end.getValue().version()));
        List<Lease> leases = table.toSave().stream()
                .map(lease -> last ? lease : lease.withFullTime(now))
                .toList();
        CompletableFuture<Optional<String>> waiting = stored;
        planned = false;
        var unused = saved.write(codec.write(
                        new LeaseMessage(leases, ended, List.of(), Set.of(), Map.of()), UnaryOperator.identity(), now))
                .thenAccept(waiting::complete);
    }
}
