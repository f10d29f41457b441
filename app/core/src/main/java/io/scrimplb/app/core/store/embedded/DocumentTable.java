package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.core.store.Configuration;
import io.scrimplb.app.core.store.ConfigurationRules;
import io.scrimplb.app.core.store.Document;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Edit;
import io.scrimplb.app.core.store.Provenance;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.app.core.store.StoreException;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds this load balancer's documents in memory and on disk, and enforces the rules for changing them. {@link
 * #current} and {@link #history} are thread-safe; all other methods are confined to the store's thread.
 */
final class DocumentTable {
    /** Maximum number of documents, excluding deleted documents. */
    static final int MAX_DOCUMENTS = 1_000;

    /** Number of most recently deleted documents whose history is kept. */
    static final int MAX_DELETED = 1_000;

    /** Maximum number of problems to list when rejecting an edit. The list must fit in one cluster message. */
    static final int MAX_PROBLEMS = 20;

    private static final String ENDING = ".json";
    private static final Logger LOG = LoggerFactory.getLogger(DocumentTable.class);

    private final StoreFiles files;
    private final ConfigurationRules rules;
    private final NavigableMap<DocumentKey, DocumentHistory> histories = new ConcurrentSkipListMap<>();

    /** Documents whose latest state is not on disk, with the reason. */
    private final Map<DocumentKey, String> unwritten = new HashMap<>();

    private volatile Configuration current = Configuration.EMPTY;

    private boolean stale;

    DocumentTable(StoreFiles files, ConfigurationRules rules) {
        this.files = files;
        this.rules = rules;
    }

    /** Reads all documents from disk. */
    void load() throws IOException {
        for (String file : files.names()) {
            key(file).ifPresent(key -> load(file, key));
        }
        publish();
    }

    private void load(String file, DocumentKey key) {
        RevisionCodec.Read read;
        try {
            read = RevisionCodec.read(key, files.read(file).orElse(""));
        } catch (IOException e) {
            LOG.error("the file of {} cannot be read: {}", key, IoErrorText.text(e));
            return;
        }
        read.history().ifPresent(history -> histories.put(key, history));
        if (read.damaged() > 0 || read.history().isEmpty()) {
            LOG.error(
                    "the document {} is damaged on disk: {}. If another load balancer has an intact copy, the"
                            + " document will be restored from there. The damaged file is {}",
                    key,
                    read.history().isEmpty() ? "no revision can be read" : "its newest intact revision is used",
                    setAside(file));
            read.history().ifPresent(this::write);
        }
    }

    private String setAside(String file) {
        try {
            return "kept as " + files.setAside(file);
        } catch (IOException e) {
            return "overwritten by the next change, since it cannot be renamed: " + IoErrorText.text(e);
        }
    }

    Configuration current() {
        return current;
    }

    Optional<DocumentHistory> history(DocumentKey key) {
        return Optional.ofNullable(histories.get(key));
    }

    Collection<DocumentHistory> all() {
        return histories.values();
    }

    /**
     * Creates the revision for an edit without committing it.
     *
     * <p>Saving unchanged content also creates a revision, in order to override earlier edits that have not reached us
     * yet.
     *
     * @return the new revision. If unchanged content is saved repeatedly while all load balancers are connected, the
     *     current revision is reused
     */
    Revision prepare(Edit edit, Roster roster) throws StoreException {
        Optional<DocumentHistory> history = history(edit.key());
        Optional<Revision> known = history.map(DocumentHistory::current);
        Optional<String> before = known.flatMap(Revision::content);
        Optional<String> content = edit.checkedContent(known);
        if (edit.decides().isEmpty() && known.isEmpty() && content.isEmpty()) {
            throw new StoreException(StoreException.Kind.CHANGED, "there is no document " + edit.key());
        }
        List<Revision> parents = new ArrayList<>();
        known.ifPresent(parents::add);
        for (String decided : new TreeSet<>(edit.decides())) {
            parents.add(history.flatMap(all -> all.head(decided))
                    .filter(head -> !known.equals(Optional.of(head)))
                    .orElseThrow(() -> new StoreException(
                            StoreException.Kind.CHANGED,
                            edit.key() + " has no conflict " + decided + "; it may already have been resolved")));
        }
        List<String> named = edit.patched().isEmpty() && edit.decides().isEmpty() ? List.of("") : edit.patched();
        var provenance = new Provenance(Provenance.Kind.EDIT, DocumentMerge.unchanged(named, before, content));
        boolean repeatsAgain = edit.decides().isEmpty()
                && edit.expected().isEmpty()
                && content.equals(before)
                && known.map(Revision::provenance).equals(Optional.of(provenance));
        if (repeatsAgain && roster.away().isEmpty()) {
            return known.orElseThrow();
        }
        long now = roster.stampAfter(history.map(DocumentHistory::latestMillis).orElse(0L));
        return Revision.of(edit.key(), parents, content, edit.author(), Instant.ofEpochMilli(now), edit.comment())
                .with(provenance);
    }

    /**
     * Validates a revision and writes it durably. Does nothing if the revision is already known.
     *
     * @throws StoreException if the revision does not follow the current state, is invalid, or cannot be written;
     *     nothing is changed in that case
     */
    void commit(Revision revision) throws StoreException {
        if (knows(revision)) {
            return;
        }
        Optional<DocumentHistory> before = history(revision.key());
        if (!follows(revision)) {
            throw before.map(history -> StoreException.changed(history.current()))
                    .orElseGet(() -> new StoreException(
                            StoreException.Kind.CHANGED,
                            "this load balancer has not received " + revision.key() + " yet"));
        }
        refresh();
        checkLimits(revision);
        checkRules(revision);
        DocumentHistory after = extended(revision);
        try {
            files.write(file(revision.key()), RevisionCodec.write(after));
        } catch (IOException e) {
            throw new StoreException(
                    StoreException.Kind.DISK,
                    "the change was not saved, because " + files.place() + " cannot be written: "
                            + IoErrorText.text(e));
        }
        unwritten.remove(revision.key());
        histories.put(revision.key(), after);
        publish();
    }

    private DocumentHistory extended(Revision revision) {
        return history(revision.key())
                .map(history -> history.with(List.of(revision), List.of()))
                .or(() -> DocumentHistory.of(revision.key(), List.of(revision), List.of()))
                .orElseThrow();
    }

    /**
     * Adds a revision that another load balancer has already committed. The caller must first check with {@link
     * #follows} that no merge is needed. The revision becomes visible through {@code current()} only after the next
     * refresh.
     */
    void append(Revision revision) {
        use(extended(revision));
    }

    /**
     * Returns why a revision was not saved as submitted: a disk error, or a merge with a concurrent change. Returns
     * empty on success.
     */
    Optional<String> objection(Revision revision) {
        boolean uncontested = history(revision.key())
                .filter(history -> history.isUncontested(revision.id()))
                .isPresent();
        return writeProblem(revision.key())
                .map(why -> "cannot write it: " + why)
                .or(() -> uncontested ? Optional.empty() : Optional.of("has merged it with a concurrent change"));
    }

    boolean knows(Revision revision) {
        return history(revision.key())
                .map(history -> history.knows(revision.id()))
                .orElse(false);
    }

    /**
     * Returns whether {@code revision} builds directly on our latest revision and needs no merge, like a fast-forward
     * in Git.
     */
    boolean follows(Revision revision) {
        List<String> parents = revision.parents();
        return history(revision.key())
                .map(history -> parents.contains(history.current().id())
                        && parents.stream().allMatch(id -> history.head(id).isPresent()))
                .orElse(parents.isEmpty());
    }

    private void checkLimits(Revision revision) throws StoreException {
        if (revision.content().isPresent() && current.content(revision.key()).isEmpty()) {
            long documents = current.documents().values().stream()
                    .filter(document -> document.content().isPresent())
                    .count();
            if (documents >= MAX_DOCUMENTS) {
                throw new StoreException(
                        StoreException.Kind.LIMIT,
                        "the limit of " + documents + " documents has been reached; delete some first");
            }
        }
    }

    private void checkRules(Revision revision) throws StoreException {
        List<String> problems;
        try {
            problems = rules.newProblems(current, current.with(revision));
        } catch (RuntimeException e) {
            LOG.error("{} cannot be checked; please report this", revision.key(), e);
            throw new StoreException(
                    StoreException.Kind.INVALID,
                    revision.key() + " cannot be checked, because of an internal error; please report this: " + e);
        }
        if (!problems.isEmpty()) {
            List<String> lines = new ArrayList<>(problems.subList(0, Math.min(MAX_PROBLEMS, problems.size())));
            if (problems.size() > MAX_PROBLEMS) {
                lines.add("and " + (problems.size() - MAX_PROBLEMS) + " more problems");
            }
            throw new StoreException(StoreException.Kind.INVALID, String.join("\n", lines));
        }
    }

    /**
     * Merges a peer's history of a document into ours. The merged history is kept in memory even if writing it to disk
     * fails.
     *
     * <p>Call {@link #refresh} afterwards to update {@link #current}. That is a separate step so that one refresh can
     * cover many merges.
     *
     * @return whether the peer's history contained anything new
     */
    boolean merge(DocumentHistory other) {
        DocumentHistory before = histories.get(other.key());
        DocumentHistory after =
                before == null ? other : DocumentMerge.of(before, other, merged -> isValid(merged, before, other));
        if (after != before) {
            use(after);
        }
        return after != before;
    }

    /**
     * Returns false if the merged revision has a validation problem that neither of its two inputs had. This happens
     * when two changes are each valid but contradict each other.
     */
    private boolean isValid(Revision merged, DocumentHistory one, DocumentHistory other) {
        List<String> problems = new ArrayList<>(rules.problems(Configuration.EMPTY.with(merged)));
        if (!problems.isEmpty()) {
            problems.removeAll(rules.problems(Configuration.EMPTY.with(one.current())));
            problems.removeAll(rules.problems(Configuration.EMPTY.with(other.current())));
        }
        return problems.isEmpty();
    }

    private void use(DocumentHistory history) {
        histories.put(history.key(), history);
        write(history);
        stale = true;
    }

    private void write(DocumentHistory history) {
        try {
            files.write(file(history.key()), RevisionCodec.write(history));
            unwritten.remove(history.key());
        } catch (IOException e) {
            String why = IoErrorText.text(e);
            if (!why.equals(unwritten.put(history.key(), why))) {
                LOG.error(
                        "the document {} is in effect, but cannot be written to {}: {}",
                        history.key(),
                        files.place(),
                        why);
            }
        }
    }

    /** Retries the writes that have failed. */
    void writeAgain() {
        for (DocumentKey key : List.copyOf(unwritten.keySet())) {
            history(key).ifPresent(this::write);
        }
    }

    /** Returns the error if the latest state of the document could not be written to disk. */
    Optional<String> writeProblem(DocumentKey key) {
        return Optional.ofNullable(unwritten.get(key));
    }

    Optional<Problem> writeProblem() {
        return unwritten.values().stream()
                .findFirst()
                .map(why -> CoreProblem.SHARED_CONFIGURATION_NOT_SAVED.of(unwritten.size(), files.place(), why));
    }

    private void forget(DocumentKey key) {
        histories.remove(key);
        unwritten.remove(key);
        try {
            files.delete(file(key));
        } catch (IOException e) {
            LOG.warn("the file of {} cannot be deleted: {}", key, IoErrorText.text(e));
        }
    }

    /** Rebuilds the current configuration if a merge has changed any document. */
    void refresh() {
        if (stale) {
            publish();
        }
    }

    private void publish() {
        stale = false;
        forgetDeleted();
        SortedMap<DocumentKey, Document> documents = new TreeMap<>();
        histories.forEach((key, history) -> documents.put(key, history.document()));
        current = new Configuration(documents);
    }

    private void forgetDeleted() {
        if (histories.size() <= MAX_DELETED) {
            return;
        }
        histories.values().stream()
                .map(DocumentHistory::document)
                .filter(document ->
                        document.content().isEmpty() && document.conflicts().isEmpty())
                .map(Document::current)
                .sorted(Comparator.comparing(Revision::time)
                        .thenComparing(Revision::id)
                        .reversed())
                .skip(MAX_DELETED)
                .toList()
                .forEach(deleted -> forget(deleted.key()));
    }

    private static String file(DocumentKey key) {
        return key.kind() + "." + key.name() + ENDING;
    }

    /** Returns the document key for a file name, or empty if the file is not a document. */
    private static Optional<DocumentKey> key(String file) {
        String key = file.substring(0, file.length() - ENDING.length()).replaceFirst("\\.", "/");
        try {
            return Optional.of(DocumentKey.parse(key));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
