package io.scrimplb.app.hosting.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.edit.Author;
import io.scrimplb.app.hosting.edit.ChangeSet;
import io.scrimplb.app.hosting.edit.ChangeSet.Scrutiny;
import io.scrimplb.app.hosting.edit.Editor;
import io.scrimplb.app.hosting.edit.RefusedException;
import io.scrimplb.app.hosting.edit.SharedDocuments;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.api.JsonDiff;
import io.scrimplb.app.platform.api.KeyReference;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.api.RevisionJson;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.DocumentPast;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.LostProtection;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.SaveResult;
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

    private record Preview(String message, List<JsonDiff> changes, List<LostProtection> lostProtection) {}

    private record HistoryEntry(@JsonUnwrapped RevisionJson metadata, String state) {}

    private record Comparison(
            @JsonUnwrapped RevisionJson metadata,
            String state,
            Optional<ObjectNode> content,
            Optional<String> comparedWith,
            List<JsonDiff> changes) {}

    private final ConfigStore store;
    private final Roster roster;
    private final SharedDocuments shared;
    private final Editor editor;

    public ConfigResources(SharedDocuments shared, Editor editor, Roster roster) {
        this.store = shared.store();
        this.roster = roster;
        this.shared = shared;
        this.editor = editor;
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
            boolean isRace =
                    e.kind() == StoreException.Kind.CHANGED && request.ifMatch().isEmpty();
            return Reply.text(isRace ? 409 : EditResources.statusOf(e), String.valueOf(e.getMessage()));
        }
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
        String content = document.content().orElseThrow(() -> missing(key));
        return Reply.json(200, (content + "\n").getBytes(StandardCharsets.UTF_8))
                .with("ETag", RevisionJson.tag(document.current()));
    }

    private static NoSuchElementException missing(DocumentKey key) {
        return new NoSuchElementException("there is no document " + key + "; GET " + ALL + " lists all documents");
    }

    private Reply revisions(AdminRequest request, DocumentKey key) {
        List<Revision> history = store.history(key);
        if (history.isEmpty()) {
            throw missing(key);
        }
        Document document = document(key);
        List<HistoryEntry> revisions = history.stream()
                .map(revision -> new HistoryEntry(RevisionJson.of(revision), RevisionJson.state(revision, document)))
                .toList();
        return Reply.jsonLine(200, Map.of("revisions", revisions));
    }

    private Document document(DocumentKey key) {
        return Optional.ofNullable(store.current().documents().get(key)).orElseThrow(() -> missing(key));
    }

    /**
     * Returns a revision with its content and a diff against its parent, or against the revision given in the {@code
     * compare} parameter.
     */
    private Reply revision(AdminRequest request, DocumentKey key) {
        var past = new DocumentPast(store, key);
        Revision revision = past.find(request.variable(REVISION));
        Optional<String> other = request.parameter("compare")
                .or(() -> revision.parents().stream().findFirst())
                .filter(id -> request.parameter("compare").isPresent()
                        || past.known(id).isPresent());
        String state = RevisionJson.state(revision, document(key));
        ObjectNode before = other.isPresent() ? RevisionJson.content(past.find(other.get())) : Json.object();
        List<JsonDiff> changes = JsonDiff.between(before, RevisionJson.content(revision));
        Optional<ObjectNode> content = revision.content().map(DocumentContent::read);
        return Reply.jsonLine(200, new Comparison(RevisionJson.of(revision), state, content, other, changes));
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
        return save(request, key, Optional.of(content), expected(request, key), consent);
    }

    private static Consent consent(AdminRequest request, ObjectNode named) {
        return Consent.of(request.parameter(Consent.PARAMETER), named);
    }

    private Reply delete(AdminRequest request, DocumentKey key) throws StoreException {
        if (store.current().content(key).isEmpty()) {
            throw missing(key);
        }
        return save(request, key, Optional.empty(), expected(request, key), consent(request, Json.object()));
    }

    /** Applies a JSON merge patch (RFC 7396), creating the document if it does not exist. */
    private Reply patch(AdminRequest request, DocumentKey key) throws StoreException, RequestRefusedException {
        ObjectNode patch = DocumentContent.read(request.text());
        boolean repeats = expected(request, key).isEmpty();
        for (int tries = 1; ; tries++) {
            Optional<Revision> current = store.current().revision(key);
            ObjectNode before = current.map(RevisionJson::content).orElseGet(Json::object);
            Optional<String> basis = basis(request, key, current);
            ObjectNode after = mergePatch(before, patch);
            try {
                return save(request, key, Optional.of(after), basis, consent(request, patch));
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

    /** Restores the requested revision as it is, or by default undoes the last change. */
    private Reply revert(AdminRequest request, DocumentKey key) throws StoreException {
        Revision current = document(key).current();
        var past = new DocumentPast(store, key);
        Optional<String> named = request.parameter(REVISION);
        boolean isUndo = named.isEmpty();
        var edit = new DocumentEdit(
                key,
                current.content(),
                isUndo ? past.beforeLastChange(current) : past.contentOf(named.get()),
                basis(request, key, Optional.of(current)),
                isUndo ? Consent.REMOVED : consent(request, Json.object()));
        // Another application may have taken a route since, which somebody who merely undoes has not looked at.
        ChangeSet restoring = ChangeSet.of(edit, isUndo ? Scrutiny.SERVABLE : Scrutiny.VALID);
        return run(request, new ChangeSet(restoring.subject(), List.of(), List.of(edit), restoring.scrutiny(), isUndo));
    }

    /**
     * Returns the revision required by {@code If-Match}, or empty if the header is absent or {@code *}.
     *
     * @throws StoreException if the header is {@code *} and the document does not exist
     */
    private Optional<String> expected(AdminRequest request, DocumentKey key) throws StoreException {
        if (request.ifMatch().isEmpty()) {
            return Optional.empty();
        }
        String tag = request.ifMatch().get().strip();
        if (tag.equals("*")) {
            if (store.current().content(key).isEmpty()) {
                throw new StoreException(StoreException.Kind.CHANGED, "there is no document " + key);
            }
            return Optional.empty();
        }
        return Optional.of(tag.replaceFirst("^W/", "").replace("\"", ""));
    }

    /**
     * Returns the revision ID that {@code save} needs to detect concurrent edits. Pass it as the {@code expected}
     * argument.
     *
     * @param read the revision that the caller read, or empty if the document did not exist
     * @throws StoreException if the request's {@code If-Match} header names a different revision
     */
    private Optional<String> basis(AdminRequest request, DocumentKey key, Optional<Revision> read)
            throws StoreException {
        Edit.checkExpected(key, expected(request, key), read);
        return Optional.of(read.map(Revision::id).orElse(Edit.NO_DOCUMENT));
    }

    /** @param content empty to delete the document */
    private Reply save(
            AdminRequest request,
            DocumentKey key,
            Optional<ObjectNode> content,
            Optional<String> expected,
            Consent consent)
            throws StoreException {
        var edit = new DocumentEdit(
                key,
                store.current().content(key),
                content.map(keys -> shared.rules().completed(key, keys.toString())),
                expected,
                consent);
        boolean isStrict = request.parameter("strict").equals(Optional.of("true"));
        return run(request, ChangeSet.of(edit, isStrict ? Scrutiny.SERVABLE : Scrutiny.VALID));
    }

    private Reply run(AdminRequest request, ChangeSet edit) throws StoreException {
        try {
            if (request.isDryRun()) {
                List<LostProtection> lost = editor.check(edit).lostProtection();
                DocumentEdit document = edit.documents().get(0);
                List<JsonDiff> changes = JsonDiff.between(document.keysBefore(), document.keysAfter());
                return Reply.jsonLine(200, new Preview("valid; nothing was changed", changes, lost));
            }
            Editor.Outcome outcome = editor.apply(edit, Author.of(request));
            SaveResult saved = outcome.saved().orElseThrow();
            return EditResources.withRecordOf(
                    outcome,
                    ReplicatedReply.of(saved.replication(), RevisionJson.of(saved.revision()))
                            .with("ETag", RevisionJson.tag(saved.revision())));
        } catch (RefusedException e) {
            return Reply.text(422, String.valueOf(e.getMessage()));
        }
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
