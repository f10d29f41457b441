package io.scrimplb.app.core.store;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.metrics.AppMetrics;
import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.core.process.StartException;
import io.scrimplb.app.model.problem.Problem;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Stores the shared configuration and the history of each document. The store is empty until {@link #open} is called.
 * Thread-safe.
 */
public interface ConfigStore extends Feature {
    /** Returns this load balancer's current copy of the configuration. Never blocks. */
    Configuration current();

    /**
     * Saves a new revision of a document. Blocks for up to a few seconds until the other load balancers have it, so it
     * must not be called on an event loop.
     *
     * @throws StoreException if the change is rejected
     */
    SaveResult save(Edit edit) throws StoreException;

    /**
     * Returns the retained revisions of a document, newest first, or an empty list for an unknown document. A database
     * store may block for a few seconds, and returns only the current revision if the database is unavailable. Must not
     * be called on an event loop.
     */
    List<Revision> history(DocumentKey key);

    /**
     * Registers a listener for configuration changes. The listener first receives the current configuration:
     * immediately if the store is open, and otherwise during {@link #open}. Calls never overlap, and must not block.
     *
     * <p>The configuration is not always valid, because edits made during a network partition can contradict each
     * other. See {@link ConfigurationRules#problems}.
     */
    void listen(Consumer<Configuration> listener);

    /** Returns the store's status and problems. Never blocks. */
    StoreStatus status();

    /**
     * Returns whether the store has fetched all changes from the other load balancers or the database, and has notified
     * its listeners. Never blocks.
     */
    boolean isCaughtUp();

    /**
     * Registers the monitoring common to all stores: their problems, a check that the configuration is up to date, and
     * a gauge of unresolved conflicts.
     */
    @Override
    default void open(FeatureContext context) throws StartException {
        context.addProblems(this::problems);
        context.addCatchUpCheck(() -> isCaughtUp() ? List.of() : List.of("catching up with the shared configuration"));
        context.metrics()
                .gauge(
                        AppMetrics.CONFIG_CONFLICTS,
                        () -> current().conflicting().size());
    }

    /** Returns the conflicts and storage problems that need an operator's attention. Never blocks. */
    private List<Problem> problems() {
        Stream<Problem> conflicts =
                current().conflicting().stream().map(key -> CoreProblem.CONFIGURATION_CONFLICT.about(key.toString()));
        return Stream.concat(conflicts, status().problems().stream()).toList();
    }

    /**
     * Closes the store when this load balancer leaves the cluster. A change accepted after that point could not be sent
     * to the other load balancers.
     */
    @Override
    default void leave() {
        close();
    }
}
