package io.scrimplb.app.hosting.announce;

import io.scrimplb.app.hosting.announce.ApplicationChanges.Change;
import io.scrimplb.app.hosting.announce.ApplicationChanges.RefusedException;
import io.scrimplb.app.hosting.announce.ApplicationDocuments.Author;
import io.scrimplb.app.hosting.announce.ApplicationDocuments.Stored;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.LostProtection;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.io.Json;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Remembers the last change that the console or a command has made to each application at this load balancer, and
 * undoes it. Thread-safe, but the caller must not let two changes overlap.
 *
 * <p>An application is saved in up to three places: a file, a document that defines it, and a document with overriding
 * settings. A change is whatever differs in them after a request, and its undo puts back the former text of each. That
 * is allowed only while they still have the text that the change left.
 */
public final class LastChanges {
    /**
     * The total length of the remembered changes: several of the largest application files, or thousands of usual ones.
     * Beyond that, the oldest are forgotten.
     */
    static final int MAX_CHARS = 1_000_000;

    private static final String FILE = "last-changes.json";

    /**
     * @param before the former text, which is empty if the file did not exist
     * @param after the {@link ApplicationFile#revision} that the change left
     */
    private record FileEdit(String fileName, String before, String after) {}

    /**
     * @param before the former content, or empty if the document did not exist
     * @param after the ID of the revision that the change left
     */
    private record DocumentEdit(Optional<String> before, String after) {}

    /** @param removed whether the change has left the application without a file and a defining document */
    private record Entry(
            String id,
            String application,
            boolean removed,
            Optional<FileEdit> file,
            Optional<DocumentEdit> definition,
            Optional<DocumentEdit> override) {
        Map<DocumentKey, DocumentEdit> documents() {
            Map<DocumentKey, DocumentEdit> edits = new HashMap<>();
            definition.ifPresent(edit -> edits.put(definitionKey(application), edit));
            override.ifPresent(edit -> edits.put(overrideKey(application), edit));
            return edits;
        }

        int chars() {
            return Json.text(this).length();
        }
    }

    /** The revisions of an application's documents at one moment. */
    public record Revisions(String application, Optional<Revision> definition, Optional<Revision> override) {}

    private final ApplicationChanges changes;
    private final ApplicationDocuments documents;
    private final ConfigStore store;
    private final ConfigurationRules rules;
    private final SavedState saved;

    /** The oldest first. */
    private volatile List<Entry> entries;

    /** Reads the changes of earlier runs, and so blocks. */
    public LastChanges(
            ApplicationChanges changes,
            ApplicationDocuments documents,
            ConfigStore store,
            ConfigurationRules rules,
            SavedStates files) {
        this.changes = changes;
        this.documents = documents;
        this.store = store;
        this.rules = rules;
        this.saved = files.file(FILE, "after a restart, the last changes to applications cannot be undone");
        this.entries = saved.readLines(line -> Json.read(line, Entry.class));
    }

    private static DocumentKey definitionKey(String application) {
        return new DocumentKey(DocumentSchema.STATIC_BACKENDS, application);
    }

    private static DocumentKey overrideKey(String application) {
        return new DocumentKey(DocumentSchema.APPLICATIONS, application);
    }

    /** Call this before a change, and pass the result to {@link #remember} afterwards. */
    public Revisions revisionsOf(String application) {
        Map<String, Revision> byKind = new HashMap<>();
        store.current().documents().forEach((key, document) -> {
            if (key.name().equals(application)) {
                byKind.put(key.kind(), document.current());
            }
        });
        return new Revisions(
                application,
                Optional.ofNullable(byKind.get(DocumentSchema.STATIC_BACKENDS)),
                Optional.ofNullable(byKind.get(DocumentSchema.APPLICATIONS)));
    }

    /**
     * Remembers a change in place of the application's previous one.
     *
     * @param file what has happened to the application's file, if anything
     * @return the ID of the change, or empty if there is nothing to go back to
     */
    public Optional<String> remember(Revisions before, Optional<Change> file) {
        String application = before.application();
        Revisions after = revisionsOf(application);
        var entry = new Entry(
                UUID.randomUUID().toString().replace("-", ""),
                application,
                changes.savedFile(application).isEmpty()
                        && documents.find(application).isEmpty(),
                file.map(change -> new FileEdit(
                        String.valueOf(change.before().path().getFileName()),
                        change.before().text(),
                        change.after().revision())),
                editBetween(before.definition(), after.definition()),
                editBetween(before.override(), after.override()));
        // The text of an invalid file may be anything, even a secret of somebody else.
        boolean wasInvalid =
                file.filter(change -> !change.before().errors().isEmpty()).isPresent();
        if (wasInvalid || (file.isEmpty() && entry.definition().isEmpty())) {
            return Optional.empty();
        }
        List<Entry> kept = new ArrayList<>(entries);
        kept.removeIf(earlier -> earlier.application().equals(application));
        kept.add(entry);
        for (int chars = kept.stream().mapToInt(Entry::chars).sum(); chars > MAX_CHARS; ) {
            chars -= kept.remove(0).chars();
        }
        entries = List.copyOf(kept);
        var unused = saved.save(() -> kept.stream().map(Json::text).collect(Collectors.joining("\n")));
        return Optional.of(entry.id());
    }

    private static Optional<DocumentEdit> editBetween(Optional<Revision> before, Optional<Revision> after) {
        return after.filter(revision -> !before.equals(after))
                .map(revision -> new DocumentEdit(before.flatMap(Revision::content), revision.id()));
    }

    /**
     * Returns the ID of the change to which an event's revision belongs, if that change may still be undone. Reads no
     * file, so {@link #undo} may refuse it all the same.
     */
    public Optional<String> changeOf(String revision) {
        return entries.stream()
                .filter(entry -> Stream.concat(
                                Stream.of(entry.id()),
                                entry.documents().values().stream().map(DocumentEdit::after))
                        .anyMatch(revision::equals))
                .filter(this::hasCurrentDocuments)
                .map(Entry::id)
                .findFirst();
    }

    private boolean hasCurrentDocuments(Entry entry) {
        return entry.documents().entrySet().stream()
                .allMatch(edit -> store.current()
                        .revision(edit.getKey())
                        .map(Revision::id)
                        .equals(Optional.of(edit.getValue().after())));
    }

    /** Returns the name of the application that a change concerns. */
    public String applicationOf(String id) throws RefusedException {
        return find(id).application();
    }

    private Entry find(String id) throws RefusedException {
        return entries.stream()
                .filter(entry -> entry.id().equals(id) && hasCurrentDocuments(entry))
                .findFirst()
                .orElseThrow(() -> new RefusedException(
                        "this is no longer the last change to the application, so it cannot be undone"));
    }

    /** Checks that a change can be undone, and returns the protection that the undo would remove. */
    public List<LostProtection> check(String id) throws RefusedException {
        Entry entry = find(id);
        Optional<Change> file = checkedFileChange(entry);
        Map<DocumentKey, Optional<String>> contents = new HashMap<>();
        entry.documents().forEach((key, edit) -> contents.put(key, edit.before()));
        List<Application> none = List.of();
        return rules.lostProtection(
                contents,
                file.map(change -> change.before().applications()).orElse(none),
                file.map(change -> change.after().applications()).orElse(none));
    }

    /** Checks everything that the undo would write, and returns the part that concerns the file. */
    private Optional<Change> checkedFileChange(Entry entry) throws RefusedException {
        String name = entry.application();
        if (entry.removed() && rules.isDefined(name)) {
            throw new RefusedException("the application is defined elsewhere now, so its removal cannot be undone; to"
                    + " bring it back from another machine, edit it in the console and choose this machine");
        }
        Optional<String> document = entry.definition().flatMap(DocumentEdit::before);
        if (document.isPresent()) {
            documents.check(name, DocumentContent.read(document.get()));
        }
        FileEdit edit = entry.file().orElse(null);
        if (edit == null) {
            return Optional.empty();
        }
        ApplicationFile present = changes.fileNamed(edit.fileName());
        if (!present.revision().equals(edit.after()) || !present.errors().isEmpty()) {
            throw new RefusedException(present.path() + " has been edited since, so the change cannot be undone");
        }
        Change change = changes.planReturn(name, present, edit.before());
        if (entry.definition().isEmpty()) {
            changes.check(change);
        }
        return Optional.of(change);
    }

    /**
     * Undoes a change, and waits until the load balancers serve the result.
     *
     * @return one-line notes for the user
     */
    public List<String> undo(String id, Author author) throws RefusedException {
        Entry entry = find(id);
        String name = entry.application();
        Optional<Change> file = checkedFileChange(entry);
        Optional<String> document = entry.definition().flatMap(DocumentEdit::before);
        boolean definesFile =
                file.filter(change -> !change.after().endpoints(name).isEmpty()).isPresent();
        // The settings come first, so that the application is never served without them. A removal clears them itself.
        if (entry.override().isPresent() && (document.isPresent() || definesFile)) {
            DocumentEdit edit = entry.override().get();
            var unused = documents.save(
                    overrideKey(name), edit.before().map(DocumentContent::read), edit.after(), author, Consent.REMOVED);
        }
        Optional<Stored> replaced = entry.definition().flatMap(edit -> documents.find(name));
        if (document.isPresent()) {
            documents.put(name, DocumentContent.read(document.get()), author);
            if (file.isPresent()) {
                changes.save(file.get().after(), name);
            }
            return List.of();
        }
        if (replaced.isEmpty()) {
            return changes.applyReturn(file.orElseThrow());
        }
        return file.isPresent()
                ? documents.move(replaced.get(), file.get(), author).notes()
                : documents.remove(replaced.get(), author);
    }
}
