package io.scrimplb.app.hosting.announce;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.AppMetrics;
import io.scrimplb.app.platform.metrics.Metrics;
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

/**
 * Manages the tunnels that this process opens to load balancers, so that they can reach its applications. If this
 * process is itself a load balancer, it needs tunnels only when it hosts applications and has peers. The tunnel code is
 * not loaded if {@code tunnel} is off. Thread-safe.
 */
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
        // Unless tunnels are off, a backend is not ready until one is open. Even in "auto" mode, where load balancers
        // may later connect directly, the first requests come through a tunnel.
        context.addReadinessCheck(() -> role == Role.BACKEND && mode != TunnelMode.OFF && count() == 0
                ? List.of("no tunnel is open")
                : List.of());
    }

    @Override
    public void start() {
        if (role == Role.BACKEND && mode != TunnelMode.OFF) {
            create();
            metrics.addGauge(AppMetrics.TUNNELS, this::count);
        }
    }

    private void create() {
        tunnels = cluster.get().tunnels().map(port -> new OutboundTunnels(port, applications));
    }

    /**
     * Records whether this process hosts any applications. A load balancer without applications opens no tunnels to its
     * peers.
     */
    synchronized void setOffering(boolean any) {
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

    /**
     * Updates the tunnels after a membership change. Ignores the argument and reads the latest cluster view under the
     * lock, so that a delayed call cannot apply an outdated view.
     */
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

    /**
     * Returns the tunnels that this process opens to load balancers in order to receive their requests. Returns empty
     * if it has not needed tunnels so far.
     */
    public Optional<OutboundTunnels> own() {
        return tunnels;
    }

    boolean isInUse() {
        return tunnels.isPresent() && tunnels.get().isInUse();
    }

    /** Returns the number of load balancers to which a tunnel is open. */
    public int count() {
        return tunnels.map(OutboundTunnels::count).orElse(0);
    }

    /**
     * Stops accepting new requests through the tunnels, and waits for those in flight. The timeout is {@code limit} or
     * a few seconds, whichever is longer.
     *
     * @param sessions the number of WebSockets and other streams that are not worth waiting for
     * @return whether all requests finished in time
     */
    public boolean drain(Duration limit, int sessions) {
        return tunnels.map(own -> own.drain(limit, sessions)).orElse(true);
    }

    /**
     * Stops reacting to cluster changes while this process is being replaced. The existing tunnels keep carrying
     * requests until the new process has opened its tunnels.
     */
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
