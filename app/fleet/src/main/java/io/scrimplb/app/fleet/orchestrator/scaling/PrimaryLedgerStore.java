package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorRoles.Rank;
import java.io.IOException;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Stores the ledger of ordered machines on the disk of the orchestrator that is configured as {@code primary}. Used
 * when there is no database. Not thread-safe.
 *
 * <p>The other orchestrators keep replicas, which may lack the latest order. If one of them becomes the primary, it
 * therefore waits before scaling, until any machine already ordered has had time to join.
 *
 * <p>A new primary also adds the machines from all other replicas to its ledger. This only records those machines; it
 * never orders them again.
 */
final class PrimaryLedgerStore implements LedgerStore {
    /**
     * The ledger as saved on disk.
     *
     * @param writer true if this orchestrator maintained the ledger itself, false if it is a replica of another
     *     orchestrator's ledger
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
    /** The fencing term of this process; 0 until it starts writing. */
    private long term;

    private long highestTerm;
    private long waitingSince;
    private boolean skipWait;
    private Optional<Problem> diskProblem = Optional.empty();

    /**
     * @param name the name of this member
     * @param epochMillis the wall clock. Each new master needs a higher term number than its predecessors, and deriving
     *     it from the time ensures that even if all ledgers are lost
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
        // If no primary is configured, treat this orchestrator as the primary. The configuration allows that only in a
        // dry run.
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
            // Adopt the primary's ledger, unless it lacks a machine that the local replica has. That machine would
            // otherwise be forgotten.
            ledger = theirs.withMachinesOf(ledger).equals(theirs) ? theirs : ledger;
        } else if (primary && roles.isMaster()) {
            ledger = later ? theirs.withMachinesOf(ledger) : ledger.withMachinesOf(theirs);
        }
    }

    /** Updates the writer state and saves any changes, which may block. Call this after the roles have been updated. */
    void tick(long now) {
        if (!primary || !roles.isMaster()) {
            // Give up the right to write the ledger once another orchestrator is the master. This leaves a single
            // writer when two that were running separately discover each other.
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
            diskProblem = Optional.of(FleetProblem.LEDGER_NOT_SAVED.of(String.valueOf(e.getMessage())));
        }
    }

    /**
     * Lets the primary orchestrator start scaling at once, even if it has no ledger of its own. Normally it would first
     * wait for any machines that its predecessor ordered. Call this when the operator has confirmed that no such
     * machines exist.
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
            return Optional.of(FleetProblem.ORCHESTRATOR_PRIMARY_AWAY.of(primaryName));
        }
        return writer ? diskProblem : Optional.of(FleetProblem.LEDGER_MISSING.of(waitMillis / 1_000));
    }
}
