package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.SplitSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RegistryVersionsTest {
    private final TestCluster cluster = new TestCluster();

    @Test
    void theFirstSpecWithAnIncompatibleVersionLetsItWait() {
        cluster.backend("a", catalog("catalog-2.4.2", null)).registry.spec();

        cluster.backend("b", catalog("2.5.1", null));

        assertThat(upstream().endpoints()).extracting(EndpointSpec::version).containsExactly("2.4.2", "2.5.1");
        assertThat(upstream().split().waits("2.5.1")).isTrue();
        assertThat(upstream().split().waits("2.4.2")).isFalse();
    }

    @Test
    void theSettingsOfTheCurrentVersionHoldAndANewOneSaysHowItIsRolledOut() {
        cluster.backend("b", catalog("2.5.1", "{\"balance\":\"random\",\"rollout\":{\"canary\":\"5%\"}}", "2.4.x"));
        cluster.backend("a", catalog("2.4.2", "{\"balance\":\"round-robin\"}"));

        assertThat(upstream().policy()).isEqualTo(BalancePolicy.ROUND_ROBIN);
        assertThat(upstream().split().groups())
                .containsExactly(
                        new SplitSpec.Group(Set.of("2.4.2"), 100, false),
                        new SplitSpec.Group(Set.of("2.5.1"), 5, false));
        assertThat(cluster.problems()).singleElement().asString().contains("sets balance differently from");
    }

    @Test
    void aVersionWhoseBackendHasCrashedServesUntilItsApplicationIsGoneToo() {
        startBoth();

        cluster.leave("a");
        cluster.pass(Duration.ofHours(1));
        assertThat(upstream().split().waits("2.5.1")).isTrue();

        cluster.registry.takeEndpointsToCheck();
        cluster.registry.checked(cluster.endpoint("a"), false);
        assertThat(upstream().endpoints()).extracting(EndpointSpec::version).containsExactly("2.5.1");
    }

    @Test
    void aVersionThatComesAfterTheCrashWaitsToo() {
        cluster.backend("a", catalog("2.4.2", null)).registry.spec();
        cluster.leave("a");

        cluster.backend("b", catalog("2.5.1", null)).registry.spec();
        cluster.pass(Duration.ofHours(1));

        assertThat(upstream().split().waits("2.5.1")).isTrue();
    }

    @Test
    void aCleanRestartOfItsBackendDoesNotInterruptAVersion() {
        startBoth();

        cluster.goodbye("a", catalog("2.4.2", null));
        cluster.leave("a");
        cluster.pass(Duration.ofSeconds(30));
        assertThat(upstream().split().waits("2.5.1")).isTrue();

        cluster.nextRun("a", catalog("2.4.2", null));
        assertThat(upstream().split().waits("2.5.1")).isTrue();
    }

    @Test
    void aVersionWhoseBackendSaidGoodbyeHasStoppedWhenThatDoesNotComeBack() {
        startBoth();

        cluster.goodbye("a", catalog("2.4.2", null));
        cluster.leave("a");
        cluster.pass(RegistryPolicy.Retention.defaults().restart());

        assertThat(upstream().endpoints()).extracting(EndpointSpec::version).containsExactly("2.5.1");
    }

    @Test
    void theDomainsAndPathsOfAVersionApplyOnlyWhileItServes() throws Exception {
        cluster.backend("shop", TestCluster.http("shop", "shop.test"));
        cluster.backend("a", catalog("2.4.2", null)).registry.spec();
        List<String> before = cluster.routes();

        cluster.backend("b", nextCatalog());
        assertThat(cluster.routes()).isEqualTo(before);
        cluster.leave("a");
        assertThat(cluster.routes()).isEqualTo(before);

        decide(RolloutAction.PROMOTE, "3.0.0");
        cluster.registry.spec();
        assertThat(cluster.routes()).containsExactly("8080 shop.test / shop", "8080 shop.test /search catalog");
    }

    @Test
    void ifOnlyARolledBackVersionRunsItGetsNoRequestsAndAProblemSaysWhy() throws Exception {
        cluster.backend("a", catalog("2.4.2", null)).registry.spec();
        cluster.backend("b", nextCatalog()).registry.spec();
        decide(RolloutAction.ROLL_BACK, "3.0.0");

        cluster.announce("a");

        assertThat(upstream().split().waits("3.0.0")).isTrue();

        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("No version is allowed to receive requests", "rolled it back");
    }

    @Test
    void aLoadBalancerAdoptsADeadBackendThatItKnewOnlyFromOthers() {
        cluster.backendAt("a", "127.0.0.1", catalog("2.4.2", null));
        Registry joined = cluster.restarted();
        joined.applyView(cluster.currentView());
        joined.applyAnnouncement(
                cluster.member("a"),
                new Announcement(1, null, List.of(catalog("2.4.2", null))),
                new MemberFacts(Claims.UNLIMITED, Optional.empty()));
        cluster.leave("a");
        joined.applyView(cluster.currentView());

        joined.adopt(cluster.registry.awayInUse());

        assertThat(joined.spec().upstreams().get(0).endpoints()).hasSize(1);
    }

    @Test
    void aWaitingVersionOnTheSameMachineIsNotMistakenForARestartOfTheDeadBackend() {
        cluster.backend("a", catalog("2.4.2", null)).registry.spec();
        cluster.leave("a");
        List<SavedBackend> away = cluster.registry.awayInUse();

        cluster.nextRun("a", catalog("2.5.1", null).withPort(3999));
        cluster.registry.adopt(away);

        assertThat(upstream().endpoints())
                .extracting(EndpointSpec::version)
                .containsExactlyInAnyOrder("2.4.2", "2.5.1");
        assertThat(upstream().split().waits("2.5.1")).isTrue();
    }

    @Test
    void aReplacedVersionWaitsAndTakesOverAgainWhenASourceIsChangedBackToIt() throws Exception {
        promoteSecond();
        cluster.announce("a", catalog("2.5.1", null));
        assertThat(roles()).containsExactly("2.5.1 serving");

        cluster.announce("a", catalog("2.4.2", null));
        assertThat(roles()).containsExactly("2.5.1 serving", "2.4.2 waiting");

        cluster.nextRun("b", catalog("2.4.2", null));
        assertThat(roles()).containsExactly("2.4.2 serving");
    }

    @Test
    void aSourceThatOnlyReturnsWithAReplacedVersionBringsNothingBack() throws Exception {
        promoteSecond();
        cluster.announce("a");
        cluster.announce("b");
        cluster.registry.spec();

        cluster.nextRun("a", TestCluster.later(catalog("2.4.2", null)));
        cluster.backend("c", TestCluster.later(catalog("2.4.2", null)));

        assertThat(roles()).containsExactly("2.4.2 replaced");
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("'scrimp deploy catalog --promote --version 2.4.2'");
    }

    @Test
    void aRolledBackVersionStaysOutWhenASourceIsChangedToIt() throws Exception {
        startBoth();
        decide(RolloutAction.ROLL_BACK, "2.5.1");

        cluster.announce("a", catalog("2.5.1", null));

        assertThat(roles()).containsExactly("2.5.1 rolled-back");
    }

    @Test
    void theCommandInAHintQuotesAnUnusualVersion() throws Exception {
        cluster.backend("a", catalog("2.4.2", null)).registry.spec();
        cluster.backend("b", catalog("3.0~rc1", null)).registry.spec();
        decide(RolloutAction.ROLL_BACK, "3.0~rc1");

        cluster.announce("a");

        assertThat(cluster.problems()).singleElement().asString().contains("--promote --version \"3.0~rc1\"'");
    }

    @Test
    void theCommandInAHintEscapesAVersionThatAShellWouldInterpret() throws Exception {
        cluster.backend("a", catalog("2.4.2", null)).registry.spec();
        cluster.backend("b", catalog("$(reboot)", null)).registry.spec();
        decide(RolloutAction.ROLL_BACK, "$(reboot)");

        cluster.announce("a");

        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("'scrimp deploy catalog --promote --version \\$\\(reboot\\)'");
    }

    private void promoteSecond() throws RolloutAction.Refused {
        startBoth();
        decide(RolloutAction.PROMOTE, "2.5.1");
        assertThat(roles()).containsExactly("2.5.1 serving", "2.4.2 replaced");
    }

    private List<String> roles() {
        cluster.registry.spec();
        return cluster.registry.rollouts().status("catalog").plan().versions().stream()
                .map(entry -> entry.version() + " " + entry.role().label())
                .toList();
    }

    private void decide(RolloutAction action, String version) throws RolloutAction.Refused {
        cluster.registry.rollouts().decide("catalog", action, version, "alice", false, cluster.clock.instant());
        cluster.registry.rolloutsChanged();
    }

    private static Application nextCatalog() {
        return Application.named("catalog")
                .withDomains(List.of("shop.test"))
                .withPaths(List.of("/search"))
                .withPort(3000)
                .withVersion("3.0.0");
    }

    @Test
    void aWaitingVersionIsNotReachedWithoutItsFiltersAndLocksNobodyOut() {
        cluster.backend("a", catalog("2.4.2", null)).registry.spec();
        cluster.backend("b", catalog("2.5.1", "{\"filters\":[{\"allow\":\"10.0.0.0/8\"}]}"));

        assertThat(upstream().filters()).isEmpty();
        assertThat(upstream().endpoints()).extracting(EndpointSpec::version).containsExactly("2.4.2");

        cluster.backend("a");

        assertThat(upstream().filters()).hasSize(1);
        assertThat(upstream().endpoints()).extracting(EndpointSpec::version).containsExactly("2.5.1");
    }

    @Test
    void theStatusSaysWhenAWaitingVersionStandsIn() {
        startBoth();
        ApplicationStatus status = cluster.registry.status().applications().get(0);
        List<UpstreamCondition.OfEndpoint> endpoints = status.endpoints().stream()
                .map(endpoint -> new UpstreamCondition.OfEndpoint(
                        endpoint.member(),
                        endpoint.address(),
                        0,
                        endpoint.version().equals("2.4.2") ? Map.of(EndpointFact.EJECTED, Instant.EPOCH) : Map.of(),
                        false))
                .toList();

        assertThat(status.with(new UpstreamCondition("catalog", 0, endpoints))
                        .rollout()
                        .plan()
                        .versions())
                .extracting(RolloutPlan.Entry::sentence)
                .contains("2.5.1 serves temporarily, because the instances of 2.4.2 are unavailable");
    }

    private void startBoth() {
        cluster.backend("a", catalog("2.4.2", null)).registry.spec();
        cluster.backend("b", catalog("2.5.1", null)).registry.spec();
    }

    @Test
    void anApplicationThatIsForgottenLeavesNothingBehind() {
        cluster.backend("a", catalog("1.0.0", null))
                .backend("b", catalog("2.0.0", null))
                .registry
                .spec();
        cluster.announce("a");
        cluster.announce("b");

        cluster.pass(Duration.ofHours(1));
        cluster.registry.spec();

        assertThat(cluster.registry.rollouts().toSave()).isEmpty();
    }

    private UpstreamSpec upstream() {
        return cluster.registry.spec().upstreams().get(0);
    }

    private static Application catalog(String version, String settings, String... compatibleWith) {
        return Application.named("catalog")
                .withDomains(List.of("catalog.test"))
                .withPort(3000)
                .withVersion(version)
                .withOptions(new ApplicationOptions(
                        null, null, null, TestSettings.of(settings), List.of(compatibleWith), null, ""));
    }
}
