package io.scrimplb.app.platform.upgrade;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.FormerKeys;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.embedded.RevisionCodec;
import io.scrimplb.io.Json;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * Converts the shared configuration.
 *
 * <p>A document is changed by a new revision, because other load balancers still have the old ones. That revision
 * follows from the document alone, so all load balancers make the same one, and it is only a millisecond later than its
 * parent, so it overrules no real edit.
 */
final class DocumentsToFormat2 {
    private static final String TABLE = "shared-configuration/documents.jsonl";
    private static final String FILTERS = "filters";

    private final SortedMap<DocumentKey, Revision> current = new TreeMap<>();
    private final List<String> added = new ArrayList<>();

    private DocumentsToFormat2() {}

    static void convert(StateFiles files) {
        gatherSingleFiles(files);
        var documents = new DocumentsToFormat2();
        files.read(TABLE).orElse("").lines().forEach(documents::read);
        for (Revision revision : List.copyOf(documents.current.values())) {
            documents.renameAddresses(revision);
            if (revision.key().toString().matches("applications/[^@]+@.*")) {
                documents.moveFilters(revision);
            }
        }
        files.addLines(TABLE, documents.added);
    }

    /** A document may have a file of its own, whose first line lists the IDs of the revisions that no longer count. */
    private static void gatherSingleFiles(StateFiles files) {
        List<String> names = files.names("shared-configuration/[^/]+\\.json");
        List<String> revisions = new ArrayList<>();
        for (String name : names) {
            List<String> lines = files.read(name).orElseThrow().lines().toList();
            lines.stream()
                    .skip(1)
                    .filter(line -> StateFiles.object(line)
                            .map(revision -> revision.path("id").textValue())
                            .filter(id -> lines.get(0).contains(id))
                            .isEmpty())
                    .forEach(revisions::add);
        }
        files.addLines(TABLE, revisions);
        names.forEach(files::delete);
    }

    private void read(String line) {
        try {
            Revision revision = RevisionCodec.decode(line);
            current.merge(revision.key(), revision, BinaryOperator.maxBy(Revision.PRECEDENCE));
        } catch (IllegalArgumentException reportedByTheStore) {
            // The line stays in the file.
        }
    }

    private void renameAddresses(Revision revision) {
        String content = revision.content().orElse("{}");
        String renamed = FormerKeys.renamed(revision.key(), content);
        if (!renamed.equals(content)) {
            add(revision.key(), DocumentContent.read(renamed), revision.time(), "renamed 'addresses' to 'address'");
        }
    }

    /** The filters in a document such as {@code applications/blog@example.com} protect the application {@code blog}. */
    private void moveFilters(Revision former) {
        ObjectNode rest = contentOf(former);
        List<JsonNode> moved = elements(rest.path(FILTERS));
        if (moved.isEmpty()) {
            return;
        }
        String name = former.key().name();
        var target = new DocumentKey(former.key().kind(), name.substring(0, name.indexOf('@')));
        ObjectNode content = Optional.ofNullable(current.get(target))
                .map(DocumentsToFormat2::contentOf)
                .orElseGet(Json::object);
        List<JsonNode> present = elements(content.path(FILTERS));
        ArrayNode filters = content.putArray(FILTERS);
        Stream.concat(moved.stream(), present.stream()).distinct().forEach(filters::add);
        add(target, content, former.time(), "added the filters of " + former.key());
        rest.remove(FILTERS);
        add(former.key(), rest, former.time(), "moved the filters to " + target);
    }

    private static List<JsonNode> elements(JsonNode list) {
        return list.isObject() ? List.of(list) : list.valueStream().toList();
    }

    private static ObjectNode contentOf(Revision revision) {
        return DocumentContent.read(revision.content().orElse("{}"));
    }

    /** @param content deletes the document if it is empty */
    private void add(DocumentKey key, ObjectNode content, Instant after, String comment) {
        List<Revision> parents = Stream.ofNullable(current.get(key)).toList();
        Instant time = parents.stream().map(Revision::time).reduce(after, BinaryOperator.maxBy(Instant::compareTo));
        Optional<String> text = content.isEmpty() ? Optional.empty() : Optional.of(content.toString());
        Revision revision = Revision.of(key, parents, text, "upgrade", time.plusMillis(1), comment);
        current.put(key, revision);
        added.add(RevisionCodec.encode(revision));
    }
}
