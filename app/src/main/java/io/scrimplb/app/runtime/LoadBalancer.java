package io.scrimplb.app.runtime;

import io.scrimplb.app.accesslog.RequestLogs;
import io.scrimplb.app.acme.AcmeService;
import io.scrimplb.app.admin.AdminServer;
import io.scrimplb.app.admin.AdminSources;
import io.scrimplb.app.admin.Resource;
import io.scrimplb.app.api.CertificateResources;
import io.scrimplb.app.api.DrainResources;
import io.scrimplb.app.api.ExplainResource;
import io.scrimplb.app.api.StatusJson;
import io.scrimplb.app.certificates.CertificateFileWatcher;
import io.scrimplb.app.certificates.CertificateRegistry;
import io.scrimplb.app.config.LoadedConfig;
import io.scrimplb.app.config.TlsConfig;
import io.scrimplb.app.console.ConsoleFiles;
import io.scrimplb.app.control.ControlLoop;
import io.scrimplb.app.control.ControlStatus;
import io.scrimplb.app.fleet.AdminStatus;
import io.scrimplb.app.handover.Inheritance;
import io.scrimplb.app.metrics.Metrics;
import io.scrimplb.app.registry.Problem;
import io.scrimplb.app.state.StateDirectory;
import io.scrimplb.app.store.ClusterStore;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.ProxyServer;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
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

    /** Then it has to get ready before the other process gives up waiting for it. */
    private final boolean replacesAnother;

    private final Metrics metrics = new Metrics();
    private final RequestLogs requestLogs;
    private final ProxyServer proxy;
    private final ControlSide routing;
    private final ControlLoop control;
    private final CertificateRegistry certificates = new CertificateRegistry(Clock.systemUTC());
    private final CertificateFileWatcher certificateFiles = new CertificateFileWatcher(certificates);
    private final ClusterStore store;
    private final StoreProblems storeProblems;
    private final LoadBalancerStatus status;
    private final Readiness readiness;
    private final IsolationProblem isolationProblem;
    private final ClusterPresence cluster = new ClusterPresence();
    private final FleetMonitor fleet;
    private final EntryPoints entries;
    private final Orchestration orchestration;
    private final LoadBalancerDoctor doctor = new LoadBalancerDoctor(cluster);
    private @Nullable AdminServer admin;
    private volatile Optional<AcmeService> acme = Optional.empty();
    private volatile boolean released;

    private LoadBalancer(LoadedConfig loaded, ListenDefaults listen, Inheritance inheritance) {
        this.startedTls = loaded.config().loadBalancer().tls();
        this.listen = listen;
        this.replacesAnother = !inheritance.equals(Inheritance.NONE);
        StateDirectory state = new StateDirectory(ConfigMapper.state(startedTls));
        MissingCertificates missingCertificates =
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
        this.routing = new ControlSide(
                loaded, listen, state, proxy, cluster, metrics, certificates, missingCertificates, () -> acme);
        this.control = routing.control();
        this.config = new ConfigInForce(
                loaded, listen, control, certificateFiles, () -> cluster.ownAddresses(adminAddress()));
        CertificateDelivery delivery = new CertificateDelivery(control);
        this.readiness = new Readiness(
                this::inNoCluster,
                this::isolation,
                () -> control.status().settled(),
                () -> control.status().registry().served() > 0,
                () -> delivery.notReady(acme),
                this::cannotServe,
                System::nanoTime);
        this.isolationProblem = new IsolationProblem(readiness::whyIsolated, Clock.systemUTC());
        this.entries = new EntryPoints(loaded.config().loadBalancer(), state, readiness, metrics);
        this.store = Stores.start(loaded.config().loadBalancer(), config, metrics);
        this.storeProblems = new StoreProblems(store, Clock.systemUTC());
        store.listen(config::use);
        this.fleet = new FleetMonitor(
                this::adminStatus, () -> control.status().settled(), proxy, cluster, requestLogs.troubled(), config);
        this.orchestration = new Orchestration(
                loaded.config(),
                proxy.traffic(),
                routing.conditions(),
                routing.checks(),
                readiness,
                entries,
                fleet,
                this::adminStatus);
        store.listen(fleet.configurationChanges());
        certificates.listen(delivery::deliver);
        metrics.traffic(proxy.traffic());
        metrics.memory(proxy.memory());
        metrics.certificates(certificates::status);
        metrics.members(cluster::count);
        metrics.maintenance(() -> config.shared().closed(Instant.now()));
        metrics.shared(() -> control.status().registry().leases().size(), storeProblems::conflicts);
    }

    /**
     * Starts a load balancer. On failure nothing is left running.
     *
     * @param listen default addresses and ports for clients
     */
    public static LoadBalancer start(LoadedConfig loaded, ListenDefaults listen) throws StartException {
        return start(loaded, listen, Inheritance.NONE, false);
    }

    /**
     * @param inheritance of the process that this one replaces. The load balancer closes the descriptors, also after a failure
     * @param cold whether this JVM has forwarded nothing yet, so that it needs the {@link WarmUp}
     */
    static LoadBalancer start(LoadedConfig loaded, ListenDefaults listen, Inheritance inheritance, boolean cold)
            throws StartException {
        LoadBalancer made = new LoadBalancer(loaded, listen, inheritance);
        try {
            made.start(cold);
            return made;
        } catch (StartException | RuntimeException | Error e) {
            // An Error too: a process that is half started would neither serve nor end.
            made.close();
            throw e;
        }
    }

    private void start(boolean cold) throws StartException {
        LoadedConfig loaded = config.loaded();
        cluster.open(loaded);
        admin = AdminAddress.start(
                loaded.config(),
                Role.LOAD_BALANCER,
                new AdminSources(readiness::notReady, metrics::scrape, StatusJson.of(this::adminStatus), resources()));
        // The cluster port first, so that no client is accepted if it is in use.
        acme = AutomaticCertificates.start(startedTls, certificates, metrics);
        if (replacesAnother) {
            readiness.replacesAnother();
            acme.ifPresent(AcmeService::replacesAnother);
        }
        // These two first: their waits must have begun when the routing says that it is settled.
        List<MembershipEvents> parts = new ArrayList<>(List.of(readiness));
        acme.ifPresent(parts::add);
        parts.addAll(routing.parts());
        parts.addAll(List.of(store, doctor.outside()));
        parts.addAll(fleet.parts());
        parts.addAll(List.of(entries, orchestration));
        cluster.join(loaded, new ClusterEvents(parts), this::forbidOwnAddresses);
        Membership joined = cluster.joined();
        acme.ifPresent(service -> service.connect(joined));
        routing.connect(joined, loaded.config().loadBalancer());
        store.connect(joined);
        fleet.connect(joined);
        certificateFiles.follow(ConfigMapper.files(loaded.config().loadBalancer()));
        metrics.membership(joined::stats);
        entries.start(joined);
        routing.start(joined, config, certificates.material());
        cluster.publish(loaded, metrics);
        fleet.start();
        orchestration.start(joined, metrics);
        if (cold) {
            WarmUp.run(proxy);
        }
        readiness.started();
        // Its time runs from now: without a cluster, nothing reads the status until a user does.
        isolationProblem.look();
        isolation().ifPresent(why -> log.info("not ready for clients yet: nothing to serve, and {}", why));
        ClusterSetup.logJoinCommand(loaded.config().cluster(), clusterAddress());
    }

    /** Starts another one with the present configuration, after {@link #release}. */
    LoadBalancer startAgain(Inheritance inheritance) throws StartException {
        routing.restore();
        return start(config.loaded(), listen, inheritance, false);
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
        all.addAll(routing.resources());
        all.addAll(DrainResources.of(Optional.empty()));
        all.add(doctor.resource(proxy, this::adminStatus, fleet.experience(), config::loaded));
        all.add(CertificateResources.of(() -> acme));
        all.addAll(orchestration.resources());
        all.addAll(ConsoleFiles.resources());
        return all;
    }

    private AdminStatus adminStatus() {
        List<Problem> problems = new ArrayList<>(storeProblems.after(config.problems()));
        isolationProblem.look().ifPresent(problems::add);
        problems.addAll(routing.problems());
        problems.addAll(fleet.problems());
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

    /** The bound admin address; empty if it is off. */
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
        routing.leaveParents();
        // Before leaving the cluster, so that other load balancers take over the orders.
        acme.ifPresent(AcmeService::close);
        // Before leaving the cluster, so that the proxy keeps its routes for requests in flight.
        routing.freeze();
        // Nobody else would hear of changes that are accepted here from now on.
        store.close();
        cluster.withdraw();
        // The port of an only load balancer has to be open again soon.
        boolean only = cluster.count(Role.LOAD_BALANCER) <= 1;
        cluster.leave();
        routing.left();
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
        routing.stop();
        cluster.close();
        routing.left();
        AdminServer server = admin;
        if (server != null) {
            server.close();
        }
        doctor.close();
        certificateFiles.close();
        routing.close();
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

    private boolean inNoCluster() {
        return cluster.isSearching() && needsCluster();
    }

    private Optional<String> isolation() {
        // Asks the registry, not the view: after a merge, the registry stays settled until it sees the new members.
        boolean alone = control.status().registry().members().size() <= 1;
        return alone && needsCluster() ? cluster.membership().flatMap(Membership::whyIsolated) : Optional.empty();
    }

    private boolean needsCluster() {
        return !control.status().registry().hasEndpoints() && !config.hasStaticBackends();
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
