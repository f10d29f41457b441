package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.core.certificates.CertificateRegistry;
import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.process.Worker;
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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Runs the control loop, which opens the ports for clients, and says what keeps it from serving them. Thread-safe. */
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

    /** The documents whose static backends have their addresses. */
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

    /** Begins with what the last run knew. */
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
            gate.routesKnown();
        }
        control.start(config.policy(), own, saved, leased, certificates.material());
        gate.follow(() -> !frozen && cluster.knowsOthers(), caughtUp, this::applySharedState);
    }

    /** Completed when the proxy uses all that has arrived so far. */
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
     * Creates the readiness of the load balancer.
     *
     * @param tls reasons why clients do not get the right certificates yet
     * @param others the reasons that features have registered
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

    /** What is routed now. */
    public RegistryStatus registry() {
        return control.status().registry();
    }

    /** Whether all applications in the cluster are known. */
    public boolean isSettled() {
        return control.status().settled();
    }

    private Optional<ClusterProblem> isolation() {
        // Asks the registry, not the view: after a merge, the registry stays settled until it sees the new members.
        boolean alone = control.status().registry().members().size() <= 1;
        return alone && needsCluster() ? cluster.membership().flatMap(Membership::whyIsolated) : Optional.empty();
    }

    /** Static applications do not show that it has found its cluster, unless it knows that nothing else was served there. */
    private boolean needsCluster() {
        boolean onlyStatic = config.hasStaticBackends() && savedBackends.wereNone() && cluster.knowsOthers();
        return !registry().hasAnnouncedEndpoints() && !onlyStatic;
    }

    private List<String> cannotServe() {
        // With static applications, it is of some use, unless the other load balancers have vanished together with the
        // backends.
        if (registry().isCutOff() && (!registry().hasEndpoints() || cluster.hasLostAllOthers())) {
            return List.of("no announced application can be reached");
        }
        Set<String> relayed = cluster.behindBrokenLinks();
        // Another load balancer relays their messages then, so it reaches them and can take the clients.
        if (!relayed.isEmpty() && registry().isOnlyAnnouncedBy(relayed)) {
            return List.of("the links to all backends are broken");
        }
        return config.defaultListener()
                .filter(name -> !proxy.boundListeners().containsKey(name))
                .map(name -> List.of("listener " + name + " is not bound"))
                .orElse(List.of());
    }

    /** Freezes the routes for the requests in flight. */
    @Override
    public void leave() {
        frozen = true;
        control.close();
    }

    /** Clients that wait are still accepted. */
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
