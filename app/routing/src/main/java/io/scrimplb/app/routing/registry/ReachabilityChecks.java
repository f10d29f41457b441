package io.scrimplb.app.routing.registry;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether a backend's endpoints still accept connections while the backend itself is missing from the cluster.
 * This class only schedules the checks and stores their results; the caller makes the connection attempts. Not
 * thread-safe.
 */
final class ReachabilityChecks {
    /** Interval between checks of an endpoint, and therefore the delay in detecting a dead endpoint. */
    static final Duration INTERVAL = Duration.ofSeconds(2);

    /** Maximum number of endpoints per batch. The next batch follows after {@link #INTERVAL}. */
    static final int MAX_AT_ONCE = 200;

    private static final class Check {
        private boolean needed;
        private @Nullable Uptime startedAt;
        private @Nullable Uptime unreachableSince;

        /**
         * Returns whether another check should be scheduled. Every endpoint is checked once, but the check is repeated
         * only while an application needs the endpoint.
         */
        private boolean isOpen() {
            return needed || startedAt == null;
        }

        private Uptime due() {
            return startedAt == null ? Uptime.START : startedAt.plus(INTERVAL);
        }
    }

    private final Map<InetSocketAddress, Check> checks = new LinkedHashMap<>();
    /** The earliest time at which more checks may start. Used to pause after each full batch. */
    private Uptime resumeAt = Uptime.START;

    /**
     * Starts tracking {@code endpoint}, unless it is already tracked. A new endpoint is always checked once. The check
     * is repeated only while an application depends on the endpoint.
     */
    void add(InetSocketAddress endpoint) {
        checks.putIfAbsent(endpoint, new Check());
    }

    /**
     * Sets the endpoints to keep track of. Any other endpoint is dropped once its first check has started.
     *
     * @param away the endpoints of backends that have left the cluster
     * @param needed the endpoints to check repeatedly, because applications still depend on them
     */
    void follow(Set<InetSocketAddress> away, Set<InetSocketAddress> needed, Uptime now) {
        needed.forEach(this::add);
        checks.entrySet()
                .removeIf(known -> known.getValue().startedAt != null
                        && !away.contains(known.getKey())
                        && !needed.contains(known.getKey()));
        checks.forEach((endpoint, check) -> {
            boolean neededNow = needed.contains(endpoint);
            if (neededNow && !check.needed && check.unreachableSince != null) {
                // We stopped checking this endpoint while no application needed it. It may have been up during that
                // time, so measure its downtime from now.
                check.unreachableSince = now;
            }
            check.needed = neededNow;
        });
    }

    /** Returns the endpoints to check now, and marks their checks as started. */
    List<InetSocketAddress> due(Uptime now) {
        if (now.isBefore(resumeAt)) {
            return List.of();
        }
        List<InetSocketAddress> due = checks.entrySet().stream()
                .filter(known -> known.getValue().isOpen()
                        && !now.isBefore(known.getValue().due()))
                .sorted(Comparator.comparing(known -> known.getValue().due()))
                .limit(MAX_AT_ONCE)
                .map(Map.Entry::getKey)
                .toList();
        due.forEach(endpoint -> Objects.requireNonNull(checks.get(endpoint)).startedAt = now);
        if (due.size() == MAX_AT_ONCE) {
            resumeAt = now.plus(INTERVAL);
        }
        return due;
    }

    /** Returns when the next check is due. */
    Optional<Uptime> deadline() {
        return checks.values().stream()
                .filter(Check::isOpen)
                .map(Check::due)
                .min(Comparator.naturalOrder())
                .map(first -> first.isBefore(resumeAt) ? resumeAt : first);
    }

    /**
     * Records the result of a check.
     *
     * @return whether the endpoint's reachability changed
     */
    boolean checked(InetSocketAddress endpoint, boolean reachable, Uptime now) {
        Check check = checks.get(endpoint);
        if (check == null || reachable == (check.unreachableSince == null)) {
            return false;
        }
        check.unreachableSince = reachable ? null : now;
        return true;
    }

    /** Returns the endpoints whose last check failed, each with the time since which it has been unreachable. */
    Map<InetSocketAddress, Uptime> unreachable() {
        Map<InetSocketAddress, Uptime> failed = new HashMap<>();
        checks.forEach((endpoint, check) -> {
            if (check.unreachableSince != null) {
                failed.put(endpoint, check.unreachableSince);
            }
        });
        return failed;
    }
}
