package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Loads a configuration from a text or a sample file, with the given environment. */
public final class Loading {
    private static final Factory COMMON = new Factory(new ConfigSchema(List.of()));

    private final ConfigSchema schema;
    private final Map<String, String> environment = new HashMap<>();
    private Optional<Path> file = Optional.empty();
    private Optional<Role> role = Optional.empty();
    private Overrides overrides = Overrides.NONE;

    /** Creates loadings that know the sections of feature modules. */
    public record Factory(ConfigSchema schema) {
        public Loading nothing() {
            return new Loading(schema);
        }

        Loading of(Path file) {
            Loading loading = new Loading(schema);
            loading.file = Optional.of(file);
            return loading;
        }

        public Loading text(Path directory, String name, String text) {
            try {
                return of(Files.writeString(directory.resolve(name), text));
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }
    }

    private Loading(ConfigSchema schema) {
        this.schema = schema;
    }

    public static Loading nothing() {
        return COMMON.nothing();
    }

    static Loading of(Path file) {
        return COMMON.of(file);
    }

    public static Loading text(Path directory, String name, String text) {
        return COMMON.text(directory, name, text);
    }

    static Path sample(String name) {
        try {
            return Path.of(Objects.requireNonNull(Loading.class.getResource("samples/" + name))
                    .toURI());
        } catch (URISyntaxException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    public Loading with(String variable, String value) {
        environment.put(variable, value);
        return this;
    }

    public Loading as(Role wanted) {
        role = Optional.of(wanted);
        return this;
    }

    public Loading flags(Overrides flags) {
        overrides = flags;
        return this;
    }

    public LoadedConfig load() throws ConfigException {
        return new ConfigLoader(schema, environment, List.of()).load(new LoadRequest(file, role, overrides));
    }

    /** The error messages without the directory of the file. */
    public List<String> problems() {
        ConfigException failure = catchThrowableOfType(ConfigException.class, this::load);
        if (failure == null) {
            throw new AssertionError("it loads");
        }
        String directory = file.map(path -> path.getParent() + "/").orElse("");
        return failure.problems().stream()
                .map(problem -> directory.isEmpty()
                        ? problem.toString()
                        : problem.toString().replace(directory, ""))
                .toList();
    }

    public static ApplicationSettings settings(Application application) {
        return ApplicationDefaults.BUILT_IN.of(application).orElseThrow();
    }
}
