package io.scrimplb.app.fleet;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.cli.OrchestratorCommand;
import io.scrimplb.app.fleet.cli.StoreCommand;
import io.scrimplb.app.fleet.config.DnsSchema;
import io.scrimplb.app.fleet.config.OrchestratorSchema;
import io.scrimplb.app.fleet.config.ParentsConfig;
import io.scrimplb.app.fleet.config.ParentsSchema;
import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.app.fleet.config.StoreSchema;
import io.scrimplb.app.fleet.config.VirtualIpConfig;
import io.scrimplb.app.fleet.config.VirtualIpSchema;
import io.scrimplb.app.fleet.orchestrator.OrchestratorFeature;
import io.scrimplb.app.fleet.orchestrator.context.OrchestratorContext;
import io.scrimplb.app.fleet.postgresql.PostgresStore;
import io.scrimplb.app.fleet.tree.Parents;
import io.scrimplb.app.fleet.vip.VirtualIp;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureGroup;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.app.roles.balancer.FeatureModule;
import io.scrimplb.proxy.spec.ProxySpec;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Provides the features for larger installations: DNS, a virtual IP, load balancer trees, the orchestrator and
 * PostgreSQL storage.
 */
public final class FleetModule implements FeatureModule {
    @Override
    public List<ConfigSection> sections() {
        return List.of(
                new DnsSchema(),
                new VirtualIpSchema(),
                new OrchestratorSchema(),
                new StoreSchema(),
                new ParentsSchema());
    }

    @Override
    public List<String> commandNames() {
        return List.of("orchestrator", "config store");
    }

    @Override
    public CommandSpec command(String name, CommandContext context) {
        return switch (name) {
            case "orchestrator" -> OrchestratorCommand.spec(context);
            case "config store" -> StoreCommand.group(context);
            default -> FeatureModule.super.command(name, context);
        };
    }

    @Override
    public void addTo(BalancerCore balancer) {
        LoadBalancerConfig settings = balancer.settings();
        StoreConfig store = settings.section(StoreConfig.class).orElseThrow();
        if (store.type() == StoreConfig.Type.POSTGRESQL) {
            balancer.setStore(new PostgresStore(
                    store, balancer.state(), balancer.config().rules(), balancer.peers(), balancer.roster()));
        }
        settings.section(ParentsConfig.class).ifPresent(parents -> addParents(balancer, parents));
        DnsFeature dns = addDns(balancer);
        settings.section(VirtualIpConfig.class)
                .ifPresent(config -> balancer.add(FeatureGroup.VIRTUAL_IP, virtualIp(balancer, config, dns)));
        balancer.add(FeatureGroup.ORCHESTRATOR, orchestrator(balancer, dns));
    }

    private static void addParents(BalancerCore balancer, ParentsConfig config) {
        var parents = new Parents(
                config,
                balancer.proxy(),
                balancer.registry(),
                balancer.certificates().material().fallback(),
                balancer.files(),
                balancer.state().path(),
                balancer.cluster()::joined,
                balancer.listen().address());
        balancer.add(FeatureGroup.PARENTS, parents);
        balancer.setSpecTarget(parents::apply);
        balancer.extend(new BalancerExtension() {
            @Override
            public boolean moveClients() {
                return !parents.announceDeparture();
            }

            @Override
            public void awaitMovedClients(Duration limit) {
                parents.awaitMovedClients(limit);
            }

            @Override
            public List<String> obstaclesToTakeover() {
                return parents.isConnected() ? List.of() : List.of("no parent load balancer has been found");
            }

            @Override
            public void takingOver() {
                parents.takeOver();
            }

            @Override
            public void backendsChanged() {
                parents.follow();
            }
        });
    }

    private static DnsFeature addDns(BalancerCore balancer) {
        var dns = new DnsFeature(
                balancer.settings(),
                own -> balancer.cluster().lacksOwnAddress()
                        ? balancer.config().listenAddresses().present()
                        : balancer.config().listenAddresses().reachableAt(own),
                balancer.cluster()::joined,
                balancer.peers(),
                balancer::isReady,
                balancer.metrics(),
                balancer.isReplacing());
        balancer.add(FeatureGroup.DNS, dns);
        balancer.add(FeatureGroup.DNS_EXPIRY, Feature.onLeave(dns::awaitResolvers));
        balancer.extend(new BalancerExtension() {
            @Override
            public ProxySpec bind(ProxySpec spec) {
                dns.makeWayFor(spec.listeners());
                return spec;
            }

            @Override
            public boolean expectsClients() {
                return !dns.isOnlyNameServer();
            }

            @Override
            public List<String> obstaclesToTakeover() {
                return dns.isOpen() ? List.of() : List.of("the DNS port is not open");
            }

            /**
             * Stops answering DNS queries once a new process has replaced this one. This process no longer receives
             * updates, so its answers would become stale.
             */
            @Override
            public void replaced() {
                dns.close();
            }
        });
        return dns;
    }

    private static Feature virtualIp(BalancerCore balancer, VirtualIpConfig config, DnsFeature dns) {
        return new VirtualIp(
                config,
                balancer.peers(),
                balancer.roster(),
                () -> dns.canServe() && !balancer.cluster().isCutOffByMissingAddress(),
                () -> balancer.routing().registry().lostApplications(),
                dns::addressesChanged,
                balancer.proxy().traffic(),
                balancer.state().path());
    }

    private static Feature orchestrator(BalancerCore balancer, DnsFeature dns) {
        var context = new OrchestratorContext(
                balancer.peers(),
                balancer.roster(),
                balancer.cluster()::joined,
                balancer.status()::now,
                balancer.conditions(),
                dns::leaveOut,
                balancer.healthChecks()::follow,
                balancer::report,
                balancer.access()::issue);
        return new OrchestratorFeature(
                balancer.config().loaded().config(),
                context,
                balancer.proxy().traffic(),
                balancer::isReady,
                balancer.metrics());
    }

    @Override
    public List<ProblemCode> problemCodes() {
        return List.of(FleetProblem.values());
    }
}
