package io.scrimplb.app.main.backend;

import io.scrimplb.app.agent.announce.Announcer;
import io.scrimplb.app.agent.announce.ApplicationTunnels;
import io.scrimplb.app.agent.announce.HostedApplications;
import io.scrimplb.app.agent.api.ApplicationResources;
import io.scrimplb.app.agent.config.DockerConfig;
import io.scrimplb.app.core.admin.AdminSources;
import io.scrimplb.app.core.admin.ApiTokens;
import io.scrimplb.app.core.api.ReloadResource;
import io.scrimplb.app.core.cluster.ClusterAddress;
import io.scrimplb.app.core.cluster.ClusterIdentity;
import io.scrimplb.app.core.cluster.ClusterSetup;
import io.scrimplb.app.core.config.ConfigurationWatch;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.core.config.Reload;
import io.scrimplb.app.core.config.ScrimpConfig;
import io.scrimplb.app.core.feature.AdminAddress;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.feature.Features;
import io.scrimplb.app.core.feature.RunningRole;
import io.scrimplb.app.core.metrics.Metrics;
import io.scrimplb.app.core.process.StartException;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.monitoring.api.DoctorResource;
import io.scrimplb.app.monitoring.doctor.BackendChecks;
import io.scrimplb.app.monitoring.doctor.SeedCheck;
import io.scrimplb.app.routing.api.StatusJson;
import io.scrimplb.app.routing.status.AdminStatus;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running backend: its features, and the order in which they start and stop. Thread-safe. */
public final class Backend implements RunningRole {
    private static final Logger log = LoggerFactory.getLogger(Backend.class);

    /** Below the state directory, which a load balancer may use too. */
    private static final String FILES = "backend";

    private final FeatureContext context = new FeatureContext();
    private final Metrics metrics = context.metrics();

    private final ConfigurationWatch watch;
    private final BackendStatus status;
    private final BackendMembership cluster;
    private final AdminAddress admin;
    private final HostedApplications applications;
    private final Features features;

    private Backend(LoadedConfig loaded, ClusterIdentity identity, Optional<Path> state) {
        this.watch = new ConfigurationWatch(loaded, Role.BACKEND);
        ScrimpConfig config = loaded.config();
        Optional<SavedStates> files =
                state.map(path -> new SavedStates(new StateDirectory(path), FILES, Worker::named));

        this.cluster = new BackendMembership(loaded, identity, metrics);
        // A backend does not learn which tokens are revoked, so it lets them only read.
        this.admin = new AdminAddress(
                loaded, Role.BACKEND, state, ApiTokens.readOnly(identity::acceptedApiTokenKeys), this::adminSources);
        this.applications = new HostedApplications(
                loaded, Role.BACKEND, cluster, admin::address, state, files, ScrimpModules.directoryServers(), metrics);
        Announcer announcer = applications.announcer();
        ApplicationTunnels tunnels = applications.tunnels();
        this.status = new BackendStatus(
                announcer::announcement, config.cluster().secured(), ClusterSetup.claims(config.cluster()));

        Feature diagnosis = Feature.onOpen(to -> {
            SeedCheck seeds = new SeedCheck(
                    cluster.seeds(), Optional::empty, config.loadBalancer().pushPeriod(), Clock.systemUTC());
            to.addResources(List.of(DoctorResource.of("backend", BackendChecks.of(this::doctorSnapshot, seeds))));
            to.addListener(status);
            to.addProblems(watch::problems);
            to.addCheck(watch::check);
            to.addResources(List.of(ReloadResource.of(this::reloadConfiguration)));
            to.addResources(ApplicationResources.of(applications));
        });

        List<Feature> all = new ArrayList<>(List.of(cluster));
        all.addAll(applications.features());
        all.addAll(List.of(diagnosis, admin));
        List<Feature> starting = List.of(
                // Joins in the background while the start goes on.
                cluster,
                tunnels,
                Features.OTHERS,
                // After the admin address, which a tunnel has to know in order to refuse it.
                Feature.onStart(tunnels::connect),
                Feature.onStart(() -> started(config)));
        // The tunnels carry the requests for which the announcer waits.
        List<Feature> leaving = List.of(
                Features.OTHERS,
                Feature.onLeave(() -> announcer.drain(config.backend().drain())),
                Feature.onLeave(() -> tunnels.drain(Duration.ZERO)),
                cluster);
        List<Feature> stopping = List.of(
                Features.OTHERS,
                cluster,
                admin,
                Feature.onClose(() -> files.ifPresent(SavedStates::close)),
                Feature.onClose(metrics::close));
        this.features = new Features(all, starting, leaving, stopping);
    }

    /** Starts a backend inside another program. Commands do not find it by a Unix socket. */
    public static Backend start(LoadedConfig loaded) throws StartException {
        return start(loaded, Optional.empty());
    }

    /**
     * Starts a backend. On failure nothing is left running.
     *
     * @param state the directory for its Unix socket and its credential
     */
    public static Backend start(LoadedConfig loaded, Optional<Path> state) throws StartException {
        Backend backend =
                new Backend(loaded, ClusterIdentity.of(loaded.config().cluster(), Role.BACKEND, state), state);
        backend.features.start(backend.context);
        return backend;
    }

    private void started(ScrimpConfig config) {
        Announcer announcer = applications.announcer();
        announcer.everySecond(context::runChecks);
        cluster.watchAddress(address -> announcer.moved(ClusterAddress.announced(config.cluster(), address)));
        if (announcer.announcement().applications().isEmpty()
                && DockerConfig.of(config.backend()).isEmpty()) {
            log.warn(
                    "nothing to announce yet: name an application with scrimp add, with --app NAME=PORT, in \"applications\", or in a file of application-config-dir");
        }
    }

    /** Of the reasons for not being ready, the first explains the others. */
    private AdminSources adminSources() {
        return new AdminSources(
                () -> context.notReady().stream().limit(1).toList(),
                metrics::scrape,
                StatusJson.of(this::adminStatus),
                context.resources());
    }

    private AdminStatus adminStatus() {
        return status.adminStatus(cluster.joined().view(), context.problems());
    }

    private BackendChecks.Snapshot doctorSnapshot() {
        return new BackendChecks.Snapshot(
                cluster.joined().view(),
                applications.announcer().announcement(),
                applications.addresses()::of,
                adminStatus().problems());
    }

    /** The bound admin address; empty if it is off. */
    public Optional<InetSocketAddress> adminAddress() {
        return admin.address();
    }

    /** Applies only the applications of the configuration file. */
    @Override
    public void reload() {
        reloadConfiguration();
    }

    private synchronized Reload reloadConfiguration() {
        return watch.reload(applications::reload);
    }

    @Override
    public boolean drain() {
        features.leave();
        return applications.announcer().isDrained();
    }

    @Override
    public void close() {
        features.close();
    }

    @Override
    public Map<String, Executor> threads() {
        Map<String, Executor> threads = ClusterSetup.threads(cluster.joined());
        admin.addThread(threads);
        applications.tunnels().own().ifPresent(own -> threads.put("the tunnels", own.thread()));
        return threads;
    }
}
