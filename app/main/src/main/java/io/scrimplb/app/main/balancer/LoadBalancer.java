package io.scrimplb.app.main.balancer;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.platform.cluster.ClusterIdentity;
import io.scrimplb.app.platform.cluster.ClusterSetup;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureGroup;
import io.scrimplb.app.platform.feature.Features;
import io.scrimplb.app.platform.feature.RunningRole;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.handover.HandoverState;
import io.scrimplb.app.platform.process.handover.Successor;
import io.scrimplb.app.roles.balancer.AccessLogSlot;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.app.roles.balancer.FeatureModule;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.condition.WakeRelay;
import io.scrimplb.app.routing.control.ControlStatus;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.WakeProgress;
import io.scrimplb.seed.address.Gateways;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running load balancer: the {@link BalancerCore} with the features of all {@link ScrimpModules}. To shut it down,
 * call {@link #drain} and then {@link #close}, once each. Thread-safe.
 */
public final class LoadBalancer implements RunningRole {
    private static final Logger log = LoggerFactory.getLogger(LoadBalancer.class);

    /** How long a lone load balancer lets repeatable requests finish after it has closed its ports. New clients are refused meanwhile. */
    private static final Duration LAST_REQUESTS = Duration.ofSeconds(1);

    private final BalancerCore core;
    private final ProxyEngine proxy;
    private final Features features;

    /** Null until another load balancer has taken over. */
    private volatile @Nullable WakeRelay wakeRelay;

    /** Assembles the features without starting them. */
    private LoadBalancer(BalancerCore core, Consumer<ProxyEngine> warmUp) {
        this.core = core;
        this.proxy = core.proxy();
        for (FeatureModule module : ScrimpModules.ALL) {
            core.addCatalogue(module);
            module.addTo(core);
        }
        core.add(FeatureGroup.WARM_UP, Feature.onStart(() -> warmUp.accept(proxy)));
        this.features = core.assemble();
    }

    /**
     * Starts a load balancer. On failure nothing is left running.
     *
     * @param listen default addresses and ports for clients
     */
    public static LoadBalancer start(LoadedConfig loaded, ListenDefaults listen) throws StartException {
        return start(loaded, listen, HandoverState.NONE, false, proxy -> {});
    }

    /**
     * Starts a load balancer that may be taking over from an old process.
     *
     * @param handedOver the sockets and other state of the old process. This method takes ownership of the file
     *     descriptors, and closes them even if startup fails
     * @param replacing false if there is no old process, and any sockets come from {@link ListenDefaults#openEarly}
     * @param warmUp runs after the first routes are applied and before the load balancer becomes ready
     */
    public static LoadBalancer start(
            LoadedConfig loaded,
            ListenDefaults listen,
            HandoverState handedOver,
            boolean replacing,
            Consumer<ProxyEngine> warmUp)
            throws StartException {
        LoadBalancerConfig settings = loaded.config().loadBalancer();
        ClusterIdentity identity = ClusterIdentity.ofLoadBalancer(loaded.config());
        var accessLog = new AccessLogSlot();
        ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults()
                .withTransport(settings.transport())
                .withTokens(ClusterSetup.endpointTokens(identity.original()))
                .withAccessLog(accessLog));
        if (ContainerBridges.IS_BRIDGED) {
            proxy.setRelays(new Gateways()::contains);
        }
        if (replacing) {
            proxy.handover().inherit(handedOver.sockets(), handedOver.ticketKeys());
        } else {
            proxy.handover().adopt(handedOver.sockets());
        }
        LoadBalancer balancer;
        try {
            var core = new BalancerCore(
                    loaded, identity, listen, proxy, accessLog, ScrimpModules.directoryServers(), replacing);
            balancer = new LoadBalancer(core, warmUp);
        } catch (RuntimeException | Error e) {
            proxy.handover().closeUnused();
            proxy.close();
            throw e;
        }
        if (replacing) {
            balancer.core.context().lateAddresses().waitOnlyFor(handedOver.addresses());
        }
        balancer.features.start(balancer.core.context());
        if (!replacing) {
            proxy.handover().closeUnused();
        }
        ClusterSetup.logJoinCommand(loaded.config().cluster(), balancer.clusterAddress());
        return balancer;
    }

    /**
     * Starts a new load balancer instance in this process, with the same configuration as this one. This instance must
     * first have given up its ports and files through {@link #release}.
     */
    public LoadBalancer startAgain(HandoverState handedOver) throws StartException {
        core.files().restore();
        LoadBalancer next = start(core.config().inEffect(), core.listen(), handedOver, true, proxy -> {});
        next.acceptChanges();
        return next;
    }

    /** Ends the wait of changes through the API. Call it once the replacement of another process can no longer fail. */
    public void acceptChanges() {
        core.takeover().succeed();
    }

    /** Returns the reasons why this load balancer is not ready for clients, or an empty list if it is ready. */
    public List<String> notReady() {
        List<String> reasons = core.readiness().notReady();
        return reasons.isEmpty()
                ? core.extensions().stream()
                        .flatMap(extension -> extension.obstaclesToTakeover().stream())
                        .toList()
                : reasons;
    }

    /**
     * Returns the applications whose requests are being held back, because the application is being deployed or has to
     * be woken up first. See {@link MemberConditions#held}.
     */
    public Set<String> held() {
        return core.conditions().held();
    }

    /** Wakes an application for the load balancer that this one has replaced; see {@link Successor#wake}. */
    public Optional<WakeProgress> wake(String member, String application) {
        return features.isReleased() ? Optional.empty() : core.conditions().wake(member, application);
    }

    /** From now on, asks the successor to wake the applications for which requests wait. Call before {@link #drain}. */
    public void wakeThrough(Successor successor) {
        wakeRelay = new WakeRelay(proxy, core.conditions(), successor);
    }

    public ProxyEngine proxy() {
        return proxy;
    }

    /**
     * Records that this process is replacing an old process. The old process may still be using endpoints, so no
     * endpoint is reported as drained until that process has finished.
     *
     * @param runs tests whether the old process is still running
     */
    public void replaced(BooleanSupplier runs) {
        core.roster().replaced(runs, Roster.REPLACEMENT.plus(core.drainTime()));
    }

    /** Starts accepting clients on the sockets of the load balancer that this one replaces. Call before that one drains. */
    public void acceptClients() {
        proxy.handover().accept();
        core.extensions().forEach(BalancerExtension::takingOver);
    }

    /** Returns this member's address in the cluster. */
    public InetSocketAddress clusterAddress() {
        return core.cluster().address();
    }

    /** Returns the local addresses that the configuration names, including those that the machine lacks. */
    public Set<String> configuredAddresses() {
        return core.context().lateAddresses().configured();
    }

    /** Returns the feature of the given type, if a module has added it. */
    public <T> Optional<T> feature(Class<T> type) {
        return core.find(type);
    }

    /** Returns the bound address of each listener, keyed by name. */
    public Map<String, InetSocketAddress> listeners() {
        return proxy.boundListeners();
    }

    /** Returns the bound admin address, or empty if it is disabled. */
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

    /**
     * Shuts down gracefully. The load balancer reports "not ready", leaves the cluster and stops accepting connections.
     * It then waits until all requests have finished or the drain timeout expires. See {@link #drainAlone} for the
     * exception.
     */
    @Override
    public boolean drain() {
        if (!features.isReleased()) {
            boolean moved = true;
            for (BalancerExtension extension : core.extensions()) {
                moved &= extension.moveClients();
            }
            if (!moved || !core.standIns().serveEverything()) {
                return drainAlone();
            }
        }
        features.leave();
        if (features.isReleased()) {
            core.extensions().forEach(BalancerExtension::replaced);
        }
        if (wakeRelay == null) {
            // Stop holding requests for applications that are being deployed or woken up. We have left the cluster, so
            // we would never learn when they are ready.
            proxy.members().abandonHolds();
        }
        Duration limit = core.drainTime();
        log.info("draining: {} in flight, waiting up to {} s", proxy.activeExchanges(), limit.toSeconds());
        long start = System.nanoTime();

        // Once nobody serves the clients that we refuse, streams must not delay our restart.
        boolean clean = proxy.drain(limit, core.standIns()::areGone);
        if (!clean) {
            log.warn("drain timed out: aborting {} in flight", proxy.activeExchanges());
        }
        return drainExtensions(start + limit.toNanos()) && clean;
    }

    private boolean drainExtensions(long deadlineNanos) {
        boolean clean = true;
        for (BalancerExtension extension : core.extensions()) {
            clean &= extension.drain(Duration.ofNanos(deadlineNanos - System.nanoTime()));
        }
        return clean;
    }

    /**
     * Shuts down a load balancer that no other can stand in for. Some sites are offline from the moment it closes its ports,
     * so it does so last, after the requests that are now in flight have ended.
     */
    private boolean drainAlone() {
        Duration limit = core.drainTime();
        log.info("draining: serving until the requests in flight have ended, for up to {} s", limit.toSeconds());
        core.readiness().leave();
        long start = System.nanoTime();
        boolean clean = proxy.awaitRequestsInFlight(limit);
        for (BalancerExtension extension : core.extensions()) {
            extension.awaitMovedClients(limit.minusNanos(System.nanoTime() - start));
        }
        features.leave();
        proxy.members().abandonHolds();
        clean &= proxy.drainRequests(LAST_REQUESTS, limit.minusNanos(System.nanoTime() - start));
        if (!clean) {
            log.warn("drain timed out: aborting {} in flight", proxy.activeExchanges());
        }
        return drainExtensions(start + limit.toNanos()) && clean;
    }

    /**
     * Leaves the cluster and releases the internal ports and the files that another process needs in order to start.
     * The client ports stay open: this process keeps serving its last known routes until {@link #drain} or {@link
     * #close} is called.
     */
    public void release() {
        core.takeover().fail();
        features.release();
    }

    @Override
    public void close() {
        WakeRelay relay = wakeRelay;
        if (relay != null) {
            relay.close();
        }
        features.close();
    }

    @Override
    public Map<String, Executor> threads() {
        Map<String, Executor> threads = new HashMap<>();
        ClusterSetup.addNumbered(proxy.threads(), "event loop", threads);
        if (!features.isReleased()) {
            threads.putAll(core.cluster().threads());
            threads.put("the control thread", core.control()::execute);
            core.admin().addThread(threads);
        }
        return threads;
    }
}
