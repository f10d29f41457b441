package io.scrimplb.app.platform.config.load;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.AdoptedSettings;
import io.scrimplb.app.platform.config.BackendConfig;
import io.scrimplb.app.platform.config.ClusterSettings;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.ScrimpSchema;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.config.settings.TimeoutSchema;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A loaded and validated configuration.
 *
 * @param schema the schema used to parse it
 * @param file the configuration file, if any
 * @param values all effective values in schema order, with secrets masked
 * @param clusterSettings what this configuration itself says about the cluster
 * @param warnings one-line warnings
 * @param skipped non-fatal problems: missing error pages and ignored configuration files
 * @param onlyOrchestrator whether the command is {@code scrimp orchestrator}, which opens no client ports
 * @param source reloads the configuration
 */
public record LoadedConfig(
        ConfigSchema schema,
        ScrimpConfig config,
        Optional<Path> file,
        List<EffectiveValue> values,
        ClusterSettings clusterSettings,
        List<String> warnings,
        List<Problem> skipped,
        boolean onlyOrchestrator,
        Source source) {
    public LoadedConfig {
        values = List.copyOf(values);
        warnings = List.copyOf(warnings);
        skipped = List.copyOf(skipped);
    }

    /**
     * Returns the effective values after applying the shared configuration. Only its defaults for all applications are
     * applied, not its settings for individual applications.
     */
    public List<EffectiveValue> valuesWith(SharedConfig shared) {
        List<String> keys = SettingsSchema.DEFAULTS.stream().map(Key::name).toList();
        List<EffectiveValue> merged = new ArrayList<>();
        boolean replaced = false;
        for (EffectiveValue value : values) {
            if (keys.stream().noneMatch(key -> EffectiveValue.isWithin(value.path(), key))) {
                merged.add(value);
            } else if (!replaced) {
                replaced = true;
                merged.addAll(config.loadBalancer().defaults().with(shared).commonValues());
            }
        }
        return merged;
    }

    /**
     * Fills in the timeouts that an application inherits from the load balancer.
     *
     * @param own the application's effective values, which this method modifies
     */
    public void addInheritedTimeouts(List<EffectiveValue> own) {
        String section = TimeoutSchema.OWN_TIMEOUTS.name();
        own.removeIf(value ->
                EffectiveValue.isWithin(value.path(), section) && value.text().equals(EffectiveValue.NOT_SET));
        for (Key<?> key : List.of(TimeoutSchema.CONNECT, TimeoutSchema.FIRST_BYTE, TimeoutSchema.TUNNEL_IDLE)) {
            String path = Values.join(section, key.name());
            if (own.stream().noneMatch(value -> value.path().equals(path))) {
                values.stream()
                        .filter(value -> value.path().equals(path))
                        .forEach(value -> own.add(new EffectiveValue(path, value.text(), value.origin())));
            }
        }
    }

    /** Returns the time that the file had when it was read, in milliseconds since 1970, or 0 without a file. */
    public long fileMillis() {
        return config.loadBalancer().defaults().file().map(Origin::timeMillis).orElse(0L);
    }

    /** Returns whether a top-level key is set by the file, the environment or a flag. */
    public boolean isSet(String key) {
        return values.stream()
                .anyMatch(value -> value.path().equals(key) && !(value.origin() instanceof ValueOrigin.Default));
    }

    /** Returns a copy that also has the settings of other load balancers. Reloading the copy drops them. */
    public LoadedConfig with(AdoptedSettings adopted) {
        var all = new ScrimpConfig(
                config.role(),
                config.cluster(),
                config.seedSource(),
                config.admin(),
                adopted.addTo(config.loadBalancer()),
                config.backend());
        return new LoadedConfig(
                schema, all, file, adopted.addTo(values), clusterSettings, warnings, skipped, onlyOrchestrator, source);
    }

    /** Returns the {@linkplain BackendConfig#applicationDirectory directory of the application files} that this process serves, if any. */
    public Optional<ApplicationDirectory> applicationDirectory(Optional<Path> state) {
        return onlyOrchestrator ? Optional.empty() : config.backend().applicationDirectory(state);
    }

    /** Reads the {@link #applicationDirectory}, unless the default has not been created yet, and the mounted directory. */
    public List<ApplicationDirectory.Reading> readApplicationFiles(Optional<Path> state) {
        Optional<ApplicationDirectory> own = applicationDirectory(state)
                .filter(directory ->
                        config.backend().applicationConfigDir().isPresent() || Files.exists(directory.path()));
        return Stream.concat(own.stream(), config.backend().mountedDirectory(state).stream())
                .map(ApplicationDirectory::read)
                .toList();
    }

    /**
     * Returns where the application is defined, or empty if it is not defined by the file, the environment or a flag.
     */
    public Optional<ValueOrigin> originOf(String application) {
        return namesIn(ScrimpSchema.APPLICATIONS.name())
                .filter(value -> ApplicationVersion.nameIn(value.text()).equals(application))
                .map(EffectiveValue::origin)
                .findFirst();
    }

    /** Returns the load balancer from which a static backend was adopted, if it was. */
    public Optional<String> authorOfStaticBackend(String application) {
        return namesIn(ClusterSettings.STATIC_BACKENDS)
                .filter(value -> ApplicationVersion.nameIn(value.text()).equals(application))
                .flatMap(value ->
                        value.origin() instanceof ValueOrigin.Announced by ? Stream.of(by.member()) : Stream.empty())
                .findFirst();
    }

    private Stream<EffectiveValue> namesIn(String list) {
        return values.stream()
                .filter(value -> value.path().endsWith("].name")
                        && value.path().startsWith(list + "[")
                        && value.path().indexOf(']') == value.path().lastIndexOf(']'));
    }

    /**
     * Returns a copy whose configuration has been transformed by {@code change}. When the copy is reloaded, the same
     * function is applied to the newly read configuration.
     */
    public LoadedConfig map(UnaryOperator<ScrimpConfig> change) {
        return new LoadedConfig(
                schema,
                change.apply(config),
                file,
                values,
                clusterSettings,
                warnings,
                skipped,
                onlyOrchestrator,
                () -> source.load().map(change));
    }

    /**
     * Returns a copy with the cluster, the seeds and the admin address of {@code started}, which a reload does not change.
     * Reloading the copy reads all settings again.
     */
    public LoadedConfig withMemberSettingsOf(LoadedConfig started) {
        ScrimpConfig before = started.config;
        var kept = new ScrimpConfig(
                config.role(),
                before.cluster(),
                before.seedSource(),
                before.admin(),
                config.loadBalancer(),
                config.backend());
        List<EffectiveValue> effective = Stream.concat(
                        started.values.stream().filter(LoadedConfig::isMemberSetting),
                        values.stream().filter(value -> !isMemberSetting(value)))
                .toList();
        return new LoadedConfig(
                schema, kept, file, effective, clusterSettings, warnings, skipped, onlyOrchestrator, source);
    }

    private static boolean isMemberSetting(EffectiveValue value) {
        return ScrimpSchema.MEMBER.stream().anyMatch(key -> EffectiveValue.isWithin(value.path(), key.name()));
    }

    /** Reads the same files, environment and flags again. */
    @FunctionalInterface
    public interface Source {
        /** @throws ConfigException if the configuration is invalid now */
        LoadedConfig load() throws ConfigException;
    }

    /** Leaves out the values, because there are many. */
    @Override
    public String toString() {
        return "LoadedConfig[config=" + config + ", file=" + file + ", notes=" + warnings + "]";
    }
}
