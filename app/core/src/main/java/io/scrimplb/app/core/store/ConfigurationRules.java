package io.scrimplb.app.core.store;

import io.scrimplb.app.model.application.Effects;
import java.util.ArrayList;
import java.util.List;

/** Knows what the documents mean. Called on the thread of the store: must not block. */
public interface ConfigurationRules {
    /** Accepts everything. */
    ConfigurationRules NONE = candidate -> List.of();

    /**
     * Checks a configuration as a whole before a change counts.
     *
     * @return one line for each problem, which names the document; empty if it is valid
     */
    List<String> problems(Configuration candidate);

    /**
     * Problems of a configuration that another one does not have. Existing problems do not hinder a change: otherwise nobody
     * could mend them one after the other.
     */
    default List<String> newProblems(Configuration current, Configuration candidate) {
        List<String> problems = new ArrayList<>(problems(candidate));
        if (!problems.isEmpty()) {
            problems.removeAll(problems(current));
        }
        return problems;
    }

    /** What would happen if a configuration were replaced, such as {@code blog has no endpoint left}. The store never calls it; it may block. */
    default Effects effects(Configuration current, Configuration candidate) throws StoreException {
        return Effects.NONE;
    }

    /** Waits some seconds until requests are handled by the current documents, and returns whether they are. The store never calls it. */
    default boolean awaitInForce() {
        return true;
    }
}
