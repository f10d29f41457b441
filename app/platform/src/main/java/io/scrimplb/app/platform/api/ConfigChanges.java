package io.scrimplb.app.platform.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.LostProtection;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.SaveResult;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.io.Json;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Saves or validates a change to a configuration document and builds the API response. Thread-safe. */
final class ConfigChanges {
    private record Preview(String message, List<JsonDiff> changes, List<LostProtection> lostProtection) {}

    private final ConfigStore store;
    private final ConfigurationRules rules;

    ConfigChanges(ConfigStore store, ConfigurationRules rules) {
        this.store = store;
        this.rules = rules;
    }

    /**
     * Returns the revision required by {@code If-Match}, or empty if the header is absent or {@code *}.
     *
     * @throws StoreException if the header is {@code *} and the document does not exist
     */
    Optional<String> expected(AdminRequest request, DocumentKey key) throws StoreException {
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
    Optional<String> basis(AdminRequest request, DocumentKey key, Optional<Revision> read) throws StoreException {
        Edit.checkExpected(key, expected(request, key), read);
        return Optional.of(read.map(Revision::id).orElse(Edit.NO_DOCUMENT));
    }

    /**
     * Saves a change to a configuration document, or only validates it if the request has {@code dry-run=true}.
     *
     * @param content the new document as a JSON object, or empty to delete the document
     * @param expected if present, the change fails unless the document's current revision has this id; see {@link
     *     Edit#expected}
     */
    Reply save(
            AdminRequest request, DocumentKey key, Optional<String> content, Optional<String> expected, Consent consent)
            throws StoreException {
        return saveAsItIs(
                request,
                key,
                content.map(text -> rules.completed(key, text)),
                expected,
                consent,
                request.parameter("strict").equals(Optional.of("true")));
    }

    /**
     * Saves the content as it is, as an earlier revision needs in order to keep its meaning.
     *
     * @param strict whether to refuse a valid document with which an application could not be served
     */
    Reply saveAsItIs(
            AdminRequest request,
            DocumentKey key,
            Optional<String> content,
            Optional<String> expected,
            Consent consent,
            boolean strict)
            throws StoreException {
        Edit edit = new Edit(
                key,
                content,
                expected,
                request.caller().author(),
                request.parameter("comment").orElse(""));
        Optional<String> refusal = edit.content().flatMap(text -> rules.refusal(key, text, consent));
        if (refusal.isPresent()) {
            throw new StoreException(StoreException.Kind.INVALID, refusal.get());
        }
        if (strict) {
            List<String> obstacles = edit.content()
                    .map(text -> rules.obstacles(key, text, consent))
                    .orElse(List.of());
            if (!obstacles.isEmpty()) {
                throw new StoreException(StoreException.Kind.INVALID, String.join("\n", obstacles));
            }
        }
        if (request.isDryRun()) {
            Configuration before = store.current();
            Configuration candidate = before.with(candidate(edit, before));
            // A dry run is not saved, so the store does not validate it. Run the same checks here, so that a dry run
            // reports the same errors as a real change.
            Edit.checkExpected(key, expected, before.revision(key));
            List<String> problems = rules.newProblems(before, candidate);
            if (!problems.isEmpty()) {
                throw new StoreException(StoreException.Kind.INVALID, String.join("\n", problems));
            }
            return dryRun(before, candidate, key);
        }
        SaveResult saved = rules.save(store, edit, consent);
        if (!rules.awaitInForce()) {
            return Reply.text(
                    504, "the change was saved, but is not in effect yet; check 'scrimp status' for the reason");
        }
        return ReplicatedReply.of(saved.replication(), RevisionJson.of(saved.revision()))
                .with("ETag", RevisionJson.tag(saved.revision()));
    }

    private static Revision candidate(Edit edit, Configuration before) {
        List<Revision> parents = before.revision(edit.key()).stream().toList();
        Optional<String> content =
                edit.content().map(text -> DocumentContent.read(text).toString());
        return Revision.of(edit.key(), parents, content, edit.author(), Instant.EPOCH, edit.comment());
    }

    private Reply dryRun(Configuration before, Configuration candidate, DocumentKey key) {
        List<JsonDiff> changes = JsonDiff.between(content(before, key), content(candidate, key));
        List<LostProtection> lost = rules.lostProtection(Map.of(key, candidate.content(key)), List.of(), List.of());
        return Reply.jsonLine(200, new Preview("valid; nothing was changed", changes, lost));
    }

    private static ObjectNode content(Configuration configuration, DocumentKey key) {
        return configuration.content(key).map(DocumentContent::read).orElseGet(Json::object);
    }
}
