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
 * Knows which endpoints of away backends accept connections. It says which ones to try and keeps the outcome; the caller
 * connects. Not thread-safe.
 */
final class ReachabilityChecks {
    /** Time between two checks of an endpoint. A dead one is noticed that late. */
    static final Duration INTERVAL = Duration.ofSeconds(2);

    /** Endpoints checked at once; the others follow after {@link #INTERVAL}. */
    static final int MAX_AT_ONCE = 200;

    private static final class Check {
        private boolean needed;
        private @Nullable Uptime startedAt;
        private @Nullable Uptime unreachableSince;

        /** An endpoint that is not needed is checked only once. */
        private boolean isOpen() {
            return needed || startedAt == null;
        }

        private Uptime due() {
            return startedAt == null ? Uptime.START : startedAt.plus(INTERVAL);
        }
    }

    private final Map<InetSocketAddress, Check> checks = new LinkedHashMap<>();
    /** No check is due before this time, because the last batch was full. */
    private Uptime resumeAt = Uptime.START;

    /** Adds an endpoint that is checked at least once. */
    void add(InetSocketAddress endpoint) {
        checks.putIfAbsent(endpoint, new Check());
    }

    /**
     * Replaces the set of endpoints.
     *
     * @param away endpoints of all away backends; what is known of others is forgotten after their first check
     * @param needed endpoints that get requests if they are reachable; checked all the time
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
                // It was not checked in the meantime.
                check.unreachableSince = now;
            }
            check.needed = neededNow;
        });
    }

    /** Endpoints to check now. */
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

    /** When {@link #due} returns the next endpoint. */
    Optional<Uptime> deadline() {
        return checks.values().stream()
                .filter(Check::isOpen)
                .map(Check::due)
                .min(Comparator.naturalOrder())
                .map(first -> first.isBefore(resumeAt) ? resumeAt : first);
    }

    /**
     * Takes the outcome of a check.
     *
     * @return whether it differs from the one before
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
