package io.scrimplb.app.platform.store;

import io.scrimplb.app.model.problem.Problem;
import java.util.List;
import java.util.Optional;

/**
 * The health of the store that holds the shared configuration.
 *
 * @param problems the storage problems to show to an operator
 * @param following how database changes reach this load balancer; empty if no database is used
 */
public record StoreStatus(List<Problem> problems, Optional<Following> following) {
    /** The ways in which database changes can reach a load balancer, from best to worst. */
    public enum Delivery {
        /** The database sends notifications to the load balancer. */
        PUSH,
        /**
         * The load balancer polls the database, because database notifications are not arriving. It also learns of
         * changes from its peers.
         */
        PULL,

        /** No changes arrive, and the load balancer uses its last known configuration. */
        COPY
    }

    /**
     * The state of synchronization with the database.
     *
     * @param serial the serial number of the latest applied change, or 0 if there is none
     */
    public record Following(Delivery way, long serial) {}

    /** Creates the status of a store without a database. */
    public StoreStatus(List<Problem> problems) {
        this(problems, Optional.empty());
    }

    public StoreStatus {
        problems = List.copyOf(problems);
    }
}
