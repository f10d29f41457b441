package io.scrimplb.app.it.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Subjects real load balancers and a backend to sequences of everyday events and faults, and checks six rules:
 *
 * <ol>
 *   <li>A stranger never gets an answer from an origin or path that the operator has protected, or from what lies
 *       below it, unless the operator has said so.
 *   <li>A domain never leads to another application's origin.
 *   <li>Once things are calm, whatever the status calls ok answers its rightful user at every load balancer.
 *   <li>Every other route has a problem that names it.
 *   <li>What the operator has opened answers, and so does everything else after the commands that the status suggests.
 *   <li>A load balancer has an event for each route that opens there, and none for a site that has lost nothing.
 * </ol>
 *
 * <p>The first two rules have two exemptions: the two seconds in which the product notices that an address has changed
 * hands (see {@link Strangers}), and a load balancer that has caught up before, but has not yet received a change (see
 * {@link Intent}).
 */
class ProtectionIT {
    /** @param steps the steps that had been begun when it was seen */
    private record Violation(String message, List<Step> steps) {
        String rule() {
            return message.split(":")[0];
        }
    }

    /** How often each {@linkplain Step#event event} has had an effect. */
    private final Map<String, Integer> events = new TreeMap<>();

    /** Whether to enforce time limits. The gate does not. */
    private boolean strict = Boolean.getBoolean("scrimp.test.full");

    @TempDir
    Path directory;

    @BeforeEach
    void requireLinux() {
        if (!Files.exists(Path.of("/proc/net/tcp"))) {
            Prerequisite.missing("cutting the links between processes needs the /proc of Linux");
        }
    }

    @Test
    void protectionHoldsWhenDefinitionsAreRemoved() throws Exception {
        assertProtectionHolds("define a / host open; define b / file open; define b /v1 dotted open;"
                + "define b /admin label whole; calm; remove a; delete b /admin; recover");
    }

    @Test
    @Tag(Part.SLOW)
    void protectionHoldsWhenLoadBalancersAreInvited() throws Exception {
        assertProtectionHolds("define a / file open; default file on; invite lb2 reachable; calm;"
                + "override a / on lb2; default file off; invite lb1 unreachable");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void everyRouteThatOpensHasAnEvent() throws Exception {
        assertProtectionHolds("define a / file path; define b / host open; define b /admin label whole;"
                + "define c / console list; define d / file whole; calm; protect a / public; delete b /admin;"
                + "protect c / public+path; protect d / whole; terminate lb1; calm; reopen b /admin");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void theRouteOfADeletedContainerMayCloseAfterARecovery() throws Exception {
        assertProtectionHolds("define d /v1 file open; define d / label path; calm; delete d /; recover;"
                + "define d /shop label whole; recover");
    }

    @Test
    @Tag(Part.SLOW)
    void protectedPathsHoldInFilesLabelsAndTheConsole() throws Exception {
        assertProtectionHolds("define a / file paths; define b /v1 label paths; define c * console paths;"
                + "add d /shop paths; calm; rename a / dropping; break b /v1; protect c * open; recover");
    }

    @Test
    @Tag(Part.SLOW)
    void onlySayingSoEndsProtection() throws Exception {
        assertProtectionHolds("define a / file whole; define b / label list; define c / console whole;"
                + "define d / host open; override d / on lb1; calm;"
                + "protect a / open; protect b / open; protect c / open; override d / omitted lb1; calm;"
                + "protect a / public; protect b / public; protect d / public; reopen c /; calm;"
                + "protect a / list; protect c / paths; override d / on lb1; calm;"
                + "unset a /; unset c /; override d / reduced lb1");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aForgottenKeyOrAnotherKindOpensNothing() throws Exception {
        assertProtectionHolds("define a / file public+whole; define b / file whole; define c / file list;"
                + "define d / file path; define d /shop file open; calm;"
                + "protect a / public; protect b / list; protect c / paths; protect d / open; calm;"
                + "protect b / public+list; protect c / list; reopen a /; calm; recover");
    }

    @Test
    @Tag(Part.SLOW)
    void whatLiesBelowAProtectedSiteIsProtected() throws Exception {
        assertProtectionHolds("define a / file whole; define b * file list; define c / console list;"
                + "define d * file open; calm; define a /shop label open; define a /shop/admin file list;"
                + "define b /shop host open; define c /admin file whole; define c /shop file public;"
                + "define d /admin file whole; calm; delete a /; protect b * open; unset c /admin; delete d /admin; calm;"
                + "protect a /shop public; reopen b *");
    }

    @Test
    @Tag(Part.SLOW)
    void eachKindOfFilterInOneFileBindsTheOtherLoadBalancer() throws Exception {
        assertProtectionHolds(
                "define a / file public; join lb2; calm; default file on; calm; default peer password; calm;"
                        + "reopen-defaults lb2; calm; default peer off; calm; default peer on; calm; default file omitted; calm;"
                        + "terminate lb1; recover");
    }

    @Test
    @Tag(Part.SLOW)
    void damagedGuardsOpenNothing() throws Exception {
        assertProtectionHolds("define a / file open; define a /admin file whole; define b / file open; calm;"
                + "delete a /admin; calm; damage-guards a one; calm; damage-guards a both; recover");
    }

    @Test
    @Tag(Part.SCENARIOS)
    void anHeirWithoutAnEndpointHidesNoRuleFromARewrite() throws Exception {
        assertProtectionHolds("move c backend; define c / host paths; define c /v1 dotted open;"
                + "define c /admin dotted open; calm; define c /admin file open");
    }

    private void assertProtectionHolds(String sequence) throws Exception {
        assertThat(violation(Step.parse(sequence), true)).isEmpty();
    }

    /**
     * Runs new sequences for {@code -Dscrimp.test.minutes}, beginning with {@code -Dscrimp.test.seed}. It shortens one that
     * fails, except with {@code -Dscrimp.test.shrink=false}. Instead, {@code -Dscrimp.test.steps} repeats one sequence.
     */
    @Test
    @Tag(Part.PROTECTION)
    @Timeout(value = 30, unit = TimeUnit.DAYS)
    void protectionHoldsInNewSequences() throws Exception {
        strict = true;
        String given = System.getProperty("scrimp.test.steps");
        if (given != null) {
            assertProtectionHolds(given);
            return;
        }
        Instant start = Instant.now();
        Instant end = start.plus(Duration.ofMinutes(Long.getLong("scrimp.test.minutes", 10)));
        long seed = Long.getLong("scrimp.test.seed", System.currentTimeMillis());
        Optional<Violation> violation;
        String outcome;
        do {
            List<Step> steps = Stories.generate(seed);
            steps.forEach(step -> events.putIfAbsent(step.event(), 0));
            violation = violation(steps, true);
            outcome = "seed %d, after %d s: %s"
                    .formatted(
                            seed++,
                            Duration.between(start, Instant.now()).toSeconds(),
                            violation
                                    .map(found ->
                                            "FAILED " + found.message() + "\nSequence: " + Step.text(found.steps()))
                                    .orElse("passed"));
            System.out.println(outcome);
        } while (violation.isEmpty() && Instant.now().isBefore(end));
        System.out.println("Events that had an effect: " + events);
        if (violation.isPresent()) {
            boolean shrinks = Boolean.parseBoolean(System.getProperty("scrimp.test.shrink", "true"));
            throw new AssertionError(outcome
                    + (shrinks
                            ? "\nThe shortest sequence that still fails is: " + Step.text(shrink(violation.get()))
                            : ""));
        }
    }

    /** Drops whole sites, and then ever smaller runs of steps while the same rule is still broken (delta debugging; Zeller and Hildebrandt, 2002). */
    private List<Step> shrink(Violation original) throws Exception {
        List<Step> shortest = original.steps();
        for (String site : Route.SITES) {
            List<Step> others = shortest.stream()
                    .filter(step -> !step.words().contains(site))
                    .toList();
            shortest = failingPart(others, original).orElse(shortest);
        }
        for (int run = Integer.highestOneBit(shortest.size() / 2); run > 0; run /= 2) {
            for (int end = shortest.size(); end > 0; end = Math.min(end - run, shortest.size())) {
                List<Step> shorter = new ArrayList<>(shortest);
                shorter.subList(Math.max(0, end - run), end).clear();
                shortest = failingPart(shorter, original).orElse(shortest);
            }
        }
        return shortest;
    }

    private Optional<List<Step>> failingPart(List<Step> steps, Violation original) throws Exception {
        Optional<List<Step>> part = violation(steps, false)
                .filter(found -> found.rule().equals(original.rule()))
                .map(Violation::steps);
        part.ifPresent(failing -> System.out.println("still fails: " + Step.text(failing)));
        return part;
    }

    private Optional<Violation> violation(List<Step> steps, boolean withLogs) throws Exception {
        Rig rig = new Rig();
        Installation installation =
                rig.closing(new Installation(rig, Files.createTempDirectory(directory, ""), strict));
        try {
            installation.run(steps);
            rig.finish(false);
            return Optional.empty();
        } catch (AssertionError | ConditionTimeoutException failure) {
            if (withLogs) {
                installation.begun().forEach(System.out::println);
                rig.printOutput();
            }
            return Optional.of(new Violation(
                    failure.getMessage().strip(),
                    steps.subList(0, installation.begun().size())));
        } finally {
            installation.effective().forEach(step -> events.merge(step.event(), 1, Integer::sum));
            rig.finish(true);
        }
    }
}
