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
 * <p>A revision that no other one replaces is a head. One head is the current revision, and the others are conflicts. Two histories
 * are joined by taking all revisions of both, so the order in which load balancers receive changes does not matter (a state-based CRDT:
 * Shapiro et al., 'Conflict-free Replicated Data Types', 2011). If both have gone on, {@link DocumentMerge} adds a revision that replaces
 * their two current ones.
 */
final class DocumentHistory {
    /** Replaced revisions that are kept. */
    static final int MAX_REVISIONS = 100;

    /** Content of all replaced revisions that are kept, in characters. Enough for two of the largest documents. */
    static final int MAX_CHARS = 2 * DocumentContent.MAX_CHARS;

    /**
     * Ids that are remembered of replaced revisions that are no longer kept. A load balancer that was away for more changes of one
     * document shows its last revision as a conflict.
     */
    static final int MAX_FORGOTTEN = 1_000;

    /** Conflicts that are shown. Older ones are still in the history. */
    static final int MAX_CONFLICTS = 20;

    private static final Comparator<Revision> CURRENT_FIRST = Comparator.comparing(
                    (Revision head) -> head.provenance().kind() == Provenance.Kind.CONFLICT)
            .thenComparing(Revision.PRECEDENCE.reversed());

    private final DocumentKey key;
    /** The newest first. */
    private final Map<String, Revision> revisions;
    /** Ids of all revisions that others replace, as far as they are known. The oldest first. */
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
     * Makes a history.
     *
     * @param replaced ids of revisions that are no longer kept and have a successor
     * @return empty if no revision can be the current one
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
                // Nothing older follows, even if it is small. So two load balancers with the same revisions keep the
                // same.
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

    /** This history with further revisions, or this one if they are known. */
    DocumentHistory with(Collection<Revision> more, Collection<String> moreReplaced) {
        if (revisions.keySet().containsAll(more.stream().map(Revision::id).toList())
                && replaced.containsAll(moreReplaced)) {
            return this;
        }
        List<Revision> all = new ArrayList<>(revisions.values());
        all.addAll(more);
        Set<String> allReplaced = new LinkedHashSet<>(replaced);
        allReplaced.addAll(moreReplaced);
        // Without a head only if the other side is broken.
        return of(key, all, allReplaced).orElse(this);
    }

    DocumentKey key() {
        return key;
    }

    Document document() {
        return document;
    }

    /** The newest first. */
    List<Revision> revisions() {
        return List.copyOf(revisions.values());
    }

    Set<String> replaced() {
        return replaced;
    }

    Revision current() {
        return document.current();
    }

    /** Empty if it is no longer kept. */
    Optional<Revision> revision(String id) {
        return Optional.ofNullable(revisions.get(id));
    }

    /** The latest time of all revisions, in ms since 1970. */
    long latestMillis() {
        return revisions.values().stream()
                .mapToLong(revision -> revision.time().toEpochMilli())
                .max()
                .orElse(0);
    }

    /**
     * Whether only edits lead from a revision to the current one, and no merge. One history can never say so of two revisions that were
     * made without knowledge of each other. So only one of them can be confirmed by a majority.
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

    /** The current revision and the conflicts. */
    Optional<Revision> head(String id) {
        return revision(id).filter(revision -> !replaced.contains(id));
    }

    /** Whether this revision is or was part of the history. */
    boolean knows(String id) {
        return revisions.containsKey(id) || replaced.contains(id);
    }

    /** Equal if two load balancers have the same revisions. */
    long digest() {
        return digest;
    }
}
