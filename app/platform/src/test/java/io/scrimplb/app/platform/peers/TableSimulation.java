package io.scrimplb.app.platform.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.testing.TestSize;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Checks a replicated table against random histories with message loss, partitions, pauses, crashes, wiped disks and
 * skewed clocks. It checks that the copies converge, and the first three promises of {@code guarantees.md}:
 *
 * <ol>
 *   <li>An acknowledged change is lost only with all the disks that have acknowledged it.
 *   <li>Every load balancer that an answer names has the change, even right after a crash, and the answer is provisional
 *       unless those load balancers are a majority.
 *   <li>After a start or a pause, a load balancer that is ready has all changes.
 * </ol>
 *
 * <p>Each history ends with a single survivor, which must accept a change and keep it when empty disks join.
 */
public final class TableSimulation {
    private static final int STEPS = 25;

    /** Pauses and crashes end within 20 s, and every table is compared at least once a minute. */
    private static final long RECOVERY_MILLIS = 90_000;

    /**
     * The table in one process.
     *
     * @param write makes the change with a number, which is unique and below 100. The result fails or never completes if the
     *     change is not acknowledged
     * @param contains whether the change with a number is in force, or has been superseded by another change
     * @param contents returns a value that is equal on load balancers that have converged
     */
    public record Replica(
            IntFunction<CompletableFuture<Replication>> write, IntPredicate contains, Supplier<?> contents) {}

    private final BiFunction<SimulatedFleet.Process, FeatureContext, Replica> factory;
    private final boolean clientsWait;

    private TableSimulation(BiFunction<SimulatedFleet.Process, FeatureContext, Replica> factory, boolean clientsWait) {
        this.factory = factory;
        this.clientsWait = clientsWait;
    }

    /** @param factory opens the table in a new process */
    public static TableSimulation of(BiFunction<SimulatedFleet.Process, FeatureContext, Replica> factory) {
        return new TableSimulation(factory, true);
    }

    /** For a table that does not affect readiness. It only has to catch up eventually. */
    public TableSimulation withoutReadiness() {
        return new TableSimulation(factory, false);
    }

    /** Checks one history for each of the {@link SimulatedFleet#seeds}. */
    public void run() {
        SimulatedFleet.seeds(TestSize.of(10, 100)).forEach(seed -> {
            History history = new History(seed);
            history.fleet.check(history::run);
        });
    }

    /** @param disks the hosts that have the change, each with the number of times that it had been wiped before */
    private record Acknowledged(int number, Map<Host, Integer> disks) {
        boolean isOn(Host host) {
            return disks.getOrDefault(host, -1) == host.wipes;
        }
    }

    private final class History {
        private final SimulatedFleet fleet;
        private final Map<Host, Replica> replicas = new HashMap<>();
        private final Map<Host, FeatureContext> contexts = new HashMap<>();
        private final List<Acknowledged> acknowledged = new ArrayList<>();
        private final boolean mayWipe;
        private int writes;

        History(int seed) {
            fleet = new SimulatedFleet(seed, 3, this::open);
            mayWipe = fleet.random.nextBoolean();
        }

        private void open(SimulatedFleet.Process process) {
            FeatureContext context = new FeatureContext();
            contexts.put(process.host, context);
            replicas.put(process.host, factory.apply(process, context));
            // This runs before any message can arrive.
            fleet.after(0, () -> checkDisk(process.host));
        }

        void run() {
            fleet.hosts.forEach(Host::start);
            fleet.run(10_000);
            fleet.loss = fleet.random.nextInt(3) * 0.15;
            for (int step = 0; step < STEPS; step++) {
                if (fleet.random.nextInt(5) < 2) {
                    fleet.injectFault(mayWipe);
                } else {
                    write(fleet.randomHost());
                }
                fleet.run(1 + fleet.random.nextInt(3_000));
                fleet.hosts.forEach(this::checkDisk);
            }
            fleet.loss = 0;
            fleet.repairNetwork();
            checkConvergence();
            checkReturn(fleet.hosts.get(0), fleet.hosts.get(1 + fleet.random.nextInt(2)));
            checkSurvivor(fleet.hosts.get(0));
            assertThat(replicas.get(fleet.hosts.get(0)).contains().test(writes - 1))
                    .as("the last change is in force")
                    .isTrue();
        }

        private void write(Host host) {
            if (!host.responds()) {
                return;
            }
            int number = writes++;
            fleet.record("change " + number + " at " + host.name);
            Map<Host, Integer> disks = new HashMap<>();
            fleet.hosts.forEach(other -> disks.put(other, other.wipes));
            var unused = replicas.get(host).write().apply(number).thenAccept(answer -> {
                disks.keySet().removeIf(other -> !answer.on().contains(other.name));
                fleet.after(0, () -> checkAnswer(new Acknowledged(number, disks), answer));
            });
        }

        private void checkAnswer(Acknowledged change, Replication answer) {
            fleet.record("change " + change.number() + ": " + answer.message());
            acknowledged.add(change);
            // A load balancer with an empty disk may not know how many others there are.
            if (!mayWipe) {
                assertThat(answer.on().size() + answer.missing().size()).isEqualTo(fleet.hosts.size());
                assertThat(answer.isProvisional()).isEqualTo(answer.on().size() < 2);
            }
            if (fleet.loss > 0 && fleet.random.nextInt(8) == 0) {
                // A crash at this moment exposes an acknowledgement that was sent before the write.
                Host host = fleet.randomHost();
                host.kill();
                host.start();
            }
        }

        private void checkDisk(Host host) {
            if (host.responds()) {
                checkContains(host, change -> change.isOn(host));
            }
        }

        private void checkUpToDate(Host host) {
            checkContains(host, change -> fleet.hosts.stream().anyMatch(change::isOn));
        }

        private void checkContains(Host host, Predicate<Acknowledged> expected) {
            assertThat(acknowledged.stream()
                            .filter(expected)
                            .mapToInt(Acknowledged::number)
                            .filter(replicas.get(host).contains().negate()))
                    .as("acknowledged changes that %s lacks", host.name)
                    .isEmpty();
        }

        private void checkConvergence() {
            fleet.run(RECOVERY_MILLIS);
            Object expected = replicas.get(fleet.hosts.get(0)).contents().get();
            for (Host host : fleet.hosts) {
                checkUpToDate(host);
                Object actual = replicas.get(host).contents().get();
                assertThat(actual).as("the table at %s", host.name).isEqualTo(expected);
            }
        }

        /** Makes a load balancer miss a change, and checks it at the first moment at which it is ready again. */
        private void checkReturn(Host writer, Host returning) {
            switch (fleet.random.nextInt(3)) {
                case 0 -> returning.kill();
                case 1 -> returning.wipe();
                default -> returning.pause(14_000);
            }
            fleet.run(7_000);
            write(writer);
            fleet.run(7_000);
            returning.start();
            if (clientsWait) {
                long deadline = fleet.millis() + 15_000;
                while (returning.process().peers.view().isEmpty()
                        || !contexts.get(returning).isCaughtUp()) {
                    assertThat(fleet.millis())
                            .as("the time until %s is ready", returning.name)
                            .isLessThan(deadline);
                    fleet.run(5);
                }
                checkUpToDate(returning);
            }
            checkConvergence();
        }

        /** The empty disks are a majority, and form a cluster of their own before they meet the survivor. */
        private void checkSurvivor(Host survivor) {
            fleet.hosts.stream().filter(host -> !host.equals(survivor)).forEach(Host::wipe);
            fleet.run(7_000);
            int earlier = acknowledged.size();
            write(survivor);
            fleet.run(7_000);
            // Some tables hold only observations, which nobody acknowledges or saves.
            if (earlier > 0) {
                assertThat(acknowledged)
                        .as("answers, including that of the survivor")
                        .hasSize(earlier + 1);
                assertThat(acknowledged.get(earlier).isOn(survivor))
                        .as("the survivor has saved its change")
                        .isTrue();
                survivor.kill();
                survivor.start();
                fleet.run(7_000);
            }
            assertThat(contexts.get(survivor).isCaughtUp())
                    .as("the survivor is ready")
                    .isTrue();
            fleet.partition(List.of(survivor));
            fleet.hosts.forEach(Host::start);
            fleet.run(7_000);
            fleet.repairNetwork();
            checkConvergence();
        }
    }
}
