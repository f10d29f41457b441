package io.scrimplb.app.main.balancer;

import io.scrimplb.app.core.cluster.ClusterIdentity;
import io.scrimplb.app.core.cluster.ClusterSetup;
import io.scrimplb.app.core.config.LoadBalancerConfig;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.Features;
import io.scrimplb.app.core.feature.RunningRole;
import io.scrimplb.app.core.process.StartException;
import io.scrimplb.app.core.process.handover.HandoverState;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.routing.balancer.AccessLogSlot;
import io.scrimplb.app.routing.balancer.BalancerCore;
import io.scrimplb.app.routing.balancer.BalancerExtension;
import io.scrimplb.app.routing.balancer.ClientGate;
import io.scrimplb.app.routing.balancer.FeatureModule;
import io.scrimplb.app.routing.balancer.ListenDefaults;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.control.ControlStatus;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running load balancer: the {@link BalancerCore} with the features of all {@link ScrimpModules}. Thread-safe. It is ended once, by {@link
 * #drain} and {@link #close}.
 */
public final class LoadBalancer implements RunningRole {
    private static final Logger log = LoggerFactory.getLogger(LoadBalancer.class);

    private final BalancerCore core;
    private final ProxyEngine proxy;
    private final Features features;

    /** Starts nothing. */
    private LoadBalancer(BalancerCore core, Consumer<ProxyEngine> warmUp) {
        this.core = core;
        this.proxy = core.proxy();
        for (FeatureModule module : ScrimpModules.ALL) {
            core.addCatalogue(module);
            module.addTo(core);
        }
        core.starting().before(core.readiness(), Feature.onStart(() -> warmUp.accept(proxy)));
        this.features = core.assemble();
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
        var accessLog = new AccessLogSlot();
        ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults()
                .withTransport(settings.transport())
                .withTokens(ClusterSetup.endpointTokens(identity.original()))
                .withAccessLog(accessLog));
        proxy.handover().inherit(handedOver.sockets(), handedOver.ticketKeys());
        LoadBalancer balancer;
        try {
            boolean replacing = !handedOver.equals(HandoverState.NONE);
            var core = new BalancerCore(
                    loaded, identity, listen, proxy, accessLog, ScrimpModules.directoryServers(), replacing);
            balancer = new LoadBalancer(core, warmUp);
        } catch (RuntimeException | Error e) {
            proxy.handover().closeUnused();
            proxy.close();
            throw e;
        }
        balancer.features.start(balancer.core.context());
        ClusterSetup.logJoinCommand(loaded.config().cluster(), balancer.clusterAddress());
        return balancer;
    }

    /** Starts another one with the present configuration, after {@link #release}. */
    public LoadBalancer startAgain(HandoverState handedOver) throws StartException {
        core.files().restore();
        return start(core.config().loaded(), core.listen(), handedOver, proxy -> {});
    }

    /** The reasons why clients should not be sent here yet; empty if they can be. */
    public List<String> notReady() {
        List<String> reasons = core.readiness().notReady();
        return reasons.isEmpty()
                ? core.extensions().stream()
                        .flatMap(extension -> extension.portsNotOpen().stream())
                        .toList()
                : reasons;
    }

    /** As {@link MemberConditions#held}. */
    public Set<String> held() {
        return core.conditions().held();
    }

    public ProxyEngine proxy() {
        return proxy;
    }

    /** The process before this one finishes its requests while it runs. A drain has to wait for those too. */
    public void replaced(BooleanSupplier runs) {
        core.roster().replaced(runs, core.drainTime());
    }

    /** This member's address in the cluster. */
    public InetSocketAddress clusterAddress() {
        return core.cluster().address();
    }

    /** The feature of a type, if a module has added one. */
    public <T> Optional<T> feature(Class<T> type) {
        return core.find(type);
    }

    /** Bound addresses of the listeners, by name. */
    public Map<String, InetSocketAddress> listeners() {
        return proxy.boundListeners();
    }

    /** The bound admin address; empty if it is off. */
    public Optional<InetSocketAddress> adminAddress() {
        return core.admin().address();
    }

    public ControlStatus status() {
        return core.control().status();
    }

    /** Reloads permissions, limits, timeouts, certificate files and applications. Also reopens the access log's file. */
    @Override
    public void reload() {
        core.reload();
    }

    /** Reports unready, leaves the cluster, accepts nothing new, and waits for requests in flight up to the drain time. */
    @Override
    public boolean drain() {
        features.leave();
        if (features.isReleased()) {
            core.extensions().forEach(BalancerExtension::replaced);
        }
        // The cluster is left, so such a request would wait for the whole drain time, and then be cut off.
        proxy.members().abandonHolds();
        Duration limit = core.drainTime();
        log.info("draining: {} in flight, waiting up to {} s", proxy.activeExchanges(), limit.toSeconds());
        long start = System.nanoTime();
        // The port of an only load balancer has to be open again soon.
        boolean clean = proxy.drain(limit, core.cluster().wasOnlyBalancer());
        if (!clean) {
            log.warn("drain timed out: aborting {} in flight", proxy.activeExchanges());
        }
        for (BalancerExtension extension : core.extensions()) {
            clean &= extension.drain(limit.minusNanos(System.nanoTime() - start));
        }
        return clean;
    }

    /**
     * Call it before {@link #release}, after which this load balancer can wake no application. If one sleeps, new connections wait for the
     * next load balancer, at most as long as after a start. A request for such an application rarely comes on an open connection.
     */
    public void leaveSleepersToNext() {
        if (proxy.members().hasSleepingApplication()) {
            proxy.handover().leaveNewConnections(ClientGate.LONGEST);
            log.info(
                    "an application is asleep, so new connections wait up to {} s for the new process",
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
            threads.putAll(core.cluster().threads());
            threads.put("the control thread", core.control()::execute);
            core.admin().addThread(threads);
        }
        return threads;
    }
}
