package io.scrimplb.app.routing.status;

import io.scrimplb.app.platform.metrics.AppMetrics;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.routing.registry.MemberEvent;
import io.scrimplb.membership.MembershipStats;
import io.scrimplb.membership.Role;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * Registers the cluster metrics common to load balancers and backends. The suppliers are called on each scrape, from
 * any thread.
 */
public final class ClusterMetrics {
    private ClusterMetrics() {}

    /** Registers gauges for the number of members in each role. */
    public static void registerMembers(Metrics metrics, ToIntFunction<Role> count) {
        for (Role role : Role.values()) {
            metrics.addGauge(AppMetrics.MEMBERS, () -> count.applyAsInt(role), "role", label(role));
            // Initialize the counters to zero, or Prometheus would not see the first change as an increase.
            for (MemberEvent event : MemberEvent.values()) {
                addChanges(metrics, role, event, 0);
            }
        }
    }

    /** Counts a membership event, such as a join or a departure. Events that have no metric label are ignored. */
    public static void memberChanged(Metrics metrics, Role role, MemberEvent event) {
        addChanges(metrics, role, event, 1);
    }

    private static void addChanges(Metrics metrics, Role role, MemberEvent event, int count) {
        event.metricLabel()
                .ifPresent(label -> metrics.addCounter(AppMetrics.MEMBER_CHANGES, "role", label(role), "event", label)
                        .add(count));
    }

    /** Registers counters for rejected and dropped cluster messages. */
    public static void registerMessages(Metrics metrics, Supplier<MembershipStats> stats) {
        metrics.addCounter(AppMetrics.MESSAGES_REFUSED, () -> stats.get().ignoredMessages(), "reason", "ignored");
        metrics.addCounter(AppMetrics.MESSAGES_REFUSED, () -> stats.get().hostileMessages(), "reason", "hostile");
        metrics.addCounter(AppMetrics.MESSAGES_REFUSED, () -> stats.get().refusedFrames(), "reason", "frame");

        metrics.addCounter(AppMetrics.MESSAGES_REFUSED, () -> stats.get().refusedConnections(), "reason", "connection");
        metrics.addCounter(AppMetrics.MESSAGES_DROPPED, () -> stats.get().unsentMessages());
    }

    private static String label(Role role) {
        return switch (role) {
            case LOAD_BALANCER -> "load-balancer";
            case BACKEND -> "backend";
        };
    }
}
