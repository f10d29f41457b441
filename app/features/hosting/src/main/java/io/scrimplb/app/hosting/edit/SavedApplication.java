package io.scrimplb.app.hosting.edit;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.schema.DocumentEditor;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.io.Json;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * What is saved about an application at one moment, as far as a caller may edit it. The application has at most one of
 * a document and a file; the document takes precedence.
 *
 * @param fixed why this process has a definition that cannot be edited, such as one by labels
 * @param definition the definition to which the override applies, if there is one
 * @param access empty on a backend
 */
public record SavedApplication(
        String name,
        Configuration seen,
        Optional<ApplicationFile> file,
        Optional<String> fixed,
        Optional<Application> definition,
        Optional<EverydayAccess> access) {

    /** The keys of an override that are no settings of the application, or that add to the definition's in any case. */
    private static final List<String> UNLISTED =
            List.of(FilterSchema.REPLACE.name(), FilterSchema.REPLACED_HASHES.name(), SettingsLayer.FILTERS);

    DocumentKey documentKey() {
        return new DocumentKey(DocumentSchema.STATIC_BACKENDS, name);
    }

    DocumentKey overrideKey() {
        return new DocumentKey(DocumentSchema.APPLICATIONS, name);
    }

    Optional<ObjectNode> document() {
        return contentOf(DocumentSchema.STATIC_BACKENDS);
    }

    ObjectNode override() {
        return contentOf(DocumentSchema.APPLICATIONS).orElseGet(Json::object);
    }

    /** The name may be one that no document can have. */
    private Optional<ObjectNode> contentOf(String kind) {
        return Optional.ofNullable(seen.contents(kind).get(name)).map(DocumentContent::read);
    }

    /** Returns whether the definition can be edited here. If not, only the override can. */
    public boolean isEditable() {
        return document().isPresent() || file.isPresent();
    }

    /** Returns the keys of the document or file; empty if there is none, or if the file is invalid. */
    public Optional<JsonNode> keys() {
        return document().<JsonNode>map(Function.identity()).or(() -> file.flatMap(own -> own.keys(name)));
    }

    ObjectNode copyOfKeys() {
        return keys().map(keys -> keys.<ObjectNode>deepCopy()).orElseGet(Json::object);
    }

    DocumentEdit deletionOfDocument() {
        return DocumentEdit.of(seen, documentKey(), Optional.empty(), Consent.NONE);
    }

    /** Returns the path of the file, or the key of the document, that has the {@link #text}. */
    public String place() {
        return file.map(own -> own.path().toString())
                .orElseGet(() -> (isEditable() ? documentKey() : overrideKey()).toString());
    }

    /** Returns the text that can be edited: that of the definition, or else that of the override. */
    public String text() {
        ObjectNode keys = document().orElseGet(this::override);
        return file.map(ApplicationFile::text).orElseGet(() -> keys.isEmpty() ? "" : DocumentEditor.yaml(keys));
    }

    /**
     * Returns whether the password, the login and the allow list are edited as the override puts them in force. An override
     * that merely adds protection for other paths does not hide the definition's own.
     */
    public boolean hasSharedAccess() {
        return access.filter(keys -> !isEditable()
                        || keys.isOverridden()
                        || (EverydayAccess.hasKey(keys.overriding())
                                && (!EverydayAccess.hasKey(keys.defined())
                                        || EverydayAccess.haveSamePaths(keys.defined(), keys.inForce()))))
                .isPresent();
    }

    /** Returns the keys of the definition and of the override as one object, as a user edits them. */
    public ObjectNode settings() {
        ObjectNode settings = copyOfKeys();
        if (!isEditable() && definitionSaysPublic()) {
            settings.put(SettingsSchema.PUBLIC.name(), true);
        }
        settings.setAll(override().remove(UNLISTED).remove(AccessOverride.KEYS));
        if (hasSharedAccess()) {
            settings.remove(AccessOverride.KEYS)
                    .setAll(access.orElseThrow().inForce().deepCopy());
        }
        return settings;
    }

    boolean definitionSaysPublic() {
        return definition
                .filter(own -> SettingsSchema.saysPublic(own.options().settings()))
                .isPresent();
    }

    /** Returns a value that changes whenever the {@link #text} or the {@link #settings} do, but not with maintenance or drains. */
    public String revision() {
        JsonNode settings =
                settings().remove(List.of(DocumentSchema.MAINTENANCE.name(), DocumentSchema.ENDPOINTS.name()));
        return UndoRecord.Place.hash(Optional.of(text() + settings));
    }

    /** Returns the revision of the file or the document alone. */
    public String revisionOfDefinition() {
        return file.map(ApplicationFile::revision)
                .orElseGet(() -> document()
                        .flatMap(keys -> seen.revision(documentKey()))
                        .map(Revision::id)
                        .orElse(""));
    }
}
