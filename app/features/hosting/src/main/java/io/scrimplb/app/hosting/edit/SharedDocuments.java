package io.scrimplb.app.hosting.edit;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.platform.api.OverrideCleaner;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.SaveResult;
import io.scrimplb.app.platform.store.StoreException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The shared configuration, as a load balancer edits it. A backend has none. */
public record SharedDocuments(ConfigStore store, ConfigurationRules rules) {

    /** Prepares an edit of the document that {@code seen} has, and adds the fields that the load balancer maintains. */
    public DocumentEdit plan(Configuration seen, DocumentKey key, ObjectNode content, Consent consent) {
        return DocumentEdit.of(seen, key, Optional.of(rules.completed(key, content.toString())), consent);
    }

    /** Makes the checks of the store for all documents together. */
    void validate(List<DocumentEdit> edits) throws StoreException {
        Configuration present = store.current();
        SortedMap<DocumentKey, Document> candidate = new TreeMap<>(present.documents());
        for (DocumentEdit edit : edits) {
            Optional<Revision> parent = present.revision(edit.key());
            Optional<String> content = edit.toEdit("", "").checkedContent(parent);
            candidate.put(
                    edit.key(),
                    new Document(Revision.of(edit.key(), parent.stream().toList(), content, "", Instant.EPOCH, "")));
        }
        List<String> problems = edits.isEmpty() ? List.of() : rules.newProblems(present, new Configuration(candidate));
        if (!problems.isEmpty()) {
            throw new StoreException(StoreException.Kind.INVALID, String.join("\n", problems));
        }
    }

    /**
     * Saves documents in their order, and returns the last result once they are all in effect.
     *
     * @param isRemoval whether to return even if updates of the routes fail, which stops serving a removed application too
     */
    SaveResult write(List<DocumentEdit> edits, Author author, boolean isRemoval) throws StoreException {
        List<SaveResult> results = new ArrayList<>();
        for (DocumentEdit edit : edits) {
            results.add(rules.save(store, edit.toEdit(author.name(), author.comment()), edit.consent()));
        }
        SaveResult saved = results.stream()
                .filter(result -> result.replication().isUnsaved())
                .findFirst()
                .orElse(results.get(results.size() - 1));
        if (!rules.awaitInForce() && !(isRemoval && rules.failure().isPresent())) {
            throw new StoreException(
                    StoreException.Kind.UNKNOWN,
                    "the change was saved, but is not in effect yet; check 'scrimp status' for the reason");
        }
        if (saved.replication().isUnsaved()) {
            throw new StoreException(
                    StoreException.Kind.UNSAVED,
                    "the change is in effect, but a restart may undo it ("
                            + saved.replication().message() + ")");
        }
        return saved;
    }

    /** Clears the override of a removed application, and adds to the notes. Returns what that has changed. */
    Optional<DocumentEdit> clearOverride(String name, Author author, List<String> notes) {
        Configuration before = store.current();
        Optional<String> note = cleaner().clearAfterRemoval(name, author.name(), author.comment(), true);
        note.ifPresent(notes::add);
        return note.map(any -> new DocumentKey(DocumentSchema.APPLICATIONS, name))
                .map(key -> DocumentEdit.of(before, key, store.current().content(key), Consent.NONE))
                .filter(edit -> !edit.textBefore().equals(edit.textAfter()));
    }

    OverrideCleaner cleaner() {
        return new OverrideCleaner(store, rules);
    }
}
