package io.scrimplb.app.hosting.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.SiteRules;
import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Applications fall asleep and wake up, in simulated time. */
class SleepTest {
    private static final Duration START_LIMIT = Duration.ofSeconds(50);
    private static final Duration IDLE = Duration.ofMinutes(5);
    private static final Duration MOMENT = Duration.ofSeconds(3);
    private static final Optional<SleepConfig> SLEEP = Optional.of(new SleepConfig(IDLE, Optional.of("blog.service")));
    private static final Application BLOG = SimulatedHost.application("blog", 3000, SLEEP);

    private SimulatedHost host = new SimulatedHost(Optional.empty(), BLOG);

    @Test
    @Tag(Part.SLOW)
    void anIdleApplicationIsStoppedAndWaitingRequestsStartItOnce() {
        host.pass(IDLE.minus(MOMENT));
        assertAwake();
        host.pass(Duration.ofHours(1));
        assertAsleep();
        assertThat(host.context.problems()).isEmpty();

        host.first.waiting = 25;
        host.second.waiting = 25;
        host.pass(MOMENT);

        assertAwake();
        assertThat(host.commands).containsExactly("stop", "start");
    }

    /** Otherwise the request that wakes it would reach the fallback without the filters that protect that file. */
    @Test
    void aSleepingDirectoryStillAnnouncesItsIndexFilesAndFallback() {
        LocalTarget files = new LocalTarget.Directory(
                Path.of("/srv/blog"),
                List.of("index.php"),
                Optional.of("/index.php"),
                false,
                Optional.empty(),
                AllowedDirs.ANY,
                SiteRules.NONE);
        host = new SimulatedHost(Optional.empty());
        host.running = false;
        host.define(BLOG.withTarget(files));

        host.pass(IDLE);

        assertAsleep();
        assertThat(host.announced().get(0).options().content()).isEqualTo(files.content());
    }

    @Test
    void requestsWaitForTheHealthCheckOfAContainerAndTryItBeforeTheirWaitEnds() {
        fallAsleep();
        host.define(BLOG.at(3000, NamedEndpoint.of("blog-1", null).withUnhealthy(true)));
        host.first.waiting = 1;

        host.pass(START_LIMIT.minus(MOMENT));
        assertThat(host.modes).containsEntry("blog", HoldMode.SLEEP);
        host.pass(MOMENT.multipliedBy(2));

        assertThat(host.modes).containsEntry("blog", HoldMode.WATCH);
        assertThat(host.serving()).containsExactly("blog-1");
    }

    @Test
    void aStartThatFinishesDuringAStepIsNotMistakenForAStop() {
        fallAsleep();
        host.operations = () -> new CompletableFuture<String>() {
            @Override
            public boolean isDone() {
                return !complete("finished just after the first check");
            }
        };
        host.first.waiting = 1;

        host.pass(MOMENT);

        assertAwake();
        assertThat(host.commands).containsExactly("stop", "start");
    }

    @Test
    void requestsAreHeldUntilItIsHealthy() {
        fallAsleep();
        host.healthy.clear();
        host.first.waiting = 1;

        host.pass(Duration.ofSeconds(30));
        assertAsleep();
        host.healthy.add(3000);
        host.pass(Duration.ofMillis(200));

        assertAwake();
    }

    @Test
    @Tag(Part.SLOW)
    void aRequestOrAnOpenConnectionAtAnyLoadBalancerKeepsItAwake() {
        for (int i = 0; i < 3; i++) {
            host.second.activity++;
            host.pass(IDLE.minus(MOMENT));
        }
        host.second.streams.put("3000", 1);
        host.pass(IDLE.multipliedBy(3));
        host.second.streams.clear();
        host.pass(IDLE.minus(MOMENT));

        assertThat(host.commands).isEmpty();
    }

    @Test
    void theIdleTimeBeginsAgainWhenALoadBalancerLeaves() {
        host.pass(IDLE.minus(MOMENT));
        host.members = List.of("lb1");

        host.pass(IDLE.minus(MOMENT));

        assertThat(host.commands).isEmpty();
    }

    @Test
    void aShortIdleTimeIsExtendedWhileAReplacedLoadBalancerMayStillServe() {
        host.unreachable = List.of("old");
        host.define(SimulatedHost.application(
                "blog", 3000, Optional.of(new SleepConfig(MOMENT, Optional.of("blog.service")))));

        host.pass(Duration.ofMinutes(1));

        assertThat(host.commands).isEmpty();
        fallAsleep();
    }

    @Test
    void aRequestThatBeginsWhileItFallsAsleepIsNotCut() {
        awaitHold();
        host.second.requests.put("3000", 1);

        host.pass(MOMENT);

        assertAwake();
        assertThat(host.commands).isEmpty();
    }

    @Test
    void itIsNotStoppedWhileALoadBalancerDoesNotConfirmTheHold() {
        awaitHold();
        host.second.silent = true;

        host.pass(IDLE.multipliedBy(3));

        assertAwake();
        assertThat(host.commands).isEmpty();
    }

    @Test
    void requestsAreHeldForFiveSecondsAtMostWhileALoadBalancerDoesNotConfirm() {
        awaitHold();
        host.second.silent = true;

        host.pass(Duration.ofSeconds(4));
        assertThat(host.modes).containsEntry("blog", HoldMode.PAUSE);

        host.pass(Duration.ofSeconds(2));
        assertAwake();
    }

    @Test
    void aRequestThatComesWhileItStopsStartsItAfterwards() {
        for (int i = 0; i < 10_000 && host.commands.isEmpty(); i++) {
            host.pass(Duration.ofMillis(50));
        }
        host.first.waiting = 1;

        host.pass(MOMENT);

        assertAwake();
        assertThat(host.running).isTrue();
    }

    @Test
    @Tag(Part.SLOW)
    void aProcessThatStartsFindsItAsleepAndDoesNotWakeIt() {
        host = new SimulatedHost(Optional.empty());
        host.running = false;
        host.define(BLOG);

        host.pass(Duration.ofHours(1));

        assertAsleep();
        assertThat(host.commands).isEmpty();
    }

    @Test
    void itFollowsWhatOthersDoToTheService() {
        fallAsleep();
        host.running = true;
        host.pass(Duration.ofMinutes(1));
        assertAwake();

        host.running = false;
        host.first.waiting = 1;
        host.pass(MOMENT);

        assertThat(host.commands).containsExactly("stop", "start");
    }

    @Test
    void requestsWaitTenSecondsAtMostForAServiceThatSomebodyElseHasStarted() {
        host = new SimulatedHost(Optional.empty());
        host.healthy.clear();
        host.define(BLOG);

        host.pass(Duration.ofSeconds(9));
        assertThat(host.modes).containsEntry("blog", HoldMode.SLEEP);

        host.pass(MOMENT);
        assertAwake();
    }

    @Test
    @Tag(Part.SLOW)
    void aStartThatFailsIsAProblemAndIsRepeatedLessAndLessOften() {
        fallAsleep();
        host.refusal = Optional.of("unit not found");
        host.first.waiting = 1;

        host.pass(MOMENT);
        assertThat(host.modes).containsEntry("blog", HoldMode.START_FAILED);
        assertThat(host.failedToStart).containsExactly("blog");
        assertThat(host.context.problems())
                .singleElement()
                .extracting(Problem::message)
                .asString()
                .contains("could not be started", "unit not found");

        host.pass(Duration.ofMinutes(10));
        assertThat(host.commands).hasSizeBetween(5, 9);

        host.refusal = Optional.empty();
        host.pass(Duration.ofMinutes(6));
        assertAwake();
        assertThat(host.context.problems()).isEmpty();
    }

    @Test
    void aServiceThatEndsRightAfterItsStartFailsLongBeforeTheLimit() {
        fallAsleep();
        host.healthy.clear();
        host.first.waiting = 1;
        host.pass(Duration.ofSeconds(1));

        host.running = false;
        host.pass(MOMENT);

        assertThat(host.modes).containsEntry("blog", HoldMode.START_FAILED);
    }

    @Test
    void aStopThatFailsLeavesItServingWithAProblem() {
        host.refusal = Optional.of("access denied");

        host.pass(IDLE.plus(MOMENT));

        assertAwake();
        assertThat(host.context.problems())
                .singleElement()
                .extracting(Problem::sentence)
                .asString()
                .contains("cannot be put to sleep", "access denied");
    }

    @Test
    void applicationsOfOneUnitSleepAndWakeTogether() {
        host.healthy.add(3001);
        host.define(
                BLOG,
                SimulatedHost.application(
                        "api", 3001, Optional.of(new SleepConfig(IDLE.multipliedBy(2), Optional.of("blog.service")))));

        host.pass(IDLE.plus(MOMENT));
        assertThat(host.commands).isEmpty();
        host.pass(IDLE);

        assertThat(host.commands).containsExactly("stop");
        assertThat(host.modes).containsEntry("api", HoldMode.SLEEP).containsEntry("blog", HoldMode.SLEEP);
    }

    @Test
    void itIsStartedWhenItsDefinitionLosesSleepAfter() {
        fallAsleep();

        host.define(SimulatedHost.application("blog", 3000, Optional.empty()));

        assertThat(host.commands).containsExactly("stop", "start");
        assertThat(host.modes).isEmpty();
    }

    @Test
    void aDeployWakesItOnlyAfterItsCommand() {
        fallAsleep();
        DeployRequest restart = new DeployRequest(
                Optional.empty(),
                Optional.empty(),
                OptionalInt.empty(),
                DeployRequest.TIMEOUT,
                DeployRequest.DRAIN_TIMEOUT,
                false);
        String id = host.result(host.deploys.begin("blog", restart)).id();
        host.first.waiting = 1;
        host.pass(MOMENT);
        assertThat(host.commands).containsExactly("stop");

        host.first.waiting = 0;
        host.result(host.deploys.renew("blog", id, Deploys.Signal.SUCCEEDED));
        host.pass(MOMENT);

        assertThat(host.result(host.deploys.renew("blog", id, Deploys.Signal.ALIVE))
                        .state())
                .isEqualTo(DeployStatus.State.DONE);
        assertAwake();
    }

    private void awaitHold() {
        host.pass(IDLE.minus(MOMENT));
        for (int i = 0; i < 10_000 && host.modes.get("blog") != HoldMode.PAUSE; i++) {
            host.pass(Duration.ofMillis(1));
        }
        assertThat(host.modes).containsEntry("blog", HoldMode.PAUSE);
    }

    private void fallAsleep() {
        host.pass(IDLE.plus(MOMENT));
        assertAsleep();
    }

    private void assertAsleep() {
        assertThat(host.modes).containsEntry("blog", HoldMode.SLEEP);
        assertThat(host.serving()).containsExactly(Application.STOPPED);
    }

    private void assertAwake() {
        assertThat(host.modes).containsEntry("blog", HoldMode.WATCH);
        assertThat(host.serving()).containsExactly("3000");
    }
}
