package io.scrimplb.app.hosting.edit;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.PlaceEdit;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Orders the writes of an edit so that no state in between lets in somebody whom both the old and the new state keep out. */
final class WriteOrder {

    /** The steps, in their order. */
    private enum Step {
        /** Settings that the new definitions need for their protection, or that are safe with the old ones too. */
        STRICTER_SETTINGS,
        /** These come before the open ones, which might otherwise serve their paths. */
        PROTECTED_DEFINITIONS,
        OPEN_DEFINITIONS,
        /** A definition that moves is written before it is deleted, so that a crash cannot lose it. */
        REMOVALS,
        /** Settings that the old definitions needed for their protection. */
        LOOSER_SETTINGS
    }

    /** The keys of a definition that decide what a visitor reaches, and who may. */
    private static final List<String> SENSITIVE = Stream.concat(
                    Stream.of(
                            "port",
                            "application-port",
                            "address",
                            "files",
                            "container",
                            "redirect",
                            "paths",
                            "public",
                            SettingsLayer.FILTERS),
                    AccessOverride.KEYS.stream())
            .toList();

    private final ChangeSet edit;
    private final Optional<ConfigurationRules> rules;

    WriteOrder(ChangeSet edit, Optional<ConfigurationRules> rules) {
        this.edit = edit;
        this.rules = rules;
    }

    /**
     * Returns the places in groups of files or of documents. Each group waits for one new plan, which would take minutes
     * for a thousand single places.
     *
     * @throws RefusedException if no order is safe
     */
    List<List<PlaceEdit>> groups() throws RefusedException {
        List<PlaceEdit> places = new ArrayList<>(edit.files());
        places.addAll(edit.documents());
        if (places.size() == 1) {
            return List.of(places);
        }
        Map<Step, List<PlaceEdit>> steps = new EnumMap<>(Step.class);
        for (PlaceEdit place : places) {
            steps.computeIfAbsent(stepOf(place), first -> new ArrayList<>()).add(place);
        }
        return steps.values().stream().flatMap(step -> byKind(step).stream()).toList();
    }

    /** Splits a list of places wherever it changes between files and the kinds of documents. */
    static List<List<PlaceEdit>> byKind(List<PlaceEdit> places) {
        List<List<PlaceEdit>> groups = new ArrayList<>();
        for (int i = 0; i < places.size(); i++) {
            if (i == 0 || !kindOf(places.get(i)).equals(kindOf(places.get(i - 1)))) {
                groups.add(new ArrayList<>());
            }
            groups.get(groups.size() - 1).add(places.get(i));
        }
        return groups;
    }

    private static String kindOf(PlaceEdit place) {
        return place instanceof DocumentEdit document ? document.key().kind() : "";
    }

    private Step stepOf(PlaceEdit place) throws RefusedException {
        if (place instanceof FileEdit file) {
            boolean protects = file.after().applications().stream()
                    .anyMatch(application ->
                            !application.options().settings().accessHashes().isEmpty());
            return stepOfDefinition(!file.removed().isEmpty(), protects);
        }
        var document = (DocumentEdit) place;
        return document.isDefinition()
                ? stepOfDefinition(
                        document.textAfter().isEmpty(), Consent.KEYS.stream().anyMatch(document.keysAfter()::has))
                : stepOfSettings(document);
    }

    private static Step stepOfDefinition(boolean removes, boolean protects) {
        if (removes) {
            return Step.REMOVALS;
        }
        return protects ? Step.PROTECTED_DEFINITIONS : Step.OPEN_DEFINITIONS;
    }

    private Step stepOfSettings(DocumentEdit settings) throws RefusedException {
        DocumentKey key = settings.key();
        if (!rules.orElseThrow().admitsMore(key, settings.textAfter(), settings.textBefore())) {
            return Step.STRICTER_SETTINGS;
        }
        Optional<JsonNode> before = edit.definitionBefore(key.name());
        Optional<JsonNode> after = edit.definitionAfter(key.name());
        if (!key.kind().equals(DocumentSchema.APPLICATIONS) || after.isEmpty()) {
            return Step.LOOSER_SETTINGS;
        }
        if (before.isEmpty()
                || SENSITIVE.stream()
                        .allMatch(name ->
                                before.get().path(name).equals(after.get().path(name)))) {
            return Step.STRICTER_SETTINGS;
        }
        if (!rules.orElseThrow().admitsMore(key, settings.textBefore(), settings.textAfter())) {
            return Step.LOOSER_SETTINGS;
        }
        // The override both admits and shuts out somebody, so it fits only one of the two definitions.
        if (changesOnlyUsers(settings)) {
            return Step.STRICTER_SETTINGS;
        }
        throw new RefusedException(
                key.name() + " would change both what it serves and who may use it, and for a moment the wrong"
                        + " visitors would get in. Make these changes in two steps, beginning with the one that keeps people out");
    }

    /** A new user is no stranger, and one who is removed should be out at once. */
    private static boolean changesOnlyUsers(DocumentEdit override) {
        ObjectNode before = override.keysBefore();
        ObjectNode after = override.keysAfter();
        return after.has("password")
                && Stream.of(
                                "login",
                                "allow",
                                "public",
                                ProtectedPaths.NAME,
                                SettingsLayer.FILTERS,
                                FilterSchema.REMOVE_FILTERS.name())
                        .allMatch(name -> before.path(name).equals(after.path(name)));
    }
}
