package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.core.process.Problem;
import java.util.Optional;

/**
 * Stores the ledger, which lists the machines that the orchestrator has ordered. Ensures that only one master
 * orchestrator at a time can change the ledger, and that a new master never orders the same machine again. Never
 * blocks.
 */
interface LedgerStore {
    /**
     * Returns the ledger, provided that this process may change it and that the last {@code propose} call has been
     * stored durably. The ledger's version contains a term number, which is the fencing token for provider calls.
     */
    Optional<Ledger> held();

    /**
     * Starts writing the next version of the ledger. The write has succeeded once {@link #held} returns that version.
     */
    void propose(Ledger next);

    /**
     * Returns the reason why the master orchestrator cannot add or remove machines. Returns empty if it can, or if it
     * is only waiting for a ledger write to finish.
     */
    Optional<Problem> obstacle();
}
