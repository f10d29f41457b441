package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.model.problem.Problem;
import java.util.Optional;

/**
 * Stores the ledger, which is the list of provisioned machines. Only the current master orchestrator can write to the
 * store. The ledger survives a change of master, so no machine is provisioned twice. No method blocks.
 */
interface LedgerStore {
    /**
     * Returns the list of provisioned machines, or empty if we must not add or remove machines right now. The result is
     * empty while we lack write access or a write is pending.
     *
     * <p>The list carries the number of the current election term. Include this number in calls to the machine
     * provider, so that the provider can reject calls from a former master.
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
