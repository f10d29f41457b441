package io.scrimplb.app.monitoring;

import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.monitoring.accesslog.QueuedAccessLog;
import io.scrimplb.app.monitoring.alert.AlertSources;
import io.scrimplb.app.monitoring.api.CacheResources;
import io.scrimplb.app.monitoring.api.DoctorResource;
import io.scrimplb.app.monitoring.api.FleetResources;
import io.scrimplb.app.monitoring.api.HistoryResources;
import io.scrimplb.app.monitoring.api.MachineResource;
import io.scrimplb.app.monitoring.api.RequestResources;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.app.monitoring.cli.CacheCommand;
import io.scrimplb.app.monitoring.cli.CertsCommand;
import io.scrimplb.app.monitoring.cli.DoctorCommand;
import io.scrimplb.app.monitoring.cli.EventsCommand;
import io.scrimplb.app.monitoring.cli.LogsCommand;
import io.scrimplb.app.monitoring.cli.StatusCommand;
import io.scrimplb.app.monitoring.cli.TestAlertCommand;
import io.scrimplb.app.monitoring.config.AccessLogConfig;
import io.scrimplb.app.monitoring.config.AccessLogSchema;
import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.monitoring.config.AlertSchema;
import io.scrimplb.app.monitoring.config.RequestLogConfig;
import io.scrimplb.app.monitoring.config.RequestLogSchema;
import io.scrimplb.app.monitoring.console.ConsoleFiles;
import io.scrimplb.app.monitoring.doctor.BackendChecks;
import io.scrimplb.app.monitoring.doctor.CheckAnswers;
import io.scrimplb.app.monitoring.doctor.LoadBalancerChecks;
import io.scrimplb.app.monitoring.doctor.SeedCheck;
import io.scrimplb.app.monitoring.metrics.LoadBalancerMetrics;
import io.scrimplb.app.monitoring.metrics.MachineCollector;
import io.scrimplb.app.monitoring.report.CachePurges;
import io.scrimplb.app.monitoring.report.ConfigurationChanges;
import io.scrimplb.app.monitoring.report.EventLog;
import io.scrimplb.app.monitoring.report.FailureEvents;
import io.scrimplb.app.monitoring.report.FleetMonitor;
import io.scrimplb.app.monitoring.report.FleetView;
import io.scrimplb.app.monitoring.report.LocalReport;
import io.scrimplb.app.monitoring.report.Overview;
import io.scrimplb.app.monitoring.report.RequestReports;
import io.scrimplb.app.monitoring.report.SavedHistory;
import io.scrimplb.app.monitoring.report.TrafficHistory;
import io.scrimplb.app.monitoring.requests.RequestLogs;
import io.scrimplb.app.monitoring.requests.RequestStore;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureGroup;
import io.scrimplb.app.platform.metrics.AppMetrics;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.metrics.Metrics.Descriptor;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.roles.backend.BackendCore;
import io.scrimplb.app.roles.balancer.ActiveConfig;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.app.roles.balancer.ClusterMembership;
import io.scrimplb.app.roles.balancer.FeatureModule;
import io.scrimplb.app.roles.balancer.LoadBalancerStatus;
import io.scrimplb.app.roles.balancer.Routing;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.spec.ProxySpec;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** Provides the monitoring features: metrics, the logs, history, events, alerts, the doctor and the console. */
public final class MonitoringModule implements FeatureModule {
    public static final Descriptor LEASES =
            new Descriptor("scrimp_leases", "Applications that were announced with a lease.");

    @Override
    public List<ConfigSection> sections() {
        return List.of(new AccessLogSchema(), new RequestLogSchema(), new AlertSchema());
    }

    @Override
    public List<String> commandNames() {
        return List.of("status", "certs", "logs", "cache", "events", "doctor", "test-alert");
    }

    @Override
    public CommandSpec command(String name, CommandContext context) {
        return switch (name) {
            case "status" -> new StatusCommand(context).spec();
            case "certs" -> new CertsCommand(context).spec();
            case "logs" -> new LogsCommand(context).spec();
            case "cache" -> new CacheCommand(context).spec();
            case "events" -> new EventsCommand(context).spec();
            case "doctor" -> new DoctorCommand(context).spec();
            case "test-alert" -> new TestAlertCommand(context).spec();
            default -> FeatureModule.super.command(name, context);
        };
    }

    @Override
    public void addTo(BackendCore backend) {
        backend.add(Feature.onOpen(to -> {
            Duration pushPeriod = backend.loaded().config().loadBalancer().pushPeriod();
            var seeds = new SeedCheck(backend.cluster().seeds(), Optional::empty, pushPeriod, Clock.systemUTC());
            to.addResources(
                    List.of(DoctorResource.of("backend", BackendChecks.of(() -> snapshot(backend), seeds, to))));
        }));
        backend.add(AlertFeature.ofBackend(backend));
    }

    private static BackendChecks.Snapshot snapshot(BackendCore backend) {
        BackendCore.Applications applications = backend.applications();
        return new BackendChecks.Snapshot(
                backend.cluster().joined().view(),
                applications.announcement(),
                applications::addressesOf,
                backend.status().problems());
    }

    @Override
    public void addTo(BalancerCore balancer) {
        AccessLogConfig accessLog =
                balancer.settings().section(AccessLogConfig.class).orElseThrow();
        var requests = new RequestStore(
                balancer.state().path().resolve(RequestStore.DIRECTORY),
                () -> balancer.settings()
                        .section(RequestLogConfig.class)
                        .orElseThrow()
                        .keep(),
                balancer::label,
                Worker.named("request-log"),
                balancer.clock());
        var requestLogs = new RequestLogs(QueuedAccessLog.of(accessLog, balancer::label), requests);
        balancer.setAccessLog(requestLogs);
        Runnable followDefaults = () -> requests.setLogsByDefault(logsByDefault(balancer));
        balancer.add(FeatureGroup.ACCESS_LOG, requestLogs, Feature.onOpen(to -> {
            followDefaults.run();
            to.onReload(followDefaults);
        }));

        var events = new EventLog(balancer.clock());
        var changes = new ConfigurationChanges(events);
        balancer.extend(new BalancerExtension() {
            @Override
            public void documentsChanged(Configuration documents) {
                changes.accept(documents);
                followDefaults.run();
            }

            @Override
            public void happened(ClusterEvent event) {
                events.add(event);
            }
        });
        addReports(balancer, requests, events, changes);
    }

    private static boolean logsByDefault(BalancerCore balancer) {
        ApplicationDefaults defaults =
                balancer.settings().defaults().with(balancer.config().shared());
        return !defaults.settings().filters().contains(LogFilter.OFF);
    }

    private static Optional<String> undoPath(BalancerCore balancer, String revision, Caller caller) {
        return balancer.extensions().stream()
                .flatMap(extension -> extension.undoPath(revision, caller).stream())
                .findFirst();
    }

    private static void addReports(
            BalancerCore balancer, RequestStore requests, EventLog events, ConfigurationChanges changes) {
        ProxyEngine proxy = balancer.proxy();
        LoadBalancerStatus status = balancer.status();
        Routing routing = balancer.routing();
        ActiveConfig config = balancer.config();
        ClusterMembership cluster = balancer.cluster();
        Peers peers = balancer.peers();
        Clock clock = balancer.clock();
        Supplier<ProxySpec> spec = balancer.control()::spec;
        Supplier<LoadBalancerConfig> current = balancer::settings;

        var history = new TrafficHistory(proxy.traffic(), clock, new FailureEvents(events, requests));

        var report = new LocalReport(
                status::now,
                proxy.traffic(),
                () -> EndpointProblems.reasons(proxy),
                cluster::seedStatus,
                System::nanoTime);
        var monitor = new FleetMonitor(
                report::status,
                status::activity,
                routing::isSettled,
                events,
                history,
                new SavedHistory(
                        balancer.files(), history, events, balancer.isReplacing(), Worker.named("history-remainder")),
                () -> config.shared().closed(clock.instant()),
                Worker.named("monitor"));
        Supplier<AlertConfig> alertConfig =
                () -> current.get().section(AlertConfig.class).orElseThrow();
        var fleet = new FleetView(
                report,
                events,
                history,
                new RequestReports(requests, report::recentStatus, balancer.roster()::away),
                peers,
                () -> routing.isSettled() && !alertConfig.get().webhooks().isEmpty());
        var overview = new Overview(fleet, spec, config::shared, () -> https(balancer));
        var purges = new CachePurges(proxy::purgeCache, peers, balancer.roster());
        var machines = new MachineResource(
                balancer.access(), fleet, balancer.conditions(), config::shared, balancer.control());

        var alerts = AlertFeature.ofBalancer(
                new AlertSources(
                        () -> routing.isSettled() ? Optional.of(report.recentStatus()) : Optional.empty(),
                        fleet::problemsOfPeers,
                        alertConfig,
                        config::shared),
                peers,
                balancer.files(),
                AlertFeature.Means.real(clock));

        var diagnostics = new LoadBalancerChecks(
                status::now, () -> cluster.joined().view(), current, proxy, fleet, history, spec);
        Feature pages = Feature.onOpen(to -> {
            register(balancer);
            to.addResources(
                    new FleetResources(fleet, overview, (revision, caller) -> undoPath(balancer, revision, caller))
                            .all());
            to.addResources(ConsoleFiles.resources());
            to.addResources(new HistoryResources(fleet).all());
            to.addResources(new RequestResources(fleet, clock).all());
            to.addResources(new CacheResources(fleet, purges, spec).all());
            var seeds = new SeedCheck(
                    cluster.provider(), cluster::published, current.get().pushPeriod(), clock);
            to.addResources(List.of(DoctorResource.of("lb", diagnostics.doctor(seeds, to))));
            to.addListener(new CheckAnswers(
                    name -> diagnostics.doctorOf(name, seeds, config.tls().ordersCertificates()),
                    (member, placement) -> cluster.joined().answer(member, placement)));
        });
        balancer.add(monitor, fleet, purges, alerts, machines, pages);
    }

    private static Overview.Https https(BalancerCore balancer) {
        TlsConfig tls = balancer.config().tls();
        return new Overview.Https(
                tls.ordersCertificates() ? "acme" : tls.on() ? "files" : "off",
                tls.on() || balancer.certificates().material().localRootPublished());
    }

    private static void register(BalancerCore balancer) {
        Metrics metrics = balancer.metrics();
        ProxyEngine proxy = balancer.proxy();
        LoadBalancerMetrics.registerTraffic(metrics, proxy.traffic(), balancer::label);
        metrics.bind(meters -> MachineCollector.register(
                meters, () -> balancer.routing().registry().members(), balancer.conditions()::hostLoad));
        LoadBalancerMetrics.registerMemory(metrics, proxy.memory());
        metrics.addGauge(AppMetrics.TUNNELS, proxy.tunnels()::count);
        LoadBalancerMetrics.registerCertificates(metrics, balancer.certificates()::status, Clock.systemUTC());
        LoadBalancerMetrics.registerMaintenance(
                metrics, () -> balancer.config().shared().closed(Instant.now()));
        metrics.addGauge(LEASES, () -> balancer.routing().registry().leases().size());
    }

    @Override
    public List<ProblemCode> problemCodes() {
        return Stream.<ProblemCode>concat(Stream.of(MonitoringProblem.values()), Stream.of(DoctorFinding.values()))
                .toList();
    }
}
