package io.scrimplb.app.platform.store;

import io.scrimplb.app.model.application.Consent;
import java.util.ArrayList;
import java.util.List;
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

    /** Returns why the routes cannot be updated at present, and what the operator can do. */
    default Optional<String> failure() {
        return Optional.empty();
    }

    /** Returns whether any source defines an application once the current configuration is in effect. May block. */
    default boolean isDefined(String application) {
        return true;
    }

    /**
     * Tells what would follow from an edit of documents and of this machine's application files. Blocks.
     *
     * @param plans whether to plan the routes. If not, the result has only a refusal and the mark of being outdated
     * @throws StoreException if no plan can be made, and the edit does more than remove definitions or keep people out
     */
    default Verdict tryOut(List<DocumentEdit> documents, EditedDefinitions files, boolean plans) throws StoreException {
        return Verdict.HARMLESS;
    }

    /** Returns whether one content of a document of settings lets in somebody whom another keeps out, if nothing else changes. */
    default boolean admitsMore(DocumentKey key, Optional<String> content, Optional<String> other) {
        return false;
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
