package io.scrimplb.app.runtime.balancer;

import io.scrimplb.app.api.DoctorResource;
import io.scrimplb.app.api.FleetResources;
import io.scrimplb.app.api.HistoryResources;
import io.scrimplb.app.api.MachineResource;
import io.scrimplb.app.certificates.CertificateRegistry;
import io.scrimplb.app.config.LoadBalancerConfig;
import io.scrimplb.app.config.TlsConfig;
import io.scrimplb.app.feature.Feature;
import io.scrimplb.app.feature.metrics.AppMetrics;
import io.scrimplb.app.feature.metrics.Metrics;
import io.scrimplb.app.feature.peers.Peers;
import io.scrimplb.app.monitoring.AlertFeature;
import io.scrimplb.app.monitoring.accesslog.RequestLogs;
import io.scrimplb.app.monitoring.doctor.LoadBalancerChecks;
import io.scrimplb.app.monitoring.doctor.PeerProbe;
import io.scrimplb.app.monitoring.doctor.SeedCheck;
import io.scrimplb.app.monitoring.fleet.ConfigurationChanges;
import io.scrimplb.app.monitoring.fleet.EventFeed;
import io.scrimplb.app.monitoring.fleet.EventLog;
import io.scrimplb.app.monitoring.fleet.FailureEvents;
import io.scrimplb.app.monitoring.fleet.FleetMonitor;
import io.scrimplb.app.monitoring.fleet.FleetView;
import io.scrimplb.app.monitoring.fleet.LocalReport;
import io.scrimplb.app.monitoring.fleet.Overview;
import io.scrimplb.app.monitoring.fleet.SavedHistory;
import io.scrimplb.app.monitoring.fleet.TrafficHistory;
import io.scrimplb.app.monitoring.metrics.LoadBalancerMetrics;
import io.scrimplb.app.process.Worker;
import io.scrimplb.app.process.state.SavedStates;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.registry.TunnelLabels;
import io.scrimplb.app.store.credentials.AccessControl;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.spec.ProxySpec;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Creates the features that show what a load balancer does: logs, history, events, alerts, the doctor and metrics. They only read the
 * parts that are named here.
 */
record Monitoring(
        LoadBalancerStatus status,
        ProxyEngine proxy,
        Routing routing,
        ActiveConfig config,
        CertificateRegistry certificates,
        ClusterMembership cluster,
        Supplier<ProxySpec> spec,
        TunnelLabels labels) {

    /**
     * What the history is made of and kept in.
     *
     * @param replacing whether another process has served the clients until now
     */
    record Records(
            RequestLogs requestLogs,
            EventLog events,
            ConfigurationChanges changes,
            SavedStates files,
            boolean replacing) {}

    /** Starts nothing. */
    List<Feature> features(
            Peers peers, Records records, AccessControl access, MemberConditions conditions, Clock clock) {
        RequestLogs requestLogs = records.requestLogs();
        EventLog events = records.events();
        Supplier<LoadBalancerConfig> current = () -> config.loaded().config().loadBalancer();
        var history = new TrafficHistory(proxy.traffic(), clock, new FailureEvents(events, requestLogs.sampler()));

        var report = new LocalReport(
                status::now,
                proxy.traffic(),
                () -> EndpointProblems.reasons(proxy),
                cluster::seedStatus,
                requestLogs.sampler());
        var monitor = new FleetMonitor(
                report::status,
                status::activity,
                routing::isSettled,
                events,
                history,
                new SavedHistory(records.files(), history, events, records.replacing()),
                () -> config.shared().closed(clock.instant()),
                Worker.named("monitor"));
        var fleet = new FleetView(report, events, history, peers);
        var overview = new Overview(fleet, spec, config::shared, () -> https(config.tls()));
        var machines = new MachineResource(access, fleet, conditions, config::shared);
        var eventFeed = new EventFeed(fleet);
        var alerts = new AlertFeature(
                () -> routing.isSettled() ? Optional.of(report.recentStatus()) : Optional.empty(),
                () -> current.get().alerts(),
                config::shared,
                peers,
                records.files(),
                Worker::named,
                clock);
        var peerProbe = new PeerProbe(peers);
        var diagnostics = new LoadBalancerChecks(
                status::now, () -> cluster.joined().view(), current, proxy, fleet, history, spec);
        Feature pages = Feature.onOpen(to -> {
            register(to.metrics());
            to.addResources(new FleetResources(fleet, eventFeed, overview, records.changes()::isCurrent).all());
            to.addResources(new HistoryResources(fleet).all());
            var seeds = new SeedCheck(
                    cluster.provider(), cluster::published, current.get().pushPeriod(), clock);
            to.addResources(List.of(DoctorResource.of("lb", diagnostics.doctor(peerProbe, seeds))));
        });
        return List.of(requestLogs, monitor, eventFeed, fleet, alerts, peerProbe, machines, pages);
    }

    private static String https(TlsConfig tls) {
        return tls.acme().isPresent() ? "acme" : tls.on() ? "files" : "off";
    }

    private void register(Metrics metrics) {
        LoadBalancerMetrics.traffic(metrics, proxy.traffic(), labels::of);
        LoadBalancerMetrics.memory(metrics, proxy.memory());
        metrics.gauge(AppMetrics.TUNNELS, proxy.tunnels()::count);
        LoadBalancerMetrics.certificates(metrics, certificates::status);
        LoadBalancerMetrics.maintenance(metrics, () -> config.shared().closed(Instant.now()));
        metrics.gauge(AppMetrics.LEASES, () -> routing.registry().leases().size());
    }
}
