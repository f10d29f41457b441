package io.scrimplb.app.fleet.orchestrator.scaling;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorRoles.Rank;
import io.scrimplb.app.model.problem.Problem;
import java.io.IOException;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Stores the list of machines that autoscaling has created, for clusters without a database. The primary orchestrator
 * keeps the list on disk, and the others keep copies. Not thread-safe.
 *
 * <p>A copy may lack the newest machines. A new primary therefore waits for any such machines to join, so that it does
 * not create them again.
 */
final class PrimaryLedgerStore implements LedgerStore {
    /**
     * The ledger as saved on disk.
     *
     * @param writer true if this orchestrator wrote the ledger, false if the ledger was copied from another
     *     orchestrator
     */
    record Saved(Ledger ledger, boolean writer) {
        static final Saved NONE = new Saved(Ledger.EMPTY, false);
    }

    interface Disk {
        /** Writes the ledger and blocks until it is on disk. */
        void write(Saved saved) throws IOException;
    }

    private final OrchestratorRoles roles;
    private final Disk disk;
    private final LongSupplier epochMillis;
    private final String primaryName;
    private final boolean primary;
    private final long waitMillis;

    private Saved saved;
    private Ledger ledger;
    private boolean writer;
    /**
     * The term number, which increases with each new master orchestrator. Zero while this process is not allowed to
     * change the ledger.
     */
    private long term;

    private long highestTerm;
    private long waitingSince;
    private boolean skipWait;
    private Optional<Problem> diskProblem = Optional.empty();

    /**
     * @param name the name of this member
     * @param epochMillis the wall clock, used to keep election term numbers increasing even after all saved state is
     *     lost
     */
    PrimaryLedgerStore(
            OrchestratorConfig config,
            String name,
            OrchestratorRoles roles,
            Saved saved,
            Disk disk,
            LongSupplier epochMillis) {
        this.roles = roles;
        this.disk = disk;
        this.epochMillis = epochMillis;
        // A dry run may have no primary configured. In that case, this orchestrator acts as the primary.
        this.primaryName = config.primary().orElse(name);
        this.primary = primaryName.equals(name);
        this.waitMillis = config.groups().stream()
                .mapToLong(group ->
                        config.dryRun() ? 0 : group.timing().joinTimeout().toMillis())
                .max()
                .orElse(0);
        this.saved = saved;
        this.ledger = saved.ledger();
        this.writer = primary && saved.writer();
        this.highestTerm = ledger.version().term();
    }

    Rank rank() {
        return writer ? Rank.WRITER : primary ? Rank.PRIMARY : Rank.OTHER;
    }

    /** Returns the ledger to send to the other orchestrators. */
    Ledger copy() {
        return ledger;
    }

    /** Merges a ledger received from another orchestrator. */
    void receive(Rank sender, Ledger theirs) {
        highestTerm = Math.max(highestTerm, theirs.version().term());
        boolean sameTerm = theirs.version().term() == ledger.version().term();
        boolean later = theirs.version().isAfter(ledger.version());
        if (writer) {
            ledger = sameTerm && !later ? ledger : ledger.withMachinesOf(theirs);
        } else if (sameTerm) {
            ledger = later ? theirs : ledger;
        } else if (sender == Rank.WRITER) {
            // Adopt the primary orchestrator's ledger, but only if it includes all the machines in our ledger.
            ledger = theirs.withMachinesOf(ledger).equals(theirs) ? theirs : ledger;
        } else if (primary && roles.isMaster()) {
            ledger = later ? theirs.withMachinesOf(ledger) : ledger.withMachinesOf(theirs);
        }
    }

    /**
     * Checks whether this orchestrator may change the list of machines, and saves the list to disk. May block. The
     * check depends on the election result, so call {@code OrchestratorRoles.tick} first.
     */
    void tick(long now) {
        if (!primary || !roles.isMaster()) {
            // Give up write access once another orchestrator has been elected. Otherwise, two orchestrators could keep
            // writing after a network partition heals.
            writer &= roles.master().isEmpty();
            term = 0;
            waitingSince = now;
            skipWait = false;
        } else if (roles.isSettled() && (writer || skipWait || now - waitingSince >= waitMillis)) {
            writer = true;
            if (term == 0 || term < highestTerm) {
                term = Math.max(highestTerm + 1, epochMillis.getAsLong());
                highestTerm = term;
                ledger = ledger.next(term);
            }
        }
        save();
    }

    private void save() {
        Saved next = new Saved(ledger, writer);
        try {
            if (!next.equals(saved)) {
                disk.write(next);
                saved = next;
            }
            diskProblem = Optional.empty();
        } catch (IOException e) {
            diskProblem = Optional.of(FleetProblem.LEDGER_NOT_SAVED.of(arg("error", String.valueOf(e.getMessage()))));
        }
    }

    /**
     * Lets a new primary orchestrator start scaling at once. Normally it waits first, in case machines ordered by the
     * previous primary are still starting. Call this when the operator has confirmed that there are no such machines.
     */
    void skipWait() {
        skipWait = true;
    }

    Optional<Problem> diskProblem() {
        return diskProblem;
    }

    @Override
    public Optional<Ledger> held() {
        boolean safe = term > 0 && roles.isSettled() && saved.equals(new Saved(ledger, true));
        return safe ? Optional.of(ledger) : Optional.empty();
    }

    @Override
    public void propose(Ledger next) {
        ledger = next;
    }

    @Override
    public Optional<Problem> obstacle() {
        if (!primary) {
            return Optional.of(FleetProblem.ORCHESTRATOR_PRIMARY_AWAY.of(arg("primary", primaryName)));
        }
        return writer ? diskProblem : Optional.of(FleetProblem.LEDGER_MISSING.of(arg("seconds", waitMillis / 1_000)));
    }
}
