package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Recording;
import io.scrimplb.app.routing.registry.RecordedCluster.Definition;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Holds the routing decisions for generated sequences of events to their recordings. To see what is behind a digest, add
 * its seed to {@link #SEEDS_IN_FULL} and write the recordings before and after the change.
 */
class RoutingRecordingTest {
    private static final List<Integer> SEEDS_IN_FULL = List.of(1, 2, 3);
    private static final int SEEDS = 50;
    private static final int STEPS = 50;
    private static final int DIGESTS_PER_LINE = 10;

    private static final List<String> NAMES = List.of("blog", "shop", "wiki", "admin");
    private static final List<String> DOMAINS = List.of("a.test", "a.test", "b.test", "x.a.test", "*.a.test");
    private static final List<String> TENANTS = List.of("", "", "", "a.test", "b.test");
    private static final List<String> FILTERS = List.of(
            "{\"filters\": [{\"allow\": [\"192.0.2.0/24\"]}]}",
            "{\"filters\": [{\"allow\": [\"198.51.100.0/24\"]}]}",
            "{\"filters\": [{\"deny\": [\"203.0.113.7\"]}]}");
    private static final List<String> DOCUMENTS = List.of(
            "{}",
            "{\"filters\": [{\"allow\": [\"10.0.0.0/8\"]}]}",
            "{\"endpoints\": {\"10.0.0.3:3000\": {\"state\": \"draining\"}, \"10.5.0.1:80\": {\"weight\": 7}}}",
            "{\"maintenance\": {}}",
            "{\"rollout\": {\"canary\": 10}}",
            "{\"owner\": \"a.test\"}");

    @Test
    void aFewSequencesAreAsRecordedInFull() throws IOException {
        StringBuilder text = new StringBuilder();
        for (int seed : SEEDS_IN_FULL) {
            Sequence sequence = new Sequence(seed);
            Set<String> before = Set.of();
            for (int step = 0; step < STEPS; step++) {
                text.append(Recording.HEADING + "seed " + seed + ", step " + step + ": " + sequence.next() + "\n");
                Set<String> after = sequence.cluster.observe();
                text.append(onlyIn(before, after, "gone ")).append(onlyIn(after, before, "new  "));
                before = after;
            }
        }
        Recording.assertUnchanged("routing.txt", text.toString());
    }

    @Test
    void manySequencesHaveTheRecordedDigestAfterEachStep() throws IOException {
        StringBuilder text = new StringBuilder();
        for (int seed = 1; seed <= SEEDS; seed++) {
            Sequence sequence = new Sequence(seed);
            text.append(Recording.HEADING + "seed " + seed + "\n");
            for (int step = 1; step <= STEPS; step++) {
                sequence.next();
                text.append(Recording.digest(String.join("\n", sequence.cluster.observe())));
                text.append(step % DIGESTS_PER_LINE == 0 ? '\n' : ' ');
            }
        }
        Recording.assertUnchanged("routing-digests.txt", text.toString());
    }

    private static String onlyIn(Set<String> lines, Set<String> others, String mark) {
        return lines.stream()
                .filter(line -> !others.contains(line))
                .map(line -> mark + line + "\n")
                .collect(Collectors.joining());
    }

    /** Generates events. They depend only on the seed, and never on the decisions. */
    private static final class Sequence {
        private final RecordedCluster cluster = new RecordedCluster();
        private final Random random;
        private final List<String> present = new ArrayList<>();
        private final List<String> disconnected = new ArrayList<>();
        private final Map<String, String> tenants = new HashMap<>();
        private final Map<String, List<Definition>> announced = new HashMap<>();
        /** The last definition of each name, so that several sources often agree. */
        private final Map<String, Definition> usual = new HashMap<>();

        Sequence(int seed) {
            random = new Random(seed * 7919L);
        }

        /** Makes the next event happen, and describes it. */
        String next() {
            int kind = random.nextInt(20);
            if (present.isEmpty() || (kind < 3 && present.size() < 5)) {
                return join();
            }
            if (kind < 11) {
                return changeMember(any(present));
            }
            if (kind < 14) {
                Duration time = Duration.ofSeconds(any(List.of(1, 6, 20, 90, 400, 4_000, 200_000)));
                cluster.pass(time);
                return time.toSeconds() + " s pass";
            }
            if (kind < 16) {
                return changeStatic();
            }
            if (kind < 18) {
                return changeLease();
            }
            String name = any(NAMES);
            String document = any(DOCUMENTS);
            cluster.configure(name, document);
            return "the operator sets " + name + " to " + document;
        }

        private String join() {
            String member =
                    !disconnected.isEmpty() && random.nextBoolean() ? disconnected.remove(0) : "web" + tenants.size();
            String tenant = tenants.computeIfAbsent(member, first -> any(TENANTS));
            present.add(member);
            cluster.join(member);
            return member + ofTenant(tenant) + " joins with "
                    + announce(member, announced.computeIfAbsent(member, first -> definitions()), false);
        }

        private String changeMember(String member) {
            switch (random.nextInt(9)) {
                case 0 -> {
                    announce(member, Objects.requireNonNull(announced.get(member)), true);
                    present.remove(member);
                    cluster.disconnect(member);
                    return member + " leaves";
                }
                case 1 -> {
                    present.remove(member);
                    cluster.crash(member);
                    return member + " crashes";
                }
                case 2 -> {
                    present.remove(member);
                    disconnected.add(member);
                    cluster.disconnect(member);
                    return member + " is disconnected";
                }
                case 3 -> {
                    cluster.suspect(member);
                    return member + " is suspected";
                }
                default -> {
                    return member + " announces " + announce(member, definitions(), false);
                }
            }
        }

        private String announce(String member, List<Definition> definitions, boolean leaving) {
            announced.put(member, definitions);
            cluster.announce(member, tenants.getOrDefault(member, ""), definitions, leaving);
            return definitions.stream().map(Sequence::describe).toList().toString();
        }

        private String changeStatic() {
            String name = any(NAMES);
            if (random.nextInt(3) == 0) {
                cluster.removeStatic(name);
                return "static backend " + name + " is removed";
            }
            String address = "10.5.0." + (1 + random.nextInt(2));
            Definition definition = definition(name);
            cluster.putStatic(address, definition);
            return "static backend at " + address + ": " + describe(definition);
        }

        private String changeLease() {
            String address = "10.6.0." + (1 + random.nextInt(2));
            if (random.nextInt(5) < 2) {
                boolean deleted = random.nextBoolean();
                cluster.endLease(address, deleted);
                return "the last lease of " + address + (deleted ? " is deleted" : " expires");
            }
            String tenant = any(TENANTS);
            Definition definition = definition(any(NAMES));
            cluster.lease(address, tenant, definition);
            return address + ofTenant(tenant) + " leases " + describe(definition);
        }

        private List<Definition> definitions() {
            List<String> names = Stream.generate(() -> any(NAMES))
                    .limit(any(List.of(0, 1, 1, 2, 2, 3)))
                    .distinct()
                    .toList();
            return names.stream().map(this::definition).toList();
        }

        private Definition definition(String name) {
            if (random.nextInt(4) == 0) {
                usual.remove(name);
            }
            Definition base = usual.computeIfAbsent(name, this::newDefinition);
            String version = random.nextInt(3) == 0 ? (1 + random.nextInt(2)) + ".0.0" : null;
            return new Definition(
                    name,
                    base.protocol(),
                    base.domains(),
                    base.path(),
                    base.listenPort(),
                    version,
                    any(List.of(100, 100, 50)),
                    base.settings());
        }

        private Definition newDefinition(String name) {
            if (random.nextInt(8) == 0) {
                return new Definition(name, any(List.of("tcp", "udp")), List.of(), "/", 8001, null, 100, null);
            }
            return new Definition(
                    name,
                    "http",
                    List.of(any(DOMAINS)),
                    any(List.of("/", "/", "/a", "/a/b")),
                    random.nextInt(8) == 0 ? any(List.of(8001, 8001, 22)) : null,
                    null,
                    100,
                    random.nextInt(3) == 0 ? any(FILTERS) : null);
        }

        private static String describe(Definition definition) {
            return Stream.of(
                            definition.name(),
                            definition.protocol(),
                            String.join(",", definition.domains()) + definition.path(),
                            definition.listenPort(),
                            definition.version(),
                            "weight " + definition.weight(),
                            definition.settings())
                    .filter(Objects::nonNull)
                    .map(String::valueOf)
                    .collect(Collectors.joining(" "));
        }

        private static String ofTenant(String tenant) {
            return tenant.isEmpty() ? "" : " of tenant " + tenant;
        }

        private <T> T any(List<T> choices) {
            return choices.get(random.nextInt(choices.size()));
        }
    }
}
