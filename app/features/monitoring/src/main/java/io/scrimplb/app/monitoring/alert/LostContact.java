package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.membership.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The only incident of a backend: it reaches no load balancer. The load balancers report its other problems. Not
 * thread-safe.
 */
final class LostContact implements IncidentSource {
    /** Longer than a restart or an upgrade of either side. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final Supplier<Optional<ClusterView>> view;
    private final Supplier<Duration> alertDelay;
    private final LongSupplier nanoTime;
    private long polledNanos;
    private Duration alone = Duration.ZERO;

    /** @param alertDelay the value of {@code alerts.after}, which is part of the minute */
    LostContact(Supplier<Optional<ClusterView>> view, Supplier<Duration> alertDelay, LongSupplier nanoTime) {
        this.view = view;
        this.alertDelay = alertDelay;
        this.nanoTime = nanoTime;
        this.polledNanos = nanoTime.getAsLong();
    }

    @Override
    public Optional<Findings> poll() {
        long now = nanoTime.getAsLong();
        // A longer gap is a pause of this process, during which it could not try to reach anybody.
        Duration gap = Duration.ofNanos(Math.min(now - polledNanos, Alerts.LONGEST_PAUSE.toNanos()));
        polledNanos = now;
        ClusterView cluster = view.get().orElse(null);
        if (cluster == null) {
            return Optional.empty();
        }
        String self = cluster.self().name();
        if (cluster.loadBalancers().stream()
                .anyMatch(balancer -> !cluster.suspected().contains(balancer.id()))) {
            alone = Duration.ZERO;
            return Optional.of(new Findings(self, List.of(), true, Set.of()));
        }
        alone = alone.plus(gap);
        if (alone.plus(alertDelay.get()).compareTo(PATIENCE) < 0) {
            // Not "no problem", which would end an incident that was open when the backend restarted.
            return Optional.empty();
        }
        var lost = new TrackedProblem(
                IncidentKind.LOAD_BALANCER_LOST, "all from " + self, MonitoringProblem.NO_BALANCER_REACHED.about(self));
        return Optional.of(new Findings(self, List.of(lost), true, Set.of()));
    }
}
