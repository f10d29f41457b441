package io.scrimplb.app.routing;

import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.planner.Guard;
import io.scrimplb.app.routing.planner.GuardTransfer;
import io.scrimplb.app.routing.registry.Registry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Gives {@code scrimp config export} and {@code apply} access to the guards. Thread-safe. */
public final class ExportedGuards {

    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final ControlLoop control;
    private final GuardTable table;
    private final GuardInquiries.Reopenings reopenings;

    public ExportedGuards(ControlLoop control, GuardTable table, GuardInquiries.Reopenings reopenings) {
        this.control = control;
        this.table = table;
        this.reopenings = reopenings;
    }

    /** Returns the guards as they are now. Blocks. */
    public GuardTransfer present() throws StoreException {
        return control.ask(Registry::guardTransfer, LIMIT)
                .orElseThrow(() -> new StoreException(
                        StoreException.Kind.UNAVAILABLE,
                        "the routes are not being updated; check 'scrimp status' for the reason"));
    }

    /** The future completes once the guards are saved, and are in force here. */
    public CompletableFuture<Replication> save(List<GuardTransfer.Restored> changes) {
        return table.put(changes.stream().map(GuardTransfer.Restored::after).toList());
    }

    /** Takes back {@link #save}, without an alarm about lost protection. */
    public CompletableFuture<Replication> takeBack(List<GuardTransfer.Restored> changes, Instant now) {
        List<Guard> guards =
                changes.stream().map(change -> change.takenBack(now)).toList();
        control.execute(
                () -> reopenings.reopening(guards.stream().map(Guard::route).toList()));
        return table.put(guards);
    }
}
