package io.scrimplb.app.platform.store;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Consent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Interprets and validates documents for the configuration store. Validation runs on the store's thread and must not
 * block.
 */
public interface ConfigurationRules {

    /**
     * Validates a whole configuration before a change is accepted.
     *
     * @return one line per problem, each naming its document; empty if the configuration is valid
     */
    List<String> problems(Configuration candidate);

    /**
     * Returns the problems that {@code candidate} has and {@code current} does not. Existing problems do not block a
     * change, so that they can be fixed one at a time.
     */
    default List<String> newProblems(Configuration current, Configuration candidate) {
        List<String> problems = new ArrayList<>(problems(candidate));
        if (!problems.isEmpty()) {
            problems.removeAll(problems(current));
        }
        return problems;
    }

    /**
     * Waits up to a few seconds for the current configuration to take effect. Returns false on timeout. Blocking is
     * safe, because this method never runs on the store's thread.
     */
    default boolean awaitInForce() {
        return true;
    }

    /** Returns whether any source defines an application once the current configuration is in effect. May block. */
    default boolean isDefined(String application) {
        return true;
    }

    /** Returns why an operator's edit must not be saved now although it may be valid, or empty. */
    default Optional<String> refusal(DocumentKey key, String content, Consent consent) {
        return Optional.empty();
    }

    /**
     * Returns the protection that applications would lose through an edit of documents and of an application file. An
     * application that the edit removes loses nothing, because it is no longer served.
     *
     * @param documents the new content of each edited document, or empty to delete it
     * @param fileBefore the definitions in the edited file, if there is one
     * @param fileAfter the definitions that replace them
     */
    default List<LostProtection> lostProtection(
            Map<DocumentKey, Optional<String>> documents, List<Application> fileBefore, List<Application> fileAfter) {
        return List.of();
    }

    /**
     * Returns why this load balancer could not serve an application with a valid new document, such as an unknown login
     * or a route that is taken. May block.
     */
    default List<String> obstacles(DocumentKey key, String content, Consent consent) {
        return List.of();
    }

    /** Saves an edit that the console or a command has made at this load balancer. Blocks; see {@link ConfigStore#save}. */
    default SaveResult save(ConfigStore store, Edit edit, Consent consent) throws StoreException {
        return store.save(edit);
    }

    /** Returns the JSON to save for an edited document, including any fields that the load balancer maintains. */
    default String completed(DocumentKey key, String content) {
        return content;
    }
}
