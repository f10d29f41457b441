package io.scrimplb.app.roles.backend;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.platform.admin.ApiTokens;
import io.scrimplb.app.platform.api.ReloadResource;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.cluster.ClusterSetup;
import io.scrimplb.app.platform.config.ClusterConfig;
import io.scrimplb.app.platform.config.load.ConfigurationWatch;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.load.Reload;
import io.scrimplb.app.platform.feature.AdminAddress;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.feature.FeatureGroup;
import io.scrimplb.app.platform.feature.Features;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.api.StatusJson;
import io.scrimplb.app.routing.local.DirectoryServers;
import io.scrimplb.app.routing.status.BackendChanges;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Holds the components common to all backends: cluster membership, the configuration and the admin server. Each feature
 * module gets its dependencies from here and adds its own features, after which {@link #assemble} is called.
 *
 * <p>Methods that add or set a component must be called on the thread that creates the backend. All other methods are
 * thread-safe.
 */
public final class BackendCore {
    /** The applications that the backend offers. Exactly one module provides them. Thread-safe. */
    public interface Applications {
        /** Returns the backend's current announcement. */
        Announcement announcement();

        /** Returns the addresses at which an application may be listening. */
        List<InetSocketAddress> addressesOf(Application application);

        /** Applies the application definitions from a reloaded configuration. */
        void reload(LoadedConfig fresh);

        /** Waits up to several seconds until the load balancers route by the latest announcement. Returns the errors. */
        List<String> awaitRoutes();

        /** Returns whether all requests finished in time when the backend left the cluster. */
        boolean isDrained();

        /** Adds the threads that the watchdog should observe, by name. */
        void addThreads(Map<String, Executor> threads);
    }

    private final FeatureContext context = new FeatureContext();
    private final LoadedConfig loaded;
    private final Optional<Path> state;
    private final Optional<SavedStates> files;
    private final DirectoryServers.Provider directories;
    private final ConfigurationWatch watch;
    private final BackendMembership cluster;
    private final BackendStatus status;
    private final AdminAddress admin;

    private final Features features = new Features(FeatureGroup.BACKEND_ORDER);
    private @Nullable Applications applications;
    private volatile LoadedConfig current;

    /**
     * Creates the components without starting them.
     *
     * @param state the state directory, or empty if the backend has none
     */
    public BackendCore(
            LoadedConfig loaded,
            ClusterIdentity identity,
            Optional<Path> state,
            DirectoryServers.Provider directories) {
        ClusterConfig settings = loaded.config().cluster();
        this.state = state;
        this.directories = directories;
        this.files = state.map(
                path -> new SavedStates(new StateDirectory(path), SavedStates.BACKEND_DIRECTORY, Worker::named));
        this.watch = new ConfigurationWatch(loaded, Role.BACKEND, files);
        this.loaded = watch.started();
        this.current = this.loaded;
        this.cluster = new BackendMembership(loaded, identity, context.metrics(), files);
        this.status = new BackendStatus(
                () -> applications().announcement(), settings.secured(), ClusterSetup.claims(settings));
        // Grant API tokens only read access. Backends are not notified of revocations, so a revoked token may still be
        // accepted here.
        this.admin = new AdminAddress(
                loaded, Role.BACKEND, state, ApiTokens.readOnly(identity::acceptedApiTokenKeys), this::adminSources);

        add(FeatureGroup.CLUSTER, cluster);
        add(FeatureGroup.ADMIN, admin);
        add(FeatureGroup.STATE_FILES, Feature.onClose(() -> files.ifPresent(SavedStates::close)));
        add(FeatureGroup.METRICS, Feature.onClose(context.metrics()::close));
    }

    /** Adds features whose position does not matter. */
    public void add(Feature... added) {
        features.add(FeatureGroup.OTHERS, added);
    }

    /** Adds features at the positions that {@link FeatureGroup#BACKEND_ORDER} gives to a group. */
    public void add(FeatureGroup group, Feature... added) {
        features.add(group, added);
    }

    /** Sets the component that supplies this backend's applications. Only one module may call this. */
    public void setApplications(Applications provided) {
        if (applications != null) {
            throw new IllegalStateException("another module already provides the applications");
        }
        applications = provided;
    }

    /** Completes the backend after all modules have added their features. Call it once. */
    public Features assemble() {
        add(new Feature() {
            @Override
            public void open(FeatureContext to) throws StartException {
                to.addListener(status);
                to.addProblems(watch::problems);
                if (files.isPresent()) {
                    to.addProblems(files.get()::problems);
                }
                watch.open();
                to.addCheck(watch::check);
                to.addResources(List.of(ReloadResource.of(Role.BACKEND, BackendCore.this::reload)));
            }
        });
        return features;
    }

    /** Reads the configuration file again, and applies only its applications and alerts. */
    public synchronized Reload reload() {
        Reload result = watch.reload(fresh -> {
            applications().reload(fresh);
            current = fresh;
        });
        if (result.applied()) {
            context.reloaded();
            result = result.withErrors(applications().awaitRoutes());
        }
        return result.withApplicationFiles(files, loaded);
    }

    /** Returns the backend's applications. Available after all modules have added their features. */
    public Applications applications() {
        return Objects.requireNonNull(applications, "this build has no module that announces applications");
    }

    /** Returns the backend's status. Available after the features have started. */
    public Status status() {
        return status.adminStatus(cluster.joined().view(), context.problems());
    }

    /** Returns the configuration that was loaded at startup. */
    public LoadedConfig loaded() {
        return loaded;
    }

    /** Returns the configuration that was loaded last. */
    public LoadedConfig current() {
        return current;
    }

    /** Returns the state directory, or empty if the backend has none. */
    public Optional<Path> state() {
        return state;
    }

    /** Returns the backend's files in the state directory. */
    public Optional<SavedStates> files() {
        return files;
    }

    /** Returns the provider of file servers for applications that serve a directory. */
    public DirectoryServers.Provider directories() {
        return directories;
    }

    /** Returns the feature that joins and leaves the cluster. */
    public BackendMembership cluster() {
        return cluster;
    }

    public AdminAddress admin() {
        return admin;
    }

    /** Returns the context with which features register when they open. */
    public FeatureContext context() {
        return context;
    }

    /**
     * Returns the data sources for the admin server. If the backend is not ready for several reasons, only the first is
     * reported, because the others follow from it.
     */
    private AdminSources adminSources() {
        return new AdminSources(
                () -> context.notReady().stream().limit(1).toList(),
                context.metrics()::scrape,
                StatusJson.of(this::status),
                context.resources(),
                (change, author) -> cluster.membership().ifPresent(joined -> BackendChanges.send(joined, change)));
    }
}
