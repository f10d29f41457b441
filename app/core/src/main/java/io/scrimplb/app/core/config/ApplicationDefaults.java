package io.scrimplb.app.core.config;

import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.JsonText;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Computes the effective settings of applications. Immutable and thread-safe. Each key is taken from the first of these
 * sources that sets it:
 *
 * <ol>
 * <li>the operator's overrides for this application
 * <li>the application itself
 * <li>the operator's overrides for all applications
 * <li>the load balancer's configuration file
 * <li>the built-in default
 * </ol>
 *
 * <p>Filters are the exception: those of all sources are concatenated, in order from source 5 to source 1.
 *
 * <p>An application's own settings may come from an untrusted backend, so every value is validated against the
 * configuration schema.
 */
public final class ApplicationDefaults {
    /** The defaults that apply when nothing is configured. */
    public static final ApplicationDefaults BUILT_IN = new ApplicationDefaults(Mapping.empty(ValueOrigin.DEFAULT));

    private final Mapping fromFile;
    /**
     * The defaults for all applications. They come from the configuration file, with the operator's overrides applied.
     */
    private final Mapping common;
    /** The operator's overrides by application name, for the applications that have any. */
    private final Map<String, SettingsDocument> overrides;
    /**
     * False if one of the operator's default filters could not be parsed. The filter might restrict access, so no
     * application is served in that case.
     */
    private final boolean complete;

    private final ApplicationSettings settings;

    /**
     * Creates the defaults from the configuration file.
     *
     * @param written valid values for {@link SettingsSchema#DEFAULTS}
     */
    ApplicationDefaults(Mapping written) {
        this(written, SettingsDocument.NONE, Map.of());
    }

    private ApplicationDefaults(Mapping fromFile, SettingsDocument above, Map<String, SettingsDocument> overrides) {
        this.fromFile = fromFile;
        this.common = above.over(fromFile);
        this.complete = above.complete();
        this.overrides = Map.copyOf(overrides);
        this.settings = SettingsSchema.toSettings(read(common, SettingsSchema.MERGED, new ProblemList()));
    }

    /** Returns a copy that takes the operator's overrides from the given shared configuration. */
    public ApplicationDefaults with(SharedConfig shared) {
        Map<String, SettingsDocument> documents = new HashMap<>();
        shared.applications().forEach((name, application) -> {
            if (!application.settings().isEmpty()) {
                documents.put(name, application.settings());
            }
        });
        return new ApplicationDefaults(fromFile, shared.defaults(), documents);
    }

    /** Returns the settings of an application that has no settings or overrides of its own. */
    public ApplicationSettings settings() {
        return settings;
    }

    /** Returns whether the operator has overridden settings for this particular application. */
    public boolean decides(String application) {
        return overrides.containsKey(application);
    }

    /**
     * Returns the effective settings of an application that has no operator overrides. See {@link #of} for the
     * parameters and the result.
     */
    public Optional<ApplicationSettings> with(String own, Consumer<String> refused) {
        return of("", own, refused);
    }

    /**
     * Returns the effective settings of an application.
     *
     * @param application the application name
     * @param own the application's own settings as a JSON object with configuration keys, or null if it has none
     * @param refused called with a message for each invalid or unknown setting that is ignored
     * @return the settings, or empty if some filters cannot be parsed. The application must not be served then, because
     *     those filters may protect it
     */
    public Optional<ApplicationSettings> of(String application, @Nullable String own, Consumer<String> refused) {
        if (own == null && complete && !overrides.containsKey(application)) {
            return Optional.of(settings);
        }
        return merged(application, own, ValueOrigin.DEFAULT, refused)
                .map(all -> SettingsSchema.toSettings(read(all, SettingsSchema.MERGED, new ProblemList())));
    }

    /**
     * Returns the effective values of an application's settings with their origins. Invalid values are omitted.
     *
     * @param own see {@link #of}
     * @param from the origin of {@code own}
     */
    public List<EffectiveValue> values(String application, @Nullable String own, ValueOrigin from) {
        SchemaReader reader = new SchemaReader(new ProblemList(), (key, siblings) -> key.type());
        merged(application, own, from, refusal -> {})
                .ifPresent(all -> reader.read(new ObjectType(true, SettingsSchema.MERGED), all, ""));
        return List.copyOf(reader.effective());
    }

    /**
     * Returns the application's settings for a parent load balancer, which forwards requests to this one. A request
     * passes through both load balancers, so settings that must apply only once are omitted. Built-in defaults are
     * omitted too.
     *
     * @param own the application's own settings as a JSON object, or null
     * @return a JSON object, or empty if nothing is set
     */
    public Optional<String> forParents(String application, @Nullable String own) {
        return merged(application, own, ValueOrigin.DEFAULT, refusal -> {}).flatMap(all -> {
            Map<String, ConfigNode.Entry> announced = new LinkedHashMap<>(all.entries());
            announced.keySet().removeAll(SettingsSchema.names(Setting.Trait.NOT_FOR_PARENTS));
            // Omit the default error pages, to avoid repeating them for every application. Parent load balancers have
            // their own defaults.
            announced.remove(
                    ErrorPageSchema.ERROR_PAGES.name(), common.entries().get(ErrorPageSchema.ERROR_PAGES.name()));
            if (decidesCompression(all)) {
                // This load balancer has its own compression settings for the application. Turn compression off at the
                // parent, which might otherwise compress responses that were deliberately left uncompressed here.
                announced.put(
                        SettingsSchema.COMPRESS.name(),
                        new ConfigNode.Entry(
                                all.origin(), new ConfigNode.Scalar(all.origin(), ConfigNode.Kind.BOOLEAN, "false")));
            }
            return announced.isEmpty()
                    ? Optional.empty()
                    : Optional.of(JsonText.of(new Mapping(all.origin(), announced)));
        });
    }

    /** Returns the effective settings of an application, or empty if some of its filters are unreadable. */
    public Optional<ApplicationSettings> of(Application application) {
        return of(application.name(), application.options().settings(), refusal -> {});
    }

    /** Returns the application's settings for a parent load balancer. */
    public Optional<String> forParents(Application application) {
        return forParents(application.name(), application.options().settings());
    }

    /** Returns the filters of the application's own definition, except those that its override removes. */
    public List<FilterSpec> ownFilters(Application application) {
        return filters(own(application));
    }

    /** Returns a stable hash of the access filters among {@link #ownFilters}, or an empty string if there are none. */
    public String ownAccessHash(Application application) {
        return accessHash(own(application));
    }

    /** Returns a stable hash of the access filters in an override, or an empty string if there are none. */
    public String overrideAccessHash(String name) {
        return accessHash(overrides.getOrDefault(name, SettingsDocument.NONE).written());
    }

    private Mapping own(Application application) {
        Mapping own = BUILT_IN.merged("", application.options().settings(), ValueOrigin.DEFAULT, refusal -> {})
                .orElse(Mapping.empty(ValueOrigin.DEFAULT));
        return SettingsLayers.withoutFilters(
                own,
                overrides
                        .getOrDefault(application.name(), SettingsDocument.NONE)
                        .removedFilters());
    }

    private static List<FilterSpec> filters(Mapping settings) {
        return SettingsSchema.toSettings(read(settings, SettingsSchema.MERGED, new ProblemList()))
                .filters();
    }

    private static String accessHash(Mapping settings) {
        return AccessHash.of(settings);
    }

    private static boolean decidesCompression(Mapping settings) {
        String key = SettingsSchema.COMPRESS.name();
        return settings.entries().containsKey(key)
                || settings.find(SettingsSchema.FILTERS, ConfigNode.Sequence.class).stream()
                        .flatMap(filters -> filters.elements().stream())
                        .anyMatch(entry -> entry instanceof Mapping filter
                                && filter.entries().containsKey(key));
    }

    /** Returns the default settings for all applications, with the origin of each value. */
    List<EffectiveValue> commonValues() {
        return values("", null, ValueOrigin.DEFAULT);
    }

    private Optional<Mapping> merged(
            String application, @Nullable String own, ValueOrigin from, Consumer<String> refused) {
        SettingsDocument above = overrides.getOrDefault(application, SettingsDocument.NONE);
        Map<String, ConfigNode.Entry> ofApplication = new LinkedHashMap<>();
        boolean readable = complete && above.complete();
        if (own != null) {
            ProblemList problems = new ProblemList();
            // Settings that embed error pages can exceed the parser's usual limits, so parse long settings without
            // limits. This is safe: settings from a backend were size-checked on arrival, and all others come from the
            // operator.
            DocumentParser parser = own.length() > WireLimits.SETTINGS_CHARS
                    ? DocumentParser.unlimited("settings", problems)
                    : new DocumentParser("settings", problems);
            Optional<ConfigNode> document = parser.parse(own, false);
            if (!problems.isEmpty() || !(document.orElse(null) instanceof Mapping mapping)) {
                refused.accept("unreadable settings");
                return Optional.empty();
            }
            for (Map.Entry<String, ConfigNode.Entry> each : SettingsLayers.withoutFilters(
                            mapping.from(from), above.removedFilters())
                    .entries()
                    .entrySet()) {
                if (above.written().entries().containsKey(each.getKey())
                        && !each.getKey().equals(SettingsSchema.FILTERS.name())) {
                    continue;
                }
                Optional<String> fault = fault(each.getKey(), each.getValue());
                if (fault.isEmpty()) {
                    ofApplication.put(each.getKey(), each.getValue());
                } else {
                    refused.accept(fault.get());
                    readable &= !SettingsSchema.names(Setting.Trait.PROTECTIVE).contains(each.getKey());
                }
            }
        }
        if (!readable) {
            return Optional.empty();
        }
        return Optional.of(SettingsLayers.merge(above.over(new Mapping(from, ofApplication)), common));
    }

    /** Returns the reason why a setting is invalid, or empty if it is valid. */
    static Optional<String> fault(String name, ConfigNode.Entry entry) {
        Optional<Key<?>> key = SettingsSchema.MERGED.stream()
                .filter(known -> known.name().equals(name))
                .findFirst();
        if (key.isEmpty()) {
            return Optional.of(QuotedText.line(name) + " is not supported by this version");
        }
        ProblemList problems = new ProblemList();
        read(new Mapping(entry.keyOrigin(), Map.of(name, entry)), List.of(key.get()), problems);
        if (problems.isEmpty() && ErrorPageSchema.ERROR_PAGES.matches(name)) {
            return ErrorPageSchema.sizeFault(entry.value()).map(fault -> name + " that " + fault);
        }
        return problems.list().stream().findFirst().map(ApplicationDefaults::text);
    }

    private static String text(Problem problem) {
        return problem.subject().name() + " " + problem.message();
    }

    /**
     * Returns the names of the applications that have different overrides in {@code other}. An empty optional means
     * that the global defaults differ, so every application may be affected.
     */
    public Optional<Set<String>> differences(ApplicationDefaults other) {
        return complete == other.complete && JsonText.of(common).equals(JsonText.of(other.common))
                ? Optional.of(Difference.keys(overrides, other.overrides))
                : Optional.empty();
    }

    /** Returns whether both objects give all applications the same settings. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ApplicationDefaults defaults
                && differences(defaults).filter(Set::isEmpty).isPresent();
    }

    @Override
    public int hashCode() {
        return settings.hashCode();
    }

    private static Values read(Mapping mapping, List<Key<?>> keys, ProblemList problems) {
        return new SchemaReader(problems, (key, siblings) -> key.type())
                .read(new ObjectType(true, keys), mapping, "")
                .orElseThrow();
    }
}
