package io.scrimplb.app.core.store;

import io.scrimplb.app.core.process.Problem;
import java.util.List;
import java.util.Optional;

/**
 * How the shared configuration is kept.
 *
 * @param problems what an operator should know
 * @param following how this load balancer follows the database; empty for the embedded store
 */
public record StoreStatus(List<Problem> problems, Optional<Following> following) {
    /** How changes of the database reach a load balancer, the best way first. */
    public enum Way {
        /** The database notifies it. */
        PUSH,
        /** Notifications do not arrive, so it asks the database regularly. Other load balancers notify it, too. */
        PULL,
        /** It cannot use the database, but another load balancer can and passes the changes on. */
        CLUSTER,
        /** No changes arrive. It serves what it had last. */
        COPY
    }

    /** @param serial of the latest change that is in force; 0 for none */
    public record Following(Way way, long serial) {}

    /** The status of a store without a database. */
    public StoreStatus(List<Problem> problems) {
        this(problems, Optional.empty());
    }

    public StoreStatus {
        problems = List.copyOf(problems);
    }
}
