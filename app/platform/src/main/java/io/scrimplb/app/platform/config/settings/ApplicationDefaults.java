package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.PasswordConflicts;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the effective settings of applications. Immutable and thread-safe. Each key is taken from the first of these
 * sources that sets it:
 *
 * <ol>
 * <li>the operator's overrides for this application
 * <li>the application itself, and then its {@link ContainerDefaults}
 * <li>the operator's overrides for all applications
 * <li>the load balancer's configuration file, and then those of the other load balancers
 * <li>the built-in default
 * </ol>
 *
 * <p>Filters are the exception: those of all sources are concatenated, in order from source 5 to source 1.
 */
public final class ApplicationDefaults {
    /** The defaults that apply when nothing is configured. */
    public static final ApplicationDefaults BUILT_IN =
            new ApplicationDefaults(SettingsLayer.NONE, List.of(), List.of());

    /**
     * The filters for all applications that one source sets.
     *
     * @param origin has the kind {@code FILE} for the configuration file, {@code CONFIGURATION} for an environment
     *     variable, and {@code DOCUMENT} for the shared configuration
     */
    public record FilterSource(Origin origin, SettingsLayer settings) {}

    private final SettingsLayer fromFile;
    private final List<FilterSource> localSources;
    private final List<String> unsharedHashes;
    /**
     * The defaults for all applications. They come from the configuration file, with the operator's overrides applied.
     */
    private final SettingsLayer common;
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
     * @param localSources see {@link #localSources}
     * @param unsharedHashes the access filters whose keys are listed in {@code local-settings}
     */
    public ApplicationDefaults(SettingsLayer written, List<FilterSource> localSources, List<String> unsharedHashes) {
        this(written, localSources, unsharedHashes, SettingsDocument.NONE, Map.of());
    }

    private ApplicationDefaults(
            SettingsLayer fromFile,
            List<FilterSource> localSources,
            List<String> unsharedHashes,
            SettingsDocument above,
            Map<String, SettingsDocument> overrides) {
        this.fromFile = fromFile;
        this.unsharedHashes = List.copyOf(unsharedHashes);
        this.localSources = List.copyOf(localSources);
        this.common = above.over(fromFile);
        this.complete = above.complete();
        this.overrides = Map.copyOf(overrides);
        this.settings = SettingsSchema.toSettings(common);
    }

    /** Returns the local defaults with other origins, and without the operator's overrides. */
    public ApplicationDefaults withOrigins(UnaryOperator<Origin> change) {
        return new ApplicationDefaults(
                fromFile,
                localSources.stream()
                        .map(source -> new FilterSource(change.apply(source.origin()), source.settings()))
                        .toList(),
                unsharedHashes);
    }

    /** Returns the local defaults replaced by {@code all}, which also has the keys adopted from other load balancers. */
    public ApplicationDefaults withAdopted(SettingsLayer all) {
        return new ApplicationDefaults(all, localSources, unsharedHashes);
    }

    /** Returns the settings for all applications that the configuration files have. */
    public SettingsLayer withoutOverrides() {
        return fromFile;
    }

    /** Returns the path and the time of the configuration file, if there is one. */
    public Optional<Origin> file() {
        return localSources.stream()
                .map(FilterSource::origin)
                .filter(origin -> origin.kind() == Origin.Kind.FILE)
                .findFirst();
    }

    /** Returns a copy that takes the operator's overrides from the given shared configuration. */
    public ApplicationDefaults with(SharedConfig shared) {
        Map<String, SettingsDocument> documents = new HashMap<>();
        shared.applications().forEach((name, application) -> {
            if (!application.settings().isEmpty()) {
                documents.put(name, application.settings());
            }
        });
        return new ApplicationDefaults(fromFile, localSources, unsharedHashes, shared.defaults(), documents);
    }

    /** Returns the settings of an application that has no settings or overrides of its own. */
    public ApplicationSettings settings() {
        return settings;
    }

    /**
     * Returns the effective settings of an application. Returns empty if one of the operator's filters cannot be parsed.
     * The application must not be served then, because that filter may protect it.
     */
    public Optional<ApplicationSettings> of(Application application) {
        return complete && override(application.name()).complete()
                ? Optional.of(SettingsSchema.toSettings(merged(application)))
                : Optional.empty();
    }

    /** Returns the filters of the application's own definition, except those that its override removes. */
    public List<FilterSpec> ownFilters(Application application) {
        return SettingsSchema.filters(own(application));
    }

    /** Returns the settings of an application's definition and its override, without those for all applications. */
    public SettingsLayer withoutDefaults(Application application) {
        return override(application).over(application.options().settings());
    }

    /** Returns whether the override of an application turns off the filters of a kind with {@code remove-filters}. */
    public boolean removes(String name, Restriction.Kind kind) {
        List<String> removed = override(name).removedFilters();
        return switch (kind) {
            case IDENTITY -> removed.contains(AuthSchema.AUTH.name());
            case NETWORK -> removed.contains("allow");
            case REFUSAL -> removed.contains(RespondSchema.RESPOND.name());
            case UNKNOWN -> false;
        };
    }

    public EverydayAccess everydayAccess(Application application) {
        SettingsDocument override = override(application);
        return EverydayAccess.of(override.withoutRemoved(application.options().settings()), override);
    }

    /** See {@link EverydayAccess#ignoredKeys}. */
    public List<String> ignoredAccessKeys(Application application) {
        SettingsDocument override = override(application);
        return override.replaced().isEmpty()
                ? List.of()
                : EverydayAccess.ignoredKeys(
                        override.withoutRemoved(application.options().settings()), override);
    }

    /** Returns whether an override tries to take protection from a path of an application, and so replaces nothing. */
    public boolean hasVoidReplacement(Application application) {
        return !override(application)
                .replaced()
                .equals(override(application.name()).replaced());
    }

    /** Describes a path that an application's override protects, but that the application does not serve. */
    public Optional<String> unreachableProtectedPath(Application application) {
        SettingsLayer others =
                own(application).withFilters(filter -> ProtectedPaths.of(filter).isEmpty());
        return ProtectedPaths.unreachable(
                application.paths(), overrideSettings(application.name()).over(others));
    }

    /** Returns whether two password checks would apply to one request for an application. */
    public boolean hasPasswordConflict(Application application) {
        List<String> hosts = application.domains().isEmpty() ? List.of("*") : application.domains();
        return application.protocol().isHttp()
                && !PasswordConflicts.among(merged(application).filters(), hosts)
                        .isEmpty();
    }

    /**
     * Returns the settings of a definition that its guards record. If the override protects the application, they
     * include the filters that it displaces, which come back into force when it is removed.
     */
    public SettingsLayer guardedSettings(Application application) {
        return overrideSettings(application.name()).accessHash().isEmpty()
                ? own(application)
                : application.options().settings();
    }

    /** Returns the kinds of a definition's filters that its override removes, or replaces by nothing of that kind. */
    public Set<Restriction.Kind> turnedOff(Application application) {
        SettingsDocument override = override(application);
        Set<Restriction.Kind> kinds = EnumSet.noneOf(Restriction.Kind.class);
        override.replaced()
                .forEach(key -> kinds.add(key.equals("allow") ? Restriction.Kind.NETWORK : Restriction.Kind.IDENTITY));
        Restriction.in(override.layer(), application.paths(), hash -> Restriction.Layer.OVERRIDE)
                .forEach(restriction -> kinds.remove(restriction.kind()));
        Stream.of(Restriction.Kind.values())
                .filter(kind -> removes(application.name(), kind))
                .forEach(kinds::add);
        return kinds;
    }

    /** Returns a stable hash of each access filter that this load balancer's own configuration sets for all applications. */
    public List<String> fileAccessHashes() {
        return fromFile.withFilters(this::isOwn).accessHashes();
    }

    /** Returns those of the {@link #fileAccessHashes} that are meant for the other load balancers too. */
    public List<String> sharedAccessHashes() {
        return fileAccessHashes().stream()
                .filter(hash -> !unsharedHashes.contains(hash))
                .toList();
    }

    /** Returns the access filters for all applications that come from the files of other load balancers. */
    public SettingsLayer adoptedAccessFilters() {
        return fromFile.withFilters(filter -> !filter.accessHash().isEmpty() && !isOwn(filter));
    }

    private boolean isOwn(SettingsLayer.Filter filter) {
        return localSources.stream()
                .anyMatch(source -> source.settings().accessHashes().contains(filter.accessHash()));
    }

    /** Returns the configuration file, if there is one, and the environment variables that set filters. */
    public List<FilterSource> localSources() {
        return localSources;
    }

    /** Returns a stable hash of each access filter that applies to an application, whichever source sets it. */
    public List<String> accessHashes(Application application) {
        return merged(application).accessHashes();
    }

    /** Returns the settings of an application's override, which are empty if it has none. */
    public SettingsLayer overrideSettings(String name) {
        return override(name).layer();
    }

    /**
     * Returns the effective values of an application's settings with their origins.
     *
     * @param from the origin to show for the application's own settings
     */
    public List<EffectiveValue> values(Application application, ValueOrigin from) {
        SettingsLayer own = SettingsSchema.toLayer(
                application.options().settings().written().from(from));
        return values(merged(application.withSettings(own)));
    }

    private static List<EffectiveValue> values(SettingsLayer all) {
        SchemaReader reader = new SchemaReader(new ProblemList(), (key, siblings) -> key.type());
        List<Key<?>> keys = new ArrayList<>(SettingsSchema.MERGED);
        FilterSchema.EVERYDAY.forEach(everyday -> keys.remove(everyday.key()));
        keys.remove(ProtectedPaths.KEY);
        SettingsLayer others =
                all.withFilters(filter -> EverydaySchema.describe(filter).isEmpty());
        reader.read(new ObjectType(true, keys), others.written(), "");
        Stream<EffectiveValue> everyday = all.entries().stream()
                .flatMap(List::stream)
                .flatMap(filter -> EverydaySchema.describe(filter).stream());
        return Stream.concat(everyday, reader.effective().stream()).toList();
    }

    /** Returns the default settings for all applications, with the origin of each value. */
    public List<EffectiveValue> commonValues() {
        return values(common);
    }

    /**
     * Returns the application's settings for a parent load balancer, which forwards requests to this one. A request
     * passes through both load balancers, so settings that must apply only once are omitted. So are defaults that do not
     * suit the application's protocol, which the parent would refuse.
     */
    public SettingsLayer forParents(Application application) {
        SettingsLayer all = merged(application);
        Set<String> omitted = new HashSet<>(SettingsSchema.names(Setting.Trait.NOT_FOR_PARENTS));
        if (!application.protocol().isHttp()) {
            omitted.addAll(SettingsSchema.names(Setting.Trait.NEEDS_HTTP));
        }
        if (!application.protocol().usesTcp()) {
            omitted.addAll(SettingsSchema.names(Setting.Trait.NEEDS_CONNECTIONS));
        }
        // The default error pages would be repeated for every application, and the parent has its own.
        String pages = ErrorPageSchema.ERROR_PAGES.name();
        if (Objects.equals(all.values().get(pages), common.values().get(pages))) {
            omitted.add(pages);
        }
        SettingsLayer announced = all.withKeys(key -> !omitted.contains(key));
        // The parent might otherwise compress responses that were deliberately left uncompressed here.
        return application.protocol().isHttp() && decidesCompression(all)
                ? SettingsSchema.compression(false, ValueOrigin.DEFAULT).over(announced)
                : announced;
    }

    private static boolean decidesCompression(SettingsLayer settings) {
        return settings.values().containsKey(SettingsSchema.COMPRESS.name())
                || settings.filters().stream().anyMatch(filter -> filter.unconditional() instanceof CompressSpec);
    }

    private SettingsDocument override(String name) {
        return overrides.getOrDefault(name, SettingsDocument.NONE);
    }

    private SettingsDocument override(Application application) {
        return override(application.name()).applyingTo(application.options().settings());
    }

    private SettingsLayer own(Application application) {
        SettingsDocument override = override(application);
        return override.withoutRemoved(application.options().settings())
                .withFilters(filter -> !override.isReplaced(filter));
    }

    private SettingsLayer merged(Application application) {
        SettingsLayer own = withoutDefaults(application);
        // An application that says 'cache: false' must not be cached by a filter for all applications.
        SettingsLayer defaults = SettingsSchema.refusesCache(own)
                ? common.withFilters(filter -> !CacheSpec.isOn(filter.specs()))
                : common;
        return own.over(ContainerDefaults.of(application)).over(defaults);
    }

    /** Returns whether both objects give all applications the same settings. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ApplicationDefaults defaults
                && complete == defaults.complete
                && common.equals(defaults.common)
                && overrides.equals(defaults.overrides);
    }

    @Override
    public int hashCode() {
        return settings.hashCode();
    }
}
