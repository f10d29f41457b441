package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.SavedBackends;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.lease.LeaseService;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.proxy.ProxyEngine;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Runs the control loop, which opens the client ports, and reports any reasons why clients cannot be served.
 * Thread-safe.
 */
public final class Routing implements Feature {
    private final ControlLoop control;
    private final ProxyEngine proxy;
    private final ActiveConfig config;
    private final CertificateRegistry certificates;
    private final SavedBackends savedBackends;
    private final LeaseService leases;
    private final ClusterMembership cluster;
    private final ClientGate gate;
    private BooleanSupplier caughtUp = () -> true;

    /** The latest shared configuration whose static backends have been resolved. */
    private volatile SharedConfig lookedUp = SharedConfig.EMPTY;

    private volatile boolean frozen;

    Routing(
            ControlLoop control,
            ProxyEngine proxy,
            ActiveConfig config,
            CertificateRegistry certificates,
            SavedBackends savedBackends,
            LeaseService leases,
            ClusterMembership cluster,
            ClientGate gate) {
        this.control = control;
        this.proxy = proxy;
        this.config = config;
        this.certificates = certificates;
        this.savedBackends = savedBackends;
        this.leases = leases;
        this.cluster = cluster;
        this.gate = gate;
    }

    @Override
    public void open(FeatureContext context) {
        context.addProblems(() -> control.status().problems());
        context.addReadinessCheck(this::cannotServe);
        context.addReadinessCheck(() -> context.isCaughtUp() ? gate.notReady() : List.of());
        context.addListener(new MembershipEvents() {
            @Override
            public void viewChanged(ClusterView view) {
                gate.viewChanged();
            }
        });
        caughtUp = context::isCaughtUp;
    }

    /** Starts the control loop with the state saved by the previous run. */
    @Override
    public void start() {
        cluster.joined().tunnels().ifPresent(port -> port.accept(proxy.tunnels()::accept));
        lookedUp = config.shared();
        List<StaticBackend> own = config.staticApplications();
        List<SavedBackend> saved = savedBackends.read();
        List<LeasedEndpoint> leased = leases.takeRestored();
        proxy.pauseAccepting();
        gate.shut();
        if (!own.isEmpty() || !saved.isEmpty() || !leased.isEmpty()) {
            gate.markRoutesKnown();
        }
        control.start(config.policy(), own, saved, leased, certificates.material());
        gate.follow(() -> !frozen && cluster.knowsOthers(), caughtUp, this::applySharedState);
    }

    /** Returns a future that completes when the proxy uses all shared state received so far. */
    private CompletableFuture<?> applySharedState() {
        SharedConfig latest = config.shared();
        CompletableFuture<?> addresses = latest.staticBackends().equals(lookedUp.staticBackends())
                ? CompletableFuture.completedFuture(true)
                : Worker.runOnce("gate-names", config::staticApplications);
        return addresses
                .thenRun(() -> lookedUp = latest)
                .thenCompose(known -> config.applied())
                .thenCompose(applied -> control.change(registry -> false));
    }

    /**
     * Creates the load balancer's readiness check.
     *
     * @param tls supplies "not ready" reasons that concern certificates
     * @param others supplies "not ready" reasons from other features
     */
    Readiness readiness(Supplier<List<String>> tls, Supplier<List<String>> others) {
        return new Readiness(
                () -> cluster.isSearching() && needsCluster(),
                this::isolation,
                this::isSettled,
                () -> control.status().registry().served() > 0,
                tls,
                others,
                System::nanoTime);
    }

    /** Returns the current status of the registry. */
    public RegistryStatus registry() {
        return control.status().registry();
    }

    /** Returns whether all applications in the cluster are known. */
    public boolean isSettled() {
        return control.status().settled();
    }

    private Optional<ClusterProblem> isolation() {
        // Count the members in the application registry rather than in the cluster view. The view includes a new member
        // before its applications are known, so relying on it would make us report "ready" too early.
        boolean alone = control.status().registry().members().size() <= 1;
        return alone && needsCluster() ? cluster.membership().flatMap(Membership::whyIsolated) : Optional.empty();
    }

    /**
     * Returns whether this load balancer still needs to learn its endpoints from the cluster. There is no such need if
     * all backends are known to be configured statically.
     */
    private boolean needsCluster() {
        boolean onlyStatic = config.hasStaticBackends() && savedBackends.wereNone() && cluster.knowsOthers();
        return !registry().hasAnnouncedEndpoints() && !onlyStatic;
    }

    private List<String> cannotServe() {
        // Report "not ready" if we seem to be cut off from the backends, so that clients use another load balancer.
        if (registry().isCutOff() && (!registry().hasEndpoints() || cluster.hasLostAllOthers())) {
            return List.of("no announced application can be reached");
        }
        return config.defaultListener()
                .filter(name -> !proxy.boundListeners().containsKey(name))
                .map(name -> List.of("listener " + name + " is not bound"))
                .orElse(List.of());
    }

    /**
     * Freezes the routes at the start of shutdown, so that later changes in the cluster do not affect the requests that
     * are still being served.
     */
    @Override
    public void leave() {
        frozen = true;
        control.close();
    }

    /** Stops updating the routes. The {@code ClientGate} keeps running, so that waiting clients are still accepted. */
    @Override
    public void release() {
        leave();
    }

    @Override
    public void close() {
        gate.close();
        control.close();
    }
}
