package io.scrimplb.app.hosting.announce;

import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.ContainerOrigins;
import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.hosting.containers.TraefikConfirmation;
import io.scrimplb.app.hosting.deploy.Deploys;
import io.scrimplb.app.model.application.Launcher;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.WatchedHosts;
import io.scrimplb.app.routing.condition.DrainControl;
import io.scrimplb.app.routing.local.DirectoryServers;
import io.scrimplb.app.routing.local.LoadBalancerAddresses;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.tunnel.ApplicationAddresses;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Assembles the features that manage the applications on this machine. The load balancer or backend creates an instance
 * and decides the order in which the features start and stop. Thread-safe.
 */
public final class HostedApplications {
    private final Role role;
    private final Optional<SavedStates> files;
    private final Announcer.Audience audience;

    private final LoadBalancerAddresses balancers = new LoadBalancerAddresses(Clock.systemUTC());
    private final ApplicationAddresses addresses;
    private final ApplicationTunnels tunnels;
    private final LocalApplications local;
    private final Announcer announcer;
    private final ConfiguredApplications configured;
    private final ApplicationFiles applicationFiles;
    private final Deploys deploys;
    private final Optional<ContainerWatcher> containers;
    private final Launcher launcher;

    /**
     * @param admin supplies the bound admin address of this process
     * @param state the state directory, or empty if there is none
     * @param files this process's files in the state directory
     */
    public HostedApplications(
            LoadedConfig loaded,
            Role role,
            Announcer.Audience audience,
            Supplier<Optional<InetSocketAddress>> admin,
            Optional<Path> state,
            Optional<SavedStates> files,
            DirectoryServers.Provider directories,
            Metrics metrics) {
        ScrimpConfig config = loaded.config();
        TunnelMode tunnel = config.tunnel();
        Optional<InetAddress> advertised = config.cluster().advertiseAddress();
        this.role = role;
        this.files = files;
        this.audience = audience;

        Optional<DockerConfig> docker = loaded.onlyOrchestrator()
                ? Optional.empty()
                : DockerConfig.of(config).map(settings -> settings.withFileMillis(loaded.fileMillis()));
        if (files.isPresent()) {
            docker = docker.map(settings ->
                    ContainerOrigins.rememberPublicLabel(settings, files.get().path("")));
        }
        this.containers = docker.map(settings -> {
            var confirmation = files.isPresent() && settings.readsTraefik()
                    ? new TraefikConfirmation(files.get().path(""))
                    : new TraefikConfirmation();
            return new ContainerWatcher(settings, System.getenv(), tunnel != TunnelMode.OFF, confirmation, files);
        });
        this.launcher = Launcher.detect(ContainerBridges.IS_BRIDGED, containers.isPresent());

        this.addresses = new ApplicationAddresses(role, advertised, admin);
        this.tunnels =
                new ApplicationTunnels(role, tunnel, () -> audience.membership().orElseThrow(), addresses, metrics);
        // Load balancers reach this process's directories and Unix sockets either through a tunnel or directly over
        // TCP. Open a port for them only if the tunnel mode allows direct connections.
        boolean listens = role == Role.BACKEND ? tunnel != TunnelMode.ON : tunnel == TunnelMode.OFF;
        this.local = new LocalApplications(listens ? Optional.of(this::admits) : Optional.empty(), state, directories);
        addresses.setLocalEndpoints(local);

        List<ApplicationSource> sources = new ArrayList<>();
        this.configured = new ConfiguredApplications(loaded);
        this.applicationFiles = new ApplicationFiles(loaded, files);
        sources.add(applicationFiles);
        config.backend()
                .mountedDirectory(files.map(own -> own.path("")))
                .ifPresent(directory ->
                        sources.add(new DirectoryApplications(directory, files, Worker.named("mounted-files"))));
        sources.add(configured);

        if (containers.isPresent()) {
            sources.add(new ContainerApplications(containers.get(), loaded.file()));
        }

        var offered = new OfferedApplications(
                sources.stream().map(ApplicationSource::name).toList(),
                local,
                new WatchedHosts(InetAddress::getAllByName, OfferedApplications::chooseAddress),
                containers,
                advertised.map(InetAddress::getHostAddress).orElse(null),
                tunnel);
        this.announcer = new Announcer(sources, offered, audience, addresses, local, tunnels::isInUse);
        this.deploys = new Deploys(
                new DeployHost(offered, announcer, addresses, local),
                files.map(own -> own.file("deploys.json", "scrimp deploy --to fails")),
                Worker.named("deploys"),
                System::nanoTime);
        offered.onDefinitions(deploys::definitionsChanged);
        announcer.onAnnounced(() ->
                tunnels.setOffering(!announcer.announcement().applications().isEmpty()));
    }

    /** Updates the applications from a reloaded configuration, and from their files. */
    public void reload(LoadedConfig fresh) {
        configured.reload(fresh);
        // The result of a reload must cover a file that the watcher has yet to notice.
        applicationFiles.rescan();
    }

    public Optional<ContainerWatcher> containers() {
        return containers;
    }

    public Launcher launcher() {
        return launcher;
    }

    public Deploys deploys() {
        return deploys;
    }

    public ApplicationFiles applicationFiles() {
        return applicationFiles;
    }

    /** Returns the cluster, once this process has joined it. */
    public Optional<Membership> membership() {
        return audience.membership();
    }

    /** Returns all features in the order in which they must be opened. */
    public List<Feature> features() {
        Feature following = Feature.onOpen(to -> to.addListener(new MembershipEvents() {
            @Override
            public void viewChanged(ClusterView view) {
                if (addresses.loadBalancersAt(followBalancers())
                        && announcer.announcement().tunnel() == TunnelMode.OFF) {
                    announcer.announce();
                }
            }
        }));
        // Listeners are called in list order. 'announcer' must come first, because it records the drain progress that
        // 'deploys' reads.
        return List.of(
                announcer,
                deploys,
                local,
                tunnels,
                new OwnProblems(role, announcer, audience, addresses, local),
                following,
                Feature.onOpen(this::open));
    }

    private void open(FeatureContext context) {

        if (files.isPresent()) {
            announcer.drains().reports().restoreDrains(files.get());
        }
    }

    /**
     * Returns the object that drains this machine's applications. Returns empty on a load balancer that hosts no
     * applications, because there is nothing to drain.
     */
    public Optional<DrainControl> drains() {
        return Optional.of(announcer.drains())
                .filter(control ->
                        role == Role.BACKEND || !control.applications().isEmpty());
    }

    public Announcer announcer() {
        return announcer;
    }

    public ApplicationTunnels tunnels() {
        return tunnels;
    }

    public LocalApplications local() {
        return local;
    }

    public ApplicationAddresses addresses() {
        return addresses;
    }

    /**
     * Returns whether to accept a connection to one of the TCP ports through which this process exposes its directories
     * and Unix sockets. Only load balancers may connect. They enforce the application's access filters, so a direct
     * connection from anyone else would bypass those filters.
     */
    private boolean admits(InetSocketAddress from, InetSocketAddress to) {
        followBalancers();
        return balancers.admits(
                from.getAddress(), to.getAddress(), tunnels.own().isPresent());
    }

    private Set<InetAddress> followBalancers() {
        Set<InetAddress> present =
                audience.membership().map(LoadBalancerAddresses::of).orElse(Set.of());
        balancers.follow(present);
        return present;
    }
}
