package io.scrimplb.app.runtime;

import io.scrimplb.app.accesslog.RequestLogs;
import io.scrimplb.app.acme.AcmeService;
import io.scrimplb.app.admin.AdminServer;
import io.scrimplb.app.admin.AdminSources;
import io.scrimplb.app.admin.Resource;
import io.scrimplb.app.api.AnnouncementResources;
import io.scrimplb.app.api.CertificateResources;
import io.scrimplb.app.api.DrainResources;
import io.scrimplb.app.api.ExplainResource;
import io.scrimplb.app.api.RolloutResources;
import io.scrimplb.app.api.StatusJson;
import io.scrimplb.app.certificates.CertificateFileWatcher;
import io.scrimplb.app.certificates.CertificateRegistry;
import io.scrimplb.app.condition.MemberConditions;
import io.scrimplb.app.config.LoadedConfig;
import io.scrimplb.app.config.ParentsConfig;
import io.scrimplb.app.config.SharedConfig;
import io.scrimplb.app.config.TlsConfig;
import io.scrimplb.app.console.ConsoleFiles;
import io.scrimplb.app.control.ControlLoop;
import io.scrimplb.app.control.ControlStatus;
import io.scrimplb.app.fleet.AdminStatus;
import io.scrimplb.app.handover.Inheritance;
import io.scrimplb.app.health.SharedHealthChecks;
import io.scrimplb.app.lease.LeaseService;
import io.scrimplb.app.metrics.Metrics;
import io.scrimplb.app.registry.LeasedApplication;
import io.scrimplb.app.registry.Problem;
import io.scrimplb.app.registry.Registry;
import io.scrimplb.app.registry.SavedBackend;
import io.scrimplb.app.registry.StaticApplication;
import io.scrimplb.app.rollout.service.RolloutService;
import io.scrimplb.app.state.StateDirectory;
import io.scrimplb.app.store.ClusterStore;
import io.scrimplb.app.tunnel.TunnelledBackends;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.ProxyServer;
import io.scrimplb.proxy.transport.HeldMemory;
import io.scrimplb.proxy.transport.Shedding;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running load balancer: the proxy, the control loop that configures it, the membership in the cluster, the published
 * seed and the admin address. Thread-safe. Ended once, by {@link #drain} and {@link #close}.
 */
public final class LoadBalancer implements RunningRole {
    private static final Logger log = LoggerFactory.getLogger(LoadBalancer.class);

    private final ListenDefaults listen;
    private final ConfigInForce config;
    /** From the start: automatic certificates cannot change without a restart. */
    private final TlsConfig startedTls;

    private final Metrics metrics = new Metrics();
    private final RequestLogs requestLogs;
    private final ProxyServer proxy;
    private final SharedHealthChecks checks;
    private final ControlLoop control;
    private final TunnelledBackends tunnels;
    private final LeaseService leases;
    private final RolloutService rollouts;
    private final MemberConditions conditions;
    private final CertificateRegistry certificates = new CertificateRegistry(Clock.systemUTC());
    private final CertificateFileWatcher certificateFiles = new CertificateFileWatcher(certificates);
    private final SavedBackends savedBackends;
    private final ClusterStore store;
    private final StoreProblems storeProblems;
    private final MissingCertificates missingCertificates;
    private final LoadBalancerStatus status;
    private final Readiness readiness;
    private final ClusterPresence cluster = new ClusterPresence();
    private final FleetMonitor fleet;
    private final EntryPoints entries;
    private final Orchestration orchestration;
    private final LoadBalancerDoctor doctor = new LoadBalancerDoctor(cluster);
    private final @Nullable Parents parents;
    private @Nullable AdminServer admin;
    private volatile Optional<AcmeService> acme = Optional.empty();
    private volatile boolean released;

    private LoadBalancer(LoadedConfig loaded, ListenDefaults listen, Inheritance inheritance) {
        this.startedTls = loaded.config().loadBalancer().tls();
        this.listen = listen;
        StateDirectory state = new StateDirectory(ConfigMapper.state(startedTls));
        this.savedBackends =
                new SavedBackends(state, ClusterSetup.mark(loaded.config().cluster()), Clock.systemUTC());
        this.missingCertificates =
                new MissingCertificates(certificates, startedTls.acme().isPresent(), Clock.systemUTC());
        this.status = new LoadBalancerStatus(loaded.config().cluster().secured(), certificates, missingCertificates);
        this.requestLogs = new RequestLogs(
                ConfigMapper.accessLog(loaded.config().loadBalancer().accessLog()));
        this.proxy = ProxyServer.create(ProxyOptions.defaults()
                .withTransport(loaded.config().loadBalancer().transport())
                .withTlsEngine(loaded.config().loadBalancer().tlsEngine())
                .withTokens(ClusterSetup.endpointTokens(loaded.config().cluster()))
                .withAccessLog(requestLogs));
        proxy.handover().inherit(inheritance.sockets(), inheritance.ticketKeys());
        this.checks = new SharedHealthChecks(proxy.healthChecks());
        this.conditions = new MemberConditions(proxy.members(), cluster::progress);
        Registry registry = new Registry(
                ConfigMapper.of(loaded.config().loadBalancer(), startedTls, listen, Set.of(), SharedConfig.EMPTY),
                Clock.systemUTC(),
                certificates.material());
        ParentsConfig above = loaded.config().loadBalancer().parents().orElse(null);
        this.parents = above == null
                ? null
                : new Parents(above, proxy, registry, certificates.material().fallback(), savedBackends.directory());
        this.control = new ControlLoop(
                registry,
                new ControlResults(
                        proxy,
                        () -> acme,
                        metrics,
                        conditions,
                        missingCertificates,
                        savedBackends,
                        cluster,
                        parents,
                        listen.open()),
                ControlLoop.Timing.defaults(),
                Clock.systemUTC());
        this.tunnels = new TunnelledBackends(proxy, control);
        String mark = ClusterSetup.mark(loaded.config().cluster());
        this.leases =
                new LeaseService(control, proxy.healthChecks(), savedBackends.directory(), mark, Clock.systemUTC());
        this.rollouts = new RolloutService(
                control, registry.rollouts(), proxy.traffic(), savedBackends.directory(), mark, Clock.systemUTC());
        this.config = new ConfigInForce(
                loaded, listen, control, certificateFiles, () -> cluster.ownAddresses(adminAddress()));
        CertificateDelivery delivery = new CertificateDelivery(control);
        this.readiness = new Readiness(
                this::inNoCluster,
                () -> control.status().settled(),
                () -> delivery.notReady(acme),
                this::cannotServe,
                System::nanoTime);
        this.entries = new EntryPoints(loaded.config().loadBalancer(), state, readiness, metrics);
        this.store = Stores.start(loaded.config().loadBalancer(), config, metrics);
        this.storeProblems = new StoreProblems(store, Clock.systemUTC());
        store.listen(config::use);
        this.fleet = new FleetMonitor(
                this::adminStatus, () -> control.status().settled(), proxy, cluster, requestLogs.troubled(), config);
        this.orchestration = new Orchestration(
                loaded.config(), proxy.traffic(), conditions, checks, readiness, entries, fleet, this::adminStatus);
        store.listen(fleet.configurationChanges());
        certificates.listen(delivery::deliver);
        metrics.traffic(proxy.traffic());
        HeldMemory held = proxy.heldMemory();
        metrics.buffers(held::takenBytes, held::bytes, held::closed);
        metrics.certificates(certificates::status);
        metrics.members(cluster::count);
        metrics.tunnels(proxy.tunnels()::count);
        metrics.maintenance(() -> config.shared().closed(Instant.now()));
        metrics.shared(() -> control.status().registry().leases().size(), storeProblems::conflicts);
    }

    /**
     * Starts a load balancer. On failure nothing is left running.
     *
     * @param listen default addresses and ports for clients
     */
    public static LoadBalancer start(LoadedConfig loaded, ListenDefaults listen) throws StartException {
        return start(loaded, listen, Inheritance.NONE, () -> {});
    }

    /**
     * @param inheritance of the process that this one replaces. The load balancer closes the descriptors, also after a failure
     * @param beforeServing runs when it has joined the cluster, before it opens ports for clients
     */
    static LoadBalancer start(
            LoadedConfig loaded, ListenDefaults listen, Inheritance inheritance, Runnable beforeServing)
            throws StartException {
        LoadBalancer made = new LoadBalancer(loaded, listen, inheritance);
        try {
            made.start(beforeServing);
            return made;
        } catch (StartException | RuntimeException | Error e) {
            // An Error too: a process that is half started would neither serve nor end.
            made.close();
            throw e;
        }
    }

    private void start(Runnable beforeServing) throws StartException {
        LoadedConfig loaded = config.loaded();
        cluster.open(loaded);
        admin = AdminAddress.start(
                loaded.config(),
                Role.LOAD_BALANCER,
                new AdminSources(readiness::notReady, metrics::scrape, StatusJson.of(this::adminStatus), resources()));
        // The cluster port first, so that no client is accepted if it is in use.
        acme = AutomaticCertificates.start(startedTls, certificates, metrics);
        List<MembershipEvents> parts =
                new ArrayList<>(List.of(tunnels, conditions, checks, leases, rollouts, store, doctor.outside()));
        parts.addAll(fleet.parts());
        acme.ifPresent(parts::add);
        parts.addAll(List.of(entries, orchestration));
        cluster.join(loaded, new ClusterEvents(parts), this::forbidOwnAddresses);
        Membership joined = cluster.joined();
        acme.ifPresent(service -> service.connect(joined));
        tunnels.connect(joined, loaded.config().loadBalancer().tlsEngine() != ProxyOptions.TlsEngine.JDK);
        checks.connect(joined);
        store.connect(joined);
        fleet.connect(joined);
        leases.connect(joined, cluster.address().getAddress());
        certificateFiles.follow(ConfigMapper.files(loaded.config().loadBalancer()));
        metrics.membership(joined::stats);
        entries.start(joined);
        beforeServing.run();
        List<StaticApplication> own = config.staticApplications();
        List<SavedBackend> saved = savedBackends.open();
        List<LeasedApplication> leased = leases.open();
        rollouts.open(joined);
        if (parents != null) {
            parents.join(joined, listen.address());
        }
        if (own.isEmpty() && saved.isEmpty() && leased.isEmpty()) {
            // Clients wait for the first answers of the backends instead of getting 503.
            proxy.letWait();
            CompletableFuture.delayedExecutor(Readiness.SETTLE_NANOS, TimeUnit.NANOSECONDS)
                    .execute(proxy::accept);
        }
        control.start(config.policy(), own, saved, leased, certificates.material());
        cluster.publish(loaded, metrics);
        fleet.start();
        orchestration.start(joined, metrics);
        readiness.started();
        ClusterSetup.logJoinCommand(loaded.config().cluster(), clusterAddress());
    }

    /** Starts another one with the present configuration, after {@link #release}. */
    LoadBalancer startAgain(Inheritance inheritance) throws StartException {
        leases.restore();
        savedBackends.restore();
        return start(config.loaded(), listen, inheritance, () -> {});
    }

    /** The reasons why clients should not be sent here yet; empty if they can be. */
    List<String> notReady() {
        return entries.cannotTakeOver();
    }

    ProxyServer proxy() {
        return proxy;
    }

    /** What {@code /api/v1} offers, by group. */
    private List<Resource> resources() {
        List<Resource> all = new ArrayList<>(ConfigurationApi.of(store, config, control, this::reloadConfiguration));
        all.add(new ExplainResource(proxy::explain, this::adminStatus).resource());
        all.addAll(fleet.resources());
        all.addAll(RolloutResources.of(rollouts));
        all.addAll(DrainResources.of(Optional.empty()));
        all.add(doctor.resource(proxy, this::adminStatus, fleet.experience(), config::loaded));
        all.add(CertificateResources.of(() -> acme));
        all.addAll(new AnnouncementResources(leases, () -> control.status().listeners()).list());
        all.addAll(orchestration.resources());
        all.addAll(ConsoleFiles.resources());
        return all;
    }

    private AdminStatus adminStatus() {
        List<Problem> problems = new ArrayList<>(storeProblems.after(config.problems()));
        problems.addAll(tunnels.problems());
        problems.addAll(fleet.problems());
        problems.addAll(parents == null ? List.of() : parents.problems());
        problems.addAll(entries.problems());
        problems.addAll(orchestration.problems());
        return status.adminStatus(control.status(), acme, proxy, problems);
    }

    private void forbidOwnAddresses() {
        // The first policy follows if it moves during the start.
        if (cluster.membership().isPresent()) {
            config.updatePolicy();
        }
    }

    /** This member's address in the cluster. */
    public InetSocketAddress clusterAddress() {
        return cluster.address();
    }

    /** Takes a load balancer out of the DNS answers of the cluster; see {@link io.scrimplb.app.dns.DnsService#leaveOut}. */
    public void leaveOutOfDns(String memberId, Duration time) {
        entries.leaveOutOfDns(memberId, time);
    }

    /** Bound addresses of the listeners, by name. */
    public Map<String, InetSocketAddress> listeners() {
        return proxy.boundListeners();
    }

    @Override
    public Optional<InetSocketAddress> adminAddress() {
        return Optional.ofNullable(released ? null : admin).map(AdminServer::address);
    }

    public ControlStatus status() {
        return control.status();
    }

    /**
     * Reloads the configuration: permissions, limits, timeouts, certificate files and applications. Also reopens the
     * access log's file.
     */
    @Override
    public void reload() {
        reloadConfiguration();
    }

    /** As {@link #reload}. Returns what is wrong with the configuration, one line each. */
    private List<String> reloadConfiguration() {
        requestLogs.reopen();
        return config.reload();
    }

    /**
     * Reports unready, leaves the cluster, accepts nothing new, and waits for requests in flight up to the drain time.
     */
    @Override
    public boolean drain() {
        orchestration.close();
        entries.leave();
        boolean only = !released && leaveCluster();
        Duration limit = config.loaded().config().loadBalancer().timeouts().drain();
        log.info("draining: {} in flight, at most {} s", proxy.activeExchanges(), limit.toSeconds());
        boolean clean = proxy.drain(limit, only);
        if (!clean) {
            log.warn("drain time is over: {} in flight are cut off", proxy.activeExchanges());
        }
        return clean;
    }

    /** Returns whether it was the only load balancer. */
    private boolean leaveCluster() {
        if (parents != null) {
            parents.leave();
        }
        // Before leaving the cluster, so that other load balancers take over the orders.
        acme.ifPresent(AcmeService::close);
        // Before leaving the cluster, so that the proxy keeps its routes for requests in flight.
        control.close();
        // Nobody else would hear of changes and leases that are accepted here from now on.
        store.close();
        leases.close();
        rollouts.close();
        cluster.withdraw();
        // The port of an only load balancer has to be open again soon.
        boolean only = cluster.count(Role.LOAD_BALANCER) <= 1;
        cluster.leave();
        tunnels.close();
        return only;
    }

    /**
     * Leaves the cluster, and frees the ports and files that another process needs to start. Clients are served as before, with the
     * last routes, until {@link #drain} or {@link #close}.
     */
    void release() {
        released = true;
        orchestration.close();
        entries.bequeath();
        readiness.draining();
        fleet.close();
        config.close();
        acme.ifPresent(AcmeService::close);
        control.close();
        if (parents != null) {
            parents.close();
        }
        cluster.close();
        tunnels.close();
        AdminServer server = admin;
        if (server != null) {
            server.close();
        }
        doctor.close();
        certificateFiles.close();
        leases.close();
        rollouts.close();
        savedBackends.close();
        store.close();
    }

    @Override
    public void close() {
        entries.close();
        release();
        proxy.handover().closeUnused();
        proxy.close();
        requestLogs.close();
        metrics.close();
    }

    @Override
    public Map<String, Executor> threads() {
        Map<String, Executor> threads = released ? new HashMap<>() : cluster.threads();
        ClusterSetup.number(proxy.threads(), "event loop", threads);
        threads.put("the tunnels", proxy.tunnels().thread());
        if (!released) {
            threads.put("the control thread", control::execute);
        }
        if (admin != null && !released) {
            threads.put("the admin address", admin.thread());
        }
        return threads;
    }

    @Override
    public boolean shed(Shedding step) {
        proxy.shed(step);
        return step == Shedding.ALL;
    }

    @Override
    public void rehearseShedding() throws IOException {
        proxy.rehearseShedding();
    }

    private boolean inNoCluster() {
        return cluster.isSearching() && !control.status().registry().hasEndpoints() && !config.hasStaticBackends();
    }

    private List<String> cannotServe() {
        if (control.status().registry().isCutOff()) {
            return List.of("no application can be reached");
        }
        String port = Integer.toString(ConfigMapper.defaultPort(
                config.loaded().config().loadBalancer().tls().withAcmeOf(startedTls), listen));
        return !listen.open() || proxy.boundListeners().containsKey(port)
                ? List.of()
                : List.of("listener " + port + " is not bound");
    }
}
