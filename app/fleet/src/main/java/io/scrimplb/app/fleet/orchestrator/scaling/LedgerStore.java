package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.core.process.Problem;
import java.util.Optional;

/** Keeps the ledger so that only one master at a time changes it, and no successor repeats an order. Never blocks. */
interface LedgerStore {
    /** The ledger, if this process may change it and its last proposal is safe. The term of its version is the fencing term. */
    Optional<Ledger> held();

    /** Begins to write the version after the one that is {@link #held}. It has succeeded when it is held in turn. */
    void propose(Ledger next);

    /** Why a master may not act; empty if it may, or only waits for a write. */
    Optional<Problem> obstacle();
}
