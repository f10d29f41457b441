package io.scrimplb.app.core.store.embedded;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.store.DocumentContent;
import io.scrimplb.app.core.store.Provenance;
import io.scrimplb.app.core.store.Revision;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Merges two histories of a document. Histories diverge when two load balancers edit the document independently, for
 * example during a network partition.
 *
 * <p>The merge is three-way and works key by key, including nested keys. Lists are treated as single values. If both
 * sides changed a key differently, the later value wins and the earlier value is recorded as a conflict.
 *
 * <p>The merge is deterministic, so all load balancers produce the same revision.
 */
final class DocumentMerge {
    private static final JsonNode ABSENT = MissingNode.getInstance();
    private static final BinaryOperator<Revision> LATER = BinaryOperator.maxBy(Revision.PRECEDENCE);

    /** Of the two histories being merged, the one whose current revision is newer. */
    private final Side first;

    private final Side second;

    /** The edits that lost a conflict in this merge. Maps each losing revision to its overridden keys. */
    private final Map<Revision, List<String>> lost = new LinkedHashMap<>();

    private DocumentMerge(DocumentHistory later, DocumentHistory earlier) {
        first = new Side(later, earlier);
        second = new Side(earlier, later);
    }

    /**
     * Merges a peer's history of a document into the local history.
     *
     * @param valid validates a merge of concurrent edits. If the merge is invalid, the newer document wins and the
     *     older document is recorded as a conflict
     * @return the merged history, or {@code own} if {@code other} contains nothing new
     */
    static DocumentHistory of(DocumentHistory own, DocumentHistory other, Predicate<Revision> valid) {
        List<Revision> revisions = new ArrayList<>(other.revisions());
        Set<String> replaced = new LinkedHashSet<>(other.replaced());
        if (!own.knows(other.current().id()) && !other.knows(own.current().id())) {
            boolean ownIsLater = Revision.PRECEDENCE.compare(own.current(), other.current()) > 0;
            DocumentMerge merge = ownIsLater ? new DocumentMerge(own, other) : new DocumentMerge(other, own);
            // Merge only if users have edited both copies of the document; otherwise, just keep one copy. Every merge
            // creates a new revision, so two peers could keep merging each other's results forever.
            if (!merge.second.edited) {
                replaced.add(merge.second.current.id());
            } else if (!merge.first.edited) {
                replaced.add(merge.first.current.id());
            } else {
                revisions.addAll(merge.revisions(valid));
            }
        }
        return own.with(revisions, replaced);
    }

    private List<Revision> revisions(Predicate<Revision> valid) {
        Revision merged = merged(text(value("", json(first.current), json(second.current))));
        if (merged.content().orElse("").length() > DocumentContent.MAX_CHARS || !valid.test(merged)) {
            return List.of(merged(first.current.content()), conflict(second.current, List.of("")));
        }
        List<Revision> all = new ArrayList<>(List.of(merged));
        lost.forEach((writer, keys) -> all.add(conflict(writer, keys)));
        return all;
    }

    private Revision merged(Optional<String> content) {
        Revision later = first.current;
        return Revision.of(
                        later.key(),
                        List.of(later, second.current),
                        content,
                        later.author(),
                        later.time().plusMillis(1),
                        "merged with a concurrent change by " + second.current.author())
                .with(Provenance.MERGE);
    }

    private static Revision conflict(Revision writer, List<String> keys) {
        return Revision.of(
                        writer.key(),
                        List.of(writer),
                        writer.content(),
                        writer.author(),
                        writer.time(),
                        writer.comment())
                .with(new Provenance(
                        Provenance.Kind.CONFLICT, keys.stream().sorted().toList()));
    }

    /** Returns the merged value of a key, given its values in the two histories. */
    private JsonNode value(String key, JsonNode one, JsonNode other) {
        if (one.equals(other)) {
            return one;
        }
        Optional<Revision> oneWriter = first.lastWriter(key);
        Optional<Revision> otherWriter = second.lastWriter(key);
        if (oneWriter.isEmpty() || otherWriter.isEmpty()) {
            return otherWriter.isEmpty() ? one : other;
        }
        if (one.isObject() && other.isObject()) {
            ObjectNode merged = JsonNodeFactory.instance.objectNode();
            for (String name : names(one, other)) {
                put(merged, name, value(child(key, name), one.path(name), other.path(name)));
            }
            return merged;
        }
        boolean oneWins = Revision.PRECEDENCE.compare(oneWriter.get(), otherWriter.get()) > 0;
        Revision loser = oneWins ? otherWriter.get() : oneWriter.get();
        // Both sides changed this key, so one value is discarded. Remember a revision from which the operator can
        // recover it. Prefer the revision that set the value, because all load balancers agree on that one.
        boolean hasValue = json(loser).at(key).equals(oneWins ? other : one);
        lost.computeIfAbsent(hasValue ? loser : (oneWins ? second : first).current, any -> new ArrayList<>())
                .add(key);
        return oneWins ? one : other;
    }

    /**
     * Returns a revision that shows what the current document would look like if the other side had won the conflict.
     * Used for display to operators.
     */
    static Revision onTopOf(Revision current, Revision conflict) {
        if (conflict.provenance().kind() != Provenance.Kind.CONFLICT) {
            return conflict;
        }
        JsonNode content = json(current);
        for (String key : conflict.provenance().keys()) {
            content = with(content, JsonPointer.compile(key), json(conflict));
        }
        return new Revision(
                conflict.id(),
                conflict.key(),
                conflict.number(),
                conflict.parents(),
                text(content),
                conflict.author(),
                conflict.time(),
                conflict.comment(),
                conflict.provenance());
    }

    /**
     * Copies one value from {@code source} to {@code target}, and returns the result. If the target lacks the value's
     * parent object, the whole parent is copied.
     */
    private static JsonNode with(JsonNode target, JsonPointer key, JsonNode source) {
        if (key.matches() || !(target instanceof ObjectNode object)) {
            return source;
        }
        String name = key.getMatchingProperty();
        put(object, name, with(object.path(name), key.tail(), source.path(name)));
        return object;
    }

    /**
     * Returns those {@code keys} that have the same value in the documents {@code before} and {@code after}. The keys
     * are JSON pointers.
     */
    static List<String> unchanged(List<String> keys, Optional<String> before, Optional<String> after) {
        JsonNode one = json(before);
        JsonNode other = json(after);
        return keys.stream().filter(key -> one.at(key).equals(other.at(key))).toList();
    }

    private static void put(ObjectNode object, String name, JsonNode value) {
        if (value.isMissingNode()) {
            object.remove(name);
        } else {
            object.set(name, value);
        }
    }

    private static Set<String> names(JsonNode one, JsonNode other) {
        Set<String> names = new LinkedHashSet<>();
        one.fieldNames().forEachRemaining(names::add);
        other.fieldNames().forEachRemaining(names::add);
        return names;
    }

    private static String child(String key, String name) {
        return key + "/" + name.replace("~", "~0").replace("/", "~1");
    }

    private static JsonNode json(Revision revision) {
        return json(revision.content());
    }

    private static JsonNode json(Optional<String> content) {
        return content.<JsonNode>map(DocumentContent::read).orElse(ABSENT);
    }

    private static Optional<String> text(JsonNode json) {
        return json.isMissingNode() ? Optional.empty() : Optional.of(json.toString());
    }

    /** One side of a merge. Holds the changes that this side's history has and the other side's history lacks. */
    private static final class Side {
        private final Revision current;

        /** The latest revision that has replaced or removed each key. */
        private final NavigableMap<String, Revision> writers = new TreeMap<>();

        private boolean edited;

        Side(DocumentHistory own, DocumentHistory other) {
            current = own.current();
            List<Revision> unknown = own.revisions().stream()
                    .filter(one -> !other.knows(one.id()) && one.provenance().kind() != Provenance.Kind.CONFLICT)
                    .toList();
            for (Revision revision : unknown) {
                Optional<Revision> parent = revision.parents().stream()
                        .findFirst()
                        .flatMap(id -> own.revision(id).or(() -> other.revision(id)));
                boolean isEdit = revision.provenance().kind() == Provenance.Kind.EDIT;
                boolean gap = isEdit
                        ? parent.isEmpty() && !revision.parents().isEmpty()
                        : revision.parents().stream()
                                .anyMatch(id -> own.revision(id).isEmpty() && !other.knows(id));
                if (gap) {
                    bridgeGap(revision, own, other);
                } else if (isEdit) {
                    compare("", parent.map(DocumentMerge::json).orElse(ABSENT), json(revision), revision);
                }
                revision.provenance().keys().forEach(key -> repeat(key, revision));
                edited |= gap || isEdit;
            }
        }

        /**
         * Estimates which keys a revision changed. Used when the revision's parent is no longer available.
         *
         * <p>The latest common revision of the two histories stands in for the parent. Without a common revision, every
         * key counts as changed, because a false conflict is better than a lost change.
         */
        private void bridgeGap(Revision revision, DocumentHistory own, DocumentHistory other) {
            Stream.concat(own.revisions().stream(), other.revisions().stream())
                    .filter(one -> own.knows(one.id()) && other.knows(one.id()))
                    .filter(one -> one.provenance().kind() != Provenance.Kind.CONFLICT)
                    .max(Revision.HISTORY)
                    .ifPresentOrElse(
                            common -> compare("", json(common), json(revision), revision),
                            () -> writers.merge("", revision, LATER));
        }

        private void repeat(String key, Revision revision) {
            JsonNode value = json(revision).at(key);
            if (value.isMissingNode()) {
                writers.merge(key, revision, LATER);
            } else {
                compare(key, ABSENT, value, revision);
            }
        }

        private void compare(String key, JsonNode before, JsonNode after, Revision writer) {
            if (after.isObject() && (before.isObject() || before.isMissingNode())) {
                if (before.isMissingNode() && after.isEmpty()) {
                    // Creating an empty object /a must not conflict with a concurrent write to /a/b. So record the
                    // creation under the dummy key /a/~ instead of /a.
                    writers.merge(key + "/~", writer, LATER);
                }
                names(before, after)
                        .forEach(name -> compare(child(key, name), before.path(name), after.path(name), writer));
            } else if (!before.equals(after)) {
                writers.merge(key, writer, LATER);
            }
        }

        /**
         * Returns the latest revision that affected the value at {@code key}. For {@code /a/b}, writes to {@code /a}
         * and {@code /a/b/c} count too.
         */
        Optional<Revision> lastWriter(String key) {
            // This range selects all keys that start with key + "/", because '0' is the character after '/'.
            List<Revision> all =
                    new ArrayList<>(writers.subMap(key + "/", key + "0").values());
            for (int end = key.length(); end >= 0; end = key.lastIndexOf('/', end - 1)) {
                Optional.ofNullable(writers.get(key.substring(0, end))).ifPresent(all::add);
            }
            return all.stream().max(Revision.PRECEDENCE);
        }
    }
}
