package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.model.problem.Problem;
import java.util.Optional;

/**
 * Stores the ledger, which is the list of provisioned machines. Only the current master orchestrator can write to the
 * store. The ledger survives a change of master, so no machine is provisioned twice. No method blocks.
 */
interface LedgerStore {
    /**
     * Returns the ledger, or empty if this orchestrator must not act now. To act, the orchestrator needs the right to
     * change the ledger, and all proposed changes must be stored durably.
     *
     * <p>The ledger's version contains a term number, which identifies the current master. Pass this number to the
     * machine provider, so that the provider can reject late calls from a former master.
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
