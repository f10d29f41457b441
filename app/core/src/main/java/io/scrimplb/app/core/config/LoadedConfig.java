package io.scrimplb.app.core.config;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.schema.ConfigProblem;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueOrigin;
import io.scrimplb.app.model.schema.Values;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A valid configuration.
 *
 * @param schema the keys with which it was read
 * @param file the file that it was read from; empty if there is none
 * @param values all effective values in the order of the schema, secrets masked
 * @param warnings warnings, one line each
 * @param skipped mistakes that do not keep it from being used: missing error pages, and files that are not read
 * @param onlyOrchestrator whether it is for {@code scrimp orchestrator}, which opens no port for clients
 * @param source reads the configuration again
 */
public record LoadedConfig(
        ConfigSchema schema,
        ScrimpConfig config,
        Optional<Path> file,
        List<EffectiveValue> values,
        List<String> warnings,
        List<ConfigProblem> skipped,
        boolean onlyOrchestrator,
        Source source) {
    public LoadedConfig {
        values = List.copyOf(values);
        warnings = List.copyOf(warnings);
        skipped = List.copyOf(skipped);
    }

    /** Returns the {@link #values} of a load balancer with the defaults of the shared configuration applied. Documents of single applications are not included. */
    public List<EffectiveValue> valuesWith(SharedConfig shared) {
        String section = ScrimpSchema.LOAD_BALANCER_CONFIG.name();
        List<String> keys = SettingsSchema.DEFAULTS.stream()
                .map(key -> Values.join(section, key.name()))
                .toList();
        List<EffectiveValue> merged = new ArrayList<>();
        boolean replaced = false;
        for (EffectiveValue value : values) {
            if (keys.stream().noneMatch(key -> EffectiveValue.isWithin(value.path(), key))) {
                merged.add(value);
            } else if (!replaced) {
                replaced = true;
                config.loadBalancer().defaults().with(shared).commonValues().stream()
                        .map(common ->
                                new EffectiveValue(Values.join(section, common.path()), common.text(), common.origin()))
                        .forEach(merged::add);
            }
        }
        return merged;
    }

    /** Completes the values of an application with the timeouts of the load balancer that the application does not replace. */
    public void addInheritedTimeouts(List<EffectiveValue> own) {
        String section = TimeoutSchema.OWN_TIMEOUTS.name();
        own.removeIf(value ->
                EffectiveValue.isWithin(value.path(), section) && value.text().equals(EffectiveValue.NOT_SET));
        for (Key<?> key : List.of(TimeoutSchema.CONNECT, TimeoutSchema.FIRST_BYTE, TimeoutSchema.TUNNEL_IDLE)) {
            String path = Values.join(section, key.name());
            if (own.stream().noneMatch(value -> value.path().equals(path))) {
                values.stream()
                        .filter(value ->
                                value.path().equals(Values.join(ScrimpSchema.LOAD_BALANCER_CONFIG.name(), path)))
                        .forEach(value -> own.add(new EffectiveValue(path, value.text(), value.origin())));
            }
        }
    }

    /** Whether a key at the top has a value from the file, the environment or a flag. */
    public boolean isSet(String key) {
        return values.stream()
                .anyMatch(value -> value.path().equals(key) && !value.origin().equals(ValueOrigin.DEFAULT));
    }

    /** The directory whose applications this process offers. */
    public Optional<ApplicationDirectory> applicationDirectory() {
        return onlyOrchestrator ? Optional.empty() : config.backend().applicationDirectory();
    }

    /** Where the file, the environment or a flag defines an application; empty if none does. */
    public Optional<ValueOrigin> originOf(String application) {
        return applicationNames()
                .filter(value -> ApplicationVersion.nameIn(value.text()).equals(application))
                .map(EffectiveValue::origin)
                .findFirst();
    }

    /** The names of the applications that {@code --app} defines. */
    public Set<String> applicationsOfFlags() {
        return applicationNames()
                .filter(value -> value.origin() instanceof ValueOrigin.Flag)
                .map(value -> ApplicationVersion.nameIn(value.text()))
                .collect(Collectors.toUnmodifiableSet());
    }

    private Stream<EffectiveValue> applicationNames() {
        return values.stream()
                .filter(value -> value.path().endsWith("].name")
                        && value.path().startsWith("backend-config.applications[")
                        && value.path().indexOf(']') == value.path().lastIndexOf(']'));
    }

    /** The same with a change that also applies after each reload. */
    public LoadedConfig map(UnaryOperator<ScrimpConfig> change) {
        return new LoadedConfig(
                schema,
                change.apply(config),
                file,
                values,
                warnings,
                skipped,
                onlyOrchestrator,
                () -> source.load().map(change));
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
