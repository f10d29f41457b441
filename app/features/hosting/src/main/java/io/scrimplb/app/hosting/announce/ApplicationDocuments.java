package io.scrimplb.app.hosting.announce;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.announce.ApplicationChanges.Change;
import io.scrimplb.app.hosting.announce.ApplicationChanges.NewGuards;
import io.scrimplb.app.hosting.announce.ApplicationChanges.RefusedException;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.application.DocumentSchema;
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
import java.util.stream.Stream;

/**
 * Implements {@code scrimp add}, {@code edit} and {@code remove} for the applications in the shared configuration, such
 * as those made in the console. Thread-safe; methods may block for several seconds.
 */
public final class ApplicationDocuments {
    private static final String KIND = "static-backends";

    /** The current revision of an application's document. */
    public record Stored(DocumentKey key, ObjectNode content, String revision) {}

    /**
     * Who makes a change, for the history of a document.
     *
     * @param comment the reason for the change; may be empty
     */
    public record Author(String name, String comment) {}

    private final ConfigStore store;
    private final ConfigurationRules rules;
    private final ApplicationChanges changes;

    public ApplicationDocuments(ConfigStore store, ConfigurationRules rules, ApplicationChanges changes) {
        this.store = store;
        this.rules = rules;
        this.changes = changes;
    }

    /** Returns the document that defines the named application, if there is one. */
    public Optional<Stored> find(String name) {
        Configuration current = store.current();
        return Optional.ofNullable(current.contents(KIND).get(name)).map(content -> {
            DocumentKey key = new DocumentKey(KIND, name);
            Revision revision = current.revision(key).orElseThrow();
            return new Stored(key, DocumentContent.read(content), revision.id());
        });
    }

    /** Returns the keys of all documents, of any kind. */
    Stream<DocumentKey> keys() {
        return store.current().documents().keySet().stream();
    }

    /** Returns the present revision of any document. One that does not exist has no keys. */
    Stored read(DocumentKey key) {
        Optional<Revision> revision = store.current().revision(key);
        return new Stored(
                key,
                DocumentContent.read(revision.flatMap(Revision::content).orElse("{}")),
                revision.map(Revision::id).orElse(Edit.NO_DOCUMENT));
    }

    /** Saves the edited content of a document from {@link #read}, whether or not its application is served. */
    void replace(Stored edited, Author author) throws RefusedException {
        Optional<String> refusal = rules.refusal(edited.key(), edited.content().toString(), Consent.NONE);
        if (refusal.isPresent()) {
            throw new RefusedException(refusal.get());
        }
        var unused = save(
                edited.key(),
                Optional.of(completed(edited.key(), edited.content())),
                edited.revision(),
                author,
                Consent.NONE);
    }

    private ObjectNode completed(DocumentKey key, ObjectNode content) {
        return DocumentContent.read(rules.completed(key, content.toString()));
    }

    /** Returns the endpoints of a document's new content, with the protection that the edit ends. */
    private static List<Application> edited(Stored before, ObjectNode content, Consent consent) {
        SettingsLayer former = read(before.key(), before.content()).config().staticBackends().stream()
                .findFirst()
                .map(application -> application.options().settings())
                .orElse(SettingsLayer.NONE);
        return parse(before.key(), content).stream()
                .map(next -> next.withEnding(
                        consent.toEnding(former, next.options().settings(), System.currentTimeMillis())))
                .toList();
    }

    /** Checks that the earlier content of a document is valid, and that its routes are free. */
    void check(String name, ObjectNode content) throws RefusedException {
        var unused = changes.ask(
                Inquiry.Question.ADDING,
                edited(read(new DocumentKey(KIND, name)), content, Consent.REMOVED)
                        .get(0));
    }

    /** Creates or replaces a document that has passed {@link #check}. */
    void put(String name, ObjectNode content, Author author) throws RefusedException {
        Optional<Stored> present = find(name);
        if (present.isPresent()) {
            var unused = applyAsItIs(present.get(), content, author, Consent.REMOVED);
        } else {
            var unused =
                    save(new DocumentKey(KIND, name), Optional.of(content), Edit.NO_DOCUMENT, author, Consent.NONE);
        }
    }

    /** Saves content that has passed {@link #plan}, and returns where it is served. Restores the document if it is not served. */
    public Placement apply(Stored before, ObjectNode content, Author author, Consent consent) throws RefusedException {
        return applyAsItIs(before, completed(before.key(), content), author, consent);
    }

    private Placement applyAsItIs(Stored before, ObjectNode content, Author author, Consent consent)
            throws RefusedException {
        Application edited = edited(before, content, consent).get(0);
        boolean wasOutdated = changes.checkRewriting(List.of(edited)).isPresent();
        List<NewGuards> newlyGuarded = changes.newGuards(edited);
        String saved = save(before.key(), Optional.of(content), before.revision(), author, consent);
        try {
            return changes.ask(Inquiry.Question.SERVING, edited);
        } catch (RefusedException e) {
            if (wasOutdated) {
                throw ApplicationChanges.notUndone(e);
            }
            save(before.key(), Optional.of(before.content()), saved, author, Consent.REMOVED);
            changes.reopenAfterRefusal(newlyGuarded, e);
            throw e;
        }
    }

    /**
     * Returns the file that takes the place of a document whose new target exists only on this machine, or empty if the
     * content can stay in the document. Checks the content in both cases.
     *
     * @param setsTarget whether the user has named the target, which then counts as new even if it has not changed
     * @throws IllegalArgumentException if the content is invalid; the message has one line per error
     */
    public Optional<Change> plan(Stored before, ObjectNode content, boolean setsTarget, Consent consent)
            throws RefusedException {
        // Apart from its container, the file may have no more than a document, which can name no paths of this machine.
        List<Application> endpoints = edited(before, content.deepCopy().without("container"), consent);
        var unused = changes.ask(Inquiry.Question.ADDING, endpoints.get(0));
        boolean isNew = setsTarget
                || !targets(endpoints)
                        .equals(targets(
                                read(before.key(), before.content()).config().staticBackends()));
        if (!content.has("container") && !(isNew && endpoints.stream().anyMatch(this::isLocal))) {
            return Optional.empty();
        }
        String name = before.key().name();
        Optional<ApplicationFile> other = changes.file(name);
        if (other.isPresent()) {
            throw new RefusedException("it is also defined in " + other.get().path()
                    + "; to use only that file, run: scrimp remove " + QuotedText.forShell(name));
        }
        Change move = changes.plan(
                ApplicationFlag.parseChange(name), content.deepCopy().without(DocumentSchema.LOCAL_TO.name()));
        ApplicationChanges.checkTargets(move);
        return Optional.of(move);
    }

    private static List<String> targets(List<Application> endpoints) {
        return endpoints.stream().map(Application::endpointName).toList();
    }

    private boolean isLocal(Application endpoint) {
        String host = endpoint.host();
        return endpoint.hasPort() && (host == null || changes.hosts().isLocal(host));
    }

    /** Replaces a document by the file from {@link #plan}, and returns where it is served. Restores the document if it is not served. */
    public Placement move(Stored before, Change move, Author author) throws RefusedException {
        // Until the document is deleted, the file would only compete with it.
        Application asDocument = move.after()
                .applications()
                .get(0)
                .withOrigin(new Origin(Origin.Kind.DOCUMENT, KIND + "/" + move.name(), 0));
        Optional<String> outdated = changes.checkRewriting(List.of(asDocument));
        if (outdated.isPresent()) {
            throw new RefusedException(outdated.get());
        }
        List<NewGuards> newlyGuarded = changes.newGuards(asDocument);
        // The file comes first, so that a crash cannot lose the application.
        changes.save(move.after(), move.name());
        try {
            save(before.key(), Optional.empty(), before.revision(), author, Consent.NONE);
        } catch (RefusedException e) {
            if (find(move.name()).isPresent()) {
                changes.save(move.before(), move.name());
                changes.reopenAfterRefusal(newlyGuarded, e);
            }
            throw e;
        }
        try {
            return changes.apply(move);
        } catch (RefusedException e) {
            save(before.key(), Optional.of(before.content()), Edit.NO_DOCUMENT, author, Consent.NONE);
            if (changes.file(move.name()).isPresent()) {
                changes.save(move.before(), move.name());
            }
            changes.reopenAfterRefusal(newlyGuarded, e);
            throw new RefusedException(
                    "it could not become an application of this machine. If you are also removing its protection,"
                            + " change the target first. The reason: " + e.getMessage());
        }
    }

    /** Deletes a document and reopens its application's routes. Returns one-line notes for the user. */
    public List<String> remove(Stored document, Author author) throws RefusedException {
        save(document.key(), Optional.empty(), document.revision(), author, Consent.NONE);
        return changes.finishRemoval(document.key().name());
    }

    private static SharedConfigReader.Result read(DocumentKey key, ObjectNode content) {
        return SharedConfigReader.read(Map.of(KIND, Map.of(key.name(), content.toString())));
    }

    private static List<Application> parse(DocumentKey key, ObjectNode content) {
        SharedConfigReader.Result read = read(key, content);
        if (!read.problems().isEmpty()) {
            throw new IllegalArgumentException(
                    read.problems().stream().map(Problem::toString).collect(Collectors.joining("\n")));
        }
        return read.config().staticBackends();
    }

    /** Returns the new revision once it is in effect. */
    String save(DocumentKey key, Optional<ObjectNode> content, String expected, Author author, Consent consent)
            throws RefusedException {
        try {
            SaveResult saved = rules.save(
                    store,
                    new Edit(
                            key,
                            content.map(ObjectNode::toString),
                            Optional.of(expected),
                            author.name(),
                            author.comment()),
                    consent);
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
