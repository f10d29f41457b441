package io.scrimplb.app.platform.store;

import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.feature.Feature;
import java.util.List;
import java.util.function.Consumer;

/**
 * Stores the shared configuration and the history of each document. The store is empty until {@link #open} is called.
 * Thread-safe.
 */
public interface ConfigStore extends Feature {
    /** What the readiness check reports until the store is up to date. */
    String NOT_READY = "catching up with the shared configuration";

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

    /** Returns where the configuration that the listeners were last given comes from. Never blocks. */
    SharedConfig.Store kind();

    /** Returns the store's status and problems. Never blocks. */
    StoreStatus status();

    /**
     * Closes the store when this load balancer leaves the cluster. A change accepted after that point could not be sent
     * to the other load balancers.
     */
    @Override
    default void leave() {
        close();
    }
}
