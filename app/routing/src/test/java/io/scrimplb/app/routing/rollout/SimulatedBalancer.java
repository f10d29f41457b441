package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.model.application.VersionRange;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.proxy.spec.HashKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** The roll-outs of one load balancer for one application, with a virtual clock. */
final class SimulatedBalancer {
    static final String APP = "catalog";
    static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

    /** The simulations name the same few versions millions of times. */
    private static final Map<String, ApplicationVersion> VERSIONS = new ConcurrentHashMap<>();

    final String id;
    final Rollouts rollouts = new Rollouts();
    Instant now = START;
    RolloutSettings settings = RolloutSettings.DEFAULT;

    /** Settings of single versions, instead of {@link #settings}. */
    final Map<String, RolloutSettings> own = new HashMap<>();

    boolean settled = true;

    SimulatedBalancer(String id) {
        this.id = id;
    }

    static RolloutSettings settings(boolean gate, RolloutSettings.Prefer prefer, OptionalInt canary) {
        return new RolloutSettings(gate, prefer, canary, HashKey.CLIENT, Optional.empty(), Optional.empty());
    }

    /** With the defaults of the configuration. */
    static RolloutSettings automatic() {
        return ApplicationDefaults.BUILT_IN
                .of(TestSettings.application("app", "{\"rollout\": {\"automatic\": {}}}"))
                .orElseThrow()
                .rollout();
    }

    /** @param endpoints each a version, perhaps with a range that it is compatible with, as in {@code 2.5.0=2.4.x}. A leading {@code !} marks a crash */
    SimulatedBalancer sees(String... endpoints) {
        List<OfferedVersion> offered = new ArrayList<>();
        for (String endpoint : endpoints) {
            String[] parts = endpoint.replace("!", "").split("=", 2);
            offered.add(new OfferedVersion(
                    VERSIONS.computeIfAbsent(parts[0], ApplicationVersion::of),
                    endpoint.startsWith("!") ? 0 : 1,
                    parts.length == 1 ? List.of() : List.of(new VersionRange(parts[1])),
                    own.getOrDefault(parts[0], settings)));
        }
        RolloutInput input = rollouts.input(settled, now);
        RolloutSnapshot decided = input.of(APP).withVersions(offered, List::of, input);
        rollouts.apply(decided == RolloutSnapshot.NONE ? Map.of() : Map.of(APP, decided));
        return this;
    }

    SimulatedBalancer pass(Duration time) {
        for (long second = 0; second < time.toSeconds(); second++) {
            tick((application, version) -> VersionSample.EMPTY);
        }
        return this;
    }

    void tick(StubTraffic traffic) {
        now = now.plusSeconds(1);
        if (rollouts.isActive()) {
            rollouts.tick(Duration.ofSeconds(1), traffic, now);
        }
    }

    List<String> decide(RolloutAction action, String version) throws RolloutAction.Refused {
        return rollouts.decide(APP, action, version, "alice", false, now).stream()
                .map(RolloutPlan.Entry::sentence)
                .toList();
    }

    void hear(String from, List<RolloutMessage> messages) {
        messages.forEach(message -> rollouts.received(from, message));
    }

    /** Both say all that they know. */
    void meet(SimulatedBalancer other) {
        List<RolloutMessage> own = rollouts.messages();
        hear(other.id, other.rollouts.messages());
        other.hear(id, own);
    }

    RolloutPlan plan() {
        return rollouts.status(APP).plan();
    }

    /** Such as {@code 2.4.2 serving, 2.4.3 canary 5}, the lowest version first. */
    String roles() {
        return plan().versions().stream()
                .sorted(Comparator.comparing(RolloutPlan.Entry::version))
                .map(entry -> entry.version().text() + " " + entry.role().label()
                        + (entry.role() == RolloutPlan.Role.CANARY ? " " + entry.percent() : ""))
                .collect(Collectors.joining(", "));
    }
}
