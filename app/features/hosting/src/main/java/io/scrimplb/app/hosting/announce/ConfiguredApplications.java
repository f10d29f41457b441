package io.scrimplb.app.hosting.announce;

import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Provides the applications defined in the configuration file or with {@code --app}. Thread-safe. */
final class ConfiguredApplications implements ApplicationSource {

    private volatile LoadedConfig loaded;
    private Consumer<Contents> consumer = contents -> {};

    ConfiguredApplications(LoadedConfig loaded) {
        this.loaded = loaded;
    }

    @Override
    public String name() {
        return "the configuration file or --app";
    }

    @Override
    public Optional<ValueOrigin> origin(String application) {
        return loaded.originOf(application);
    }

    @Override
    public synchronized void start(Consumer<Contents> to) {
        consumer = to;
        reload(loaded);
    }

    synchronized void reload(LoadedConfig fresh) {
        loaded = fresh;
        consumer.accept(
                fresh.onlyOrchestrator()
                        ? Contents.EMPTY
                        : new Contents(fresh.config().backend().applications(), List.of()));
    }
}
