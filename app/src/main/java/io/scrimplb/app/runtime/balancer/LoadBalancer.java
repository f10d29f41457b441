package io.scrimplb.app.runtime.balancer;

import io.scrimplb.app.announce.HostedApplications;
import io.scrimplb.app.api.AnnouncementResources;
import io.scrimplb.app.api.BanResources;
import io.scrimplb.app.api.CertificateResources;
import io.scrimplb.app.api.ConfigResources;
import io.scrimplb.app.api.CredentialResources;
import io.scrimplb.app.api.EffectiveConfigResources;
import io.scrimplb.app.api.ExplainResource;
import io.scrimplb.app.api.LogLevel;
import io.scrimplb.app.api.ProcessResources;
import io.scrimplb.app.api.ReloadResource;
import io.scrimplb.app.api.RolloutResources;
import io.scrimplb.app.api.StatusJson;
import io.scrimplb.app.api.console.ConsoleFiles;
import io.scrimplb.app.certificates.CertificateFileWatcher;
import io.scrimplb.app.certificates.CertificateRegistry;
import io.scrimplb.app.certificates.MissingCertificates;
import io.scrimplb.app.config.LoadBalancerConfig;
import io.scrimplb.app.config.LoadedConfig;
import io.scrimplb.app.config.Reload;
import io.scrimplb.app.config.SharedConfig;
import io.scrimplb.app.config.StoreConfig;
import io.scrimplb.app.config.TlsConfig;
import io.scrimplb.app.edge.AuthFeature;
import io.scrimplb.app.edge.DnsFeature;
import io.scrimplb.app.edge.abuse.Bans;
import io.scrimplb.app.edge.abuse.SharedRateLimits;
import io.scrimplb.app.edge.acme.AcmeService;
import io.scrimplb.app.edge.acme.AcmeSettings;
import io.scrimplb.app.edge.auth.AuthContext;
import io.scrimplb.app.edge.dns.update.TxtStore;
import io.scrimplb.app.edge.vip.VirtualIp;
import io.scrimplb.app.feature.AdminAddress;
import io.scrimplb.app.feature.Feature;
import io.scrimplb.app.feature.FeatureContext;
import io.scrimplb.app.feature.Features;
import io.scrimplb.app.feature.RunningRole;
import io.scrimplb.app.feature.admin.AdminPorts;
import io.scrimplb.app.feature.admin.AdminSources;
import io.scrimplb.app.feature.cluster.ClusterIdentity;
import io.scrimplb.app.feature.cluster.ClusterSetup;
import io.scrimplb.app.feature.cluster.CredentialRenewal;
import io.scrimplb.app.feature.metrics.Metrics;
import io.scrimplb.app.feature.peers.HybridClock;
import io.scrimplb.app.feature.peers.Peers;
import io.scrimplb.app.feature.peers.Roster;
import io.scrimplb.app.local.LocalApplications;
import io.scrimplb.app.monitoring.accesslog.QueuedAccessLog;
import io.scrimplb.app.monitoring.accesslog.RequestLogs;
import io.scrimplb.app.monitoring.fleet.AdminStatus;
import io.scrimplb.app.monitoring.fleet.ConfigurationChanges;
import io.scrimplb.app.monitoring.fleet.EventLog;
import io.scrimplb.app.orchestrator.OrchestratorFeature;
import io.scrimplb.app.orchestrator.context.OrchestratorContext;
import io.scrimplb.app.process.StartException;
import io.scrimplb.app.process.Worker;
import io.scrimplb.app.process.handover.HandoverState;
import io.scrimplb.app.process.jvm.MemoryPlan;
import io.scrimplb.app.process.state.ClusterMark;
import io.scrimplb.app.process.state.SavedStates;
import io.scrimplb.app.process.state.StateDirectory;
import io.scrimplb.app.routing.AwayBackends;
import io.scrimplb.app.routing.ClosedPathService;
import io.scrimplb.app.routing.PlacementAnswers;
import io.scrimplb.app.routing.SavedBackends;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.control.ControlStatus;
import io.scrimplb.app.routing.health.SharedHealthChecks;
import io.scrimplb.app.routing.lease.LeaseService;
import io.scrimplb.app.routing.lease.SavedLeases;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.TunnelLabels;
import io.scrimplb.app.routing.rollout.service.RolloutService;
import io.scrimplb.app.routing.rollout.service.SavedRollouts;
import io.scrimplb.app.routing.rollout.service.VersionMeter;
import io.scrimplb.app.routing.tree.Parents;
import io.scrimplb.app.routing.tunnel.TunnelledBackends;
import io.scrimplb.app.store.ConfigStore;
import io.scrimplb.app.store.credentials.AccessControl;
import io.scrimplb.app.store.credentials.CredentialProblems;
import io.scrimplb.app.store.credentials.CredentialStore;
import io.scrimplb.app.store.credentials.TenantDomains;
import io.scrimplb.app.store.embedded.EmbeddedStore;
import io.scrimplb.app.store.postgresql.PostgresStore;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running load balancer: its features, and the order in which they start and stop. To add a feature, create it in the constructor and
 * put it into the list {@code all}. Thread-safe. Ended once, by {@link #drain} and {@link #close}.
 */
public final class LoadBalancer implements RunningRole {
    private static final Logger log = LoggerFactory.getLogger(LoadBalancer.class);

    private final FeatureContext context = new FeatureContext();
    private final Peers peers = new Peers();
    private final Metrics metrics = context.metrics();
    private final CertificateRegistry certificates = new CertificateRegistry(Clock.systemUTC());
    private final ListenDefaults listen;
    private final TunnelLabels labels;
    private final ProxyEngine proxy;

    private final SavedStates files;
    private final Roster roster;
    private final ClusterMembership cluster;
    private final ControlLoop control;
    private final MemberConditions conditions;
    private final ActiveConfig config;
    private final LocalApplications local;
    private final HostedApplications hosted;
    private final Readiness readiness;
    private final AdminAddress admin;
    private final ConsoleFeature console;
    private final LoadBalancerStatus status;
    private final DnsFeature dns;
    private final Features features;

    /** Starts nothing. {@code replacing} says whether another process has handed over its sockets. */
    private LoadBalancer(
            LoadedConfig loaded,
            ClusterIdentity identity,
            ListenDefaults listen,
            ProxyEngine proxy,
            RequestLogs requestLogs,
            TunnelLabels labels,
            boolean replacing,
            Consumer<ProxyEngine> warmUp) {
        LoadBalancerConfig settings = loaded.config().loadBalancer();

        ClusterMark mark = ClusterSetup.mark(identity.original());
        Clock clock = Clock.systemUTC();
        long heapBytes = MemoryPlan.applicationHeapBytes();
        StateDirectory state = new StateDirectory(settings.tls().statePath());
        this.listen = listen;
        this.labels = labels;
        this.proxy = proxy;
        this.files = new SavedStates(state, Worker::named);
        this.roster = new Roster(peers, files, Worker.named("roster"), new HybridClock(clock, System::nanoTime));
        var credentials = new CredentialStore(peers, roster, files, Worker.named("credentials"), clock);
        this.cluster = new ClusterMembership(
                loaded,
                identity,
                new CredentialRenewal(identity, Role.LOAD_BALANCER, credentials::learn),
                peers,
                roster,
                metrics,
                this::moved,
                () -> proxy.activeExchanges() > 0 ? drainTime() : Duration.ZERO);
        var access = new AccessControl(credentials, identity, roster, cluster::joined);
        this.admin =
                new AdminAddress(loaded, Role.LOAD_BALANCER, Optional.of(state.path()), access, this::adminSources);
        proxy.refuseEndpoints(new AdminPorts(admin::address)::contains);

        // ---- Certificates

        var acme = new AutomaticCertificates(
                this::tls,
                tls -> new AcmeService(AcmeSettings.of(tls, this::dnsChallenges), certificates, metrics, peers, clock),
                replacing);
        var uncovered = new MissingCertificates(certificates, acme::isOn, clock);

        // ---- Bans and rate limits
        var bans = new Bans(proxy::ban, this::settings, peers, roster, files, Worker.named("bans"), System::nanoTime);
        var rates = new SharedRateLimits(
                proxy.rates(), identity.original().secret(), peers, Worker.named("rate-limits"), System::nanoTime);

        // ---- Routing
        var registry = new Registry(
                ConfigMapper.of(settings, settings.tls(), listen, Set.of(), SharedConfig.EMPTY),
                clock,
                certificates.material(),
                heapBytes);
        var savedBackends = new SavedBackends(files, mark, clock);
        this.conditions = new MemberConditions(proxy.members(), cluster::progress);
        var checks = new SharedHealthChecks(proxy.healthChecks(), peers);
        Parents parents = settings.parents().isEmpty()
                ? null
                : new Parents(
                        settings.parents().get(),
                        proxy,
                        registry,
                        certificates.material().fallback(),
                        files,
                        state.path(),
                        cluster::joined,
                        listen.address());
        Feature tree = parents == null ? Feature.NONE : parents;
        var gate = new ClientGate(proxy::accept, proxy::expireRoutesAt, Worker.named("gate"), System::nanoTime);
        var auth = new AuthFeature(
                () -> new AuthContext(Worker::named, identity::accepted, metrics, bans::failedLogin, this::applyAgain));
        this.console = new ConsoleFeature(this::settings, access, auth, admin, this::adminSources, this::applyAgain);
        var updater = new ProxyUpdater(
                proxy,
                acme,
                metrics,
                conditions,
                uncovered,
                savedBackends,
                cluster,
                parents,
                gate,
                spec -> auth.bind(console.bind(spec)),
                labels,
                listen.open());
        this.control = new ControlLoop(registry, updater, ControlLoop.Timing.defaults(), clock);
        conditions.useRollouts(() -> control.status().registry().applications());
        this.local = new LocalApplications(proxy::hasDialled, true, Optional.of(state.path()));
        this.config = new ActiveConfig(
                loaded,
                listen,
                control,
                new CertificateFileWatcher(certificates),
                local,
                () -> cluster.ownAddresses(admin.address()));
        var tunnels = new TunnelledBackends(proxy, control);
        var own = new OwnApplications(loaded, cluster, control, proxy, admin, files, metrics);
        this.hosted = own.hosted();
        var credentialProblems = new CredentialProblems(
                access.directory(), () -> cluster.membership().flatMap(Membership::trust), clock);
        this.status = new LoadBalancerStatus(
                certificates,
                control,
                proxy,
                config,
                listen,
                hosted.announcer()::announcement,
                credentialProblems::absent,
                this::readable);
        var leases = new LeaseService(
                control,
                proxy.healthChecks(),
                new SavedLeases(files, mark, clock),
                peers,
                roster,
                () -> cluster.address().getAddress(),
                Worker.named("leases"),
                heapBytes);
        var revocations = new Revocations(access::admits, control, leases, proxy);
        var tenantDomains = new TenantDomains(credentials, access.directory(), domains -> {
            var unused = control.change(changing -> changing.tokenDomains(domains));
        });
        credentials.onRevocation(revocations::enforce);
        identity.onRotation(revocations::enforce);
        var rollouts = new RolloutService(
                control,
                registry.rollouts(),
                new VersionMeter(proxy, () -> control.status().registry().applications()),
                peers,
                roster,
                new SavedRollouts(files, mark),
                Worker.named("rollouts"),
                System::nanoTime);
        var away = new AwayBackends(control, peers, savedBackends.codec(), Worker.named("away-backends"));
        var closed = new ClosedPathService(control, registry, peers, roster, files, Worker.named("closed-paths"));
        var placements = new PlacementAnswers(
                control, closed, (member, placement) -> cluster.joined().answer(member, placement));
        var routing = new Routing(control, proxy, config, certificates, savedBackends, leases, cluster, gate);
        var delivery = new CertificateDelivery(control, acme::notReady);
        certificates.listen(delivery::deliver);
        this.readiness = routing.readiness(delivery::notReady, context::notReady);
        if (replacing) {
            readiness.replacesAnother();
        }

        // ---- The shared configuration
        ConfigStore store = settings.store().type() == StoreConfig.Type.POSTGRESQL
                ? new PostgresStore(settings.store(), state, config, peers, roster)
                : new EmbeddedStore(state, config, peers, roster);
        store.listen(config::use);
        store.listen(documents -> acme.changed());
        store.listen(documents -> conditions.overrule(config.shared().withHealthCheck()));

        var events = new EventLog(clock);
        var changes = new ConfigurationChanges(events);
        store.listen(changes);

        // ---- The edge and the orchestrator
        BooleanSupplier ready = () -> readiness.notReady().isEmpty();
        this.dns = new DnsFeature(settings, cluster::joined, peers, ready, metrics);
        Feature virtualIp = settings.virtualIp().isEmpty()
                ? Feature.NONE
                : new VirtualIp(
                        settings.virtualIp().get(),
                        peers,
                        roster,
                        dns::canServe,
                        dns::addressesChanged,
                        proxy.traffic(),
                        state.path());
        var orchestrated = new OrchestratorContext(
                peers,
                roster,
                cluster::joined,
                this::adminStatus,
                conditions,
                dns::leaveOut,
                checks::follow,
                events::add,
                access::issue);
        var orchestrator = new OrchestratorFeature(loaded.config(), orchestrated, proxy.traffic(), ready, metrics);

        var monitoring = new Monitoring(status, proxy, routing, config, certificates, cluster, control::spec, labels);
        Feature stateFiles = Feature.of(files);

        // Problems are listed in this order, and cluster events arrive in it. The peers and the readiness have to get a
        // view before the routing, which gets it through the tunnels.
        List<Feature> all =
                new ArrayList<>(List.of(stateFiles, cluster, credentials, access, config, store, readiness));
        all.addAll(List.of(local, tunnels, tree, conditions, checks, leases, away, closed, rollouts));
        all.addAll(own.features());
        all.add(Feature.onOpen(to -> to.addListener(placements)));
        all.addAll(List.of(bans, rates, Feature.onOpen(to -> to.addResources(to.afterCatchUp(BanResources.of(bans))))));
        var records = new Monitoring.Records(requestLogs, events, changes, files, replacing);
        all.addAll(monitoring.features(peers, records, access, conditions, clock));
        all.addAll(List.of(auth, console, dns, virtualIp, orchestrator, routing, acme, status));
        all.add(credentialProblems);
        all.add(Feature.onOpen(to -> {
            to.addResources(CredentialResources.of(access));
            revocations.begin(registry);
            // Before anything of an earlier run is restored.
            registry.tokenDomains(tenantDomains.follow());
        }));
        all.addAll(List.of(api(store, rollouts, leases, acme::service, uncovered), admin));
        List<Feature> starting = List.of(
                // No client is accepted if one of their ports is in use.
                admin,
                cluster,
                Features.OTHERS,
                Feature.onStart(() -> closed.takeOver(config.policy(), savedBackends)),
                // Opens the ports for clients, with what the others have read.
                routing,
                Feature.onStart(cluster::publish),
                orchestrator,
                Feature.onStart(() -> warmUp.accept(proxy)),
                readiness);
        List<Feature> leaving = List.of(
                orchestrator,
                Feature.onLeave(hosted.announcer()::goodbye),
                // New clients go elsewhere, while the routes still follow the cluster.
                // DNS comes first: only a load balancer that is still ready knows how long to wait for resolvers.
                dns,
                readiness,
                virtualIp,
                Feature.onLeave(dns::awaitResolvers),
                tree,
                // The others take over its orders while it still answers challenges.
                acme,
                // The routes freeze before the cluster is left, or its backends would seem to be gone.
                Features.OTHERS,
                cluster,
                // The cluster port is closed now, so the backends look for the next process.
                tunnels);
        List<Feature> stopping = List.of(
                orchestrator,
                // The place in DNS and the virtual IP are passed on while the load balancer is still ready.
                dns,
                virtualIp,
                readiness,
                Features.OTHERS,
                cluster,
                tunnels,
                admin,
                // After everything that may still write.
                store,
                stateFiles,
                Feature.onClose(proxy.handover()::closeUnused),
                Feature.onClose(proxy::close),
                console,
                auth,
                local,
                hosted.local(),
                requestLogs,
                Feature.onClose(metrics::close));
        this.features = new Features(all, starting, leaving, stopping);
    }

    /** The resources of the package {@code api}, and the problems of parts that are no features. */
    private Feature api(
            ConfigStore store,
            RolloutService rollouts,
            LeaseService leases,
            Supplier<Optional<AcmeService>> renewals,
            MissingCertificates uncovered) {
        return Feature.onOpen(to -> {
            to.addResources(new ConfigResources(store, config, roster).resources());
            to.addResources(ProcessResources.of(new LogLevel()));
            to.addResources(List.of(ReloadResource.of(this::reloadConfiguration)));
            to.addResources(EffectiveConfigResources.of(
                    config::loaded, config::shared, () -> control.status().registry()));
            to.addResources(List.of(new ExplainResource(proxy::explain, this::adminStatus, this::readable).resource()));
            to.addResources(to.afterCatchUp(RolloutResources.of(rollouts)));
            to.addResources(
                    new AnnouncementResources(leases, () -> control.status().listeners()).list());

            to.addResources(List.of(CertificateResources.of(renewals)));
            to.addResources(ConsoleFiles.resources());
            to.addProblems(uncovered::problems);
        });
    }

    /**
     * Starts a load balancer. On failure nothing is left running.
     *
     * @param listen default addresses and ports for clients
     */
    public static LoadBalancer start(LoadedConfig loaded, ListenDefaults listen) throws StartException {
        return start(loaded, listen, HandoverState.NONE, proxy -> {});
    }

    /**
     * @param handedOver by the process that this one replaces. The load balancer closes the descriptors, also after a failure
     * @param warmUp runs after the ports have opened, before the load balancer is ready
     */
    public static LoadBalancer start(
            LoadedConfig loaded, ListenDefaults listen, HandoverState handedOver, Consumer<ProxyEngine> warmUp)
            throws StartException {
        LoadBalancerConfig settings = loaded.config().loadBalancer();
        ClusterIdentity identity = ClusterIdentity.ofLoadBalancer(loaded.config());
        var labels = new TunnelLabels();
        var requestLogs = new RequestLogs(QueuedAccessLog.of(settings.accessLog(), labels::of));
        ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults()
                .withTransport(settings.transport())
                .withTokens(ClusterSetup.endpointTokens(identity.original()))
                .withAccessLog(requestLogs));
        proxy.handover().inherit(handedOver.sockets(), handedOver.ticketKeys());
        LoadBalancer balancer;
        try {
            balancer = new LoadBalancer(
                    loaded,
                    identity,
                    listen,
                    proxy,
                    requestLogs,
                    labels,
                    !handedOver.equals(HandoverState.NONE),
                    warmUp);
        } catch (RuntimeException | Error e) {
            proxy.handover().closeUnused();
            proxy.close();
            throw e;
        }
        balancer.features.start(balancer.context);
        ClusterSetup.logJoinCommand(loaded.config().cluster(), balancer.clusterAddress());
        return balancer;
    }

    /** Starts another one with the present configuration, after {@link #release}. */
    public LoadBalancer startAgain(HandoverState handedOver) throws StartException {
        files.restore();
        return start(config.loaded(), listen, handedOver, proxy -> {});
    }

    /** The reasons why clients should not be sent here yet; empty if they can be. */
    public List<String> notReady() {
        List<String> reasons = readiness.notReady();
        return reasons.isEmpty() && !dns.isOpen() ? List.of("the DNS port is not open") : reasons;
    }

    /** As {@link MemberConditions#held}. */
    public Set<String> held() {
        return conditions.held();
    }

    public ProxyEngine proxy() {
        return proxy;
    }

    private AdminSources adminSources() {
        return new AdminSources(
                readiness::notReady, metrics::scrape, StatusJson.of(this::adminStatus), context.resources());
    }

    private AdminStatus adminStatus() {
        return status.now();
    }

    /** Replaces the addresses in a text that mean nothing to people. */
    private String readable(String text) {
        return labels.inText(hosted.local().withPaths(local.withPaths(text)));
    }

    private LoadBalancerConfig settings() {
        return config.loaded().config().loadBalancer();
    }

    private TlsConfig tls() {
        return config.tls();
    }

    private Duration drainTime() {
        return settings().timeouts().drain();
    }

    /** The process before this one finishes its requests while it runs. A drain has to wait for those too. */
    public void replaced(BooleanSupplier runs) {
        roster.replaced(runs, drainTime());
    }

    private void applyAgain() {
        control.applyAgain();
    }

    /** Backends must not announce the new address of this member. */
    private void moved() {
        config.updatePolicy();
        hosted.announcer().moved(null);
    }

    /** This member's address in the cluster. */
    public InetSocketAddress clusterAddress() {
        return cluster.address();
    }

    private TxtStore dnsChallenges() {
        return dns.challenges();
    }

    /** Takes a load balancer out of the DNS answers of the cluster for some time. */
    public void leaveOutOfDns(String memberId, Duration time) {
        dns.leaveOut(memberId, time);
    }

    /** Bound addresses of the listeners, by name. */
    public Map<String, InetSocketAddress> listeners() {
        return proxy.boundListeners();
    }

    /** Makes a link that logs an operator in to the console, once. Empty if the admin address is off. Needs a cluster secret. */
    public Optional<CompletableFuture<String>> consoleLink() {
        return console.operatorLink();
    }

    /** The bound admin address; empty if it is off. */
    public Optional<InetSocketAddress> adminAddress() {
        return admin.address();
    }

    public ControlStatus status() {
        return control.status();
    }

    /** Reloads permissions, limits, timeouts, certificate files and applications. Also reopens the access log's file. */
    @Override
    public void reload() {
        reloadConfiguration();
    }

    private Reload reloadConfiguration() {
        Reload result = config.reload(hosted::reload);
        context.reloaded();
        return result;
    }

    /** Reports unready, leaves the cluster, accepts nothing new, and waits for requests in flight up to the drain time. */
    @Override
    public boolean drain() {
        features.leave();
        if (features.isReleased()) {
            // The new process answers DNS queries by now, and the answers here are getting old.
            dns.close();
        }
        // The cluster is left, so such a request would wait for the whole drain time, and then be cut off.
        proxy.members().abandonHolds();
        Duration limit = drainTime();
        log.info("draining: {} in flight, at most {} s", proxy.activeExchanges(), limit.toSeconds());
        long start = System.nanoTime();
        // The port of an only load balancer has to be open again soon.
        boolean clean = proxy.drain(limit, cluster.wasOnlyBalancer());
        if (!clean) {
            log.warn("drain time is over: {} in flight are cut off", proxy.activeExchanges());
        }
        // Until now, the other load balancers could send new requests to the applications of this machine.
        return hosted.tunnels().drain(limit.minusNanos(System.nanoTime() - start)) && clean;
    }

    /**
     * Call it before {@link #release}, after which this load balancer can wake no application. If one sleeps, new connections wait for the
     * next load balancer, at most as long as after a start. A request for such an application rarely comes on an open connection.
     */
    public void leaveSleepersToNext() {
        if (proxy.members().hasSleepingApplication()) {
            proxy.handover().leaveNewConnections(ClientGate.LONGEST);
            log.info(
                    "an application sleeps, so new connections wait for the new process, at most {} s",
                    ClientGate.LONGEST.toSeconds());
        }
    }

    /**
     * Leaves the cluster, and frees the ports and files that another process needs to start. Clients are served as before, with the
     * last routes, until {@link #drain} or {@link #close}.
     */
    public void release() {
        features.release();
    }

    @Override
    public void close() {
        features.close();
    }

    @Override
    public Map<String, Executor> threads() {
        Map<String, Executor> threads = new HashMap<>();
        ClusterSetup.number(proxy.threads(), "event loop", threads);
        threads.put("the tunnels", proxy.tunnels().thread());
        if (!features.isReleased()) {
            threads.putAll(cluster.threads());
            threads.put("the control thread", control::execute);
            admin.addThread(threads);
        }
        return threads;
    }
}
