package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorRoles.Rank;
import io.scrimplb.app.model.problem.Problem;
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
    /**
     * The number that identifies this process's period as master orchestrator. Each new master picks a higher one. It
     * is 0 while this process may not change the ledger.
     */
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
            // The sender is the primary orchestrator, so replace our list of machines with its list. But if ours has a
            // machine that the primary does not know yet, keep ours, so that the machine is not forgotten.
            ledger = theirs.withMachinesOf(ledger).equals(theirs) ? theirs : ledger;
        } else if (primary && roles.isMaster()) {
            ledger = later ? theirs.withMachinesOf(ledger) : ledger.withMachinesOf(theirs);
        }
    }

    /**
     * Decides whether this orchestrator may now change the list of ordered machines, and saves any changes to disk. May
     * block. Call this after {@code OrchestratorRoles.tick} has determined the master.
     */
    void tick(long now) {
        if (!primary || !roles.isMaster()) {
            // If another orchestrator is the master, give up the right to change the ledger. Two orchestrators may both
            // have gained that right while they could not see each other, and only one may keep it.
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
     * Lets a new primary orchestrator start scaling at once. Normally it first waits for machines that its predecessor
     * may have ordered to join the cluster. Call this when the operator has confirmed that there are none.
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
