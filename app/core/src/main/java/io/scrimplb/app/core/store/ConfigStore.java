package io.scrimplb.app.core.store;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.metrics.AppMetrics;
import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.StartException;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Keeps the shared configuration and the history of each document. Empty until {@link #open}. Thread-safe. */
public interface ConfigStore extends Feature {
    /** The configuration as this load balancer knows it. Never blocks. */
    Configuration current();

    /**
     * Makes a new revision of a document. Blocks until the other load balancers of the cluster have it, or for some seconds at
     * most. Not for event loops.
     *
     * @throws StoreException if the change was refused
     */
    SaveResult save(Edit edit) throws StoreException;

    /**
     * The revisions of a document that are still kept, the newest first. Empty for an unknown document. May wait some seconds for a
     * database, and has only the current revision without it. Not for event loops.
     */
    List<Revision> history(DocumentKey key);

    /**
     * Calls a listener with the current configuration, and with the new one after each change. The first call comes before this
     * returns, or else in {@link #open}. One call at a time; the listener must not block.
     *
     * <p>A configuration may have {@linkplain ConfigurationRules#problems problems}, because two valid changes from the two sides of a
     * partition can contradict each other.
     */
    void listen(Consumer<Configuration> listener);

    /** How the configuration is kept, and what is wrong. Never blocks. */
    StoreStatus status();

    /** Whether the listeners have all changes that this load balancer can expect from the others or the database. Never blocks. */
    boolean isCaughtUp();

    /** Registers the problems, the check and the metric that every store has. */
    @Override
    default void open(FeatureContext context) throws StartException {
        context.addProblems(this::problems);
        context.addCatchUpCheck(() -> isCaughtUp() ? List.of() : List.of("catching up with the shared configuration"));
        context.metrics()
                .gauge(
                        AppMetrics.CONFIG_CONFLICTS,
                        () -> current().conflicting().size());
    }

    /** What a person has to decide or fix so that all load balancers keep the same configuration. Never blocks. */
    private List<Problem> problems() {
        Stream<Problem> conflicts =
                current().conflicting().stream().map(key -> CoreProblem.CONFIGURATION_CONFLICT.about(key.toString()));
        return Stream.concat(conflicts, status().problems().stream()).toList();
    }

    /** Closes the store, because no other load balancer would receive the changes that it accepts from now on. */
    @Override
    default void leave() {
        close();
    }
}
