package io.scrimplb.app.runtime;

import io.scrimplb.app.acme.AcmeService;
import io.scrimplb.app.admin.Resource;
import io.scrimplb.app.api.AnnouncementResources;
import io.scrimplb.app.api.RolloutResources;
import io.scrimplb.app.certificates.CertificateRegistry;
import io.scrimplb.app.certificates.TlsMaterial;
import io.scrimplb.app.condition.MemberConditions;
import io.scrimplb.app.config.LoadBalancerConfig;
import io.scrimplb.app.config.LoadedConfig;
import io.scrimplb.app.config.ParentsConfig;
import io.scrimplb.app.config.SharedConfig;
import io.scrimplb.app.control.ControlLoop;
import io.scrimplb.app.health.SharedHealthChecks;
import io.scrimplb.app.jvm.MemoryPlan;
import io.scrimplb.app.lease.LeaseService;
import io.scrimplb.app.metrics.Metrics;
import io.scrimplb.app.registry.LeasedApplication;
import io.scrimplb.app.registry.Problem;
import io.scrimplb.app.registry.Registry;
import io.scrimplb.app.registry.SavedBackend;
import io.scrimplb.app.registry.StaticApplication;
import io.scrimplb.app.rollout.service.RolloutService;
import io.scrimplb.app.state.StateDirectory;
import io.scrimplb.app.tunnel.TunnelledBackends;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.ProxyServer;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What decides the routes of a load balancer: the control loop, and all that tells it about applications and their endpoints. The methods
 * are in the order of its life. Thread-safe.
 */
final class ControlSide implements AutoCloseable {
    private final ListenDefaults listen;
    private final ProxyServer proxy;
    private final SavedBackends savedBackends;
    private final SharedHealthChecks checks;
    private final MemberConditions conditions;
    private final @Nullable Parents parents;
    private final ControlLoop control;
    private final TunnelledBackends tunnels;
    private final LeaseService leases;
    private final RolloutService rollouts;

    /** @param acme empty before the start, and without automatic certificates */
    ControlSide(
            LoadedConfig loaded,
            ListenDefaults listen,
            StateDirectory state,
            ProxyServer proxy,
            ClusterPresence cluster,
            Metrics metrics,
            CertificateRegistry certificates,
            MissingCertificates missingCertificates,
            Supplier<Optional<AcmeService>> acme) {
        this.listen = listen;
        this.proxy = proxy;
        String mark = ClusterSetup.mark(loaded.config().cluster());
        this.savedBackends = new SavedBackends(state, mark, Clock.systemUTC());
        this.checks = new SharedHealthChecks(proxy.healthChecks());
        this.conditions = new MemberConditions(proxy.members(), cluster::progress);
        Registry registry = new Registry(
                ConfigMapper.of(
                        loaded.config().loadBalancer(),
                        loaded.config().loadBalancer().tls(),
                        listen,
                        Set.of(),
                        SharedConfig.EMPTY),
                Clock.systemUTC(),
                certificates.material(),
                MemoryPlan.applicationHeapBytes());
        ParentsConfig above = loaded.config().loadBalancer().parents().orElse(null);
        this.parents = above == null
                ? null
                : new Parents(above, proxy, registry, certificates.material().fallback(), savedBackends.directory());
        this.control = new ControlLoop(
                registry,
                new ControlResults(
                        proxy,
                        acme,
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
        this.leases = new LeaseService(
                control,
                proxy.healthChecks(),
                savedBackends.directory(),
                mark,
                Clock.systemUTC(),
                MemoryPlan.applicationHeapBytes());
        this.rollouts = new RolloutService(
                control, registry.rollouts(), proxy.traffic(), savedBackends.directory(), mark, Clock.systemUTC());
        metrics.tunnels(proxy.tunnels()::count);
    }

    ControlLoop control() {
        return control;
    }

    SharedHealthChecks checks() {
        return checks;
    }

    MemberConditions conditions() {
        return conditions;
    }

    /** Those that need the events of the cluster. The control loop gets its own through the tunnels. */
    List<MembershipEvents> parts() {
        return List.of(tunnels, conditions, checks, leases, rollouts);
    }

    List<Resource> resources() {
        List<Resource> all = new ArrayList<>(RolloutResources.of(rollouts));
        all.addAll(new AnnouncementResources(leases, () -> control.status().listeners()).list());
        return all;
    }

    /** Besides those of the control loop. */
    List<Problem> problems() {
        List<Problem> problems = new ArrayList<>(tunnels.problems());
        problems.addAll(parents == null ? List.of() : parents.problems());
        return problems;
    }

    void connect(Membership joined, LoadBalancerConfig config) {
        tunnels.connect(joined, config.tlsEngine() != ProxyOptions.TlsEngine.JDK);
        checks.connect(joined);
        leases.connect(joined, joined.view().self().address().getAddress());
    }

    /** Opens the ports for clients, with what the last run knew. */
    void start(Membership joined, ConfigInForce config, TlsMaterial certificates) throws StartException {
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
        control.start(config.policy(), own, saved, leased, certificates);
    }

    /** Makes the parents in a tree use others, and waits for that. */
    void leaveParents() {
        if (parents != null) {
            parents.leave();
        }
    }

    /** Keeps the routes as they are for requests in flight, and accepts no more leases, of which nobody else would hear. */
    void freeze() {
        control.close();
        leases.close();
        rollouts.close();
    }

    /** Keeps the routes as they are, and frees the port in the parents' cluster. */
    void stop() {
        control.close();
        if (parents != null) {
            parents.close();
        }
    }

    /** The cluster port is closed, so tunnels can be told to look for the next process. */
    void left() {
        tunnels.close();
    }

    /** Saves what the next run needs. */
    @Override
    public void close() {
        leases.close();
        rollouts.close();
        savedBackends.close();
    }

    /** Saves it again after {@link #close}, because another process has written there since. */
    void restore() {
        leases.restore();
        savedBackends.restore();
    }
}
