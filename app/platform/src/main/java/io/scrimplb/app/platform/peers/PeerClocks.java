package io.scrimplb.app.platform.peers;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PlatformProblem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** How far the clocks of the other load balancers differ from ours, by cluster address. Not thread-safe. */
final class PeerClocks {
    /** Smaller differences between clocks are harmless, and may be mere network delay. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

    private final Map<String, Duration> clocksAhead = new TreeMap<>();

    /** @param ahead negative if the peer's clock is behind ours */
    void setAhead(String address, Duration ahead) {
        clocksAhead.put(address, ahead);
    }

    void retain(Set<String> addresses) {
        clocksAhead.keySet().retainAll(addresses);
    }

    /** @param names the load balancers to report on, keyed by address */
    List<Problem> problems(Map<String, String> names) {
        List<Problem> problems = new ArrayList<>();
        clocksAhead.forEach((address, ahead) -> {
            String name = names.get(address);
            if (name != null && ahead.abs().compareTo(CLOCK_TOLERANCE) >= 0) {
                problems.add(PlatformProblem.CLOCKS_DIFFER.about(
                        name,
                        arg("seconds", ahead.abs().toSeconds()),
                        arg("direction", ahead.isNegative() ? "behind" : "ahead of")));
            }
        });
        return problems;
    }
}
