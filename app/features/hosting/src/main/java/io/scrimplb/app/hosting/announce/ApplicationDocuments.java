package io.scrimplb.app.hosting.announce;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.announce.ApplicationChanges.RefusedException;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.SaveResult;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Placement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Implements {@code scrimp add}, {@code edit} and {@code remove} for the applications in the shared configuration, such
 * as those made in the console. Thread-safe; methods may block for several seconds.
 */
public record ApplicationDocuments(ConfigStore store, ConfigurationRules rules, ApplicationChanges changes) {
    private static final String KIND = "static-backends";

    /** The current revision of an application's document. */
    public record Stored(DocumentKey key, ObjectNode content, String revision) {}

    /** Returns the document that defines the named application, if there is one. */
    public Optional<Stored> find(String name) {
        Configuration current = store.current();
        return Optional.ofNullable(current.contents(KIND).get(name)).map(content -> {
            DocumentKey key = new DocumentKey(KIND, name);
            Revision revision = current.revision(key).orElseThrow();
            return new Stored(key, DocumentContent.read(content), revision.id());
        });
    }

    /**
     * Checks that a document's new content is valid and that its routes are free.
     *
     * @throws IllegalArgumentException if the content is invalid; the message has one line per error
     */
    public void check(Stored before, ObjectNode content) throws RefusedException {
        var unused = changes.ask(Inquiry.Question.ADDING, parse(before.key(), content));
    }

    /** Saves content that has passed {@link #check}, and returns where it is served. Restores the document if it is not served. */
    public Placement apply(Stored before, ObjectNode content, String author) throws RefusedException {
        List<String> newlyGuarded = changes.ask(Inquiry.Question.ADDING, parse(before.key(), content))
                .urls();
        String saved = save(before.key(), Optional.of(content), before.revision(), author);
        try {
            return changes.ask(Inquiry.Question.SERVING, parse(before.key(), content));
        } catch (RefusedException e) {
            save(before.key(), Optional.of(before.content()), saved, author);
            changes.reopenAfterRefusal(newlyGuarded, e);
            throw e;
        }
    }

    /** Deletes a document and reopens its application's routes. Returns one-line notes for the user. */
    public List<String> remove(Stored document, String author) throws RefusedException {
        save(document.key(), Optional.empty(), document.revision(), author);
        return changes.finishRemoval(document.key().name());
    }

    private static Application parse(DocumentKey key, ObjectNode content) {
        SharedConfigReader.Result read = SharedConfigReader.read(Map.of(KIND, Map.of(key.name(), content.toString())));
        if (!read.problems().isEmpty()) {
            throw new IllegalArgumentException(
                    read.problems().stream().map(Problem::toString).collect(Collectors.joining("\n")));
        }
        return read.config().staticBackends().get(0);
    }

    /** Returns the new revision once it is in effect. */
    private String save(DocumentKey key, Optional<ObjectNode> content, String expected, String author)
            throws RefusedException {
        try {
            SaveResult saved =
                    store.save(new Edit(key, content.map(ObjectNode::toString), Optional.of(expected), author, ""));
            if (saved.replication().isUnsaved()) {
                throw new RefusedException(saved.replication().message());
            }
            if (!rules.awaitInForce()) {
                throw new RefusedException(
                        "the change was saved, but is not in effect yet; check 'scrimp status' for the reason");
            }
            return saved.revision().id();
        } catch (StoreException e) {
            throw new RefusedException(String.valueOf(e.getMessage()));
        }
    }
}
