package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorRoles.Rank;
import java.io.IOException;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Keeps the ledger without a database: on the disk of the primary, the one member that the configuration names. Not thread-safe.
 *
 * <p>The other orchestrators keep copies, for which the primary never waits. So a copy may lack the last order. A primary that did not
 * write its ledger itself therefore waits until such an order has led to a member, or has failed. It adopts the machines of all copies.
 * That is always safe, because a machine in the ledger is never ordered again.
 */
final class PrimaryLedgerStore implements LedgerStore {
    /** @param writer whether this member wrote the ledger; otherwise it is a copy */
    record Saved(Ledger ledger, boolean writer) {
        static final Saved NONE = new Saved(Ledger.EMPTY, false);
    }

    interface Disk {
        /** Returns when it is on disk. */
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
    /** Of this process; 0 until it writes. */
    private long term;

    private long highestTerm;
    private long waitingSince;
    private boolean skipWait;
    private Optional<Problem> diskProblem = Optional.empty();

    /**
     * @param name of this member
     * @param epochMillis the lowest new term, so that terms also grow when all ledgers are lost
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
        // Only a dry run can do without a name. There, any master may decide.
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

    /** What this member sends to the others. */
    Ledger copy() {
        return ledger;
    }

    /** Takes the ledger of another orchestrator. */
    void receive(Rank sender, Ledger theirs) {
        highestTerm = Math.max(highestTerm, theirs.version().term());
        boolean sameTerm = theirs.version().term() == ledger.version().term();
        boolean later = theirs.version().isAfter(ledger.version());
        if (writer) {
            ledger = sameTerm && !later ? ledger : ledger.withMachinesOf(theirs);
        } else if (sameTerm) {
            ledger = later ? theirs : ledger;
        } else if (sender == Rank.WRITER) {
            // This copy stays until the writer has adopted its machines.
            ledger = theirs.withMachinesOf(ledger).equals(theirs) ? theirs : ledger;
        } else if (primary && roles.isMaster()) {
            ledger = later ? theirs.withMachinesOf(ledger) : ledger.withMachinesOf(theirs);
        }
    }

    /** Call it after the tick of the roles. May block for a write. */
    void tick(long now) {
        if (!primary || !roles.isMaster()) {
            // Of two writers that meet, only the master goes on.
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

    /** The operator knows that no earlier order is on its way. */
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
