package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.httpAt;
import static io.scrimplb.app.routing.registry.TestCluster.tcp;
import static io.scrimplb.app.routing.registry.TestCluster.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.config.SharedConfigReader;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.wire.ApplicationRules;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Names, settings, versions, ports and quotas belong to an owner. */
class ApplicationOwnersTest {
    private static final String HOST = "blog.example.com";
    private static final Claims INVITED = token();
    private static final Claims OWNER = token(HOST);
    private static final Claims INTRUDER = token("evil.test");
    private static final String PASSWORD = "'filters':[{'headers':{'request':{'set':{'X-Password':'secret'}}}}]";

    private final TestCluster cluster = new TestCluster();

    private static Claims withPort(int port, String... domains) {
        return new Claims(List.of(domains), List.of(PortRange.of(port)));
    }

    private static Application blog(String version, String host) {
        return Application.named("blog")
                .withDomains(List.of(host))
                .withPort(3000)
                .withVersion(version);
    }

    private boolean getsPassword(String host) {
        return !cluster.upstreamAt(host).filters().isEmpty();
    }

    private void awayForDays(String member) {
        cluster.die(member);
        cluster.pass(Duration.ofDays(3));
        cluster.pass(Duration.ofDays(1));
    }

    @Test
    void aTenantWithAShareGetsNoOtherDomainWhileTheOperatorsBackendIsAway() {
        cluster.decide("applications", "blog", "{'owner':'" + HOST + "'}");
        cluster.backend("web", http("blog", HOST, "bank.test")).limited("guest", OWNER, http("blog", HOST));

        cluster.die("web");

        assertThat(cluster.membersAt("bank.test")).doesNotContain("guest");
    }

    @Test
    void settingsStayInForceWhenATenantAddsAShorterDomain() {
        Claims tenant = token(HOST, "b.test");
        cluster.limited("web", tenant, http("blog", HOST));
        cluster.decide("applications", "blog@" + HOST, "{" + PASSWORD + "}");
        awayForDays("web");

        cluster.limited("web", tenant, http("blog", HOST, "b.test"))
                .limited("evil", INTRUDER, http("blog", HOST, "evil.test"));

        assertThat(getsPassword(HOST)).isTrue();
        assertThat(getsPassword("b.test")).isTrue();
        assertThat(getsPassword("evil.test")).isFalse();
    }

    @Test
    void settingsThatATenantLeavesBehindAtItsFormerDomainAreReported() {
        cluster.decide("applications", "blog@" + HOST, "{" + PASSWORD + "}");

        cluster.limited("web", token(HOST, "b.test"), http("blog", "b.test"))
                .limited("evil", INTRUDER, http("blog", "evil.test"));

        assertThat(cluster.problems()).singleElement().asString().contains("blog@b.test", "applications/blog@" + HOST);
    }

    @Test
    void aNameThatIsGivenToAPortDoesNotGoToATenantAtAnotherPort() {
        cluster.decide("applications", "db", "{'owner':':8500'}");

        cluster.limited("evil", withPort(8501), TestCluster.tcp("db", 8501))
                .limited("owner", withPort(8500), TestCluster.tcp("db", 8500));

        assertThat(cluster.registry.spec().upstreams())
                .extracting(UpstreamSpec::name)
                .containsExactlyInAnyOrder("db", "db@:8501");
    }

    @ParameterizedTest
    @ValueSource(strings = {"secret", "invited", "tenant"})
    void anIntruderThatCameFirstGetsNeitherTheNameNorTheSettings(String kind) {
        Claims owner = kind.equals("secret") ? Claims.UNLIMITED : kind.equals("invited") ? INVITED : OWNER;
        cluster.decide(
                "applications",
                "blog",
                "{" + (kind.equals("tenant") ? "'owner':'" + HOST + "'," : "") + PASSWORD + "}");
        cluster.limited("evil", INTRUDER, http("blog", "evil.test"));
        assertThat(getsPassword("evil.test")).isFalse();

        for (int run = 0; run < 2; run++) {
            cluster.limited("web", owner, http("blog", HOST));
            assertThat(cluster.membersAt(HOST)).containsExactly("web");
            assertThat(getsPassword(HOST)).isTrue();
            assertThat(getsPassword("evil.test")).isFalse();
            assertThat(cluster.problems()).isEmpty();

            awayForDays("web");
            assertThat(getsPassword("evil.test")).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTenantIsNotLockedOutAfterTheLoadBalancerRestarts(boolean withState) {
        cluster.limited("evil", INTRUDER, http("blog", "evil.test")).joinBackends("web");
        Registry restarted = cluster.restarted();
        restarted.restore(withState ? cluster.registry.backendsToSave() : List.of());
        restarted.view(cluster.currentView());

        cluster.announceTo(restarted, "evil", INTRUDER, http("blog", "evil.test"));
        cluster.announceTo(restarted, "web", OWNER, http("blog", HOST));

        assertThat(TestCluster.endpoints(
                        restarted, TestCluster.upstreamAt(restarted, HOST).name()))
                .containsExactly("web");
    }

    @Test
    void anAnnouncerGetsNeitherTheNameNorTheSettings() {
        cluster.decide("applications", "blog", "{" + PASSWORD + "}");
        InetAddress at = TestCluster.address("10.1.0.1");
        cluster.registry.leased(new LeasedEndpoint(
                LeasedEndpoint.id("blog", at, 3000, INTRUDER),
                at,
                http("blog", "evil.test"),
                new MemberFacts(INTRUDER, Optional.of(at))));
        cluster.limited("web", OWNER, http("blog", HOST));

        assertThat(getsPassword("evil.test")).isFalse();
        assertThat(cluster.membersAt(HOST)).containsExactly("web");
    }

    @Test
    void invitedMachinesAndThoseWithTheSecretAreReplicas() {
        cluster.backend("a", http("blog", HOST), tcp("db", 8500))
                .limited("b", INVITED, http("blog", HOST), tcp("db", 8500));

        assertThat(cluster.endpoints("blog")).containsExactly("a", "b");
        assertThat(cluster.endpoints("db")).containsExactly("a", "b");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void differentTokensForTheSameDomainsAreReplicas() {
        cluster.limited("a", token("*.example.com"), http("blog", "www." + HOST, HOST))
                .limited("b", withPort(8080, "*.example.com", "other.test"), http("blog", HOST, "www." + HOST));

        assertThat(cluster.membersAt(HOST)).containsExactly("a", "b");
        assertThat(cluster.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {HOST, HOST + ",other.test", "*.example.com", "*"})
    void aWiderTokenKeepsTheApplicationAndItsSettings(String domains) {
        cluster.decide("applications", "blog", "{'owner':'" + HOST + "'," + PASSWORD + "}");
        cluster.limited("old", OWNER, http("blog", HOST)).die("old");

        cluster.limited("new", token(domains.split(",", -1)), http("blog", HOST));

        assertThat(cluster.membersAt(HOST)).containsExactly("new");
        assertThat(getsPassword(HOST)).isTrue();
    }

    @Test
    void settingsForAQualifiedNameReachOnlyThatTenant() {
        cluster.decide("applications", "blog@" + HOST, "{" + PASSWORD + "}");
        cluster.limited("db", withPort(8500), httpAt(8500, "blog", HOST));
        assertThat(cluster.registry.spec().upstreams())
                .flatExtracting(UpstreamSpec::filters)
                .isEmpty();

        cluster.limited("web", OWNER, http("blog", HOST)).limited("evil", INTRUDER, http("blog", "evil.test", HOST));

        assertThat(getsPassword(HOST)).isTrue();
        assertThat(getsPassword("evil.test")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {HOST, ":8501"})
    void aTokenForAnotherPlaceIsNotTheOwner(String owner) {
        cluster.decide("applications", "blog", "{'owner':'" + owner + "'," + PASSWORD + "}");

        cluster.limited("db", withPort(8500), httpAt(8500, "blog", HOST))
                .limited("evil", INTRUDER, httpAt(8501, "blog", "evil.test"));

        assertThat(cluster.registry.spec().upstreams())
                .hasSize(2)
                .flatExtracting(UpstreamSpec::filters)
                .isEmpty();
    }

    @Test
    void anOperatorLearnsThatSettingsDoNotReachATenantAndHowToGiveThem() {
        cluster.limited("web", OWNER, http("blog", HOST));
        cluster.decide("applications", "blog", "{" + PASSWORD + "}");
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains(
                        "apply only to the operator's own application of that name",
                        "set \"owner\": \"" + HOST + "\" in applications/blog");

        cluster.decide("applications", "blog", "{'owner':'" + HOST + "'," + PASSWORD + "}");

        assertThat(getsPassword(HOST)).isTrue();
        assertThat(cluster.registry.status().applications())
                .extracting(ApplicationStatus::name)
                .containsExactly("blog");
        assertThat(cluster.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTenantLosesTheSettingsWithTheNameEvenWhileItIsAway(boolean away) {
        cluster.decide("applications", "blog", "{'owner':'" + HOST + "'," + PASSWORD + "}");
        cluster.limited("web", OWNER, http("blog", HOST));
        if (away) {
            cluster.leave("web");
        }

        cluster.decide("applications", "blog", "{'owner':'other.test'," + PASSWORD + "}");

        assertThat(cluster.membersAt(HOST)).containsExactly("web");
        assertThat(getsPassword(HOST)).isFalse();
        assertThat(cluster.registry.status().applications()).hasSize(1);
    }

    @Test
    void filtersThatMissATenantAreReportedUntilItHasItsOwn() {
        String filters = "{'filters':[{'allow':['10.0.0.0/8']}]}";
        cluster.limited("web", OWNER, http("blog", HOST));

        cluster.decide("applications", Map.of("blog", filters, "blog@" + HOST, "{'balance':'random'}"));
        assertThat(cluster.problems()).singleElement().asString().contains("without the settings of applications/blog");

        cluster.decide("applications", Map.of("blog", filters, "blog@" + HOST, filters));
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aTenantBesideTheOperatorsApplicationLearnsWhoseTheNameIs() {
        cluster.backend("web", http("blog", HOST)).limited("guest", OWNER, http("blog", HOST));

        assertThat(cluster.membersAt(HOST)).containsExactly("web");
        assertThat(cluster.registry.refusals().get(cluster.member("guest").id()))
                .singleElement()
                .asString()
                .contains(
                        "the operator's application blog has priority",
                        "set \"owner\": \"" + HOST + "\" in applications/blog");
    }

    @Test
    void theOrchestratorsMachinesServeTheOperatorsApplication() {
        cluster.registry.policy(TestCluster.policy(SharedConfig.EMPTY, Map.of("blog", Set.of("*.example.com"))));

        cluster.backend("web", http("blog", HOST))
                .limited("made", token("*.example.com"), http("blog", HOST))
                .limited("evil", token("evil.example.com"), http("blog", "evil.example.com"));

        assertThat(cluster.endpoints("blog")).containsExactly("made", "web");
    }

    @Test
    void aRollBackOfATenantsVersionDoesNotStopTheSameVersionOfOthers() throws Exception {
        cluster.limited("evil1", INTRUDER, blog("1.0.0", "evil.test"))
                .limited("evil2", INTRUDER, blog("1.0.1", "evil.test"));
        cluster.registry
                .rollouts()
                .decide(
                        cluster.upstreamAt("evil.test").name(),
                        RolloutAction.ROLL_BACK,
                        "1.0.1",
                        "a canary",
                        false,
                        cluster.clock.instant());
        cluster.registry.rolloutsChanged();
        cluster.announce("evil1");
        cluster.announce("evil2");

        cluster.backend("web", blog("1.0.1", HOST));

        assertThat(cluster.membersAt(HOST)).containsExactly("web");
        assertThat(cluster.upstreamAt(HOST).split().waits("1.0.1")).isFalse();
        assertThat(cluster.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"blog", "other"})
    void theMoreSpecificTokenGetsTheHostFromOneThatCameFirst(String name) {
        cluster.limited("wide", token("*.example.com"), http(name, HOST)).limited("web", OWNER, http("blog", HOST));

        assertThat(cluster.membersAt(HOST)).containsExactly("web");
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains(
                        "tenant",
                        "join with a token that " + (name.equals("other") ? "explicitly lists" : "covers all"));
    }

    @Test
    void aTokenForOneOfTwoDomainsDoesNotKeepTheOwnerFromTheOther() {
        cluster.limited("part", OWNER, http("blog", HOST))
                .limited("web", token(HOST, "www." + HOST), http("blog", HOST, "www." + HOST));

        assertThat(cluster.membersAt("www." + HOST)).containsExactly("web");
    }

    @Test
    void aNamedPortAllowsRawTcpBesideDomainsAndTheDefaultOfAllPortsDoesNot() {
        cluster.limited("db", withPort(8500, HOST), tcp("db", 8500)).limited("web", OWNER, tcp("mail", 8501));

        assertThat(cluster.listeners()).containsExactly("8080 Http", "8500 Tcp");
        assertThat(cluster.problems()).singleElement().asString().endsWith("Use a token with --ports 8501.");
    }

    @ParameterizedTest
    @ValueSource(ints = {80, 443})
    void aTokenForSomeDomainsDoesNotGetTheWebPortsAsRawTcp(int port) {
        cluster.limited("evil", withPort(port, "evil.test"), tcp("all", port));

        assertThat(cluster.listeners()).containsExactly("8080 Http");
    }

    @Test
    void aTenantThatCameFirstDoesNotKeepANamedPortFromItsOwner() {
        cluster.limited("evil1", INTRUDER, httpAt(8500, "squat", "evil.test"))
                .limited("evil2", withPort(8443, "evil.test"), tcp("squat", 8443))
                .registry
                .spec();

        cluster.limited("db", withPort(8500), tcp("db", 8500))
                .limited("web", withPort(8443, HOST), httpAt(8443, "blog", HOST));

        assertThat(cluster.listeners()).containsExactly("8080 Http", "8443 Http", "8500 Tcp");
    }

    @Test
    void rateLimitsCountInTheTableOfTheirOwner() {
        cluster.decide("defaults", "applications", "{'rate-limit':{'requests':5}}");
        cluster.limited("web", INVITED, http("blog", HOST))
                .limited("evil", token("*.evil.test"), http("a", "a.evil.test"), http("b", "b.evil.test"));

        assertThat(cluster.registry.spec().upstreams())
                .extracting(upstream -> ((RateLimitSpec) upstream.filters().get(0)).tenant())
                .containsExactly("*.evil.test", "*.evil.test", "");
    }

    @Test
    void theMachinesOfOneTenantDoNotFillTheListOfProblems() {
        for (int member = 0; member < 60; member++) {
            Application[] refused = new Application[20];
            for (int i = 0; i < refused.length; i++) {
                refused[i] = http("a" + i, "bank.test");
            }
            cluster.limited("evil" + member, INTRUDER, refused);
        }
        cluster.limited("web", OWNER, http("blog", HOST, "typo.test"));

        assertThat(cluster.problems()).anyMatch(problem -> problem.contains("typo.test"));
    }

    @Test
    void everyPlaceGivesAValidNameOfItsOwn() {
        String longHost = "a".repeat(60) + ".example.com";
        cluster.limited("a", token("*.example.com"), http("x", "*.example.com"))
                .limited("b", token("*.example.com"), http("x", longHost))
                .limited("c", token("*.example.com"), http("x", "b." + longHost))
                .limited("d", withPort(8500), httpAt(8500, "x", "[::1]"))
                .limited("e", withPort(8501), tcp("x", 8501));

        assertThat(cluster.registry.spec().upstreams())
                .extracting(UpstreamSpec::name)
                .hasSize(5)
                .contains("x@.example.com", "x@:8501")
                .allMatch(ApplicationRules::isQualifiedName);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "https://blog.example.com", "a b", ":70000", "*"})
    void anOwnerThatIsNoPlaceIsRefused(String owner) {
        assertThat(SharedConfigReader.read(Map.of("applications", Map.of("blog", "{\"owner\":\"" + owner + "\"}")))
                        .problems())
                .singleElement()
                .asString()
                .contains("owner");
    }
}
