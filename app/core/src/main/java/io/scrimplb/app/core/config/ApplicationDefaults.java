package io.scrimplb.app.core.config;

import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigProblem;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.JsonText;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueOrigin;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.wire.WireLimits;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The settings of applications. For each key the first of these that sets it counts: the operator's document for the application, the
 * application itself, the operator's document for all applications, the configuration file of the load balancer, the built-in default.
 * The filters of all these add up, in the opposite order.
 *
 * <p>Reads what applications set, which may come from members with join tokens: the schema of the configuration checks and bounds every
 * value. Immutable and thread-safe.
 */
public final class ApplicationDefaults {
    /** Without a configuration. */
    public static final ApplicationDefaults BUILT_IN = new ApplicationDefaults(Mapping.empty(ValueOrigin.DEFAULT));

    private final Mapping fromFile;
    /** Those of the file with the operator's over them. */
    private final Mapping common;
    /** What the operator decided, for the applications for which there is something. */
    private final Map<String, SettingsDocument> overrides;
    /** Whether all filters that every application has can be read. */
    private final boolean complete;

    private final ApplicationSettings settings;

    /** @param written valid values of {@link SettingsSchema#DEFAULTS} */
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

    /** The same file with other decisions of the operator. */
    public ApplicationDefaults with(SharedConfig shared) {
        Map<String, SettingsDocument> documents = new HashMap<>();
        shared.applications().forEach((name, application) -> {
            if (!application.settings().isEmpty()) {
                documents.put(name, application.settings());
            }
        });
        return new ApplicationDefaults(fromFile, shared.defaults(), documents);
    }

    /** The settings of an application for which nothing is set. */
    public ApplicationSettings settings() {
        return settings;
    }

    /** Whether the operator set something for just this application. */
    public boolean decides(String application) {
        return overrides.containsKey(application);
    }

    /** As {@link #of}, for an application about which the operator decided nothing. */
    public Optional<ApplicationSettings> with(String own, Consumer<String> refused) {
        return of("", own, refused);
    }

    /**
     * The settings of an application.
     *
     * @param application its name
     * @param own what it sets itself, a JSON object with keys of the configuration; null for nothing
     * @param refused takes a line for each of its settings that is invalid or unknown, and does not count
     * @return empty if some filters cannot be read. The application must not be served without them, since they may protect it
     */
    public Optional<ApplicationSettings> of(String application, @Nullable String own, Consumer<String> refused) {
        if (own == null && complete && !overrides.containsKey(application)) {
            return Optional.of(settings);
        }
        return merged(application, own, ValueOrigin.DEFAULT, refused)
                .map(all -> SettingsSchema.toSettings(read(all, SettingsSchema.MERGED, new ProblemList())));
    }

    /**
     * The values of an application's settings, each with its origin. Those that are not valid are left out.
     *
     * @param own as in {@link #of}
     * @param from who sets {@code own}
     */
    public List<EffectiveValue> values(String application, @Nullable String own, ValueOrigin from) {
        SchemaReader reader = new SchemaReader(new ProblemList(), (key, siblings) -> key.type());
        merged(application, own, from, refusal -> {})
                .ifPresent(all -> reader.read(new ObjectType(true, SettingsSchema.MERGED), all, ""));
        return List.copyOf(reader.effective());
    }

    /**
     * What the parents in a tree receive of an application's settings: all that somebody has set, except what this load balancer does alone.
     *
     * @param own as in {@link #of}
     * @return a JSON object; empty if nothing is set
     */
    public Optional<String> forParents(String application, @Nullable String own) {
        return merged(application, own, ValueOrigin.DEFAULT, refusal -> {}).flatMap(all -> {
            Map<String, ConfigNode.Entry> announced = new LinkedHashMap<>(all.entries());
            announced.keySet().removeAll(SettingsSchema.names(Setting.Trait.NOT_FOR_PARENTS));
            // The parents have their own default. This one would be repeated for each application.
            announced.remove(
                    ErrorPageSchema.ERROR_PAGES.name(), common.entries().get(ErrorPageSchema.ERROR_PAGES.name()));
            if (decidesCompression(all)) {
                // A parent's default must not compress what is meant to stay uncompressed.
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

    private static boolean decidesCompression(Mapping settings) {
        String key = SettingsSchema.COMPRESS.name();
        return settings.entries().containsKey(key)
                || settings.find(SettingsSchema.FILTERS, ConfigNode.Sequence.class).stream()
                        .flatMap(filters -> filters.elements().stream())
                        .anyMatch(entry -> entry instanceof Mapping filter
                                && filter.entries().containsKey(key));
    }

    /** The values for an application for which nothing is set, as {@link #values}. */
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
            // Only error pages and the load balancer's own configuration can make settings longer.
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

    /** Why a setting is not valid; empty if it is. */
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

    private static String text(ConfigProblem problem) {
        return problem.path() + " " + problem.message();
    }

    /** The applications that may get other settings with the other defaults. Empty if that may be any. */
    public Optional<Set<String>> differences(ApplicationDefaults other) {
        return complete == other.complete && JsonText.of(common).equals(JsonText.of(other.common))
                ? Optional.of(Difference.keys(overrides, other.overrides))
                : Optional.empty();
    }

    /** Whether applications get the same settings. */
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
