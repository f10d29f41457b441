package io.scrimplb.app.platform.config.load;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.config.ScrimpSchema;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of reloading the configuration.
 *
 * @param applied false if the whole file was rejected and nothing changed
 * @param errors one-line error messages. Even a successful reload can have errors, such as an invalid application file
 * @param needRestart the changed keys that take effect only after a restart
 * @param changed the keys whose values differ from those that were loaded last, without the names nested in them
 */
public record Reload(boolean applied, List<String> errors, List<String> needRestart, List<String> changed) {
    private static final Logger log = LoggerFactory.getLogger(Reload.class);

    /** The load balancer's core keys that cannot be changed without a restart. */
    private static final List<String> FIXED =
            List.of("push-period", "push-jitter", "state-dir", "transport", "port-fallback", "limits.memory");

    public Reload {
        errors = List.copyOf(errors);
        needRestart = List.copyOf(needRestart);
        changed = List.copyOf(changed);
    }

    /** Reloads any valid configuration, and logs the result. */
    public static Reload run(LoadedConfig started, Role role, Consumer<LoadedConfig> apply) {
        return run(started, started, role, fresh -> Optional.empty(), apply);
    }

    /**
     * Reloads the configuration and logs the result.
     *
     * @param started the configuration with which the process started
     * @param current the configuration that was loaded last
     * @param check returns a reason to refuse a valid configuration, if there is one
     * @param apply applies the new configuration if it is valid
     */
    public static Reload run(
            LoadedConfig started,
            LoadedConfig current,
            Role role,
            Function<LoadedConfig, Optional<Problem>> check,
            Consumer<LoadedConfig> apply) {
        try {
            LoadedConfig fresh = started.source().load();
            Optional<Problem> objection = check.apply(fresh);
            if (objection.isPresent()) {
                throw new ConfigException(List.of(objection.get()));
            }
            fresh.skipped().forEach(problem -> log.warn("{}", problem));
            fresh.warnings().forEach(note -> log.warn("{}", note));
            apply.accept(fresh);
            List<String> keys = needRestart(started, fresh, role);
            log.info(
                    "configuration reloaded{}",
                    keys.isEmpty() ? "" : "; these changes need a restart: " + String.join(", ", keys));
            return new Reload(true, lines(fresh.skipped()), keys, changedKeys(current, fresh));
        } catch (ConfigException e) {
            e.problems().forEach(problem -> log.error("not reloaded: {}", problem));
            return new Reload(false, lines(e.problems()), List.of(), List.of());
        } catch (RuntimeException e) {
            log.error("not reloaded, please report this: {}", e.toString());
            return new Reload(false, List.of("internal error, please report this: " + e), List.of(), List.of());
        }
    }

    public Reload withErrors(List<String> more) {
        return new Reload(applied, Stream.concat(errors.stream(), more.stream()).toList(), needRestart, changed);
    }

    /** Returns this result together with the errors of the application files. */
    public Reload withApplicationFiles(Optional<SavedStates> files, LoadedConfig loaded) {
        List<String> all = new ArrayList<>(errors);
        loaded.readApplicationFiles(files.map(own -> own.path("")))
                .forEach(reading -> all.addAll(lines(reading.problems())));
        return new Reload(applied, all, needRestart, changed);
    }

    private static List<String> lines(List<Problem> problems) {
        return problems.stream().map(Problem::toString).toList();
    }

    private static List<String> needRestart(LoadedConfig started, LoadedConfig fresh, Role role) {
        List<String> fixed = new ArrayList<>(FIXED);
        for (ConfigSection section : started.schema().sections()) {
            if (!section.isReloadable()) {
                fixed.add(section.key().name());
            }
        }
        return changedPaths(started, fresh)
                .flatMap(path -> fixedKey(path, role, fixed, started.schema()).stream())
                .distinct()
                .sorted()
                .toList();
    }

    private static List<String> changedKeys(LoadedConfig earlier, LoadedConfig later) {
        return changedPaths(earlier, later)
                .map(Reload::topKey)
                .distinct()
                .sorted()
                .toList();
    }

    private static Stream<String> changedPaths(LoadedConfig earlier, LoadedConfig later) {
        Map<String, String> before = values(earlier);
        Map<String, String> after = values(later);
        return Stream.concat(before.keySet().stream(), after.keySet().stream())
                .filter(path -> !Objects.equals(before.get(path), after.get(path)));
    }

    private static String topKey(String path) {
        return path.split("[.\\[]", 2)[0];
    }

    private static Map<String, String> values(LoadedConfig config) {
        Map<String, String> values = new HashMap<>();
        config.values().forEach(value -> values.put(value.path(), value.text() + ' ' + value.fingerprint()));
        return values;
    }

    /**
     * Returns empty if a change to the setting at {@code path} needs no restart. Otherwise, returns the name to show in
     * the warning: the setting itself or its enclosing section.
     */
    private static Optional<String> fixedKey(String path, Role role, List<String> fixed, ConfigSchema schema) {
        boolean ofLoadBalancer =
                schema.keys(Role.LOAD_BALANCER).stream().anyMatch(key -> EffectiveValue.isWithin(path, key.name()));
        if (!ofLoadBalancer || (role == Role.BACKEND && path.equals("timeouts.drain"))) {
            return EffectiveValue.isWithin(path, ScrimpSchema.APPLICATIONS.name())
                    ? Optional.empty()
                    : Optional.of(ofLoadBalancer ? path : topKey(path));
        }
        return fixed.stream()
                .filter(key -> role == Role.LOAD_BALANCER && EffectiveValue.isWithin(path, key))
                .findFirst();
    }
}
