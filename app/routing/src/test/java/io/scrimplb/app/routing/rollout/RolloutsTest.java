package io.scrimplb.app.routing.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings.Prefer;
import io.scrimplb.app.routing.rollout.Rollouts.Outage;
import io.scrimplb.proxy.spec.SplitSpec;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import io.scrimplb.testing.Part;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RolloutsTest {
    private static final Duration REPORT_LIFETIME = Duration.ofSeconds(15);
    private static final Duration FORGET = Duration.ofMinutes(10);
    private static final Duration GRACE = Duration.ofSeconds(15);
    private static final OptionalInt FIVE = OptionalInt.of(5);
    private static final StubTraffic ALL_WELL =
            (application, version) -> new VersionSample(100, 0, new LatencyDistribution());

    private final SimulatedBalancer a = new SimulatedBalancer("a");
    private final SimulatedBalancer b = new SimulatedBalancer("b");

    @Test
    void compatibleVersionsServeSideBySideAtNoCostForTheProxy() {
        a.sees("1.0.1").sees("1.0.1", "1.0.2", "");

        assertThat(a.roles()).isEqualTo(" serving, 1.0.1 serving, 1.0.2 serving");
        assertThat(a.plan().split()).isEqualTo(SplitSpec.NONE);
    }

    @Test
    void anIncompatibleVersionWaitsUntilTheLastOneOfTheOldLineHasStopped() {
        a.sees("2.4.1").sees("2.4.1", "2.4.2", "2.5.1").pass(Duration.ofHours(1));
        assertThat(a.roles()).isEqualTo("2.4.1 serving, 2.4.2 serving, 2.5.1 waiting");
        assertThat(a.plan().split().waits("2.5.1")).isTrue();

        assertThat(a.sees("2.4.2", "2.5.1").roles()).isEqualTo("2.4.2 serving, 2.5.1 waiting");
        assertThat(a.sees("2.5.1").roles()).isEqualTo("2.5.1 serving");
    }

    @Test
    void aDowngradeWaitsToo() {
        assertThat(a.sees("2.5.1").sees("2.5.1", "2.4.2").roles()).isEqualTo("2.4.2 waiting, 2.5.1 serving");
    }

    @Test
    void anOldVersionThatOnlyRestartsGoesOn() {
        a.sees("2.4.2").sees("2.4.2", "2.5.1");
        for (int restart = 0; restart < 3; restart++) {
            assertThat(a.sees("!2.4.2", "2.5.1").pass(GRACE.minusSeconds(1)).roles())
                    .isEqualTo("2.5.1 waiting");
            assertThat(a.plan().split().expectsTakeover()).isTrue();
            assertThat(a.sees("2.4.2", "2.5.1").pass(Duration.ofSeconds(1)).roles())
                    .isEqualTo("2.4.2 serving, 2.5.1 waiting");
        }
    }

    @ParameterizedTest
    @CsvSource({"2.4.1, 2.6.0", "2.6.0, 2.4.1"})
    void onlyTheOperatorReversesATakeover(String old, String next) throws Exception {
        a.sees(old).sees(old, next).sees("!" + old, next).pass(GRACE);
        assertThat(a.roles()).isEqualTo(next + " serving");

        a.sees(old, next).sees(old, "!" + next).pass(Duration.ofHours(1));
        assertThat(a.roles()).isEqualTo(old + " replaced");
        assertThat(a.sees(old).pass(Duration.ofHours(1)).roles()).isEqualTo(old + " replaced");
        run(a.sees(old, next), 5, outages(version -> version.equals(next) ? Outage.DRAINED : Outage.NONE, false));
        assertThat(a.plan().current().text()).isEqualTo(next);
        assertThat(a.plan().split().groups())
                .filteredOn(SplitSpec.Group::waits)
                .allMatch(SplitSpec.Group::incompatible);
        assertThat(a.sees(old).pass(Duration.ofHours(1)).roles()).isEqualTo(old + " replaced");
        assertThat(a.plan().split().groups())
                .filteredOn(SplitSpec.Group::waits)
                .allMatch(SplitSpec.Group::incompatible);
        run(a.sees(old, next), 5, outages(version -> version.equals(next) ? Outage.DRAINED : Outage.NONE, false));
        assertThat(a.plan().current().text()).isEqualTo(next);

        a.sees(old, "!" + next).decide(RolloutAction.PROMOTE, old);
        assertThat(a.roles()).isEqualTo(old + " serving");
    }

    @ParameterizedTest
    @CsvSource({
        "DRAINED, NONE, 1, 2.0.0",
        "FAILED, NONE, 14, 1.0.0",
        "FAILED, NONE, 15, 2.0.0",
        "UNPROVEN, NONE, 600, 1.0.0",
        "DRAINED, UNPROVEN, 600, 1.0.0",
        "FAILED, FAILED, 600, 1.0.0"
    })
    void onlyAWorkingVersionTakesOver(Outage old, Outage next, int seconds, String current) {
        a.sees("1.0.0").sees("1.0.0", "2.0.0");

        run(a, seconds, outages(version -> version.equals("1.0.0") ? old : next, false));

        assertThat(a.plan().current().text()).isEqualTo(current);
    }

    @Test
    void noVersionTakesOverDuringADeploy() {
        a.sees("1.0.0").sees("1.0.0", "2.0.0").sees("!1.0.0", "2.0.0");

        run(a, 60, outages(version -> Outage.NONE, true));

        assertThat(a.sees("1.0.0", "2.0.0").roles()).isEqualTo("1.0.0 serving, 2.0.0 waiting");
    }

    private static StubTraffic outages(Function<String, Outage> byVersion, boolean held) {
        return new StubTraffic() {
            @Override
            public VersionSample take(String application, ApplicationVersion version) {
                return VersionSample.EMPTY;
            }

            @Override
            public Outage outage(String application, ApplicationVersion version) {
                return byVersion.apply(version.text());
            }

            @Override
            public boolean isHeld(String application) {
                return held;
            }
        };
    }

    @Test
    void anOldVersionThatComesBackLaterWaits() {
        a.sees("2.4.2").sees("2.5.1").pass(Duration.ofSeconds(1));

        assertThat(a.sees("2.4.2", "2.5.1").roles()).isEqualTo("2.4.2 waiting, 2.5.1 serving");
    }

    @Test
    void oneOfTwoVersionsMayDeclareThemCompatible() {
        a.sees("2.4.2");

        assertThat(a.sees("2.4.2", "2.5.1=2.4.x").roles()).isEqualTo("2.4.2 serving, 2.5.1 serving");
        assertThat(a.sees("2.4.2=2.x", "2.5.1").roles()).isEqualTo("2.4.2 serving, 2.5.1 serving");
        assertThat(a.sees("2.4.2", "2.5.1=2.4.x", "2.5.1").roles())
                .as("one of its endpoints does not say so")
                .isEqualTo("2.4.2 serving, 2.5.1 waiting");
    }

    @Test
    void aVersionHasToBeCompatibleWithAllThatServe() {
        a.sees("2.4.0").sees("2.4.0", "2.5.0=2.4.x", "2.6.0=2.5.x");

        assertThat(a.roles()).isEqualTo("2.4.0 serving, 2.5.0 serving, 2.6.0 waiting");
    }

    @Test
    void aVersionThatServesGoesOnWhenTheCurrentOneStops() {
        a.sees("2.4.0").sees("2.4.0", "2.5.0", "2.6.0=2.4.x").sees("2.5.0", "2.6.0=2.4.x");

        assertThat(a.roles()).isEqualTo("2.5.0 waiting, 2.6.0 serving");
    }

    @Test
    void withoutTheGateAllServe() {
        a.settings = SimulatedBalancer.settings(false, Prefer.NONE, OptionalInt.empty());

        assertThat(a.sees("1.0.0").sees("1.0.0", "2.0.0").roles()).isEqualTo("1.0.0 serving, 2.0.0 serving");
    }

    @ParameterizedTest
    @CsvSource({
        "HIGHER, '1.0.1 spare, 1.0.2 serving, 2.0.0 waiting'",
        "LOWER, '1.0.1 serving, 1.0.2 spare, 2.0.0 waiting'"
    })
    void thePreferredOneOfTheCompatibleVersionsServes(Prefer prefer, String roles) {
        a.settings = SimulatedBalancer.settings(true, prefer, OptionalInt.empty());

        assertThat(a.sees("1.0.1").sees("1.0.1", "1.0.2", "2.0.0").roles()).isEqualTo(roles);
    }

    @Test
    void theHighestCompatibleVersionIsTheCanaryAndItsPromotionEndsAllBeforeIt() throws Exception {
        a.settings = SimulatedBalancer.settings(true, Prefer.HIGHER, FIVE);
        a.sees("1.0.1").sees("1.0.1", "1.0.2", "1.0.3", "2.0.0");
        assertThat(a.roles()).isEqualTo("1.0.1 serving, 1.0.2 waiting, 1.0.3 canary 5, 2.0.0 waiting");

        a.decide(RolloutAction.PROMOTE, "1.0.3");

        assertThat(a.roles()).isEqualTo("1.0.1 replaced, 1.0.2 replaced, 1.0.3 serving, 2.0.0 waiting");
    }

    @Test
    void theGuessOfAJoiningLoadBalancerDoesNotOverruleAPromotion() throws Exception {
        a.sees("2.0.0").sees("1.0.0", "2.0.0").decide(RolloutAction.PROMOTE, "2.0.0");
        // On the other side of a partition, the promoted version is held and then the alternative stops.
        b.sees("3.0.0").sees("2.0.0", "3.0.0").pass(Duration.ofSeconds(1)).decide(RolloutAction.HOLD, "2.0.0");
        a.meet(b.sees("2.0.0"));
        assertThat(a.rollouts.state(SimulatedBalancer.APP).current().text()).isEqualTo("2.0.0");
        SimulatedBalancer joining = new SimulatedBalancer("c").sees("1.0.0", "2.0.0");

        joining.meet(a);

        assertThat(a.roles()).isEqualTo("1.0.0 replaced, 2.0.0 serving");
        assertThat(joining.roles()).isEqualTo(a.roles());
    }

    @Test
    void aPromotedVersionCanBeRolledBackAndPromotedAgain() throws Exception {
        a.sees("2.4.1").sees("2.4.1", "2.4.2", "2.5.1");

        assertThat(a.decide(RolloutAction.PROMOTE, "2.5.1"))
                .contains("2.5.1 serves", "2.4.2 gets no requests, because alice promoted 2.5.1");
        a.decide(RolloutAction.ROLL_BACK, "2.5.1");
        assertThat(a.roles()).isEqualTo("2.4.1 serving, 2.4.2 serving, 2.5.1 rolled-back");
        a.decide(RolloutAction.PROMOTE, "2.5.1");
        assertThat(a.roles()).isEqualTo("2.4.1 replaced, 2.4.2 replaced, 2.5.1 serving");
    }

    @Test
    void anOldPromotionOpensNoGateLater() throws Exception {
        a.sees("2.4.2").sees("2.4.2", "2.5.1").decide(RolloutAction.PROMOTE, "2.5.1");
        a.sees("2.4.2").decide(RolloutAction.PROMOTE, "2.4.2");

        assertThat(a.sees("2.4.2", "2.5.1").roles()).isEqualTo("2.4.2 serving, 2.5.1 waiting");
    }

    @Test
    void aReplacedVersionThatNobodyStoppedDoesNotComeBackBeforeANewOne() throws Exception {
        a.sees("2.4.2").sees("2.4.2", "2.5.1").decide(RolloutAction.PROMOTE, "2.5.1");

        assertThat(a.sees("2.4.2", "2.6.0").roles()).isEqualTo("2.4.2 replaced, 2.6.0 serving");
    }

    @Test
    void aVersionThatWasRolledBackNeitherStandsInNorTakesOver() throws Exception {
        a.sees("1.0.1").sees("1.0.1", "1.0.2").decide(RolloutAction.ROLL_BACK, "1.0.2");
        assertThat(a.plan().split().groups())
                .noneMatch(group -> group.versions().contains("1.0.2"));

        assertThat(a.sees("1.0.2").pass(Duration.ofHours(1)).roles()).isEqualTo("1.0.2 rolled-back");
        assertThat(a.plan().split().waits("1.0.2")).isTrue();
        assertThat(a.decide(RolloutAction.RESUME, "1.0.2")).containsExactly("1.0.2 serves");
    }

    @ParameterizedTest
    @CsvSource({"ROLL_BACK, rolled-back", "HOLD, waiting"})
    void aDecisionOutlastsItsVersionAndItsApplication(RolloutAction action, String role) throws Exception {
        a.sees("1.0.1").sees("1.0.1", "1.0.2").decide(action, "1.0.2");
        a.sees("1.0.1").pass(Duration.ofHours(1));
        a.sees().rollouts.apply(Map.of());
        a.pass(Duration.ofHours(1));

        b.hear("", a.rollouts.toSave());

        assertThat(b.pass(Duration.ofHours(1)).sees("1.0.1", "1.0.2").roles())
                .isEqualTo("1.0.1 serving, 1.0.2 " + role);
    }

    @ParameterizedTest
    @CsvSource({"HOLD, 1.0.3", "RESUME, 1.0.1", "PROMOTE, 1.0.3", "HOLD, 1.0.2"})
    void aRollBackOutlastsALaterDecisionOnTheOtherSideOfAPartition(RolloutAction action, String version)
            throws Exception {
        a.sees("1.0.1").sees("1.0.1", "1.0.2", "1.0.3").decide(RolloutAction.ROLL_BACK, "1.0.2");
        b.sees("1.0.1").sees("1.0.1", "1.0.2", "1.0.3").pass(Duration.ofMinutes(1));
        b.decide(action, version);

        a.meet(b);

        assertThat(a.roles()).contains("1.0.2 rolled-back").isEqualTo(b.roles());
    }

    @Test
    void aPromotionOutlastsAnotherDecisionOnTheOtherSideOfAPartition() throws Exception {
        a.sees("1.0.0").sees("1.0.0", "2.0.0", "3.0.0").decide(RolloutAction.PROMOTE, "2.0.0");
        b.sees("1.0.0").sees("1.0.0", "2.0.0", "3.0.0").pass(Duration.ofMinutes(1));
        b.decide(RolloutAction.ROLL_BACK, "3.0.0");

        a.meet(b);

        assertThat(List.of(a.roles(), b.roles())).containsOnly("1.0.0 replaced, 2.0.0 serving, 3.0.0 rolled-back");
    }

    @ParameterizedTest
    @CsvSource({"ROLL_BACK, rolled-back", "HOLD, canary 5"})
    void anAutomaticPromotionGivesWayToWhatAPersonDecidedOnTheOtherSide(RolloutAction action, String role)
            throws Exception {
        startCanary(a, b);
        a.decide(action, "1.0.2");
        run(b, 3_600, ALL_WELL);
        assertThat(b.roles()).isEqualTo("1.0.1 replaced, 1.0.2 serving");

        a.meet(b);
        a.meet(b);

        assertThat(List.of(a.roles(), b.roles())).containsOnly("1.0.1 serving, 1.0.2 " + role);
    }

    @Test
    void failingCanariesDoNotPushOutTheRollBackOfAPerson() throws Exception {
        a.sees("1.0.0").sees("1.0.0", "1.0.1").decide(RolloutAction.ROLL_BACK, "1.0.1");
        a.settings = SimulatedBalancer.automatic();
        for (int i = 2; i < 2 + RolloutState.MAX_MARKS; i++) {
            String canary = "1.0." + i;
            a.sees("1.0.0").sees("1.0.0", canary);
            for (int second = 0; second < 100 && !a.roles().contains("rolled"); second++) {
                a.tick((app, version) ->
                        new VersionSample(100, version.text().equals(canary) ? 100 : 0, new LatencyDistribution()));
            }
            assertThat(a.roles()).contains("rolled");
        }

        assertThat(a.sees("1.0.0", "1.0.1").roles()).contains("rolled");
    }

    @Test
    void promotionsDoNotPushARollBackOut() throws Exception {
        a.sees("1.0.0").sees("1.0.0", "1.0.1").decide(RolloutAction.ROLL_BACK, "1.0.1");
        for (int patch = 2; patch < 3 * RolloutState.MAX_MARKS; patch++) {
            a.sees("1.0.0", "1.0." + patch).decide(RolloutAction.PROMOTE, "1.0." + patch);
        }

        assertThat(a.sees("1.0.1").roles()).isEqualTo("1.0.1 rolled-back");
    }

    @Test
    void aVersionWaitsForOneThatOnlyAnotherLoadBalancerSees() {
        a.sees("1.0.0").sees("1.0.0", "2.0.0");
        b.sees("2.0.0");
        for (int second = 0; second < 60; second++) {
            b.pass(Duration.ofSeconds(1)).meet(a);
            assertThat(b.roles()).isEqualTo("2.0.0 waiting");
        }
        assertThat(b.plan().split().groups()).allMatch(group -> group.versions().isEmpty() || group.incompatible());

        a.sees("2.0.0").meet(b);

        assertThat(List.of(a.roles(), b.roles())).containsOnly("2.0.0 serving");
    }

    @Test
    void aLoadBalancerThatAloneRemembersACrashedSourceFollowsTheOthersToItsSuccessor() {
        a.sees("1.0.0").meet(b.sees("1.0.0"));
        a.sees("!1.0.0", "2.0.0");
        b.sees("2.0.0");

        for (int second = 0; second < 2 * GRACE.toSeconds(); second++) {
            a.pass(Duration.ofSeconds(1)).meet(b.pass(Duration.ofSeconds(1)));
        }

        assertThat(List.of(a.roles(), b.roles())).containsOnly("2.0.0 serving");
    }

    @Test
    void whatASilentLoadBalancerServedStopsCounting() {
        b.sees("2.0.0").meet(a.sees("1.0.0"));

        assertThat(b.pass(REPORT_LIFETIME.minusSeconds(1)).roles()).doesNotContain("2.0.0 serving");
        assertThat(b.pass(Duration.ofSeconds(1)).roles()).isEqualTo("2.0.0 serving");
    }

    @Test
    void aWaitingVersionTakesOverOnlyWhenTheOldOneAnswersNoLoadBalancer() {
        a.sees("1.0.0").sees("1.0.0", "2.0.0");
        b.sees("1.0.0").sees("1.0.0", "2.0.0");
        for (int responses = 0; responses < 600; responses++) {
            b.tick(new Observed(false, responses));
            a.tick(new Observed(true, 0));
            a.meet(b);
        }
        assertThat(a.roles()).as("with a broken link").isEqualTo("1.0.0 serving, 2.0.0 waiting");
        assertThat(a.plan().split().expectsTakeover()).isFalse();

        b.tick(new Observed(true, 0));
        a.meet(b);
        a.tick(new Observed(true, 0));
        a.meet(b);

        assertThat(a.roles()).as("with a dead host").isEqualTo("1.0.0 replaced, 2.0.0 serving");
        assertThat(b.roles()).isEqualTo(a.roles());
    }

    @ParameterizedTest
    @CsvSource({"0, 15", "20, 25"})
    void aTakeoverWaitsFifteenSecondsAndFiveAfterTheLastResponseAtAnotherLoadBalancer(int lastResponse, int takeover) {
        a.sees("1.0.0").sees("1.0.0", "2.0.0");
        b.sees("1.0.0").sees("1.0.0", "2.0.0");
        b.pass(Duration.ofMinutes(1)).meet(a);

        // From second 1 on, the old version is down for a.
        int second = 0;
        while (second < 60 && a.roles().equals("1.0.0 serving, 2.0.0 waiting")) {
            second++;
            b.tick(new Observed(false, Math.min(second, lastResponse)));
            a.meet(b);
            a.tick(new Observed(true, 0));
            a.meet(b);
        }

        assertThat(second).isEqualTo(takeover);
        assertThat(a.roles()).isEqualTo("1.0.0 replaced, 2.0.0 serving");
    }

    private record Observed(boolean stopped, long responses) implements StubTraffic {
        @Override
        public VersionSample take(String application, ApplicationVersion version) {
            return VersionSample.EMPTY;
        }

        @Override
        public boolean hasStopped(String application, ApplicationVersion version) {
            return stopped && version.text().equals("1.0.0");
        }

        @Override
        public long goodResponses(String application, ApplicationVersion version) {
            return responses;
        }
    }

    @Test
    void aHeldVersionWaitsUntilItIsResumed() throws Exception {
        a.sees("1.0.1").sees("1.0.1", "1.0.2");

        assertThat(a.decide(RolloutAction.HOLD, "1.0.2")).containsExactly("1.0.2 waits, because alice holds it");
        assertThat(a.decide(RolloutAction.RESUME, "1.0.2")).containsExactly("1.0.2 serves");
    }

    @Test
    void aDryRunTellsTheEffectsAndChangesNothing() throws Exception {
        a.sees("2.4.2").sees("2.4.2", "2.5.1").rollouts.takeUpdates();

        assertThat(a.rollouts.decide(SimulatedBalancer.APP, RolloutAction.PROMOTE, "2.5.1", "alice", true, a.now))
                .hasSize(2);

        assertThat(a.roles()).isEqualTo("2.4.2 serving, 2.5.1 waiting");
        assertThat(a.rollouts.takeUpdates()).isEmpty();
    }

    @Test
    void whatCannotBeDecidedIsRefusedWithTheReason() {
        assertThatThrownBy(() -> a.decide(RolloutAction.PROMOTE, "1"))
                .hasMessageContaining("no endpoint with a version");
        a.sees("2.4.2").sees("2.4.2", "2.5.1");

        assertThatThrownBy(() -> a.decide(RolloutAction.PROMOTE, "2.5.2")).hasMessageEndingWith("it has 2.4.2, 2.5.1");
        assertThatThrownBy(() -> a.decide(RolloutAction.HOLD, "2.4.2")).hasMessageContaining("is the current version");
        assertThatThrownBy(() -> a.decide(RolloutAction.ROLL_BACK, "2.4.2"))
                .hasMessageContaining("no earlier version is running");
    }

    @Test
    void aLoadBalancerThatKnowsNothingTakesTheLowestVersionWhicheverItHearsOfFirst() {
        a.settled = false;
        a.sees("2.5.1");
        a.settled = true;

        assertThat(a.sees("2.5.1", "2.4.2").roles()).isEqualTo("2.4.2 serving, 2.5.1 waiting");
    }

    @Test
    void aNewLoadBalancerLearnsOfADowngradeEvenIfItsClockIsBehind() {
        a.sees("2.5.1").sees("2.5.1", "2.4.2");
        b.now = SimulatedBalancer.START.minus(Duration.ofDays(1));

        b.sees("2.5.1", "2.4.2").meet(a);

        assertThat(List.of(a.roles(), b.roles())).containsOnly("2.4.2 waiting, 2.5.1 serving");
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "60, 0", "1, 24", "60, 24"})
    void aLoadBalancerThatStartedAloneWithAnEmptyDiskDoesNotChangeTheVersion(int secondsApart, int hoursBehind) {
        a.sees("1.0.0", "2.0.0").pass(Duration.ofSeconds(5));
        b.now = a.now.minus(Duration.ofHours(hoursBehind));
        b.sees("2.0.0").pass(Duration.ofSeconds(secondsApart));
        a.pass(Duration.ofSeconds(secondsApart));

        b.sees("1.0.0", "2.0.0").meet(a);
        assertThat(a.roles()).isEqualTo("1.0.0 serving, 2.0.0 waiting");

        b.meet(a);
        assertThat(List.of(a.roles(), b.roles())).containsOnly("1.0.0 serving, 2.0.0 waiting");
    }

    @Test
    void aLoadBalancerThatWasCutOffFromTheOldVersionDoesNotEndItForAll() {
        a.sees("2.4.2").sees("2.4.2", "2.5.1").pass(Duration.ofMinutes(5));
        b.sees("2.4.2").sees("2.5.1").pass(Duration.ofMinutes(5));

        b.sees("2.4.2", "2.5.1").meet(a);

        assertThat(List.of(a.roles(), b.roles())).containsOnly("2.4.2 serving, 2.5.1 waiting");
    }

    @Test
    void theLaterDecisionHoldsEvenIfTheClockOfItsLoadBalancerIsBehind() throws Exception {
        b.now = SimulatedBalancer.START.minus(Duration.ofHours(1));
        a.sees("2.4.2").sees("2.4.2", "2.5.1").decide(RolloutAction.PROMOTE, "2.5.1");
        b.sees("2.4.2").sees("2.4.2", "2.5.1").meet(a);

        b.decide(RolloutAction.ROLL_BACK, "2.5.1");
        b.meet(a);

        assertThat(List.of(a.roles(), b.roles())).containsOnly("2.4.2 serving, 2.5.1 rolled-back");
    }

    @Test
    void anOldFileGivesWayToALoadBalancerThatRan() {
        List<RolloutMessage> file =
                a.sees("1.0.0").sees("1.0.0", "2.0.0").rollouts.toSave();
        a.sees("3.0.0").pass(Duration.ofDays(1)).sees("3.0.0", "2.0.0");

        b.hear("", file);
        b.sees("3.0.0", "2.0.0").meet(a);

        assertThat(List.of(a.roles(), b.roles())).containsOnly("2.0.0 waiting, 3.0.0 serving");
    }

    @Test
    void theRequestsOfAllLoadBalancersCountForACanary() {
        startCanary(a, b);
        StubTraffic few = (application, version) -> new VersionSample(60, 0, new LatencyDistribution());
        a.tick(few);
        b.tick(few);
        assertThat(a.pass(Duration.ofHours(1)).roles()).endsWith("canary 5");
        assertThat(a.rollouts.status(SimulatedBalancer.APP).progress())
                .contains(
                        "too few requests for a comparison: this version has received 60 and the current version 60, but each"
                                + " needs 100");

        a.meet(b);
        a.pass(Duration.ofSeconds(1)).meet(b);

        assertThat(List.of(a.roles(), b.roles())).containsOnly("1.0.1 serving, 1.0.2 canary 25");
    }

    @Test
    void aVersionThatWaitsDoesNotChangeHowAnotherIsRolledOut() {
        a.own.put("1.0.2", SimulatedBalancer.settings(true, Prefer.NONE, FIVE));

        a.sees("1.0.1").sees("1.0.1", "1.0.2", "2.0.0");

        assertThat(a.roles()).isEqualTo("1.0.1 serving, 1.0.2 canary 5, 2.0.0 waiting");
    }

    @Test
    void besideEndpointsWithoutAVersionTheFirstVersionStays() {
        a.sees("").sees("", "2.0.0").sees("", "2.0.0", "1.0.0").pass(Duration.ofMinutes(1));

        assertThat(a.roles()).isEqualTo(" serving, 1.0.0 waiting, 2.0.0 serving");
    }

    @Test
    void aHeldCanaryGivesWayToTheOldVersionAfterALongerAbsence() throws Exception {
        startCanary(a);
        a.decide(RolloutAction.HOLD, "1.0.2");

        a.sees("1.0.2").pass(FORGET.minusSeconds(1));

        assertThat(a.sees("1.0.1", "1.0.2").roles()).isEqualTo("1.0.1 serving, 1.0.2 canary 5");
    }

    @Test
    void anOpenGateCountsOnlyForItsOwnVersion() {
        a.own.put("3.0.0", SimulatedBalancer.settings(false, Prefer.NONE, OptionalInt.empty()));

        assertThat(a.sees("1.0.0").sees("1.0.0", "2.0.0", "3.0.0").roles())
                .isEqualTo("1.0.0 serving, 2.0.0 waiting, 3.0.0 serving");
    }

    @Test
    void aCanaryPushesOutNoVersionThatServes() {
        a.own.put("1.0.3", SimulatedBalancer.automatic());

        a.sees("1.0.1").sees("1.0.1", "1.0.2").sees("1.0.1", "1.0.2", "1.0.3");

        assertThat(a.roles()).isEqualTo("1.0.1 serving, 1.0.2 serving, 1.0.3 canary 5");
    }

    @Test
    void anOlderVersionIsNotPromotedAutomatically() {
        a.settings = SimulatedBalancer.automatic();

        run(a.sees("1.0.5").sees("1.0.5", "1.0.1"), 3_600, ALL_WELL);

        assertThat(a.roles()).isEqualTo("1.0.1 canary 5, 1.0.5 serving");
    }

    @Test
    void aCanaryThatIsEjectedAtAnyLoadBalancerHasToBeFitForAWholeStep() {
        startCanary(a, b);
        run(a, 110, ALL_WELL);
        b.tick(new StubTraffic() {
            @Override
            public VersionSample take(String application, ApplicationVersion version) {
                return VersionSample.EMPTY;
            }

            @Override
            public boolean isFit(String application, ApplicationVersion version) {
                return false;
            }
        });
        a.meet(b);

        run(a, 119, ALL_WELL);
        assertThat(a.roles()).endsWith("canary 5");
        run(a, 1, ALL_WELL);
        assertThat(a.roles()).endsWith("canary 25");
    }

    @Test
    void aCanaryWhoseClientsGiveUpIsRolledBack() {
        startCanary(a);

        run(a, 5, (application, version) -> {
            LatencyDistribution answers = new LatencyDistribution();
            answers.add(10, version.text().equals("1.0.2") ? 80 : 100);
            return new VersionSample(100, 0, answers);
        });

        assertThat(a.roles()).endsWith("rolled-back");
    }

    @Test
    void aSlowCanaryHasTwentySecondsToWarmUp() {
        StubTraffic slowCanary = (application, version) -> {
            LatencyDistribution answers = new LatencyDistribution();
            answers.add(LatencyDistribution.BUCKETS / (version.text().equals("1.0.2") ? 2 : 4), 100);
            return new VersionSample(100, 0, answers);
        };
        startCanary(a);

        run(a, 18, slowCanary);
        assertThat(a.roles()).contains("1.0.2 canary");

        run(a, 4, slowCanary);
        assertThat(a.roles()).endsWith("rolled-back");
    }

    @Test
    void aCanaryThatWasGoneForAWhileBeginsWithTheFirstStep() {
        startCanary(a);
        run(a, 120, ALL_WELL);
        assertThat(a.roles()).endsWith("canary 25");

        a.sees("1.0.1").pass(FORGET);

        assertThat(a.sees("1.0.1", "1.0.2").roles()).endsWith("canary 5");
    }

    @Test
    void aHeldCanaryKeepsItsShare() throws Exception {
        startCanary(a);
        a.decide(RolloutAction.HOLD, "1.0.2");

        run(a, 3_600, ALL_WELL);

        assertThat(a.roles()).isEqualTo("1.0.1 serving, 1.0.2 canary 5");
    }

    @Test
    void theNumberOfVersionsThatAreComparedAndOfGroupsIsLimited() {
        a.sees("1.0.0").sees(IntStream.range(0, 1_000).mapToObj(i -> "1.0." + i).toArray(String[]::new));

        assertThat(a.plan().versions())
                .filteredOn(entry -> !entry.role().waits())
                .hasSize(RolloutPlanner.MAX_VERSIONS);
        assertThat(a.plan().split().groups()).hasSize(1 + RolloutPlanner.MAX_VERSIONS);
    }

    @Test
    void theNumberOfDecisionsIsLimited() throws Exception {
        a.sees("1.0.0").sees(IntStream.range(0, 100).mapToObj(i -> "1.0." + i).toArray(String[]::new));

        a.decide(RolloutAction.PROMOTE, "1.0.99");

        assertThat(a.rollouts.messages().get(0).state().marks()).hasSize(RolloutState.MAX_MARKS);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void notesAboutUnknownApplicationsAreLimitedAndForgotten() {
        RolloutState state = RolloutState.first(ApplicationVersion.of("1"), 1);
        for (int i = 0; i < 2 * Rollouts.MAX_EXPECTED; i++) {
            a.rollouts.received("b", new RolloutMessage("app" + i, state, List.of()));
        }
        assertThat(a.rollouts.toSave()).hasSize(Rollouts.MAX_EXPECTED);

        assertThat(a.pass(FORGET).rollouts.toSave()).isEmpty();
    }

    private static void run(SimulatedBalancer balancer, int seconds, StubTraffic traffic) {
        for (int second = 0; second < seconds; second++) {
            balancer.tick(traffic);
        }
    }

    private static void startCanary(SimulatedBalancer... balancers) {
        for (SimulatedBalancer balancer : balancers) {
            balancer.settings = SimulatedBalancer.automatic();
            balancer.sees("1.0.1").sees("1.0.1", "1.0.2");
        }
    }
}
