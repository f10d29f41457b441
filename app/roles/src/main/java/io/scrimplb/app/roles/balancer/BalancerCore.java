package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.platform.admin.AdminServer;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.platform.api.CredentialResources;
import io.scrimplb.app.platform.api.LogLevel;
import io.scrimplb.app.platform.api.OverrideCleaner;
import io.scrimplb.app.platform.api.ProcessResources;
import io.scrimplb.app.platform.api.ReloadResource;
import io.scrimplb.app.platform.certificates.CertificateFileWatcher;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.certificates.MissingCertificates;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.cluster.ClusterSetup;
import io.scrimplb.app.platform.cluster.CredentialRenewal;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.load.ConfigurationWatch;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.load.Reload;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.feature.AdminAddress;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.feature.FeatureGroup;
import io.scrimplb.app.platform.feature.Features;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.credentials.AccessControl;
import io.scrimplb.app.platform.store.credentials.CredentialProblems;
import io.scrimplb.app.platform.store.credentials.CredentialStore;
import io.scrimplb.app.platform.store.embedded.EmbeddedStore;
import io.scrimplb.app.routing.AwayBackends;
import io.scrimplb.app.routing.DocumentEndings;
import io.scrimplb.app.routing.ExportedGuards;
import io.scrimplb.app.routing.FileDefaultsTable;
import io.scrimplb.app.routing.GuardInquiries;
import io.scrimplb.app.routing.GuardTable;
import io.scrimplb.app.routing.LocalAddresses;
import io.scrimplb.app.routing.PlacementAnswers;
import io.scrimplb.app.routing.SavedBackends;
import io.scrimplb.app.routing.api.AnnouncementResources;
import io.scrimplb.app.routing.api.ClosedRouteResource;
import io.scrimplb.app.routing.api.EffectiveConfigResources;
import io.scrimplb.app.routing.api.ExplainResource;
import io.scrimplb.app.routing.api.RolloutResources;
import io.scrimplb.app.routing.api.StatusJson;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.health.SharedHealthChecks;
import io.scrimplb.app.routing.lease.LeaseService;
import io.scrimplb.app.routing.lease.LeaseTable;
import io.scrimplb.app.routing.local.DirectoryServers;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.loss.LossReports;
import io.scrimplb.app.routing.planner.ClosedRoute;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.TunnelLabels;
import io.scrimplb.app.routing.rollout.service.RolloutService;
import io.scrimplb.app.routing.rollout.service.SavedRollouts;
import io.scrimplb.app.routing.rollout.service.VersionMeter;
import io.scrimplb.app.routing.status.BackendChanges;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.app.routing.tunnel.TunnelledBackends;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.telemetry.AccessLog;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Holds the components that every load balancer has: cluster membership, configuration, routing and the admin server.
 * During setup, each {@link FeatureModule} looks up its dependencies here and adds its features. Setup ends with {@link
 * #assemble}.
 *
 * <p>Components may be added or replaced only by the thread that creates the load balancer. All other methods are
 * thread-safe.
 */
public final class BalancerCore {
    private final ProxyEngine proxy;
    private final Peers peers = new Peers();
    private final Roster roster;
    private final ClusterIdentity identity;
    private final ClusterMembership cluster;
    private final AccessControl access;
    private final StateDirectory state;
    private final SavedStates files;
    private final Metrics metrics;
    private final Clock clock = Clock.systemUTC();
    private final CertificateRegistry certificates;
    private final ListenDefaults listen;
    private final TunnelLabels labels = new TunnelLabels();
    private final LocalAddresses localAddresses;
    private final ActiveConfig config;
    private final ConfigReloads reloads;
    private final SettingsTable clusterSettings;
    private final FileDefaultsTable defaults;
    private final GuardTable guards;
    private final Registry registry;
    private final ControlLoop control;
    private final LossReports losses;
    private final MemberConditions conditions;
    private final SharedHealthChecks healthChecks;
    private final LoadBalancerStatus status;
    private final AdminAddress admin;
    private final DirectoryServers.Provider directories;
    private final FeatureContext context = new FeatureContext();
    private final Routing routing;
    private final Readiness readiness;
    private final StandIns standIns;
    private final TunnelledBackends tunnels;
    private final FirstCatchUp firstCatchUp;
    private final Features features = new Features(FeatureGroup.BALANCER_ORDER);

    private final List<BalancerExtension> extensions = new CopyOnWriteArrayList<>();
    private final AccessLogSlot accessLog;
    private final LocalApplications local;
    private final boolean replacing;
    private final Takeover takeover = new Takeover();
    private @Nullable Function<ProxySpec, List<SpecProblem>> specTarget;
    private @Nullable ConfigStore store;

    /**
     * Creates the components without starting them.
     *
     * @param accessLog receives the proxy's access log entries
     * @param replacing whether this process is taking over the sockets of a running load balancer
     */
    public BalancerCore(
            LoadedConfig loaded,
            ClusterIdentity identity,
            ListenDefaults listen,
            ProxyEngine proxy,
            AccessLogSlot accessLog,
            DirectoryServers.Provider directories,
            boolean replacing) {
        LoadBalancerConfig settings = loaded.config().loadBalancer();
        ClusterMark mark = ClusterSetup.mark(identity.original());
        this.identity = identity;
        this.listen = listen;
        this.proxy = proxy;
        this.accessLog = accessLog;
        this.directories = directories;
        this.replacing = replacing;
        this.metrics = context.metrics();
        this.certificates = new CertificateRegistry(clock);
        this.state = new StateDirectory(settings.tls().statePath());

        // ---- The cluster
        this.files = new SavedStates(state, Worker::named);
        var watch = new ConfigurationWatch(loaded, Role.LOAD_BALANCER, Optional.of(files));
        this.roster = new Roster(peers, files, Worker.named("roster"), clock);
        roster.setServesClients(listen.open());
        var credentials = new CredentialStore(peers, roster, files, Worker.named("credentials"), clock);
        this.cluster = createMembership(loaded, credentials);
        this.access = new AccessControl(credentials, identity, roster, cluster::joined);
        this.admin =
                new AdminAddress(loaded, Role.LOAD_BALANCER, Optional.of(state.path()), access, this::adminSources);
        proxy.refuseEndpoints(AdminServer.endpointsAt(admin::address));

        // ---- Routing
        this.registry = new Registry(
                identity.name(),
                ConfigMapper.of(
                        watch.started().config().loadBalancer(), settings.tls(), listen, Set.of(), SharedConfig.EMPTY),
                clock,
                certificates.material());
        registry.setAccepting(false);
        registry.setHeapLimit(MemoryPlan.applicationLimitBytes());
        var savedBackends = new SavedBackends(files, mark, clock);
        this.conditions = new MemberConditions(proxy.members(), cluster::reportProgress);
        this.healthChecks = new SharedHealthChecks(proxy.healthChecks(), peers);
        var gate = new ClientGate(this::acceptClients, proxy::expireRoutesAt, Worker.named("gate"), System::nanoTime);
        var uncovered = new MissingCertificates(certificates, this::ordersCertificates, clock);
        this.losses = new LossReports(identity.name(), files, this::report, clock);
        this.control = createControlLoop(uncovered, savedBackends, gate);
        this.guards = new GuardTable(control, registry, peers, roster, files, Worker.named("guards"));
        conditions.useRollouts(() -> control.status().registry().applications());
        this.local = new LocalApplications(Optional.empty(), Optional.of(state.path()), directories);
        proxy.addLocalEndpoints(local);
        this.localAddresses = new LocalAddresses(files);
        var certificateFiles = new CertificateFileWatcher(certificates);
        this.config = new ActiveConfig(
                watch.started(),
                listen,
                control,
                certificateFiles,
                local,
                localAddresses,
                () -> cluster.ownAddresses(admin.address()));
        this.reloads = new ConfigReloads(watch, config, listen, control, roster::isAlone);
        this.defaults = new FileDefaultsTable(identity, control, registry, peers, roster, files);
        this.clusterSettings = new SettingsTable(defaults.id(), this, certificateFiles);
        config.rules()
                .onEdit((before, after) -> control.execute(() -> losses.editing(
                        before, after, control.status().registry().definitions())));
        var credentialProblems = new CredentialProblems(
                access.directory(), () -> cluster.membership().flatMap(Membership::trust), clock);
        this.status = new LoadBalancerStatus(
                certificates,
                control,
                proxy,
                config,
                listen,
                this::extensionUsesDefaultPort,
                credentialProblems::absent,
                this::label);
        var leases = createLeases(mark);
        this.routing = new Routing(control, proxy, config, certificates, savedBackends, leases, cluster, gate);
        var delivery = new CertificateDelivery(control, this::certificatesNotReady);
        certificates.listen(delivery::deliver);
        this.readiness = routing.readiness(delivery::notReady, context::notReady);
        this.standIns = new StandIns(peers, routing::registry, this::servesClients, Worker.named("stand-ins"));
        this.tunnels = new TunnelledBackends(proxy, control);
        this.firstCatchUp = new FirstCatchUp(
                identity.name(),
                identity.wasInvited(),
                state,
                control,
                registry,
                peers,
                Worker.named("first-catch-up"));
        if (replacing) {
            readiness.markReplacing();
        } else if (listen.open()) {
            addLateListening(gate, delivery);
        }

        addCommonFeatures(credentials, leases, savedBackends, credentialProblems, uncovered, mark);
    }

    private void addLateListening(ClientGate gate, CertificateDelivery delivery) {
        BooleanSupplier canForward = () -> delivery.notReady().isEmpty() && !tunnels.lacksTunnel();
        var ports = new LateListening(proxy, control, gate, cluster, firstCatchUp::isWaiting, canForward);
        add(Feature.onStart(ports::refuseUnlessAlone));
        add(FeatureGroup.LATE_LISTENING, Feature.onStart(ports::listen));
    }

    private ClusterMembership createMembership(LoadedConfig loaded, CredentialStore credentials) {
        return new ClusterMembership(
                loaded,
                identity,
                credentials,
                new CredentialRenewal(identity, Role.LOAD_BALANCER, credentials::learn),
                peers,
                roster,
                metrics,
                this::moved,
                () -> proxy.activeExchanges() > 0 ? drainTime() : Duration.ZERO);
    }

    private ControlLoop createControlLoop(MissingCertificates uncovered, SavedBackends savedBackends, ClientGate gate) {
        var updater = new ProxyUpdater(
                proxy,
                this::applySpec,
                extensions,
                metrics,
                conditions,
                uncovered,
                savedBackends,
                cluster,
                gate,
                labels,
                losses,
                listen.open());
        return new ControlLoop(registry, updater, ControlLoop.Timing.defaults(), clock);
    }

    /** Records the guards first. Otherwise a route could be served, and the process stopped, without leaving one. */
    private void acceptClients() {
        var unused = control.change(known -> {
            try {
                return known.setAccepting(true);
            } finally {
                proxy.accept();
            }
        });
    }

    private LeaseService createLeases(ClusterMark mark) {
        return new LeaseService(
                control,
                proxy.healthChecks(),
                new LeaseTable(
                        files,
                        mark,
                        peers,
                        roster,
                        () -> cluster.address().getAddress(),
                        Worker.named("leases"),
                        MemoryPlan.applicationHeapBytes()),
                peers);
    }

    private void addCommonFeatures(
            CredentialStore credentials,
            LeaseService leases,
            SavedBackends savedBackends,
            CredentialProblems credentialProblems,
            MissingCertificates uncovered,
            ClusterMark mark) {

        config.rules().onEnding(new DocumentEndings(control, guards, defaults)::end);
        var answers = new PlacementAnswers(
                control,
                new GuardInquiries(
                        guards, defaults, () -> new OverrideCleaner(store(), config.rules()), losses, firstCatchUp),
                (member, placement) -> cluster.joined().answer(member, placement));
        var rollouts = new RolloutService(
                control,
                registry.rollouts(),
                new VersionMeter(proxy, () -> control.status().registry().applications(), conditions::held),
                peers,
                roster,
                new SavedRollouts(files, mark),
                Worker.named("rollouts"));
        var away = new AwayBackends(control, peers, roster, savedBackends.codec(), Worker.named("away-backends"));
        var firstMeeting = new FirstMeeting(
                identity.name(),
                state,
                firstCatchUp::state,
                registry,
                control::change,
                peers,
                roster,
                Worker.named("first-meeting"));
        add(FeatureGroup.STATE_FILES, Feature.of(files));
        add(FeatureGroup.CLUSTER, cluster);
        add(FeatureGroup.SEED, Feature.onStart(cluster::publish));
        add(FeatureGroup.CONFIGURATION, credentials, access, reloads, config, clusterSettings);
        if (listen.open()) {
            add(FeatureGroup.CONFIGURATION, new ListenAddressCheck(config::listenAddresses));
        }
        add(FeatureGroup.READINESS, readiness);
        add(FeatureGroup.LOCAL_ENDPOINTS, local);
        add(FeatureGroup.TUNNELS, tunnels);
        add(
                FeatureGroup.SHARED_STATE,
                conditions,
                healthChecks,
                leases,
                away,
                guards,
                defaults,
                firstCatchUp,
                firstMeeting,
                rollouts);
        add(FeatureGroup.PLACEMENTS, Feature.onOpen(to -> to.addListener(answers)));
        add(new ClosedRouteResource(this::closedRoutes), losses, standIns);
        add(FeatureGroup.ROUTING, routing);
        add(FeatureGroup.STATUS, status, credentialProblems);
        add(FeatureGroup.STATUS, revocations(credentials, leases), api(rollouts, leases, uncovered));
        add(FeatureGroup.ADMIN, admin);
        add(FeatureGroup.PROXY, Feature.onClose(proxy.handover()::closeUnused), Feature.onClose(proxy::close));
        add(FeatureGroup.METRICS, Feature.onClose(metrics::close));
    }

    /** Returns a feature that offers the API for credentials, and enforces their revocation. */
    private Feature revocations(CredentialStore credentials, LeaseService leases) {
        var revocations = new Revocations(access::admits, control, leases, proxy);
        credentials.onRevocation(revocations::enforce);
        identity.onRotation(revocations::enforce);
        return Feature.onOpen(to -> {
            var api = new CredentialResources(
                    access,
                    store(),
                    config::loaded,
                    certificates,
                    () -> control.status().registry().ownHosts(),
                    () -> control.status().registry().trustedHosts(),
                    () -> control.change(known -> false),
                    machine -> clusterSettings().hasSettingsOf(machine));
            to.addResources(api.resources());
            revocations.begin(registry);
        });
    }

    /**
     * Returns a feature that registers the common admin API resources and miscellaneous problem reports, such as
     * missing certificates.
     */
    private Feature api(RolloutService rollouts, LeaseService leases, MissingCertificates uncovered) {
        return Feature.onOpen(to -> {
            to.addListener(new BackendChanges(this::report));

            to.addResources(new ProcessResources(new LogLevel()).resources());
            to.addResources(List.of(ReloadResource.of(Role.LOAD_BALANCER, this::reload)));
            to.addResources(new EffectiveConfigResources(
                            config::loaded,
                            config::shared,
                            () -> control.status().registry(),
                            this::origin)
                    .resources());
            to.addResources(List.of(new ExplainResource(
                            request -> proxy.explain(request, this::label),
                            status::now,
                            () -> control.status().registry(),
                            this::label)
                    .resource()));
            to.addResources(to.afterCatchUp(new RolloutResources(rollouts).resources()));
            to.addResources(
                    new AnnouncementResources(leases, () -> control.status().listeners()).list());
            to.addProblems(uncovered::problems);
        });
    }

    // ---- Extension points for modules

    /** Adds features whose position does not matter. They start before the client ports open. */
    public void add(Feature... added) {
        features.add(FeatureGroup.OTHERS, added);
    }

    /** Adds features at the positions that {@link FeatureGroup#BALANCER_ORDER} gives to a group. */
    public void add(FeatureGroup group, Feature... added) {
        features.add(group, added);
    }

    /** Adds an extension. Extensions are called in the order in which they were added. */
    public void extend(BalancerExtension extension) {
        extensions.add(extension);
    }

    /**
     * Keeps the shared configuration in the given store instead of the built-in store. Only one module may call this
     * method.
     */
    public void setStore(ConfigStore other) {
        if (store != null) {
            throw new IllegalStateException("another module has already set the store");
        }
        store = other;
    }

    /** Sets the access log. If none is set, access records are discarded. */
    public void setAccessLog(AccessLog log) {
        accessLog.set(log);
    }

    /**
     * Lets a module intercept proxy configurations. Each new configuration is passed to {@code target}, which is then
     * responsible for applying it to the proxy and returning any problems that the proxy reports. Only one module may
     * call this method.
     */
    public void setSpecTarget(Function<ProxySpec, List<SpecProblem>> target) {
        if (specTarget != null) {
            throw new IllegalStateException("another module already receives the specs");
        }
        specTarget = target;
    }

    /** Completes the load balancer after all modules have added their features. Call it once. */
    public Features assemble() {
        ConfigStore used = store == null ? new EmbeddedStore(state, config.rules(), peers, roster) : store;
        store = used;
        used.listen(documents -> {
            config.use(documents, used.kind());
            conditions.overrule(config.shared().withHealthCheck());
            for (BalancerExtension extension : extensions) {
                extension.documentsChanged(documents);
            }
        });
        add(FeatureGroup.STORE, used);
        add(new OverrideRecords(used, config, () -> control.status().registry().definitions()));
        return features;
    }

    // ---- Services for modules

    /**
     * Finds a feature by its type, which may be an interface implemented by another module. Features may be missing
     * until {@link #assemble} has been called.
     */
    public <T> Optional<T> find(Class<T> type) {
        return features.all().stream().filter(type::isInstance).map(type::cast).findFirst();
    }

    /** Reports an event for the event log. */
    public void report(ClusterEvent event) {
        extensions.forEach(extension -> extension.happened(event));
    }

    /** Reloads the configuration file and blocks until the proxy uses it. */
    public Reload reload() {
        return defaults.sendAfter(this::reloadAndPublish);
    }

    private Reload reloadAndPublish() {
        Reload result = reloads.reload(
                proxy.openAddresses(), fresh -> extensions.forEach(extension -> extension.reloaded(fresh)));
        context.reloaded();
        clusterSettings.publish();
        extensions.forEach(BalancerExtension::settingsAdopted);
        return result.withApplicationFiles(Optional.of(files), config.loaded());
    }

    /** Puts settings into effect that have come from another load balancer. May block on DNS lookups. */
    void useAdoptedSettings() {
        config.updatePolicy();
        config.staticApplications();
        context.reloaded();
        extensions.forEach(BalancerExtension::settingsAdopted);
    }

    /** Returns the feature that exchanges the settings in the configuration files of the load balancers. */
    public SettingsTable clusterSettings() {
        return clusterSettings;
    }

    /** Returns the current load balancer settings from the configuration file, and those adopted from other load balancers. */
    public LoadBalancerConfig settings() {
        return config.loaded().config().loadBalancer();
    }

    /** Returns how long in-flight requests may continue after shutdown begins. */
    public Duration drainTime() {
        return settings().timeouts().drain();
    }

    /** Returns whether this load balancer can serve clients. */
    public boolean isReady() {
        return readiness.notReady().isEmpty();
    }

    private boolean servesClients() {
        return listen.open() && isReady() && extensions.stream().allMatch(BalancerExtension::expectsClients);
    }

    /** Returns the feature that asks the other load balancers whether they could serve this one's clients. */
    public StandIns standIns() {
        return standIns;
    }

    /** Returns whether this process is taking over from another process. */
    public boolean isReplacing() {
        return replacing;
    }

    public Takeover takeover() {
        return takeover;
    }

    /** Returns the data sources of the admin server. They are incomplete until all features have opened. */
    public AdminSources adminSources() {
        return new AdminSources(
                readiness::notReady,
                metrics::scrape,
                StatusJson.of(status::now),
                replacing ? takeover.holdingChanges(context.resources()) : context.resources(),
                (change, author) -> report(ClusterEvent.of(change, author, identity.name())));
    }

    public List<BalancerExtension> extensions() {
        return List.copyOf(extensions);
    }

    public ProxyEngine proxy() {
        return proxy;
    }

    /** Returns the message channel to the other load balancers. */
    public Peers peers() {
        return peers;
    }

    /** Returns the roster, which tracks missing load balancers, the quorum size and the cluster time. */
    public Roster roster() {
        return roster;
    }

    /** Returns the secret or token with which this load balancer authenticates. */
    public ClusterIdentity identity() {
        return identity;
    }

    /** Returns the cluster membership feature, which joins the cluster when it is started. */
    public ClusterMembership cluster() {
        return cluster;
    }

    /** Returns the component that decides which members and API tokens are admitted. */
    public AccessControl access() {
        return access;
    }

    /** Returns the store of the shared configuration. It is not available before the features are opened. */
    public ConfigStore store() {
        return Objects.requireNonNull(store);
    }

    public StateDirectory state() {
        return state;
    }

    /** Returns the files in the state directory. */
    public SavedStates files() {
        return files;
    }

    public Metrics metrics() {
        return metrics;
    }

    public Clock clock() {
        return clock;
    }

    /** Returns the registry of all certificates presented to clients. */
    public CertificateRegistry certificates() {
        return certificates;
    }

    /** Returns the default listen address and ports. */
    public ListenDefaults listen() {
        return listen;
    }

    /** Returns the current configuration, which consists of the file and the shared documents. */
    public ActiveConfig config() {
        return config;
    }

    public ExportedGuards exportedGuards() {
        return new ExportedGuards(control, guards, losses);
    }

    public LocalAddresses localAddresses() {
        return localAddresses;
    }

    /** Returns the registry, which may be used only on the control thread or while a feature is being set up. */
    public Registry registry() {
        return registry;
    }

    /** Returns the control loop, which performs every change to the registry. */
    public ControlLoop control() {
        return control;
    }

    /**
     * Returns the conditions that members report for their applications, for example that an application is draining.
     */
    public MemberConditions conditions() {
        return conditions;
    }

    public SharedHealthChecks healthChecks() {
        return healthChecks;
    }

    public LoadBalancerStatus status() {
        return status;
    }

    public AdminAddress admin() {
        return admin;
    }

    /** Returns the provider of file servers for applications that serve a directory. */
    public DirectoryServers.Provider directories() {
        return directories;
    }

    /** Returns the context with which features register when they open. */
    public FeatureContext context() {
        return context;
    }

    /** Returns the feature that opens the client ports. */
    public Routing routing() {
        return routing;
    }

    /** Returns the feature that decides whether this load balancer is ready for clients. */
    public Readiness readiness() {
        return readiness;
    }

    /** Registers a module's problem codes, so that problems reported by other members can be rendered. */
    public void addCatalogue(ProblemCode.Catalogue catalogue) {
        status.addCatalogue(catalogue);
    }

    private List<ClosedRoute> closedRoutes() {
        return control.status().registry().closedRoutes();
    }

    private List<SpecProblem> applySpec(ProxySpec spec) {
        certificates.setRoutedHosts(spec.routes().stream().map(RouteSpec::host).collect(Collectors.toSet()));
        return specTarget == null ? proxy.apply(spec) : specTarget.apply(spec);
    }

    private boolean ordersCertificates() {
        return config.tls().ordersCertificates();
    }

    private List<String> certificatesNotReady() {
        List<String> reasons = new ArrayList<>();
        for (BalancerExtension extension : extensions) {
            reasons.addAll(extension.certificatesNotReady());
        }
        return reasons;
    }

    private boolean extensionUsesDefaultPort() {
        return extensions.stream().anyMatch(BalancerExtension::usesDefaultPort);
    }

    /** Asks the extensions where an application is defined. Returns empty if no extension provides the application. */
    private Optional<ValueOrigin> origin(String application) {
        return extensions.stream()
                .flatMap(extension -> extension.origin(application).stream())
                .findFirst();
    }

    /** Returns the display name for the address of a directory, socket or tunnel. Other addresses are unchanged. */
    public String label(String address) {
        String shown = local.label(address);
        for (BalancerExtension extension : extensions) {
            shown = extension.label(shown);
        }
        return labels.of(shown);
    }

    /**
     * Called when this load balancer's address changes. The routing policy needs the new address in order to reject
     * endpoints that point back at this load balancer.
     */
    private void moved() {
        config.updatePolicy();
        extensions.forEach(BalancerExtension::moved);
    }
}
