package io.scrimplb.app.hosting.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.hosting.deploy.DeployStatus.State;
import io.scrimplb.app.hosting.deploy.Deploys.Signal;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.platform.config.application.ApplicationTarget;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import io.scrimplb.membership.HoldMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Both kinds of deploy, in simulated time. */
class DeploysTest {
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(20);
    private static final Duration LEASE = Duration.ofSeconds(10);
    private static final Duration RECOVERY = Duration.ofSeconds(10);
    private static final Duration START_LIMIT = Duration.ofSeconds(50);
    private static final Application BLOG = SimulatedHost.application("blog", 3000, Optional.empty());
    private static final Duration MOMENT = Duration.ofSeconds(2);
    private static final Duration STEP = Duration.ofMillis(50);

    @TempDir
    Path directory;

    private SimulatedHost host = new SimulatedHost(Optional.empty(), BLOG);
    private String id = "";

    // ---- With a command

    @Test
    void theCommandRunsWhenNoRequestIsInFlightAtAnyLoadBalancerWhateverStreamsAreOpen() {
        host.second.requests.put("3000", 1);
        host.first.streams.put("3000", 2);
        begin(restart());
        assertThat(host.modes).containsEntry("blog", HoldMode.PAUSE);
        assertThat(follow(Duration.ofSeconds(20)).state()).isEqualTo(State.WORKING);

        host.second.requests.clear();
        DeployStatus held = follow(MOMENT);
        assertThat(held.state()).isEqualTo(State.HOLDING);
        assertThat(held.lines()).contains("2 WebSockets or streams open, which the restart will close");

        host.healthy.clear();
        signal(Signal.SUCCEEDED);
        assertThat(follow(Duration.ofSeconds(40)).state()).isEqualTo(State.WORKING);
        assertThat(host.modes).containsEntry("blog", HoldMode.PAUSE);

        host.healthy.add(3000);
        assertThat(follow(MOMENT).state()).isEqualTo(State.DONE);
        assertThat(host.modes).isEmpty();
    }

    @Test
    void containersAreRestartedOnceNoRequestIsInFlight() {
        host.inContainers = true;
        host.first.requests.put("3000", 1);
        id = host.result(host.deploys.restartContainers("blog", restart())).id();
        follow(MOMENT);
        assertThat(host.commands).isEmpty();

        host.first.requests.clear();

        assertThat(follow(Duration.ofSeconds(20)).state()).isEqualTo(State.DONE);
        assertThat(host.commands).containsExactly("stop", "start");
    }

    @Test
    void anUnhealthyContainerCompletesNoDeployButGetsTheRequestsThatCannotWaitLonger() {
        host.inContainers = true;
        host.define(BLOG.at(3000, NamedEndpoint.of("blog-1", null).withUnhealthy(true)));
        id = host.result(host.deploys.restartContainers("blog", restart())).id();
        follow(START_LIMIT.minus(MOMENT));
        assertThat(host.modes).containsEntry("blog", HoldMode.PAUSE);

        assertThat(follow(MOMENT.multipliedBy(2)).state()).isEqualTo(State.WORKING);
        assertThat(host.modes.get("blog").holds()).isFalse();

        assertFailed(follow(DeployRequest.TIMEOUT), "has not passed its HEALTHCHECK");
    }

    @Test
    void aRestartThatTheEngineRefusesReleasesTheRequests() {
        host.inContainers = true;
        host.refusal = Optional.of("403 Forbidden");
        id = host.result(host.deploys.restartContainers("blog", restart())).id();

        assertFailed(follow(MOMENT), "blog was not restarted: 403 Forbidden");
    }

    @Test
    void aRestartAlsoHoldsTheOtherApplicationsOnThePort() {
        Application admin = SimulatedHost.application("admin", 3000, Optional.empty());
        host.define(
                BLOG,
                ApplicationTarget.move(admin, "localhost:3000"),
                SimulatedHost.application("shop", 4000, Optional.empty()));
        begin(restart());

        assertThat(host.modes).isEqualTo(Map.of("blog", HoldMode.PAUSE, "admin", HoldMode.PAUSE));
        assertThatThrownBy(() -> host.result(host.deploys.begin("admin", restart())))
                .hasMessageContaining("another deploy of admin is running");
        follow(MOMENT);
        signal(Signal.SUCCEEDED);
        assertThat(follow(MOMENT).state()).isEqualTo(State.DONE);
        assertThat(host.modes).isEmpty();
    }

    @Test
    void eachRestartAnnouncesANewInstanceBeforeItReleasesTheRequests() {
        host.define(BLOG, SimulatedHost.application("shop", 4000, Optional.empty()));
        for (String before : List.of("", "1")) {
            begin(restart());
            assertThat(follow(MOMENT).state()).isEqualTo(State.HOLDING);
            assertThat(instances()).containsExactly(Map.entry("blog", before), Map.entry("shop", ""));

            host.healthy.clear();
            signal(Signal.SUCCEEDED);
            follow(MOMENT);
            assertThat(host.modes).containsEntry("blog", HoldMode.PAUSE);
            String after = instances().get("blog");
            assertThat(after).isNotEqualTo(before);

            host.healthy.add(3000);
            assertThat(follow(MOMENT).state()).isEqualTo(State.DONE);
            assertThat(instances()).containsExactly(Map.entry("blog", after), Map.entry("shop", ""));
        }
    }

    private Map<String, String> instances() {
        Map<String, String> instances = new TreeMap<>();
        host.announced()
                .forEach(endpoint ->
                        instances.put(endpoint.name(), endpoint.options().instance()));
        return instances;
    }

    @Test
    void aRestartKeepsTheRoutesOfAllApplicationsOnTheSocket() {
        Application admin = SimulatedHost.application("admin", 4000, Optional.empty());
        host.define(ApplicationTarget.move(BLOG, "unix:/run/blog"), ApplicationTarget.move(admin, "unix:/run/blog"));
        begin(restart());

        host.define();

        assertThat(host.announced()).extracting(Application::name).containsExactlyInAnyOrder("blog", "admin");
    }

    @Test
    void aSwitchDoesNotAdviseStoppingAPortThatAnotherApplicationUses() {
        host.define(BLOG, SimulatedHost.application("admin", 3000, Optional.empty()));
        host.healthy.add(3001);

        assertThat(deploy(to(3001)).lines()).last().asString().endsWith("port 3000 still serves admin");
    }

    @Test
    void aRequestThatNeverEndsOnlyDelaysTheCommand() {
        host.first.requests.put("3000", 1);
        begin(restart());

        assertThat(follow(Duration.ofSeconds(29)).state()).isEqualTo(State.WORKING);
        DeployStatus status = follow(MOMENT);

        assertThat(status.state()).isEqualTo(State.HOLDING);
        assertThat(status.warnings()).singleElement().asString().contains("1 request still in flight");
    }

    @Test
    void theCommandDoesNotRunWhileALoadBalancerIsSilent() {
        host.second.silent = true;
        begin(restart());

        assertFailed(follow(Duration.ofMinutes(1)), "no response from lb2, so the command was not run");
    }

    /** A load balancer goes on sending requests to a backend that has lost contact with it. */
    @Test
    void theCommandDoesNotRunWhileNoLoadBalancerIsInSight() {
        host.members = List.of();
        begin(restart());

        assertFailed(follow(Duration.ofMinutes(1)), "the command was not run");
    }

    @Test
    void anApplicationThatDoesNotGetHealthyIsReleasedAndTheDeployFails() {
        begin(restart());
        follow(MOMENT);
        host.healthy.clear();
        signal(Signal.SUCCEEDED);

        assertFailed(follow(DeployRequest.TIMEOUT.plus(MOMENT)), "not healthy after 60 s (GET / answered 503)");
    }

    @Test
    void aHoldEndsWithItsLeaseEvenIfTheApplicationIsDead() {
        begin(restart());
        follow(MOMENT);
        host.healthy.clear();

        host.pass(LEASE.plus(MOMENT));
        assertThat(host.modes).as("the restart may be under way").containsEntry("blog", HoldMode.PAUSE);
        host.pass(RECOVERY);

        assertThat(host.modes).isEmpty();
        assertThat(signal(Signal.SUCCEEDED).state()).isEqualTo(State.FAILED);
    }

    @Test
    void anInterruptionReleasesAHealthyApplicationAtOnce() {
        begin(restart());
        follow(MOMENT);

        signal(Signal.ABORTED);

        assertFailed(follow(Duration.ofMillis(300)), "interrupted");
    }

    @Test
    void aCommandThatHangsDoesNotKeepTheHold() {
        begin(restart());

        assertFailed(follow(DeployRequest.TIMEOUT.plus(MOMENT)), "the command took more than 60 s");
    }

    @Test
    void anApplicationKeepsItsRoutesWhileTheCommandReplacesItsDefinition() {
        begin(restart());
        follow(MOMENT);

        host.define();
        assertThat(host.serving()).containsExactly(Application.STOPPED);
        host.define(BLOG);
        signal(Signal.SUCCEEDED);

        assertThat(follow(MOMENT).state()).isEqualTo(State.DONE);
        assertThat(host.serving()).containsExactly("3000");
    }

    @Test
    void aCheckOfAnEndpointThatIsGoneIsNotWaitedFor() {
        begin(restart());
        follow(MOMENT);
        host.unanswering.add(3000);
        signal(Signal.SUCCEEDED);
        follow(MOMENT);

        host.healthy.add(3001);
        host.define(SimulatedHost.application("blog", 3001, Optional.empty()));

        assertThat(follow(MOMENT).state()).isEqualTo(State.DONE);
    }

    @Test
    void aSecondDeployIsRefusedAndCannotRenewTheFirst() {
        begin(restart());

        assertThatThrownBy(() -> host.result(host.deploys.begin("blog", to(3001))))
                .hasMessageContaining("another deploy of blog is running");
        assertThatThrownBy(() -> host.result(host.deploys.renew("blog", "other", Signal.ABORTED)))
                .hasMessageContaining("no longer knows this deploy");
    }

    // ---- With a target

    @Test
    void switchesWhenTheTargetIsHealthyAndEndsWhenTheOldOneHasNoRequests() {
        host.second.requests.put("3000", 1);
        host.first.streams.put("3000", 1);
        begin(to(3001, "1.5.0", OptionalInt.empty()));
        follow(Duration.ofSeconds(30));
        assertThat(host.announced()).as("nobody knows it yet").hasSize(1);

        host.healthy.add(3001);
        assertThat(follow(Duration.ofSeconds(10)).state()).isEqualTo(State.WORKING);
        assertThat(host.serving()).containsExactly("3001 1.5.0");

        host.second.requests.clear();
        DeployStatus done = follow(MOMENT);
        assertThat(done.state()).isEqualTo(State.DONE);
        assertThat(done.lines())
                .endsWith(
                        "1 WebSocket or stream to port 3000 still open, until you stop it",
                        "blog is at port 3001 (version 1.5.0) now; you may stop port 3000");
        assertThat(host.modes).isEmpty();
    }

    @Test
    void waitsForStreamsOnRequestButNotForEver() {
        host.healthy.add(3001);
        host.first.streams.put("3000", 1);
        begin(new DeployRequest(
                Optional.of("3001"),
                Optional.empty(),
                OptionalInt.empty(),
                DeployRequest.TIMEOUT,
                DeployRequest.DRAIN_TIMEOUT,
                true));

        assertThat(follow(Duration.ofSeconds(20)).state()).isEqualTo(State.WORKING);
        assertThat(follow(Duration.ofSeconds(20)).state()).isEqualTo(State.DONE);
    }

    @Test
    void nothingChangesIfTheTargetNeverGetsHealthy() {
        begin(to(3001));

        assertFailed(
                follow(DeployRequest.TIMEOUT.plus(MOMENT)),
                "port 3001 is not healthy after 60 s (GET / answered 503); blog stays at port 3000");
        assertThat(host.announced()).containsExactly(BLOG);
    }

    @Test
    void nothingChangesIfOneLoadBalancerCannotReachTheTarget() {
        host.healthy.add(3001);
        host.second.blocked.add("3001");
        begin(to(3001));
        follow(MOMENT);
        assertThat(host.serving()).containsExactly("3000");

        assertFailed(follow(ANSWER_LIMIT), "healthy locally, but fails when checked from lb2");
        assertThat(host.announced()).containsExactly(BLOG);
    }

    @Test
    void exactlyOneTargetServesWheneverTheCommandIsInterrupted() {
        Set<List<String>> results = new HashSet<>();
        for (int millis = 0; millis < 500; millis += 10) {
            host = new SimulatedHost(Optional.empty(), BLOG);
            host.healthy.add(3001);
            begin(to(3001));
            host.pass(Duration.ofMillis(millis));
            signal(Signal.ABORTED);
            for (int i = 0; i < 100; i++) {
                assertThat(host.serving()).hasSize(1);
                host.pass(Duration.ofMillis(10));
            }
            assertThat(host.announced()).hasSize(1);
            assertThat(host.modes).isEmpty();
            results.add(host.serving());
        }
        assertThat(results).containsExactlyInAnyOrder(List.of("3000"), List.of("3001"));
    }

    @Test
    void aDeployToThePresentTargetDoesNotSayToStopAnything() {
        assertThat(deploy(to(3000)).lines()).last().asString().endsWith("there is nothing to stop");
    }

    @Test
    void theSwitchSurvivesARestartUntilTheTargetOfTheDefinitionIsEdited() {
        restartWith(BLOG);
        deploy(to(3001, "2.0.0", OptionalInt.empty()));

        restartWith();
        restartWith(BLOG);
        assertThat(host.serving()).containsExactly("3001 2.0.0");

        host.define(BLOG.withVersion("2.0.1").withWeight(50));
        assertThat(host.serving()).as("other edits keep the target").containsExactly("3001 2.0.1");

        host.define(SimulatedHost.application("blog", 3005, Optional.empty()));
        assertThat(host.serving()).containsExactly("3005");
        restartWith(BLOG);
        assertThat(host.serving()).containsExactly("3000");
    }

    @Test
    void aRemovedApplicationLosesItsDeploys() {
        deploy(to(3001));

        host.define();
        host.define(BLOG);

        assertThat(host.serving()).containsExactly("3000");
    }

    @Test
    void aSwitchThatCannotBeSavedIsTakenBack() throws IOException {
        Files.writeString(directory.resolve(SavedStates.DIRECTORY), "a file in the place of the directory");
        restartWith(BLOG);
        host.healthy.add(3001);
        begin(to(3001));

        assertFailed(follow(MOMENT), "cannot be written");
        assertThat(host.serving()).containsExactly("3000");
    }

    @Test
    void aSwitchIsTakenBackIfTheDiskDoesNotRespond() {
        restartWith(BLOG);
        host.healthy.add(3001);
        begin(to(3001));

        for (long i = 0; i < ANSWER_LIMIT.plus(MOMENT).dividedBy(STEP); i++) {
            signal(Signal.ALIVE);
            host.pass(STEP);
        }

        assertFailed(signal(Signal.ALIVE), "the disk does not respond");
    }

    @Test
    void aSwitchIsTakenBackIfOneLoadBalancerStaysWithTheOldTarget() {
        host.healthy.add(3001);
        begin(to(3001));
        while (host.serving().contains("3000")) {
            assertThat(follow(STEP).state()).isEqualTo(State.WORKING);
        }

        host.second.silent = true;

        assertFailed(follow(ANSWER_LIMIT.plus(MOMENT)), "have not accepted the new endpoint");
        assertThat(host.serving()).containsExactly("3000");
    }

    @Test
    void aSwitchDoesNotEndWhileTheRequestsOfALoadBalancerAreUnknown() {
        host.healthy.add(3001);
        host.first.requests.put("3000", 1);
        begin(to(3001));
        follow(MOMENT);

        host.members = List.of("lb1", "lb2", "lb3");
        host.first.requests.clear();
        assertThat(follow(MOMENT).state()).isEqualTo(State.WORKING);

        host.members = List.of("lb1", "lb2");
        assertThat(follow(MOMENT).state()).isEqualTo(State.DONE);
    }

    // ---- Canaries and roll-backs

    @Test
    void aCanaryGetsAVersionAndAShareAndItsPromotionWithdrawsTheOldTarget() {
        deploy(to(3001, "", OptionalInt.of(10)));
        assertThat(host.serving()).containsExactly("3000", "3001 deploy-0.1");
        assertThat(rollout(1).canary()).hasValue(10);
        assertThat(rollout(1).gate()).isFalse();
        assertThatThrownBy(() -> host.result(host.deploys.begin("blog", to(3002))))
                .hasMessageContaining("has a canary at port 3001");

        deploy(to(3001, "", OptionalInt.of(50)));
        assertThat(host.serving()).containsExactly("3000", "3001 deploy-0.1");
        assertThat(rollout(1).canary()).hasValue(50);

        assertThat(decide(true).state()).isEqualTo(State.DONE);
        assertThat(host.serving()).containsExactly("3001 deploy-0.1");
        assertThat(rollout(0)).isEqualTo(RolloutSettings.DEFAULT);

        deploy(to(3000, "", OptionalInt.of(10)));
        assertThat(host.serving()).containsExactly("3001 deploy-0.1", "3000 deploy-0.2");
        decide(false);
        assertThat(host.serving()).containsExactly("3001 deploy-0.1");
    }

    @Test
    void aDecisionAtALoadBalancerEndsTheCanaryAndItsVersionCanBeDeployedAgain() {
        deploy(to(3001, "2.0.0", OptionalInt.of(10)));
        host.first.versions.put("2.0.0", VersionState.ROLLED_BACK);
        host.pass(MOMENT.multipliedBy(2));
        assertThat(host.serving()).containsExactly("3000");

        deploy(to(3001, "2.0.0", OptionalInt.of(10)));
        assertThat(host.serving()).containsExactly("3000", "3001 2.0.0+2");
        host.first.versions.putAll(Map.of("2.0.0+2", VersionState.CURRENT, "", VersionState.RECENT));
        host.pass(MOMENT.multipliedBy(2));
        assertThat(host.serving()).as("nobody has decided").hasSize(2);

        host.first.versions.put("", VersionState.REPLACED);
        host.pass(MOMENT.multipliedBy(2));
        assertThat(host.serving()).containsExactly("3001 2.0.0+2");
        assertThat(host.modes).isEmpty();
    }

    @Test
    void aDecisionAtALoadBalancerIsNotTakenBackWhileAnotherOneIsSilent() {
        deploy(to(3001, "2.0.0", OptionalInt.of(10)));
        host.first.versions.put("2.0.0", VersionState.ROLLED_BACK);
        host.second.silent = true;
        host.pass(MOMENT.multipliedBy(2));

        for (int i = 0; i < 600; i++) {
            assertThat(host.serving()).containsExactly("3000");
            host.pass(Duration.ofMillis(100));
        }
        assertThat(host.modes).isEmpty();
    }

    @Test
    void aPlainDeployIsRolledBackOnceAndOnlyToAHealthyTarget() {
        assertThatThrownBy(() -> decide(false)).hasMessageContaining("no such deploy");
        deploy(to(3001));
        assertThatThrownBy(() -> decide(true)).hasMessageContaining("no such deploy");

        assertThat(host.result(host.deploys.decide("blog", false, Optional.empty(), true))
                        .lines())
                .singleElement()
                .asString()
                .endsWith("only from port 3000");
        host.healthy.remove(3000);
        assertFailed(decide(false), "port 3000 is not healthy");
        assertThat(host.serving()).containsExactly("3001");

        host.healthy.add(3000);
        assertThat(decide(false).state()).isEqualTo(State.DONE);
        assertThat(host.serving()).containsExactly("3000");
        assertThatThrownBy(() -> decide(false)).hasMessageContaining("no such deploy");
    }

    private RolloutSettings rollout(int endpoint) {
        return ApplicationDefaults.BUILT_IN
                .of(host.announced().get(endpoint))
                .orElseThrow()
                .rollout();
    }

    private void restartWith(Application... applications) {
        disk.runDue();
        files.ifPresent(SavedStates::close);
        disk = new ManualWorker();
        files = Optional.of(new SavedStates(new StateDirectory(directory), name -> disk));
        host = new SimulatedHost(files.map(own -> own.file("deploys.json", "lost")), applications);
    }

    private ManualWorker disk = new ManualWorker();
    private Optional<SavedStates> files = Optional.empty();

    @AfterEach
    void close() {
        files.ifPresent(SavedStates::close);
    }

    private void assertFailed(DeployStatus status, String why) {
        assertThat(status.state()).isEqualTo(State.FAILED);
        assertThat(status.lines()).last().asString().contains(why);
        assertThat(host.modes).isEmpty();
    }

    private static DeployRequest restart() {
        return new DeployRequest(
                Optional.empty(),
                Optional.empty(),
                OptionalInt.empty(),
                DeployRequest.TIMEOUT,
                DeployRequest.DRAIN_TIMEOUT,
                false);
    }

    private static DeployRequest to(int port) {
        return to(port, "", OptionalInt.empty());
    }

    private static DeployRequest to(int port, String version, OptionalInt canary) {
        return new DeployRequest(
                Optional.of("" + port),
                Optional.of(version).filter(text -> !text.isEmpty()),
                canary,
                DeployRequest.TIMEOUT,
                DeployRequest.DRAIN_TIMEOUT,
                false);
    }

    private void begin(DeployRequest request) {
        id = host.result(host.deploys.begin("blog", request)).id();
    }

    private DeployStatus deploy(DeployRequest request) {
        host.healthy.add(Integer.valueOf(request.target().orElseThrow()));
        begin(request);
        DeployStatus status = follow(MOMENT);
        assertThat(status.state()).as(status.toString()).isEqualTo(State.DONE);
        return status;
    }

    private DeployStatus decide(boolean promote) {
        CompletableFuture<DeployStatus> result = host.deploys.decide("blog", promote, Optional.empty(), false);
        host.pass(Duration.ofSeconds(10));
        return host.result(result);
    }

    private DeployStatus signal(Signal signal) {
        return host.result(host.deploys.renew("blog", id, signal));
    }

    /** Asks for a time, as the command does. */
    private DeployStatus follow(Duration time) {
        for (long i = 0; i < time.dividedBy(STEP); i++) {
            signal(Signal.ALIVE);
            host.pass(STEP);
            disk.runDue();
        }
        return signal(Signal.ALIVE);
    }
}
