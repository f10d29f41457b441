package io.scrimplb.app.platform.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.FormerKeys;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.StoreStatus;
import io.scrimplb.io.Json;
import io.scrimplb.io.KebabCase;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code /api/v1/config}, which exposes the documents of the shared configuration with their revisions. Thread-safe.
 *
 * <p>The {@code ETag} of a document is its revision id. A change with {@code If-Match} is rejected if the document was
 * modified in the meantime.
 */
public final class ConfigResources {
    private static final String ALL = "/api/v1/config";
    private static final String ONE = ALL + "/{kind}/{name}";
    private static final String REVISION = "revision";

    /** Maximum number of attempts to apply a patch when the document is modified concurrently. */
    private static final int MAX_TRIES = 10;

    /**
     * The names of the load balancers that share the configuration.
     *
     * @param present those currently in the cluster
     * @param away those that are known but not currently in the cluster
     * @param unreachable the absent ones that may still be serving clients, because they are cut off by the network or
     *     are still draining
     */
    public record LoadBalancers(List<String> present, List<String> away, List<String> unreachable) {}

    private record Listing(List<Listed> documents, Store store, LoadBalancers loadBalancers, List<String> problems) {}

    private record Listed(String document, @JsonUnwrapped RevisionJson current) {}

    private record Store(
            String type, @Nullable String way, @Nullable Long serial) {}

    private record HistoryEntry(@JsonUnwrapped RevisionJson metadata, String state) {}

    private record Comparison(
            @JsonUnwrapped RevisionJson metadata,
            String state,
            Optional<ObjectNode> content,
            Optional<String> comparedWith,
            List<JsonDiff> changes) {}

    private final ConfigStore store;
    private final Roster roster;
    private final ConfigChanges changes;
    private final OverrideCleaner overrides;

    public ConfigResources(ConfigStore store, ConfigurationRules rules, Roster roster) {
        this.store = store;
        this.roster = roster;
        this.changes = new ConfigChanges(store, rules);
        this.overrides = new OverrideCleaner(store, rules);
    }

    public List<Resource> resources() {
        return List.of(
                new Resource("GET", ALL, Access.READ, request -> list(request)),
                resource("GET", ONE + "/revisions", Access.READ, this::revisions),
                // Documents can contain secrets, so even reading them requires operator access. Other users can see
                // masked settings at /api/v1/effective-config.
                operate("GET", ONE, this::read),
                operate("GET", ONE + "/revisions/{revision}", this::revision),
                operate("PUT", ONE, this::put),
                operate("PATCH", ONE, this::patch),
                operate("DELETE", ONE, this::delete),
                operate("POST", ONE + "/revert", this::revert),
                KeyReference.resource(),
                new Resource("DELETE", "/api/v1/load-balancers/{name}", Access.OPERATE, this::forget));
    }

    /** Answers a request for one document. */
    @FunctionalInterface
    private interface DocumentHandler {
        Reply answer(AdminRequest request, DocumentKey key) throws StoreException, RequestRefusedException;
    }

    private static Resource operate(String method, String path, DocumentHandler handler) {
        return resource(method, path, Access.OPERATE, handler);
    }

    private static Resource resource(String method, String path, Access access, DocumentHandler handler) {
        return new Resource(method, path, access, request -> answer(request, handler));
    }

    private static Reply answer(AdminRequest request, DocumentHandler handler) throws RequestRefusedException {
        try {
            return handler.answer(request, new DocumentKey(request.variable("kind"), request.variable("name")));
        } catch (NoSuchElementException e) {
            return Reply.text(404, String.valueOf(e.getMessage()));
        } catch (IllegalArgumentException e) {
            return Reply.text(400, String.valueOf(e.getMessage()));
        } catch (StoreException e) {
            return Reply.text(status(e.kind(), request), String.valueOf(e.getMessage()));
        }
    }

    private static int status(StoreException.Kind kind, AdminRequest request) {
        return switch (kind) {
            case CHANGED -> request.ifMatch().isPresent() ? 412 : 409;
            case INVALID -> 422;
            case LIMIT -> 409;

            case CLOSED, UNAVAILABLE -> 503;
            case UNKNOWN -> 504;
        };
    }

    private Reply list(AdminRequest request) {
        Optional<String> kind = request.parameter("kind");
        List<Listed> documents = new ArrayList<>();
        store.current().documents().forEach((key, document) -> {
            if (document.content().isPresent() && kind.map(key.kind()::equals).orElse(true)) {
                documents.add(new Listed(key.toString(), RevisionJson.of(document.current())));
            }
        });
        StoreStatus status = store.status();
        Store kept = status.following()
                .map(following -> new Store("postgresql", KebabCase.of(following.way()), following.serial()))
                .orElse(new Store("embedded", null, null));
        var loadBalancers = new LoadBalancers(roster.present(), roster.away(), roster.unaccounted());
        List<String> problems = status.problems().stream().map(Problem::details).toList();
        return Reply.jsonLine(200, new Listing(documents, kept, loadBalancers, problems));
    }

    private Reply read(AdminRequest request, DocumentKey key) {
        Document document = document(key);
        if (document.content().isEmpty()) {
            throw new NoSuchElementException(missing(key));
        }
        return Reply.json(200, (document.content().get() + "\n").getBytes(StandardCharsets.UTF_8))
                .with("ETag", RevisionJson.tag(document.current()));
    }

    private static String missing(DocumentKey key) {
        return "there is no document " + key + "; GET " + ALL + " lists all documents";
    }

    private Reply revisions(AdminRequest request, DocumentKey key) {
        List<Revision> history = store.history(key);
        if (history.isEmpty()) {
            throw new NoSuchElementException(missing(key));
        }
        Document document = document(key);
        List<HistoryEntry> revisions = history.stream()
                .map(revision -> new HistoryEntry(RevisionJson.of(revision), RevisionJson.state(revision, document)))
                .toList();
        return Reply.jsonLine(200, Map.of("revisions", revisions));
    }

    private Document document(DocumentKey key) {
        Document document = store.current().documents().get(key);
        if (document == null) {
            throw new NoSuchElementException(missing(key));
        }
        return document;
    }

    /**
     * Returns a revision with its content and a diff against its parent, or against the revision given in the {@code
     * compare} parameter.
     */
    private Reply revision(AdminRequest request, DocumentKey key) {
        Revision revision = find(key, request.variable(REVISION));
        Optional<String> other = request.parameter("compare")
                .or(() -> revision.parents().stream().findFirst())
                .filter(id -> request.parameter("compare").isPresent()
                        || known(key, id).isPresent());
        String state = RevisionJson.state(revision, document(key));
        ObjectNode before = other.isPresent() ? RevisionJson.content(find(key, other.get())) : Json.object();
        List<JsonDiff> changes = JsonDiff.between(before, RevisionJson.content(revision));
        Optional<ObjectNode> content = revision.content().map(DocumentContent::read);
        return Reply.jsonLine(200, new Comparison(RevisionJson.of(revision), state, content, other, changes));
    }

    private Optional<Revision> known(DocumentKey key, String id) {
        return store.history(key).stream()
                .filter(revision -> revision.id().equals(id))
                .findFirst();
    }

    private Revision find(DocumentKey key, String id) {
        return known(key, id)
                .orElseThrow(() -> new NoSuchElementException(key + " has no revision " + id + "; GET " + ALL + "/"
                        + key + "/revisions lists the available revisions"));
    }

    private Reply put(AdminRequest request, DocumentKey key) throws StoreException, RequestRefusedException {
        ObjectNode content = request.parameter("format").equals(Optional.of("yaml"))
                ? SharedConfigReader.parseYaml(key.kind(), key.name(), request.text())
                : DocumentContent.read(request.text());
        // A PUT repeats all keys, so only a null says that the operator means to remove one.
        ObjectNode removed = Json.object();
        Consent.KEYS.stream()
                .filter(name -> content.path(name).isNull())
                .forEach(name -> removed.set(name, content.remove(name)));
        ObjectNode before =
                store.current().revision(key).map(RevisionJson::content).orElseGet(Json::object);
        boolean omitsAnother =
                Consent.KEYS.stream().anyMatch(name -> before.has(name) && !content.has(name) && !removed.has(name));
        Consent consent = consent(request, omitsAnother ? Json.object() : removed);
        return changes.save(request, key, Optional.of(content.toString()), changes.expected(request, key), consent);
    }

    private static Consent consent(AdminRequest request, ObjectNode named) {
        return Consent.of(request.parameter(Consent.PARAMETER), named);
    }

    private Reply delete(AdminRequest request, DocumentKey key) throws StoreException {
        if (store.current().content(key).isEmpty()) {
            throw new NoSuchElementException(missing(key));
        }
        Reply reply = changes.save(
                request, key, Optional.empty(), changes.expected(request, key), consent(request, Json.object()));
        if (key.kind().equals(DocumentSchema.STATIC_BACKENDS) && !request.isDryRun()) {
            var unused =
                    overrides.clearAfterRemoval(key.name(), request.caller().author());
        }
        return reply;
    }

    /** Applies a JSON merge patch (RFC 7396), creating the document if it does not exist. */
    private Reply patch(AdminRequest request, DocumentKey key) throws StoreException, RequestRefusedException {
        ObjectNode patch = DocumentContent.read(request.text());
        boolean repeats = changes.expected(request, key).isEmpty();
        for (int tries = 1; ; tries++) {
            Optional<Revision> current = store.current().revision(key);
            ObjectNode before = current.map(RevisionJson::content).orElseGet(Json::object);
            Optional<String> basis = changes.basis(request, key, current);
            ObjectNode after = mergePatch(before, patch);
            try {
                return changes.save(request, key, Optional.of(after.toString()), basis, consent(request, patch));
            } catch (StoreException e) {
                if (e.kind() != StoreException.Kind.CHANGED || !repeats || tries == MAX_TRIES) {
                    throw e;
                }
            }
        }
    }

    /**
     * Returns a copy of {@code target} with a JSON merge patch (RFC 7396). A null value removes a field, and nested objects are merged
     * recursively.
     */
    private static ObjectNode mergePatch(ObjectNode target, ObjectNode patch) {
        ObjectNode merged = target.deepCopy();
        patch.properties().forEach(entry -> {
            JsonNode value = entry.getValue();
            if (value.isNull()) {
                merged.remove(entry.getKey());
            } else if (value instanceof ObjectNode part) {
                ObjectNode before =
                        merged.get(entry.getKey()) instanceof ObjectNode object ? object : merged.objectNode();
                merged.set(entry.getKey(), mergePatch(before, part));
            } else {
                merged.set(entry.getKey(), value);
            }
        });
        return merged;
    }

    /**
     * Restores the requested revision, or by default undoes the last change.
     */
    private Reply revert(AdminRequest request, DocumentKey key) throws StoreException {
        Document document = document(key);
        Optional<String> wanted = request.parameter(REVISION).or(() -> beforeLastChange(key, document.current()));
        Optional<String> content = wanted.isPresent()
                ? find(key, wanted.get()).content().map(text -> FormerKeys.renamed(key, text))
                : Optional.empty();

        Optional<String> basis = changes.basis(request, key, Optional.of(document.current()));
        // Another application may have taken a route since, which somebody who merely undoes has not looked at.
        boolean isUndo = request.parameter(REVISION).isEmpty();
        return changes.saveAsItIs(
                request, key, content, basis, isUndo ? Consent.REMOVED : consent(request, Json.object()), isUndo);
    }

    /**
     * Returns the id of the revision that an undo should restore: the nearest ancestor of {@code current} with
     * different content. Returns empty if the content has not changed since the document was created.
     */
    private Optional<String> beforeLastChange(DocumentKey key, Revision current) {
        Optional<String> parent = current.parents().stream().findFirst();
        return parent.flatMap(id -> known(key, id))
                .filter(before -> before.content().equals(current.content()))
                .map(same -> beforeLastChange(key, same))
                .orElse(parent);
    }

    private Reply forget(AdminRequest request) {
        String name = request.variable("name");
        return roster.forget(name)
                ? Reply.text(200, name + " was removed from the list of load balancers")
                        .withChange(Change.of(Change.Kind.CONFIGURATION, name, "forgotten"))
                : Reply.text(
                        404,
                        "only an absent load balancer can be removed, and none has this name; GET " + ALL
                                + " lists the load balancers");
    }
}
