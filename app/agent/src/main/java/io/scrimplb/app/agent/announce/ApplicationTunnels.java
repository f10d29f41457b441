package io.scrimplb.app.agent.announce;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.metrics.AppMetrics;
import io.scrimplb.app.core.metrics.Metrics;
import io.scrimplb.app.routing.tunnel.ApplicationAddresses;
import io.scrimplb.app.routing.tunnel.OutboundTunnels;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** The tunnels through which load balancers reach the applications of this process. Loads nothing if {@code tunnel} is off. A load balancer opens them only when it has applications and is not alone. Thread-safe. */
public final class ApplicationTunnels implements Feature, MembershipEvents {
    private final Role role;
    private final TunnelMode mode;
    private final Supplier<Membership> cluster;
    private final ApplicationAddresses applications;
    private final Metrics metrics;
    private volatile Optional<OutboundTunnels> tunnels = Optional.empty();
    private boolean connecting;
    private boolean offering;

    ApplicationTunnels(
            Role role,
            TunnelMode mode,
            Supplier<Membership> cluster,
            ApplicationAddresses applications,
            Metrics metrics) {
        this.role = role;
        this.mode = mode;
        this.cluster = cluster;
        this.applications = applications;
        this.metrics = metrics;
    }

    @Override
    public void open(FeatureContext context) {
        context.addListener(this);
        context.addProblems(() -> tunnels.isEmpty() ? List.of() : applications.problems());
        context.addProblems(() -> tunnels.isEmpty() ? List.of() : tunnels.get().problems());
        // Also with auto, because a load balancer begins with the tunnel.
        context.addReadinessCheck(() -> role == Role.BACKEND && mode != TunnelMode.OFF && count() == 0
                ? List.of("no tunnel is open")
                : List.of());
    }

    @Override
    public void start() {
        if (role == Role.BACKEND && mode != TunnelMode.OFF) {
            create();
            metrics.gauge(AppMetrics.TUNNELS, this::count);
        }
    }

    private void create() {
        tunnels = cluster.get().tunnels().map(port -> OutboundTunnels.ofBackend(port, applications));
    }

    /** Takes whether this process has applications now. */
    synchronized void offers(boolean any) {
        if (any != offering) {
            offering = any;
            viewChanged(cluster.get().view());
        }
    }

    /** Begins to open tunnels. */
    public synchronized void connect() {
        connecting = true;
        viewChanged(cluster.get().view());
    }

    /** Asks for the view under the lock, so that an older one cannot follow a newer one. */
    @Override
    public synchronized void viewChanged(ClusterView view) {
        if (!connecting) {
            return;
        }
        ClusterView now = cluster.get().view();
        boolean wanted = role == Role.BACKEND || offering;
        if (wanted && tunnels.isEmpty() && mode != TunnelMode.OFF && now.count(Role.LOAD_BALANCER) > 1) {
            create();
        }
        tunnels.ifPresent(
                own -> own.viewChanged(wanted ? now : new ClusterView(now.self(), List.of(now.self()), Set.of())));
    }

    /** Empty if there are none to open. */
    public Optional<OutboundTunnels> own() {
        return tunnels;
    }

    boolean isInUse() {
        return tunnels.isPresent() && tunnels.get().isInUse();
    }

    private int count() {
        return tunnels.map(OutboundTunnels::count).orElse(0);
    }

    /**
     * Takes no new requests, and waits for the others.
     *
     * @return whether they have ended within the limit, which is some seconds at least
     */
    public boolean drain(Duration limit) {
        return tunnels.map(own -> own.drain(limit)).orElse(true);
    }

    /** They carry requests until the next process has opened its own. */
    @Override
    public synchronized void release() {
        connecting = false;
    }

    @Override
    public void close() {
        release();
        tunnels.ifPresent(OutboundTunnels::close);
    }
}
