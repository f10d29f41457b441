package io.scrimplb.app.platform.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.StoreException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Clears {@code remove-filters} and {@code maintenance} from the override of an application that the operator has
 * removed. They would otherwise make the next application of that name public, or keep it offline. The other keys stay,
 * because they may protect. Thread-safe.
 */
public final class OverrideCleaner {
    private static final Logger log = LoggerFactory.getLogger(OverrideCleaner.class);

    private final ConfigStore store;
    private final ConfigurationRules rules;

    public OverrideCleaner(ConfigStore store, ConfigurationRules rules) {
        this.store = store;
        this.rules = rules;
    }

    /** Returns whether removing the last definition of a name would change its override. */
    public boolean hasKeysToClear(String name) {
        String text = store.current().contents(DocumentSchema.APPLICATIONS).get(name);
        return text != null && !keysToClear(DocumentContent.read(text)).isEmpty();
    }

    private static List<String> keysToClear(ObjectNode override) {
        return override.propertyStream()
                .map(Map.Entry::getKey)
                .filter(key -> FilterSchema.REMOVE_FILTERS.matches(key) || DocumentSchema.MAINTENANCE.matches(key))
                .toList();
    }

    /**
     * Clears the keys unless the name still has a definition. May block for several seconds.
     *
     * @param mayEdit false for a backend with a limited credential, which is only told what to do
     * @return a note for the user, or empty if there was nothing to clear
     */
    public Optional<String> clearAfterRemoval(String name, String author, String comment, boolean mayEdit) {
        Configuration current = store.current();
        String text = current.contents(DocumentSchema.APPLICATIONS).get(name);
        ObjectNode override = DocumentContent.read(text == null ? "{}" : text);
        List<String> keys = keysToClear(override);
        if (keys.isEmpty() || rules.isDefined(name)) {
            return Optional.empty();
        }
        var key = new DocumentKey(DocumentSchema.APPLICATIONS, name);
        String cleared = String.join(" and ", keys);
        if (!mayEdit) {
            return failure(key, cleared, "a limited backend cannot change it");
        }
        var edit = new Edit(
                key,
                Optional.of(override.remove(keys).toString()),
                current.revision(key).map(Revision::id),
                author,
                comment);
        try {
            if (store.save(edit).replication().isUnsaved()) {
                return failure(key, cleared, "no load balancer has saved the change");
            }
        } catch (StoreException e) {
            return failure(key, cleared, String.valueOf(e.getMessage()));
        }
        rules.awaitInForce();
        return Optional.of("the document " + key + " no longer has " + cleared);
    }

    private static Optional<String> failure(DocumentKey key, String keys, String reason) {
        String note = "the document " + key + " still has " + keys + " (" + reason + "); before you use the name again,"
                + " run on a load balancer: scrimp remove " + QuotedText.forShell(key.name());
        log.warn("{}", note);
        return Optional.of(note);
    }
}
