package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorRoles.Rank;
import io.scrimplb.app.model.problem.Problem;
import java.io.IOException;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Stores the ledger, the list of machines ordered from providers, on the primary orchestrator's disk. Used in clusters
 * without a database. Not thread-safe.
 *
 * <p>The other orchestrators keep replicas, which may lack the latest orders. When one of them becomes the primary, it
 * therefore postpones scaling until any such machines have had time to boot and join the cluster. It also adds the
 * machines listed in the other replicas to its ledger, without ordering them again.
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
     * @param epochMillis the wall clock. Each new writer of the ledger needs a higher term number than its
     *     predecessors. Basing the number on the time achieves this even if all records of earlier terms are lost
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
        // If the configuration names no primary, which is allowed only in a dry run, this orchestrator takes that role.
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
     * Decides whether this orchestrator may now write to the ledger, which records the machines that have been ordered.
     * Then saves any changes to disk, which may block. Only the elected master may write, so call {@code
     * OrchestratorRoles.tick} first to bring the election up to date.
     */
    void tick(long now) {
        if (!primary || !roles.isMaster()) {
            // Give up the right to write the ledger if another orchestrator has been elected master, but keep it while
            // there is no master. This leaves a single writer after a network partition in which each side had its own.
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
            return Optional.of(FleetProblem.ORCHESTRATOR_PRIMARY_AWAY.of(primaryName));
        }
        return writer ? diskProblem : Optional.of(FleetProblem.LEDGER_MISSING.of(waitMillis / 1_000));
    }
}
