package io.scrimplb.app.platform.store.embedded;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.io.Json;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Joins the branches of a document that was edited at two load balancers while they were apart. The joining revision
 * follows from the two branches alone, so both load balancers make the same one.
 */
final class ConcurrentEdits {
    private static final String AUTHOR = "merge";

    /** Newest first. */
    private final List<Revision> known;

    private final Revision inForce;
    private final List<Revision> arrived;
    private final ConfigurationRules rules;

    /**
     * @param before the history that was in force here
     * @param after the history with the revisions that have arrived since
     */
    ConcurrentEdits(DocumentHistory before, DocumentHistory after, ConfigurationRules rules) {
        this.known = Stream.concat(before.revisions().stream(), after.revisions().stream())
                .distinct()
                .sorted(Revision.PRECEDENCE.reversed())
                .toList();
        this.inForce = before.current();
        this.arrived = after.revisions().stream()
                .filter(revision -> !before.revisions().contains(revision))
                .toList();
        this.rules = rules;
    }

    /** Returns the revision that joins the branches, or empty if there are none or the later edit says it all. */
    Optional<Revision> merge() {
        if (arrived.isEmpty()) {
            return Optional.empty();
        }
        List<Revision> heads = List.of(inForce, arrived.get(0));
        Revision earlier = Collections.min(heads, Revision.PRECEDENCE);
        Revision later = Collections.max(heads, Revision.PRECEDENCE);
        return ancestors(later).contains(earlier.id())
                ? Optional.empty()
                : base(earlier, later).flatMap(base -> merge(base, earlier, later));
    }

    private Optional<Revision> merge(ObjectNode base, Revision earlier, Revision later) {
        var contents = new ContentMerge(base, content(earlier), content(later));
        List<Revision> both = List.of(later, earlier);
        boolean hasDeletion = earlier.content().isEmpty() || later.content().isEmpty();
        Revision merged = revision(both, earlier, contents.byKey(), hasDeletion);
        if (!isValid(merged)) {
            // A deletion has taken all access away, so the other edit must not bring the application back.
            merged = revision(both, earlier, hasDeletion ? Json.object() : contents.laterEdit(), hasDeletion);
        }
        if (!isValid(merged)) {
            // If this were based on the earlier edit too, the guards would take the loss of its protection for a
            // decision.
            merged = revision(List.of(later), earlier, contents.laterEditAlone(), false);
        }
        return Optional.of(merged).filter(revision -> !content(revision).equals(content(later)));
    }

    /**
     * Returns a revision that is a millisecond later than its parents, so that it overrules no real edit.
     *
     * @param parents the later edit first
     */
    private static Revision revision(
            List<Revision> parents, Revision earlier, ObjectNode content, boolean hasDeletion) {
        return Revision.of(
                earlier.key(),
                parents,
                hasDeletion && content.isEmpty() ? Optional.empty() : Optional.of(content.toString()),
                AUTHOR,
                parents.get(0).time().plusMillis(1),
                "merged with the concurrent revision " + earlier.id());
    }

    private boolean isValid(Revision revision) {
        return revision.content().orElse("").length() <= DocumentContent.MAX_CHARS
                && rules.problems(Configuration.EMPTY.with(revision)).isEmpty();
    }

    /**
     * Returns the content at which the branches parted. Returns empty if that is not known, because {@code earlier} may
     * then be an ancestor that has left the history.
     */
    private Optional<ObjectNode> base(Revision earlier, Revision later) {
        Set<String> common = ancestors(earlier);
        common.retainAll(ancestors(later));
        if (common.isEmpty() && reachesCreation(earlier) && reachesCreation(later)) {
            return Optional.of(Json.object());
        }
        return known.stream()
                .filter(revision -> common.contains(revision.id()))
                .findFirst()
                .map(ConcurrentEdits::content);
    }

    private boolean reachesCreation(Revision head) {
        Set<String> ids = ancestors(head);
        return known.stream()
                .filter(revision -> ids.contains(revision.id()))
                .anyMatch(revision -> revision.parents().size() == revision.number() - 1);
    }

    /** Returns the IDs of a revision and of its known ancestors. One pass is enough, because parents are older. */
    private Set<String> ancestors(Revision head) {
        Set<String> ids = new HashSet<>(Set.of(head.id()));
        for (Revision revision : known) {
            if (ids.contains(revision.id())) {
                ids.addAll(revision.parents());
            }
        }
        return ids;
    }

    private static ObjectNode content(Revision revision) {
        return revision.content().map(DocumentContent::read).orElseGet(Json::object);
    }
}
