package io.scrimplb.app.hosting.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.routing.LocalAddresses;
import io.scrimplb.io.Json;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The section with one kind of documents of the shared configuration. A document without keys
 * sets nothing, so it counts as absent.
 */
final class DocumentSection implements Section {
    private static final Map<String, String> DESCRIPTIONS = Map.of(
            DocumentSchema.APPLICATIONS, "Settings on top of an application's file or labels, such as a password.",
            DocumentSchema.MEMBERS, "Machines that are drained or disabled.",
            DocumentSchema.STATIC_BACKENDS, "Applications on machines without a backend, and redirects.",
            DocumentSchema.DEFAULTS, "Settings for all applications, and the account for certificates.");

    /** A trial does not show what these keys open for an application that is new, or has yet to appear. */
    private static final List<String> EXEMPTIONS =
            List.of(SettingsSchema.PUBLIC.name(), FilterSchema.REMOVE_FILTERS.name());

    private final String kind;
    private final Configuration documents;
    private final ConfigurationRules rules;
    private final LocalAddresses addresses;

    DocumentSection(String kind, Configuration documents, ConfigurationRules rules, LocalAddresses addresses) {
        this.kind = kind;
        this.documents = documents;
        this.rules = rules;
        this.addresses = addresses;
    }

    @Override
    public String name() {
        return kind;
    }

    @Override
    public void export(boolean withSecrets, ExportFile file, List<String> notes) {
        ObjectNode section = Json.object();
        present().forEach((name, content) -> section.set(name, Secrets.exported(content, withSecrets)));
        file.add(kind, DESCRIPTIONS.getOrDefault(kind, "Shared documents."), section);
    }

    private Map<String, ConfigNode> present() {
        Map<String, ConfigNode> contents = new TreeMap<>();
        documents.contents(kind).forEach((name, text) -> {
            ObjectNode content = addresses.withoutMarks(DocumentContent.read(text));
            if (!content.isEmpty()) {
                contents.put(name, ConfigJson.toNode(content, ValueOrigin.DEFAULT));
            }
        });
        return contents;
    }

    @Override
    public void propose(ConfigNode section, Proposal proposal, ProblemList problems) {
        Map<String, ConfigNode> others = present();
        entriesIn(section, problems).forEach((name, entry) -> {
            Optional<ConfigNode> stored = Optional.ofNullable(others.remove(name));
            try {
                propose(new DocumentKey(kind, name), stored, entry.value(), proposal, problems);
            } catch (IllegalArgumentException e) {
                problems.add(entry.keyOrigin(), kind, String.valueOf(e.getMessage()));
            }
        });
        others.forEach((name, stored) ->
                add(new DocumentKey(kind, name), Optional.of(NormalForm.of(stored)), Optional.empty(), proposal));
    }

    private void propose(
            DocumentKey key, Optional<ConfigNode> stored, ConfigNode written, Proposal proposal, ProblemList problems) {
        ProblemList found = new ProblemList();
        ConfigNode wanted = Secrets.putBack(written, stored, found);
        Optional<JsonNode> before = stored.map(NormalForm::of);
        JsonNode after = NormalForm.of(wanted);
        if (found.isEmpty() && settingsIn(before.orElseGet(Json::object)).equals(settingsIn(after))) {
            return;
        }
        SharedConfigReader.check(key.kind(), key.name(), wanted, found);
        found.list().forEach(problems::add);
        if (found.isEmpty()) {
            add(key, before, Optional.of(after), proposal);
        }
    }

    /**
     * Returns the keys that the operator sets. The load balancer keeps the others up to date, so they are saved together
     * with a change, but are no reason for one.
     */
    private static JsonNode settingsIn(JsonNode document) {
        if (!(document.deepCopy() instanceof ObjectNode settings)) {
            return document;
        }
        settings.remove(FilterSchema.REPLACED_HASHES.name());
        if (settings.get(DocumentSchema.LOCAL_TO.name()) instanceof ObjectNode marks
                && marks.removeIf(mark -> !mark.asText().equals(DocumentSchema.EACH_MACHINE))
                        .isEmpty()) {
            settings.remove(DocumentSchema.LOCAL_TO.name());
        }
        return settings;
    }

    private void add(DocumentKey key, Optional<JsonNode> before, Optional<JsonNode> after, Proposal proposal) {
        Optional<String> content = after.map(json -> rules.completed(key, DocumentContent.compact(json.toString())));
        DocumentEdit edit = DocumentEdit.of(documents, key, content, Proposal.consentFor(before.isPresent()));
        proposal.documents.add(edit);
        if (edit.isDefinition()) {
            proposal.formerDefinitions.addAll(definitionsIn(key, edit.textBefore()));
            proposal.newDefinitions.addAll(definitionsIn(key, content));
        } else {
            EXEMPTIONS.stream()
                    .filter(name -> after.filter(json -> json.has(name)).isPresent())
                    .filter(name -> !after.map(json -> json.get(name)).equals(before.map(json -> json.get(name))))
                    .forEach(name ->
                            proposal.addRisk(key + " gets '" + name + "', which can exempt it from protection"));
        }
        Optional<JsonNode> from = before.map(DocumentSection::settingsIn);
        proposal.addChange(
                key.toString(), from, after, SettingsDiff.between(from, after.map(DocumentSection::settingsIn)));
    }

    private static List<Application> definitionsIn(DocumentKey key, Optional<String> text) {
        var reader = new SharedConfigReader(SharedConfigReader.Result.EMPTY);
        reader.put(key.kind(), key.name(), text, 0);
        return reader.result().config().staticBackends();
    }
}
