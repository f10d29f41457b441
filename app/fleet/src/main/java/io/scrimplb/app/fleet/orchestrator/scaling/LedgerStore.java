package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.model.problem.Problem;
import java.util.Optional;

/**
 * Stores the ledger, which lists the machines that the orchestrator has ordered. Ensures that only one master
 * orchestrator at a time can change the ledger, and that a new master never orders the same machine again. Never
 * blocks.
 */
interface LedgerStore {
    /**
     * Returns the list of ordered machines if this orchestrator may act on it now. Returns empty if it has no right to
     * change the list, or if a change passed to {@code propose} is not yet stored durably.
     *
     * <p>Pass the term of the ledger's version along with provider calls, so that a provider can reject late calls from
     * a former master.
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
