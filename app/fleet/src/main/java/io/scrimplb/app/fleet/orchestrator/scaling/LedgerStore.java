package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.model.problem.Problem;
import java.util.Optional;

/**
 * Stores the ledger, which is the list of provisioned machines. Only the current master orchestrator can write to the
 * store. The ledger survives a change of master, so no machine is provisioned twice. No method blocks.
 */
interface LedgerStore {
    /**
     * Returns the ledger, which lists the provisioned machines. Returns empty if this orchestrator may not write to the
     * ledger, or if a change it has proposed is not yet stored durably. In that case it must not add or remove
     * machines.
     *
     * <p>The ledger's version contains a term number, which identifies the current master orchestrator. Pass this
     * number to the machine provider, so that the provider can reject late calls from a former master.
     */
    Optional<Ledger> held();

    /**
     * Starts writing the next version of the ledger. The write has succeeded once {@link #held} returns that version.
     */
    void propose(Ledger next);

    /**
     * Returns the problem that keeps the master orchestrator from adding or removing machines, if any. A pending ledger
     * write does not count as a problem.
     */
    Optional<Problem> obstacle();
}
