package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.peers.TableDefinition;
import io.scrimplb.app.core.store.Document;
import io.scrimplb.app.core.store.DocumentContent;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Provenance;
import io.scrimplb.app.core.store.Revision;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The revisions of one document. Immutable.
 *
 * <p>A revision without a successor is called a head. Concurrent edits can produce several heads. One of them is then
 * chosen as the current revision, and the others are reported as conflicts.
 *
 * <p>Two copies of a history are combined by taking the union of their revisions, so changes may arrive in any order.
 * If the copies have diverged, {@link DocumentMerge} also adds a merge revision. This design is a state-based CRDT
 * (Shapiro et al., 'Conflict-free Replicated Data Types', 2011).
 */
final class DocumentHistory {
    /** Maximum number of past revisions kept per document. */
    static final int MAX_REVISIONS = 100;

    /**
     * Maximum total length of the past revisions kept per document. It is enough for two revisions of the largest
     * allowed size.
     */
    static final int MAX_CHARS = 2 * DocumentContent.MAX_CHARS;

    /**
     * How many IDs of discarded revisions to remember. A load balancer that rejoins the cluster may resend an old
     * revision. Remembering the ID keeps that revision from being mistaken for a conflict.
     */
    static final int MAX_FORGOTTEN = 1_000;

    /**
     * Maximum number of a document's conflicting revisions that are shown to users. If there are more, the oldest are
     * hidden but not deleted.
     */
    static final int MAX_CONFLICTS = 20;

    private static final Comparator<Revision> CURRENT_FIRST = Comparator.comparing(
                    (Revision head) -> head.provenance().kind() == Provenance.Kind.CONFLICT)
            .thenComparing(Revision.PRECEDENCE.reversed());

    private final DocumentKey key;
    /** The retained revisions by id, newest first. */
    private final Map<String, Revision> revisions;
    /** The ids of all revisions that a later revision has replaced, oldest first. */
    private final Set<String> replaced;

    private final Document document;
    private final long digest;

    private DocumentHistory(DocumentKey key, Map<String, Revision> all, Set<String> replaced, List<Revision> heads) {
        this.key = key;
        Revision current = heads.get(0);
        this.document = new Document(
                current,
                heads.stream()
                        .skip(1)
                        .map(conflict -> DocumentMerge.onTopOf(current, conflict))
                        .toList());
        this.revisions = kept(all, replaced);
        this.replaced = bounded(replaced, revisions.keySet());
        this.digest = digest(heads, revisions.keySet());
    }

    /**
     * Creates a history from the given revisions.
     *
     * @param replaced the ids of revisions known to have a successor. These revisions may be missing from {@code all}
     * @return the history, or empty if every revision has been replaced
     */
    static Optional<DocumentHistory> of(DocumentKey key, Collection<Revision> all, Collection<String> replaced) {
        Map<String, Revision> byId = new LinkedHashMap<>();
        Set<String> parents = new LinkedHashSet<>(replaced);
        for (Revision revision : all) {
            byId.putIfAbsent(revision.id(), revision);
            parents.addAll(revision.parents());
        }
        List<Revision> heads = byId.values().stream()
                .filter(revision -> !parents.contains(revision.id()))
                .sorted(CURRENT_FIRST)
                .toList();
        if (heads.isEmpty()) {
            return Optional.empty();
        }
        int shown = Math.min(heads.size(), 1 + MAX_CONFLICTS);
        heads.subList(shown, heads.size()).forEach(head -> parents.add(head.id()));
        return Optional.of(new DocumentHistory(key, byId, parents, heads.subList(0, shown)));
    }

    private static Map<String, Revision> kept(Map<String, Revision> all, Set<String> replaced) {
        Map<String, Revision> kept = new LinkedHashMap<>();
        int count = 0;
        int chars = 0;
        boolean full = false;
        for (Revision revision :
                all.values().stream().sorted(Revision.HISTORY.reversed()).toList()) {
            if (replaced.contains(revision.id())) {
                count++;
                chars += revision.content().map(String::length).orElse(0);
                // Keep only the newest past revisions that fit the limits. Leave no gaps, so that all load balancers
                // keep the same history.
                full |= count > MAX_REVISIONS || chars > MAX_CHARS;
                if (full) {
                    continue;
                }
            }
            kept.put(revision.id(), revision);
        }
        return kept;
    }

    private static Set<String> bounded(Set<String> replaced, Set<String> kept) {
        int forgotten = (int) replaced.stream().filter(id -> !kept.contains(id)).count();
        Set<String> bounded = new LinkedHashSet<>();
        for (String id : replaced) {
            if (kept.contains(id) || forgotten-- <= MAX_FORGOTTEN) {
                bounded.add(id);
            }
        }
        return bounded;
    }

    private static long digest(List<Revision> heads, Set<String> kept) {
        StringBuilder all = new StringBuilder();
        heads.forEach(head -> all.append(head.id()).append(' '));
        new TreeSet<>(kept).forEach(id -> all.append(id).append(' '));
        return TableDefinition.hash(all.toString());
    }

    /** Returns a history with the given revisions added, or this instance if all are already known. */
    DocumentHistory with(Collection<Revision> more, Collection<String> moreReplaced) {
        if (revisions.keySet().containsAll(more.stream().map(Revision::id).toList())
                && replaced.containsAll(moreReplaced)) {
            return this;
        }
        List<Revision> all = new ArrayList<>(revisions.values());
        all.addAll(more);
        Set<String> allReplaced = new LinkedHashSet<>(replaced);
        allReplaced.addAll(moreReplaced);
        // Corrupt data from a peer could leave the history without a current revision. In that case, ignore the data.
        return of(key, all, allReplaced).orElse(this);
    }

    DocumentKey key() {
        return key;
    }

    Document document() {
        return document;
    }

    /** Returns the retained revisions, newest first. */
    List<Revision> revisions() {
        return List.copyOf(revisions.values());
    }

    Set<String> replaced() {
        return replaced;
    }

    Revision current() {
        return document.current();
    }

    /** Returns the revision with the given id, or empty if it is not retained. */
    Optional<Revision> revision(String id) {
        return Optional.ofNullable(revisions.get(id));
    }

    /** Returns the latest timestamp of any revision, in epoch milliseconds. */
    long latestMillis() {
        return revisions.values().stream()
                .mapToLong(revision -> revision.time().toEpochMilli())
                .max()
                .orElse(0);
    }

    /**
     * Returns whether revision {@code id} is the current revision, or leads to it through ordinary edits.
     *
     * <p>A load balancer checks this before confirming a save. If two users save conflicting edits at once, only one
     * edit can thus be confirmed by a majority.
     */
    boolean isUncontested(String id) {
        Optional<Revision> step = Optional.of(current());
        while (step.isPresent() && !step.get().id().equals(id)) {
            step = step.filter(revision -> revision.provenance().kind() == Provenance.Kind.EDIT)
                    .flatMap(revision -> revision.parents().stream().findFirst())
                    .flatMap(this::revision);
        }
        return step.isPresent();
    }

    /**
     * Looks up the current revision or an unresolved conflicting revision by id. Returns empty for a superseded
     * revision.
     */
    Optional<Revision> head(String id) {
        return revision(id).filter(revision -> !replaced.contains(id));
    }

    /** Returns whether the revision is or was part of this history. */
    boolean knows(String id) {
        return revisions.containsKey(id) || replaced.contains(id);
    }

    /** Returns a digest that is equal for histories with the same revisions. */
    long digest() {
        return digest;
    }
}
