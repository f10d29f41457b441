package io.scrimplb.app.hosting.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.hosting.cli.VersionedSite.Balancer;
import io.scrimplb.app.hosting.cli.VersionedSite.Machine;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

/**
 * Checks random histories of an application's versions. An operator defines, edits, drains, removes, promotes and rolls
 * back, while endpoints crash and processes restart. {@code -Dscrimp.histories=N} sets the number of seeds, and {@code
 * -Dscrimp.test.seed=N} the first one.
 */
@Tag(Part.SLOW)
@Timeout(3_600)
final class VersionHistoryTest {
    private static final int STEPS = 20;

    /** Versions with the same first digit are compatible. */
    private static final List<String> VERSIONS = List.of("1.0.0", "2.0.0", "2.0.1", "3.0.0");

    private static final List<Origin.Kind> KINDS =
            List.of(Origin.Kind.FILE, Origin.Kind.CONFIGURATION, Origin.Kind.CONTAINER, Origin.Kind.LEASE);

    /** A takeover after a crash takes 15 s, and it takes another 15 s until a provisional choice is final. */
    private static final long CALM_MILLIS = 35_000;

    private static final Pattern COMMAND = Pattern.compile("'scrimp (deploy [^']*)'");

    @Test
    void incompatibleVersionsNeverServeTogetherAndAHealthyOneServesOrItsHintWorks() {
        SimulatedFleet.seeds(TestSize.of(30, 300)).forEach(seed -> {
            History history = new History(seed);
            history.fleet.check(history::run);
        });
    }

    private static Set<Character> lines(Set<String> versions) {
        return versions.stream().map(version -> version.charAt(0)).collect(Collectors.toSet());
    }

    /** The rules of the manual. They are applied only to what the operator did, and to where requests went. */
    private static final class Rules {
        final Set<String> rolledBack = new TreeSet<>();

        /** The versions that may be held back, because another one was promoted or took over. */
        final Set<String> mayBeReplaced = new TreeSet<>();

        /** The versions that must be held back, because they were serving at that moment. */
        final Set<String> replaced = new TreeSet<>();

        private final Map<String, String> lastDefined = new HashMap<>();
        private Set<Character> lastLine = Set.of();

        void defined(String machine, String version) {
            String before = lastDefined.put(machine, version);
            if (before != null && !before.equals(version)) {
                mayBeReplaced.remove(version);
                replaced.remove(version);
            }
        }

        /** @param predecessors the versions that were serving until the successor was promoted or took over */
        void succeeded(Set<String> predecessors, String successor) {
            predecessors.stream()
                    .filter(version -> version.charAt(0) != successor.charAt(0))
                    .forEach(replaced::add);
        }

        void promoted(String version) {
            rolledBack.remove(version);
            replaced.remove(version);
            mayBeReplaced.addAll(VERSIONS);
            mayBeReplaced.remove(version);
        }

        /** A rollback may return to any of the replaced versions. */
        void rolledBack(String version) {
            rolledBack.add(version);
            replaced.clear();
        }

        void admitted(Set<String> versions) {
            if (versions.isEmpty()) {
                return;
            }
            if (!lastLine.isEmpty() && !lastLine.equals(lines(versions))) {
                mayBeReplaced.addAll(VERSIONS);
                mayBeReplaced.removeAll(versions);
            }
            lastLine = lines(versions);
            // A replaced version may stand in for a compatible one that has come later.
            if (!replaced.containsAll(versions)) {
                replaced.removeIf(version -> lastLine.contains(version.charAt(0)));
            }
        }
    }

    private static final class History {
        final VersionedSite site;
        final SimulatedFleet fleet;
        final Rules rules = new Rules();

        History(int seed) {
            site = new VersionedSite(seed, 1 + seed % 2);
            fleet = site.fleet;
            for (int machine = 0; machine <= seed % 3; machine++) {
                site.addMachine(any(KINDS));
            }
        }

        private <T> T any(List<T> values) {
            return values.get(fleet.random.nextInt(values.size()));
        }

        private Set<String> serving() {
            Set<String> serving = new TreeSet<>();
            fleet.hosts.forEach(host -> serving.addAll(site.at(host).serves()));
            return serving;
        }

        void run() {
            site.observer = this::checkAlways;
            fleet.hosts.forEach(Host::start);
            fleet.run(5_000);
            String first = any(VERSIONS);
            site.machines.forEach(machine -> define(machine, first));
            fleet.run(CALM_MILLIS);
            for (int step = 0; step < STEPS; step++) {
                act(any(site.machines));
                fleet.run(CALM_MILLIS);
                checkCalm();
            }
            provokeAComeback();
        }

        /** Random steps seldom restart the source of a replaced version and then lose its successor. */
        private void provokeAComeback() {
            site.machines.forEach(Machine::restart);
            fleet.run(CALM_MILLIS);
            Set<String> serving = serving();
            site.machines.stream()
                    .filter(machine -> machine.version != null && serving.contains(machine.version))
                    .forEach(machine -> machine.setCrashed(true));
            fleet.run(CALM_MILLIS);
            checkCalm();
        }

        private void act(Machine machine) {
            switch (fleet.random.nextInt(12)) {
                case 0, 1 -> define(machine, any(VERSIONS));
                case 2, 3 -> update(machine, any(VERSIONS));
                case 4 -> machine.define(null);
                case 5 -> disturb(() -> machine.setDrained(!machine.drained));
                case 6 -> disturb(() -> machine.setCrashed(!machine.crashed));
                case 7 -> machine.restart();
                case 8, 9 -> promote(any(VERSIONS));
                case 10 -> rollBack(any(VERSIONS));
                default -> whileALoadBalancerIsDown(() -> define(machine, any(VERSIONS)));
            }
        }

        private void define(Machine machine, String version) {
            machine.define(version);
            rules.defined(machine.name, version);
        }

        private void update(Machine machine, String version) {
            machine.setDrained(true);
            fleet.run(3_000);
            define(machine, version);
            fleet.run(fleet.random.nextInt(3_000));
            machine.setDrained(false);
        }

        private void disturb(Runnable disturbance) {
            Set<String> before = site.at(fleet.randomHost()).admits();
            disturbance.run();
            fleet.run(CALM_MILLIS);
            // Compatible versions hand over among themselves, and then only the last one is known to be replaced.
            if (before.size() == 1) {
                serving().forEach(successor -> rules.succeeded(before, successor));
            }
        }

        private void whileALoadBalancerIsDown(Runnable event) {
            Host host = fleet.randomHost();
            host.kill();
            event.run();
            fleet.run(fleet.random.nextInt(20_000));
            fleet.record("start " + host.name);
            host.start();
        }

        private void promote(String version) {
            Balancer balancer = site.at(fleet.randomHost());
            Set<String> before = balancer.admits();
            if (!isDefined(version)) {
                return;
            }
            if (decide(balancer, VersionedSite.APP, RolloutAction.PROMOTE, version)) {
                rules.promoted(version);
                rules.succeeded(before, version);
            } else {
                assertThat(site.machines)
                        .as("machines of the refused %s", version)
                        .noneMatch(machine -> version.equals(machine.version) && machine.isHealthy());
            }
        }

        private void rollBack(String version) {
            if (isDefined(version)
                    && decide(site.at(fleet.randomHost()), VersionedSite.APP, RolloutAction.ROLL_BACK, version)) {
                rules.rolledBack(version);
            }
        }

        private boolean isDefined(String version) {
            return site.machines.stream().anyMatch(machine -> version.equals(machine.version) && !machine.crashed);
        }

        /** Returns whether the decision was accepted. */
        private boolean decide(Balancer balancer, String application, RolloutAction action, String version) {
            CompletableFuture<?> answer = balancer.decide(application, action, version);
            fleet.run(500);
            assertThat(answer).isDone();
            return !answer.isCompletedExceptionally();
        }

        private void checkAlways(Balancer balancer) {
            assertThat(lines(balancer.serves())).as("lines at %s", balancer).hasSizeLessThan(2);
            rules.admitted(balancer.admits());
        }

        private void checkCalm() {
            Balancer balancer = site.at(fleet.randomHost());
            Set<String> serving = serving();
            fleet.record("  " + balancer);
            fleet.hosts.forEach(host -> assertThat(site.at(host).serves())
                    .as("versions at %s", site.at(host))
                    .isEqualTo(serving));
            assertThat(serving)
                    .as("versions at %s", balancer)
                    .noneMatch(rules.rolledBack::contains)
                    .noneMatch(rules.replaced::contains);
            List<String> healthy = site.machines.stream()
                    .filter(Machine::isHealthy)
                    .map(machine -> machine.version)
                    .toList();
            if (serving.isEmpty() && !healthy.isEmpty()) {
                assertThat(healthy)
                        .as("versions that %s holds back", balancer)
                        .allMatch(
                                version -> rules.rolledBack.contains(version) || rules.mayBeReplaced.contains(version));
                // Without the command, the history goes on from a state in which a version is held back.
                if (fleet.random.nextBoolean()) {
                    followHint(balancer);
                }
            }
        }

        private void followHint(Balancer balancer) {
            List<String> commands = COMMAND.matcher(String.join(" ", balancer.hints()))
                    .results()
                    .map(match -> match.group(1))
                    .toList();
            assertThat(commands).as("commands in %s", balancer.hints()).hasSize(1);
            String[] words = commands.get(0).split(" ");
            ParseResult parsed = new CommandLine(CommandLine.Model.CommandSpec.create()
                            .addSubcommand("deploy", new DeployCommand(null).spec()))
                    .parseArgs(words)
                    .subcommand();
            assertThat(parsed.hasMatchedOption("--promote")).isTrue();
            String version = parsed.matchedOptionValue("--version", "");

            rules.promoted(version);
            assertThat(decide(balancer, parsed.matchedPositionalValue(0, ""), RolloutAction.PROMOTE, version))
                    .isTrue();

            fleet.hosts.forEach(host -> assertThat(site.at(host).serves())
                    .as("versions after '%s' at %s", commands.get(0), site.at(host))
                    .contains(version));
        }
    }
}
