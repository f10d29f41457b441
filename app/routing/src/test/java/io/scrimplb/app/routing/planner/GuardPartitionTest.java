package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.OTHER_ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.PUBLIC;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static io.scrimplb.app.routing.registry.Definitions.keys;
import static io.scrimplb.app.routing.registry.Definitions.password;
import static io.scrimplb.app.routing.registry.Definitions.stopped;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Two load balancers that are cut off from each other and from machines at random, while the operator edits, removes and
 * reopens on both sides. A failure names its seed.
 */
@Tag(Part.SLOW)
class GuardPartitionTest {

    private static final int HISTORIES = Integer.getInteger("scrimp.histories", TestSize.of(20, 200));
    private static final int EVENTS = 40;

    /** Each exchange can end one more filter, and a route has only a few. */
    private static final int MAX_EXCHANGES = 5;

    private static final List<String> MACHINES = List.of("one", "two", "three");
    private static final List<String> NAMES = List.of("blog", "shop", "wiki");
    private static final List<String> URLS = List.of("a.test/", "a.test/admin", "b.test/", "*.test/");
    private static final List<String> SETTINGS = List.of(
            OPEN,
            PUBLIC,
            ALLOW,
            OTHER_ALLOW,
            keys(password("ann")),
            keys(password("bob"), "'public': true"),
            keys(password("ann"), "'protected-paths': ['/admin']"));

    /** A load balancer, with the guards that it has yet to send. */
    private static final class Side {
        final TestCluster cluster = new TestCluster();
        final Set<Route> written = new HashSet<>();

        /** Sends the changed guards as they travel between machines, and returns whether there were any. */
        boolean sendTo(Side other, Random random) throws IOException {
            cluster.registry.plan();
            List<Guard> sent = new ArrayList<>(cluster.guards);
            cluster.guards.clear();
            Collections.shuffle(sent, random);
            for (Guard guard : sent) {
                written.add(guard.route());
                StoredGuard received = Json.read(Json.parse(Json.text(StoredGuard.of(guard))), StoredGuard.class);
                other.cluster.registry.mergeGuards(List.of(received.toGuard()));
                if (random.nextInt(4) == 0) {
                    other.cluster.registry.plan();
                }
            }
            return !sent.isEmpty();
        }

        List<String> answers() {
            return URLS.stream()
                    .map(url -> Definitions.checks(cluster.registry.spec(), TestCluster.DEFAULT_PORT, url))
                    .toList();
        }
    }

    private static final class History {
        final Random random;
        final Side left = new Side();
        final Side right = new Side();
        final Map<String, Map<String, Application>> sources = new TreeMap<>();

        History(long seed) {
            random = new Random(seed);
            MACHINES.forEach(machine -> sources.put(machine, new TreeMap<>()));
            right.cluster.clock.advance(Duration.ofSeconds(random.nextInt(5)));
        }

        <T> T any(List<T> choices) {
            return choices.get(random.nextInt(choices.size()));
        }

        void next() throws IOException {
            left.cluster.pass(Duration.ofSeconds(1));
            right.cluster.pass(Duration.ofSeconds(1));
            Side side = any(List.of(left, right));
            String machine = any(MACHINES);
            String id = any(List.of("file", "service"));
            switch (random.nextInt(10)) {
                case 0 -> sources.get(machine).remove(id);
                case 1 -> sources.get(machine).computeIfPresent("service", (same, old) -> stopped(old));
                case 2 -> side.cluster.leave(machine);
                case 3 -> side.cluster.reopen("lb", any(URLS));
                case 4 -> side.cluster.editOverride(any(NAMES), any(List.of(OPEN, ALLOW, keys(password("eve")))));
                case 5 -> side.sendTo(side == left ? right : left, random);
                default -> sources.get(machine).put(id, definition(id));
            }
            announce(any(MACHINES), any(List.of(left, right)));
            announce(machine, side == left ? right : left);
        }

        /** Some files are restored with an earlier time, and some have the same time as another. */
        private Application definition(String id) {
            long time = left.cluster.clock.millis() - 1000L * any(List.of(0, 0, 0, 1, 2, 20));
            return file(any(NAMES), any(URLS), any(SETTINGS), time)
                    .at(3000 + random.nextInt(1000), NamedEndpoint.of(id, null))
                    .withOrigin(new Origin(id.equals("file") ? Origin.Kind.FILE : Origin.Kind.CONTAINER, id, time));
        }

        void announce(String machine, Side side) {
            side.cluster.backend(machine, sources.get(machine).values().toArray(Application[]::new));
        }

        void exchangeUntilQuiet() throws IOException {
            for (int exchange = 0; exchange < MAX_EXCHANGES; exchange++) {
                boolean leftWrote = left.sendTo(right, random);
                if (!right.sendTo(left, random) && !leftWrote) {
                    return;
                }
            }
            throw new AssertionError("still writing " + left.cluster.guards + " and " + right.cluster.guards);
        }

        void assertSameGuards() {
            Stream.concat(left.written.stream(), right.written.stream())
                    .forEach(route -> assertThat(right.cluster.registry.guardOf(route))
                            .isEqualTo(left.cluster.registry.guardOf(route)));
        }

        void heal() {
            right.cluster.policyInForce = left.cluster.policyInForce;
            right.cluster.registry.setPolicy(left.cluster.policyInForce);
            for (String machine : MACHINES) {
                announce(machine, left);
                announce(machine, right);
            }
        }
    }

    @Test
    void bothStopWritingGuardsAndAgree() throws IOException {
        long first = Long.getLong("scrimp.test.seed", 0);
        for (long seed = first; seed < first + HISTORIES; seed++) {
            var history = new History(seed);
            for (int event = 0; event < EVENTS; event++) {
                history.next();
            }
            try {
                // They reach each other again, but still see different machines and overrides.
                history.exchangeUntilQuiet();
                history.assertSameGuards();

                history.heal();
                history.exchangeUntilQuiet();
                history.assertSameGuards();
                assertThat(history.right.answers()).isEqualTo(history.left.answers());
            } catch (AssertionError failure) {
                throw new AssertionError("seed " + seed + ": " + failure.getMessage(), failure);
            }
        }
    }
}
