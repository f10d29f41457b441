package io.scrimplb.app.main.backend;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.cluster.ClusterSetup;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.feature.Features;
import io.scrimplb.app.platform.feature.RunningRole;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.roles.backend.BackendCore;
import io.scrimplb.app.roles.balancer.FeatureModule;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;

/** A running backend: the {@link BackendCore} with the features of all {@link ScrimpModules}. Thread-safe. */
public final class Backend implements RunningRole {
    private final BackendCore core;
    private final Features features;

    /** Assembles the features without starting them. */
    private Backend(BackendCore core) {
        this.core = core;
        for (FeatureModule module : ScrimpModules.ALL) {
            module.addTo(core);
        }
        this.features = core.assemble();
    }

    /** Starts a backend embedded in another program. No admin Unix socket is created. */
    public static Backend start(LoadedConfig loaded) throws StartException {
        return start(loaded, Optional.empty());
    }

    /**
     * Starts a backend. On failure nothing is left running.
     *
     * @param state the directory for its Unix socket and its credential
     */
    public static Backend start(LoadedConfig loaded, Optional<Path> state) throws StartException {
        ClusterIdentity identity = ClusterIdentity.of(loaded.config().cluster(), Role.BACKEND, state);
        var backend = new Backend(new BackendCore(loaded, identity, state, ScrimpModules.directoryServers()));
        backend.features.start(backend.core.context());
        return backend;
    }

    /** Returns the bound admin address, or empty if it is disabled. */
    public Optional<InetSocketAddress> adminAddress() {
        return core.admin().address();
    }

    /** Reloads the applications from the configuration file. Other settings are not reloaded. */
    @Override
    public void reload() {
        core.reload();
    }

    @Override
    public boolean drain() {
        features.leave();
        return core.applications().isDrained();
    }

    @Override
    public void close() {
        features.close();
    }

    @Override
    public Map<String, Executor> threads() {
        Map<String, Executor> threads = ClusterSetup.threads(core.cluster().joined());
        core.admin().addThread(threads);
        core.applications().addThreads(threads);
        return threads;
    }
}
