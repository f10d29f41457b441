package io.scrimplb.app.platform.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.EndpointOverride;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.application.ApplicationChecks;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.application.LocalTargetSchema;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.app.platform.config.settings.Setting;
import io.scrimplb.app.platform.config.settings.SettingsDocument;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.config.settings.SharedConfig.ApplicationOverride;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Parses the configuration documents shared by all load balancers, using the schema of the configuration file. Not
 * thread-safe.
 *
 * <p>The result contains both the valid settings and any problems. Callers can thus reject an operator's faulty change,
 * yet tolerate unknown settings stored by a newer release.
 */
public final class SharedConfigReader {
    // The only valid names for documents of the kind "defaults".
    private static final String ALL_APPLICATIONS = DocumentSchema.APPLICATIONS;
    public static final String ACME = "acme";

    private final SortedMap<String, List<Problem>> problems;
    private final Map<String, AdminState> members;
    private final Map<String, Long> stamps;
    private final List<Application> staticBackends;
    private Map<String, ApplicationOverride> applications;
    private SettingsDocument defaults;
    private final SharedConfig.Store store;
    private Optional<SharedConfig.Acme> acme;

    /**
     * The result of parsing all documents.
     *
     * @param byDocument the problems in each document; the affected parts are omitted from the configuration
     */
    public record Result(SharedConfig config, SortedMap<String, List<Problem>> byDocument) {

        /** The result when there are no documents. */
        public static final Result EMPTY = new Result(SharedConfig.EMPTY, Collections.emptySortedMap());

        public List<Problem> problems() {
            return byDocument.values().stream().flatMap(List::stream).toList();
        }
    }

    /**
     * Creates a reader that updates an earlier result.
     *
     * @param earlier the result to which document changes are applied
     */
    public SharedConfigReader(Result earlier) {
        SharedConfig config = earlier.config();
        problems = new TreeMap<>(earlier.byDocument());
        members = new HashMap<>(config.members());
        stamps = new HashMap<>(config.stamps());
        staticBackends = new ArrayList<>(config.staticBackends());
        applications = config.applications();
        defaults = config.defaults();
        store = config.store();
        acme = config.acme();
    }

    /**
     * Parses a complete set of documents.
     *
     * @param documents JSON objects, keyed by kind and then by name
     */
    public static Result read(Map<String, ? extends Map<String, String>> documents) {
        SharedConfigReader reader = new SharedConfigReader(Result.EMPTY);
        documents.forEach(
                (kind, byName) -> byName.forEach((name, text) -> reader.put(kind, name, Optional.of(text), 0)));
        return reader.result();
    }

    /**
     * Adds, replaces or removes a document.
     *
     * @param text a JSON object; empty to remove it
     * @param stampMillis when it was last written or deleted, or 0 if the store has no record of the document
     */
    public void put(String kind, String name, Optional<String> text, long stampMillis) {
        problems.remove(kind + "/" + name);
        stamps.compute(kind + "/" + name, (same, before) -> stampMillis == 0 ? null : stampMillis);
        switch (kind) {
            case DocumentSchema.APPLICATIONS -> {
                // The earlier result's map must not be modified. It may hold thousands of applications, so copy it only
                // once, on the first change.
                applications = applications instanceof HashMap ? applications : new HashMap<>(applications);
                applications.remove(name);
            }
            case DocumentSchema.MEMBERS -> members.remove(name);
            case DocumentSchema.STATIC_BACKENDS ->
                staticBackends.removeIf(backend -> backend.name().equals(name));
            case DocumentSchema.DEFAULTS -> {
                defaults = name.equals(ALL_APPLICATIONS) ? SettingsDocument.NONE : defaults;
                acme = name.equals(ACME) ? Optional.empty() : acme;
            }
            default -> {
                // A document of an unknown kind has no parsed settings to remove.
            }
        }
        text.ifPresent(content -> readDocument(kind, name, content, stampMillis));
    }

    /** Returns a placeholder that blocks the routes of an invalid static backend, if those routes are valid. */
    public static Optional<Application> placeholder(String name, String text) {
        ProblemList ignored = new ProblemList();
        return new DocumentParser(name, ignored)
                .parse(text, false)
                .flatMap(node -> new SchemaReader(ignored, DocumentSchema::typeOf)
                        .read(DocumentSchema.STATIC_BACKEND, named(name, node, ignored), ""))
                .flatMap(ApplicationSchema::placeholder);
    }

    /**
     * Converts the YAML or JSON that an operator has written to the content of a document.
     *
     * @throws IllegalArgumentException if the text is invalid; the message has one line per error, with its position
     */
    public static ObjectNode parseYaml(String kind, String name, String text) {
        ProblemList found = new ProblemList();
        Optional<ConfigNode> parsed = new DocumentParser(kind + "/" + name, found).parse(text, true);
        parsed.ifPresent(document -> check(kind, name, document, found));
        if (!found.isEmpty()) {
            throw new IllegalArgumentException(
                    found.list().stream().map(Problem::toString).collect(Collectors.joining("\n")));
        }
        return (ObjectNode) ConfigJson.toJson(parsed.orElseThrow());
    }

    /** Reports the errors of a single document at the positions that its nodes have. */
    public static void check(String kind, String name, ConfigNode document, ProblemList found) {
        ObjectType type = typeOf(kind, name, found);
        if (type != null) {
            SharedConfigReader reader = new SharedConfigReader(Result.EMPTY);
            reader.applications = new HashMap<>();
            reader.read(kind, type, name, document, 0, found);
        }
    }

    public Result result() {
        staticBackends.sort(Comparator.comparing(Application::name));
        return new Result(
                new SharedConfig(defaults, applications, members, staticBackends, acme, stamps, store),
                Collections.unmodifiableSortedMap(new TreeMap<>(problems)));
    }

    /** Returns the schema of a document, or reports a problem and returns null if there is none. */
    private static @Nullable ObjectType typeOf(String kind, String name, ProblemList found) {
        ValueOrigin origin = new ValueOrigin.Document(kind + "/" + name);
        boolean acme = kind.equals(DocumentSchema.DEFAULTS) && name.equals(ACME);
        ObjectType type = acme ? TlsSchema.ACCOUNT : DocumentSchema.KINDS.get(kind);
        if (type == null) {
            String hint = Suggestion.hint(kind, DocumentSchema.KINDS.keySet());
            found.add(
                    origin,
                    "",
                    "unknown kind of document"
                            + (hint.isEmpty()
                                    ? "; use one of " + String.join(", ", DocumentSchema.KINDS.keySet())
                                    : hint));
        } else if (kind.equals(DocumentSchema.DEFAULTS) && !name.equals(ALL_APPLICATIONS) && !acme) {
            found.add(
                    origin, "", "unknown document; use " + kind + "/" + ALL_APPLICATIONS + " or " + kind + "/" + ACME);
            return null;
        }
        return type;
    }

    private void readDocument(String kind, String name, String text, long stampMillis) {
        ValueOrigin origin = new ValueOrigin.Document(kind + "/" + name);
        ProblemList found = new ProblemList();
        ObjectType type = typeOf(kind, name, found);
        if (type != null) {
            new DocumentParser(kind + "/" + name, found)
                    .parse(text, false)
                    .map(node -> node.from(origin))
                    .ifPresent(node -> read(kind, type, name, node, stampMillis, found));
        }
        if (!found.isEmpty()) {
            problems.put(kind + "/" + name, found.list());
        }
    }

    private void read(String kind, ObjectType type, String name, ConfigNode node, long stampMillis, ProblemList found) {
        ConfigNode whole = kind.equals(DocumentSchema.STATIC_BACKENDS) ? named(name, node, found) : node;
        Optional<Values> read = new SchemaReader(found, DocumentSchema::typeOf).read(type, whole, "");
        if (read.isEmpty()) {
            return;
        }
        Values values = read.get();
        ApplicationChecks checks = new ApplicationChecks(found);
        switch (kind) {
            case DocumentSchema.APPLICATIONS -> {
                checkName(name, values, found);
                checks.checkSettings(values, SettingsSchema.OWN_FILTERS);
                applications.put(name, application(values, !found.isEmpty()));
            }
            case DocumentSchema.MEMBERS -> members.put(name, state(values));
            case DocumentSchema.DEFAULTS -> {
                if (name.equals(ACME)) {
                    TlsSchema.checkAccount(values, found);
                    acme = Optional.of(new SharedConfig.Acme(values.find(TlsSchema.ACCOUNT_EMAIL)))
                            .filter(valid -> found.isEmpty());
                } else {
                    checks.checkSettings(values, SettingsSchema.FILTERS);
                    defaults = settings(values, SettingsSchema.DEFAULTS, !found.isEmpty());
                }
            }
            default -> {
                checks.checkApplications(List.of(values), LocalTargetSchema.ADDRESS);
                if (found.isEmpty()) {
                    Origin origin = new Origin(Origin.Kind.DOCUMENT, kind + "/" + name, stampMillis);
                    staticBackends.addAll(LoadBalancerSchema.staticBackend(values, AllowedDirs.ANY, origin));
                }
            }
        }
    }

    /** Reports a document name that is not a valid application name, because such a document would never apply. */
    private static void checkName(String name, Values values, ProblemList found) {
        try {
            ScalarTypes.NAME.parse(name);
        } catch (BadValueException bad) {
            found.add(values.origin(), "", "invalid application name: " + bad.reason());
        }
    }

    /** Names a static backend after its document, so that the document needs no {@code name} key. */
    private static ConfigNode named(String name, ConfigNode node, ProblemList found) {
        if (!(node instanceof Mapping mapping)) {
            return node;
        }
        Key<String> key = ApplicationSchema.NAME;
        mapping.find(key, Scalar.class)
                .filter(written -> !written.text().equals(name))
                .ifPresent(written -> found.add(
                        written.origin(),
                        key.name(),
                        "is " + QuotedText.quote(written.text()) + ", but the document is named " + name
                                + "; remove this key"));
        Map<String, ConfigNode.Entry> entries = new LinkedHashMap<>(mapping.entries());
        entries.put(key.name(), new ConfigNode.Entry(node.origin(), Scalar.of(node.origin(), name)));
        return new Mapping(node.origin(), entries);
    }

    private static ApplicationOverride application(Values values, boolean faulty) {
        Map<String, EndpointOverride> endpoints = new HashMap<>();
        values.find(DocumentSchema.ENDPOINTS)
                .ifPresent(written -> written.forEach((address, endpoint) -> endpoints.put(
                        address, new EndpointOverride(state(endpoint), endpoint.find(DocumentSchema.WEIGHT)))));
        return new ApplicationOverride(
                settings(values, SettingsSchema.OWN, faulty),
                values.find(DocumentSchema.MAINTENANCE)
                        .map(maintenance -> new MaintenanceSpec(
                                maintenance.find(DocumentSchema.MESSAGE).orElse(""),
                                maintenance.find(DocumentSchema.UNTIL),
                                maintenance.find(DocumentSchema.ALLOW).orElse(List.of()).stream()
                                        .map(AddressRange::toString)
                                        .toList())),
                endpoints);
    }

    private static AdminState state(Values values) {
        return values.find(DocumentSchema.STATE).orElse(AdminState.ENABLED);
    }

    /**
     * Extracts the valid settings from a document.
     *
     * @param faulty whether the document may contain invalid values
     */
    private static SettingsDocument settings(Values values, List<Key<?>> keys, boolean faulty) {
        Mapping written = values.written(keys);
        List<String> removed = values.find(FilterSchema.REMOVE_FILTERS).orElse(List.of());
        List<String> replaced = values.find(FilterSchema.REPLACE).orElse(List.of());
        Map<String, String> hashes = values.find(FilterSchema.REPLACED_HASHES).orElse(Map.of());
        if (!faulty) {
            return new SettingsDocument(SettingsSchema.toLayer(values), removed, replaced, hashes, true);
        }
        Map<String, ConfigNode.Entry> valid = new LinkedHashMap<>(written.entries());
        valid.keySet().removeIf(key -> !isValid(withNeededKeys(key, written)));
        boolean complete = SettingsSchema.names(Setting.Trait.PROTECTIVE).stream()
                .filter(written.entries()::containsKey)
                .allMatch(valid::containsKey);
        return new SettingsDocument(
                SettingsSchema.toLayer(new Mapping(written.origin(), valid)), removed, replaced, hashes, complete);
    }

    /** Returns one setting, together with those without which it cannot be valid. */
    private static Mapping withNeededKeys(String key, Mapping settings) {
        Map<String, ConfigNode.Entry> entries = new LinkedHashMap<>(settings.entries());
        boolean needsAccess = key.equals(ProtectedPaths.NAME);
        entries.keySet().removeIf(other -> !other.equals(key) && !(needsAccess && EverydayAccess.KEYS.contains(other)));
        return new Mapping(settings.origin(), entries);
    }

    private static boolean isValid(Mapping settings) {
        ProblemList found = new ProblemList();
        new SchemaReader(found, DocumentSchema::typeOf)
                .read(new ObjectType(true, SettingsSchema.MERGED), settings, "")
                .ifPresent(values -> new ApplicationChecks(found).checkSettings(values, SettingsSchema.FILTERS));
        return found.isEmpty();
    }
}
