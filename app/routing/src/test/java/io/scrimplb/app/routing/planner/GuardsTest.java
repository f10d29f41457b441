package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.OTHER_ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.PUBLIC;
import static io.scrimplb.app.routing.registry.Definitions.container;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static io.scrimplb.app.routing.registry.Definitions.stopped;
import static io.scrimplb.app.routing.registry.TestCluster.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction.Layer;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A route that was served with protection stays closed, however its application disappears, until it is opened on purpose. */
class GuardsTest {

    private static final String URL = "a.test/admin";
    private static final Application SITE = file("site", "a.test/", OPEN, 1);
    private static final Application ADMIN = file("admin", URL, ALLOW, 10);

    private final TestCluster cluster = new TestCluster().backend("web", SITE);

    /** Announces a machine's applications, and returns the answer at the protected URL. */
    private String run(String machine, Application... applications) {
        cluster.backend(machine, applications);
        return answer();
    }

    private String answer() {
        return Definitions.answer(cluster.registry.spec(), URL);
    }

    private String dieForDays(String machine) {
        cluster.die(machine);
        cluster.pass(Duration.ofDays(2));
        cluster.pass(Duration.ofDays(2));
        return answer();
    }

    private String reopen(String machine, String hostOrUrl) {
        cluster.reopen(machine, hostOrUrl);
        return answer();
    }

    private String followHint() {
        Matcher hint = Pattern.compile("'scrimp reopen \"?([^\\s\"]+)\"?'")
                .matcher(cluster.problems().toString());
        assertThat(hint.find()).as("a hint in %s", cluster.problems()).isTrue();
        return reopen("lb", hint.group(1));
    }

    private List<Integer> ports() {
        return cluster.registry.spec().upstreams().stream()
                .filter(upstream -> !upstream.name().equals("site"))
                .flatMap(upstream -> upstream.endpoints().stream())
                .map(endpoint -> endpoint.address().getPort())
                .toList();
    }

    private void decide(RolloutAction action, String version) throws RolloutAction.Refused {
        cluster.registry.rollouts().decide("admin", action, version, "alice", false, cluster.clock.instant());
        cluster.registry.rolloutsChanged();
        cluster.registry.spec();
    }

    @Test
    void aMachineThatDiesLeavesItsProtectedPathClosedAndTheOthersOpen() {
        run("one", ADMIN, file("wiki", "a.test/wiki", "{\"rate-limit\": {\"requests\": 5}}", 1));

        assertThat(dieForDays("one")).isEqualTo("503");
        assertThat(Definitions.answer(cluster.registry.spec(), "a.test/wiki")).isEqualTo("site open");
        assertThat(followHint()).isEqualTo("site open");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aGuardThatHoldsNothingBackIsNoProblem() {
        run("web", ADMIN);

        assertThat(run("web")).isEqualTo("503");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aRevokedMachineLeavesItsHostClosedToWildcardsAndOtherMachines() {
        run("web", file("all", "*.test/", OPEN, 1));
        cluster.limited("shop", token("a.test"), file("shop", "a.test/", ALLOW, 1))
                .registry
                .spec();

        assertThat(cluster.registry.admitOnly(facts -> !facts.claims().equals(token("a.test"))))
                .containsExactly(cluster.endpoint("shop"));
        assertThat(run("other", file("shop", "a.test/", OPEN, 2))).isEqualTo("503");
    }

    @Test
    void anEndedLeaseLeavesItsPathClosed() {
        InetAddress host = TestCluster.address("10.0.0.77");
        cluster.registry.leased(
                new LeasedEndpoint("admin@x", host, ADMIN, new MemberFacts(Claims.UNLIMITED, Optional.of(host))));
        assertThat(answer()).isEqualTo("admin protected");

        cluster.registry.leaseEnded("admin@x");

        assertThat(answer()).isEqualTo("503");
    }

    @Test
    void aDeletedStaticBackendLeavesItsPathClosed() {
        cluster.registry.setStaticApplications(
                List.of(new StaticBackend(ADMIN, List.of(new InetSocketAddress("10.0.0.77", 80)))));
        assertThat(answer()).isEqualTo("admin protected");

        cluster.registry.setStaticApplications(List.of());

        assertThat(answer()).isEqualTo("503");
    }

    @Test
    void aProtectedTlsHostDoesNotFallToAWildcard() {
        Application all = file("all", "*.a.test/", OPEN, 1).withProtocol(ApplicationProtocol.TLS);
        run("one", all, file("db", "db.a.test/", ALLOW, 1).withProtocol(ApplicationProtocol.TLS));
        run("one", all);

        assertThat(cluster.registry.spec().tls().passthroughs())
                .extracting(PassthroughSpec::upstream)
                .containsExactly("all", "scrimp:closed-tls");
    }

    @ParameterizedTest
    @CsvSource({"TCP, TCP", "UDP, UDP", "HTTP, TCP", "TCP, HTTP", "HTTP, TLS", "TLS, HTTP"})
    void anOpenApplicationDoesNotGetAProtectedPortWithAnyProtocol(
            ApplicationProtocol before, ApplicationProtocol after) {
        run("one", container("db", "a.test/", ALLOW, 1).withProtocol(before).withListenPort(8500));
        run("one", container("renamed", "a.test/", OPEN, 2).withProtocol(after).withListenPort(8500));
        assertThat(ports()).isEmpty();

        followHint();

        assertThat(ports()).containsExactly(3002);
    }

    @ParameterizedTest
    @ValueSource(strings = {OPEN, "{\"filters\": [{\"deny\": \"203.0.113.0/24\"}]}"})
    void renamingAContainerDoesNotDropTheProtectionOfItsOverride(String ownSettings) {
        cluster.decide("applications", "admin", ALLOW);
        assertThat(run("one", container("admin", URL, ownSettings, 1))).isEqualTo("admin protected");
        run("one");
        Application renamed = container("renamed", URL, ownSettings, 2)
                .withOrigin(new Origin(Origin.Kind.CONTAINER, "renamed", cluster.clock.millis() + 45_000));

        assertThat(run("one", renamed)).isEqualTo("503");

        cluster.editOverride("admin", OPEN);
        assertThat(answer()).isEqualTo("renamed open");
    }

    @ParameterizedTest
    @ValueSource(strings = {"replace", "remove-filters"})
    void renamingAContainerDoesNotBringBackTheLabelThatItsOverrideHadReplaced(String key) {
        cluster.decide("applications", "admin", "{\"allow\": \"192.0.2.1\", \"" + key + "\": [\"allow\"]}");
        assertThat(run("one", container("admin", URL, ALLOW, 1))).isEqualTo("admin protected");
        run("one");
        Application renamed = container("renamed", URL, ALLOW, 2)
                .withOrigin(new Origin(Origin.Kind.CONTAINER, "renamed", cluster.clock.millis() + 45_000));

        assertThat(run("one", renamed)).isEqualTo("503");
    }

    @Test
    void anOverrideWithoutProtectionReplacesNothing() {
        cluster.decide("applications", "admin", "{\"replace\": [\"allow\"]}");

        assertThat(run("one", container("admin", URL, ALLOW, 1))).isEqualTo("admin protected");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'deny': '203.0.113.0/24'}", "{'when': {'paths': '/admin/users'}, 'allow': '10.0.0.1'}"})
    void aContainerThatLosesItsConstraintStaysClosedAlthoughItHasAPartialRule(String rule) {
        String partial = "{'filters': [%s]}".formatted(rule).replace('\'', '"');
        String constrained =
                "{'filters': [{'allow': '10.0.0.0/8'}, %s]}".formatted(rule).replace('\'', '"');
        run("one", container("admin", URL, constrained, 1));
        assertThat(run("one", container("admin", URL, constrained.replace("/8", "/16"), 1)))
                .isEqualTo("admin protected");

        assertThat(run("one", container("admin", URL, partial, 1))).isEqualTo("503");

        assertThat(followHint()).startsWith("admin");
        assertThat(run("one", container("admin", URL, partial.replace("0.", "1."), 1)))
                .startsWith("admin");
    }

    @Test
    void anOlderConfigurationFileWithdrawsNothingFromAContainer() {
        assertThat(run("one", behindEntryPoint(ALLOW, 1, 20))).isEqualTo("admin protected");

        assertThat(run("one", behindEntryPoint(OPEN, 2, 10))).isEqualTo("503");
        assertThat(run("one", behindEntryPoint(OTHER_ALLOW, 3, 10))).isEqualTo("503");
        assertThat(run("one", behindEntryPoint(ALLOW, 4, 10))).isEqualTo("admin protected");
        assertThat(run("one", behindEntryPoint(OPEN, 5, 15))).isEqualTo("503");
        assertThat(run("one", behindEntryPoint(OPEN, 6, 30))).isEqualTo("503");
        assertThat(run("one", behindEntryPoint(OTHER_ALLOW, 7, 30))).isEqualTo("admin protected");
    }

    @Test
    void undoingAChangeOnPort80KeepsTheGuardOfTheDefaultPort() {
        run("one", ADMIN);
        Application moved = file("admin", URL, ALLOW, 20).withListenPort(80);
        String text = AnnouncementCodec.encode(new Announcement(0, null, List.of(moved)))
                .text();
        String token = cluster.registry
                .placement(cluster.member("one"), new Inquiry(1, Inquiry.Question.ADDING, "admin", text), port -> true)
                .orElseThrow()
                .newGuards()
                .orElseThrow();
        run("one", moved);
        assertThat(run("one")).isEqualTo("503");

        var undone = cluster.registry
                .guardChange(cluster.member("one"), new Inquiry(2, Inquiry.Question.UNDOING, token, text))
                .orElseThrow();

        assertThat(undone.guards()).extracting(guard -> guard.route().port()).containsExactly(80);
    }

    private static Application behindEntryPoint(String filters, int created, long configMillis) {
        return withOuterFilters(container("admin", URL, filters, created), Layer.TRAEFIK, configMillis);
    }

    /** Returns a container whose filters all come from the settings for containers. */
    private static Application withOuterFilters(Application plain, Layer layer, long configMillis) {
        List<String> hashes = plain.options().settings().accessHashes();
        Map<String, Layer> layers = hashes.stream().collect(Collectors.toMap(hash -> hash, hash -> layer));
        return plain.withOrigin(plain.origin()
                .withAttribution(new Origin.Attribution(false, layers, hashes))
                .withConfigMillis(configMillis));
    }

    @Test
    void aGuardOfAnEarlierBuildLoadsAndLearnsThatAConstraintSetIt() throws Exception {
        Application plain = container("admin", URL, ALLOW, 1);
        var earlier = new TestCluster();
        earlier.backend("one", plain).registry.spec();
        ObjectNode saved = (ObjectNode) Json.parse(Json.text(StoredGuard.of(earlier.guards.get(0))));
        saved.remove("guard");
        ((ObjectNode) saved.get("protections").get(0)).put("source", "one CONTAINER admin");
        cluster.registry.mergeGuards(List.of(Json.read(saved, StoredGuard.class).toGuard()));
        assertThat(answer()).isEqualTo("503");

        assertThat(run("one", withOuterFilters(plain, Layer.CONSTRAINT, 0))).isEqualTo("admin protected");

        assertThat(run("one", container("admin", URL, OPEN, 2))).isEqualTo("503");
        assertThat(run("one", container("admin", URL, "{\"filters\": [{\"deny\": \"10.0.0.1\"}]}", 3)))
                .isEqualTo("503");
        assertThat(cluster.problems().toString()).contains("docker.constraint");
        assertThat(followHint()).isEqualTo("admin open");
    }

    @Test
    void aLoadBalancerThatLacksTheOverrideOpensNothing() {
        cluster.decide("applications", "admin", ALLOW);
        run("one", file("admin", URL, OPEN, 1));

        cluster.registry.setPolicy(TestCluster.policy(List.of()));

        assertThat(answer()).isEqualTo("503");
    }

    @Test
    void anEditThatMissedTheProtectionClosesTheRouteUntilTheFilterIsRestoredOrEnded() {
        cluster.decide("applications", "admin", ALLOW);
        run("one", file("admin", URL, OPEN, 1));

        cluster.decide("applications", "admin", OPEN);
        assertThat(answer()).isEqualTo("503");
        cluster.editOverride("admin", OPEN);
        assertThat(answer()).isEqualTo("503");

        cluster.editOverride("admin", ALLOW);
        assertThat(answer()).isEqualTo("admin protected");
        cluster.editOverride("admin", OPEN);
        assertThat(answer()).isEqualTo("admin open");
    }

    @Test
    void aGuardHoldsEvenIfItsRevisionNeverArrives() {
        var other = new TestCluster();
        other.decide("applications", "admin", ALLOW);
        other.backend("one", file("admin", URL, OPEN, 1)).registry.spec();
        cluster.pass(Duration.ofSeconds(1));
        cluster.decide("applications", "admin", OPEN);

        cluster.registry.mergeGuards(other.guards);

        assertThat(run("one", file("admin", URL, OPEN, 1))).isEqualTo("503");
        assertThat(followHint()).isEqualTo("admin open");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void protectionCanBeTakenOutAfterMoreEditsThanTheStoreRemembers(boolean served) {
        cluster.decide("applications", "admin", ALLOW);
        run("one", file("admin", URL, OPEN, 1));
        if (!served) {
            run("one");
        }
        for (int edit = 0; edit < 24; edit++) {
            cluster.editOverride("admin", edit < 12 ? ALLOW : OTHER_ALLOW);
            assertThat(answer()).isEqualTo(served ? "admin protected" : "503");
        }

        cluster.editOverride("admin", OPEN);

        assertThat(answer()).isEqualTo(served ? "admin open" : "503");
        assertThat(reopen("lb", URL)).endsWith("open");
    }

    @Test
    void aFilterThatAllApplicationsHaveGuardsNothing() {
        cluster.decide("defaults", "applications", ALLOW);
        run("one", file("admin", URL, OPEN, 1));

        assertThat(run("one")).isEqualTo("site protected");
    }

    @Test
    void editingTheFileChangesItsProtectionAndOnlyTheKeyPublicRemovesIt() {
        run("one", ADMIN);

        assertThat(run("one", file("admin", URL, OTHER_ALLOW, 10))).isEqualTo("admin protected");
        assertThat(run("one", file("admin", URL, PUBLIC, 9))).isEqualTo("503");
        assertThat(run("one", file("admin", URL, OPEN, 11))).isEqualTo("503");
        assertThat(run("one", file("admin", URL, PUBLIC, 12))).isEqualTo("admin open");
        assertThat(run("one")).isEqualTo("site open");
    }

    @Test
    void anApplicationCanGrowToCoverItsProtectedPathButMovingAwayOpensNothing() {
        run("one", ADMIN);

        assertThat(run("one", file("admin", "b.test/", OPEN, 11))).isEqualTo("503");
        assertThat(run("one", file("admin", "a.test/", ALLOW, 12))).isEqualTo("admin protected");
    }

    @Test
    void aProtectedPathDoesNotFallToALaterProtectedSite() {
        run("one", ADMIN);
        run("web", file("site", "a.test/", OTHER_ALLOW, 20));

        assertThat(run("one")).isEqualTo("503");
    }

    @ParameterizedTest
    @ValueSource(strings = {"admin", "aaa"})
    void anotherSourceNeedsTheSameFiltersOrLaterProtection(String name) {
        run("one", ADMIN);
        assertThat(run("two", file(name, URL, OTHER_ALLOW, 9))).isEqualTo("admin protected");
        assertThat(cluster.endpoints("admin")).containsExactly("one");
        assertThat(dieForDays("one")).isEqualTo("503");

        assertThat(run("two", file(name, URL, OPEN, 20).withVersion("2.0.0"))).isEqualTo("503");
        assertThat(run("two", file(name, URL, ALLOW, 9))).isEqualTo(name + " protected");
        run("two");
        assertThat(run("three", file(name, URL, OTHER_ALLOW, 11))).isEqualTo(name + " protected");
        assertThat(cluster.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReplicaWithTheOldProtectionDoesNotStandIn(boolean absent) {
        run("one", ADMIN);
        run("two", ADMIN);
        if (absent) {
            cluster.leave("two");
        }
        run("one", file("admin", URL, OTHER_ALLOW, 11));

        cluster.die("one");

        assertThat(answer()).isEqualTo("503");
    }

    @Test
    void replicasOpenOnlyOnceBothAreEdited() {
        run("one", ADMIN);
        run("two", ADMIN);

        assertThat(run("one", file("admin", URL, PUBLIC, 11))).isEqualTo("admin protected");
        assertThat(run("two", file("admin", URL, OPEN, 12))).isEqualTo("admin open");
        assertThat(run("two", file("admin", URL, PUBLIC, 13))).isEqualTo("admin open");
        assertThat(cluster.endpoints("admin")).containsExactly("one", "two");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOlderContainerStaysOutUntilItIsCreatedAgain(boolean wasProtected) {
        String labels = wasProtected ? OTHER_ALLOW : PUBLIC;
        Application older = container("admin", URL, labels, 1);
        Application newer = container("admin", URL, ALLOW, 2);
        run("one", older, newer);
        assertThat(ports()).containsExactly(3002);

        assertThat(run("one", older, stopped(newer))).isEqualTo("503");
        assertThat(run("one", older)).isEqualTo("503");

        run("one", older, container("admin", URL, labels, 3));
        assertThat(ports()).containsExactly(3001, 3003);
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void anEarlierVersionWithOtherProtectionServesOnlyAfterTheCommandThatTheStatusNames() throws Exception {
        run("one", container("admin", URL, OTHER_ALLOW, 1).withVersion("1.0.0"));
        run("two", container("admin", URL, ALLOW, 2).withVersion("2.0.0"));
        assertThat(ports()).containsExactly(3001);
        decide(RolloutAction.PROMOTE, "2.0.0");
        assertThat(ports()).containsExactly(3002);

        assertThat(dieForDays("two")).isEqualTo("503");

        followHint();
        assertThat(ports()).containsExactly(3001);
    }

    @Test
    void aPinDoesNotReachAnOpenVersionWhenTheProtectedOneHasGone() {
        run("one", ADMIN.withVersion("1.0.0"));
        run(
                "two",
                container("admin", URL, "{\"rollout\": {\"pin\": \"header:X-Version\"}}", 20)
                        .withVersion("2.0.0"));
        assertThat(ports()).containsExactly(3000);

        cluster.die("one");

        assertThat(ports()).isEmpty();
    }

    @Test
    void aRefusedDefinitionOpensNothing() {
        Application notice = file("notice", URL, OPEN, 20);
        run("one", ADMIN);

        assertThat(run("one", file("admin", URL, OPEN, 11).withListenPort(7))).isEqualTo("503");
        assertThat(run("one", notice, file("admin", URL, OPEN, 12).closed(0))).isEqualTo("503");
        assertThat(run("one", notice, file("admin", "a.test/admni", OPEN, 13).closed(0)))
                .isEqualTo("503");
    }

    @Test
    void anInvalidDefinitionTakesNoServedRouteAndLeavesNothingBehind() {
        assertThat(run("one", file("first", "a.test/", OPEN, 2).closed(0), ADMIN.closed(1)))
                .isEqualTo("503");

        assertThat(run("one")).isEqualTo("site open");
        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.guards).isEmpty();
    }

    @Test
    void aLimitedMachineNeitherClosesNorOpensOtherDomains() {
        cluster.limited("shop", token("b.test"), ADMIN.closed(0));
        assertThat(answer()).isEqualTo("site open");
        run("one", ADMIN);
        run("one");

        assertThat(reopen("shop", "a.test")).isEqualTo("503");
        assertThat(reopen("one", "https://a.test/admin/")).isEqualTo("site open");
    }

    @Test
    void aRemovalDropsAbsentDefinitionsButNotWhatAnotherMachineServes() {
        run("one", ADMIN);
        run("two", ADMIN);
        cluster.leave("one");
        assertThat(cluster.reopen("lb", "a.test").guards()).isEmpty();

        cluster.leave("two");
        cluster.remove("lb", "admin");

        assertThat(answer()).isEqualTo("503");
        assertThat(cluster.registry.backendsToSave()).hasSize(1);
        assertThat(reopen("lb", "a.test")).isEqualTo("site open");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void removingTheOldNameDoesNotPublishARenamedApplication(boolean removedFirst) {
        run("one", ADMIN);
        run("one");
        if (removedFirst) {
            cluster.remove("lb", "admin");
        }
        run("one", file("renamed", URL, OPEN, 20));
        cluster.remove("lb", "admin");

        assertThat(answer()).isEqualTo("503");
        assertThat(cluster.reopen("lb", "a.test").notes())
                .singleElement()
                .asString()
                .contains("becomes public, and leads to renamed");
        assertThat(answer()).isEqualTo("renamed open");
    }

    @Test
    void aBackendReopensWhatTheConsoleHasNotProtected() {
        run("one", ADMIN);
        run("one");
        run("two");
        assertThat(reopen("two", "a.test")).isEqualTo("site open");

        cluster.decide("applications", "admin", ALLOW);
        run("one", file("admin", URL, OPEN, 20));
        run("one");

        assertThat(cluster.reopen("one", "a.test").notes())
                .singleElement()
                .asString()
                .contains("on a load balancer");
        assertThat(answer()).isEqualTo("503");
    }

    @Test
    void aClosedRouteThatHoldsNobodyBackIsListedButIsNoProblem() {
        run("one", ADMIN);
        run("one");
        run("web");

        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.registry.status().closedRoutes())
                .singleElement()
                .extracting(ClosedRoute::description)
                .asString()
                .contains("a.test", "admin was served there with an allow list", "scrimp reopen");
    }

    @Test
    void aChangedRuleForOnePathOnAnotherMachineReplacesTheOldOne() {
        String rule = "{\"filters\": [{\"when\": {\"paths\": \"/admin\"}, \"allow\": \"%s\"}]}";
        run("web");
        run("one", file("shop", "a.test/", rule.formatted("10.1.0.0/16"), 10));
        run("one");
        run("two", file("shop", "a.test/", rule.formatted("10.2.0.0/16"), 20));

        assertThat(Definitions.checks(cluster.registry.spec(), 8080, URL)).isEqualTo("shop 10.2.0.0/16");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aGuardFollowsItsRouteWhenHttpsIsTurnedOn() {
        run("one", ADMIN);
        run("one");
        var https = new ListenerTlsPolicy(true, Set.of(), OptionalInt.of(8080), 8443, true, false);

        cluster.registry.setPolicy(TestCluster.policy(new ClaimPolicy(
                TestCluster.LISTEN_PORTS, List.of(), 8443, ApplicationDefaults.BUILT_IN, https, Optional.empty())));

        assertThat(cluster.routes()).containsExactly("8443 a.test / site", "8443 a.test /admin scrimp:closed");
    }

    @Test
    void aGuardFollowsItsRouteToAnotherDefaultPort() {
        run("one", ADMIN);
        run("one");

        useDefaultPort(8090);

        assertThat(cluster.routes()).containsExactly("8090 a.test / site", "8090 a.test /admin scrimp:closed");
    }

    @Test
    void aGuardAlsoStaysWithTheDefaultPortOnceItsDefinitionHasNamedIt() {
        run("one", ADMIN);
        run("one", file("admin", URL, ALLOW, 11).withListenPort(8080));
        run("one");

        useDefaultPort(8090);
        run("one", file("renamed", URL, OPEN, 20).withListenPort(8080));

        assertThat(cluster.routes()).contains("8080 a.test /admin scrimp:closed");
    }

    private void useDefaultPort(int port) {
        cluster.registry.setPolicy(TestCluster.policy(new ClaimPolicy(
                TestCluster.LISTEN_PORTS,
                List.of(),
                port,
                ApplicationDefaults.BUILT_IN,
                ListenerTlsPolicy.OFF,
                Optional.empty())));
    }

    @ParameterizedTest
    @ValueSource(ints = {8443, 8080})
    void aGuardStaysWithThePortThatItsDefinitionNamesWhenHttpsIsLost(int named) {
        var https = new ListenerTlsPolicy(true, Set.of(), OptionalInt.of(8080), 8443, true, false);
        cluster.registry.setPolicy(TestCluster.policy(new ClaimPolicy(
                TestCluster.LISTEN_PORTS, List.of(), 8443, ApplicationDefaults.BUILT_IN, https, Optional.empty())));
        run("one", ADMIN.withListenPort(named));
        run("one");

        cluster.registry.setPolicy(TestCluster.policy(List.of()));
        run("one", file("renamed", URL, OPEN, 20).withListenPort(named));

        assertThat(cluster.routes()).contains(named + " a.test /admin scrimp:closed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ", \"protected-paths\": [\"/admin/users\"]"})
    void aLoadBalancerWithAnEmptyDiskDoesNotOverwriteTheGuardOfALaterDefinition(String scope) {
        cluster.pass(Duration.ofSeconds(1));
        Application older = container("admin", URL, "{\"allow\": \"198.51.100.0/24\"" + scope + "}", 1);
        run("one", container("admin", URL, "{\"allow\": \"192.0.2.0/24\"" + scope + "}", 5));
        run("one", older);
        var wiped = new TestCluster();
        wiped.pass(Duration.ofHours(1));
        wiped.backend("one", older).registry.spec();

        cluster.registry.mergeGuards(wiped.guards);
        wiped.registry.mergeGuards(cluster.guards);

        assertThat(Definitions.answer(cluster.registry.spec(), URL + "/users")).isEqualTo("503");
        assertThat(Definitions.answer(wiped.registry.spec(), URL + "/users")).isEqualTo("503");
    }

    @Test
    void whatIsServedWhenClientsAreFirstAcceptedIsGuardedAtOnce() {
        cluster.registry.setAccepting(false);
        run("one", ADMIN);

        cluster.registry.setAccepting(true);

        assertThat(run("one")).isEqualTo("503");
    }

    @Test
    @Tag(Part.SLOW)
    void aFullTableRefusesTheNewDefinitionAndKeepsTheOldGuards() {
        List<String> hosts = IntStream.range(0, Guard.MAX_ROUTES)
                .mapToObj(number -> "h" + number + ".test")
                .toList();
        run("one", file("many", URL, ALLOW, 1).withDomains(hosts));

        assertThat(run("one", ADMIN)).isEqualTo("503");
        assertThat(cluster.problems()).anyMatch(line -> line.contains("already guards 10000"));
        assertThat(Definitions.answer(cluster.registry.spec(), "h0.test/admin")).isEqualTo("503");
        assertThat(reopen("lb", "h0.test")).isEqualTo("admin protected");
    }

    @Test
    void anAddressOnAContainerNetworkIsUsedOnlyWhileItsMachineIsPresent() {
        var endpoint = NamedEndpoint.of("admin", null)
                .at("10.0.0.77", NetworkTypes.network("10.0.0.0/24").orElseThrow());
        Application application = container("admin", URL, OPEN, 1).at(3000, endpoint);
        assertThat(run("one", application)).isEqualTo("admin open");

        cluster.leave("one");

        assertThat(answer()).isEqualTo("503");
        assertThat(run("one", application)).isEqualTo("admin open");
    }

    @Test
    void theAddressOfAContainerIsNeverRestored() {
        run("one", container("admin", URL, OPEN, 1));
        Registry next = cluster.restarted();

        next.restore(cluster.registry.backendsToSave());

        assertThat(Definitions.answer(next.spec(), URL)).isEqualTo("503");
        assertThat(Definitions.answer(next.spec(), "a.test/")).isEqualTo("site open");
    }

    @Test
    void aLaterRuleForOnePathDoesNotReplaceTheProtectionOfAnotherSource() {
        run("one", ADMIN);
        run("two", file("zz", URL, "{\"filters\": [{\"when\": {\"paths\": \"/admin/.git\"}, \"respond\": 404}]}", 20));

        assertThat(run("one")).isEqualTo("503");
        assertThat(run("one", ADMIN)).isEqualTo("admin protected");
    }

    @Test
    void aFileThatIsRestoredWithItsOldTimeServesOnlyIfItHasAllRecordedFilters() {
        String both = "{\"filters\": [{\"allow\": \"192.0.2.0/24\"}, {\"deny\": \"192.0.2.7\"}]}";
        run("one", file("admin", URL, ALLOW, 12));
        assertThat(run("one", file("admin", URL, both, 11))).isEqualTo("admin protected");

        assertThat(run("one", ADMIN)).isEqualTo("admin protected");
        assertThat(run("one", file("admin", URL, OTHER_ALLOW, 10))).isEqualTo("503");

        assertThat(followHint()).isEqualTo("admin protected");
    }

    private static String users(int count, char password) {
        return IntStream.range(0, count)
                .mapToObj(i -> "\"u" + i + ":$apr1$rfxpN3Vi$" + password + "bVxIMrEBfobWLmHO9hAP.\"")
                .collect(Collectors.joining(",", "{\"password\": [", "]}"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100})
    void anOlderFileWithOtherUsersServesOnlyOnceItIsTouched(int count) {
        run("one", file("admin", URL, users(count + 1, 'a'), 20));
        assertThat(run("one", file("admin", URL, users(count, 'a'), 12))).isEqualTo("503");
        assertThat(run("one", file("admin", URL, users(count, 'b'), 11))).isEqualTo("503");

        assertThat(run("one", file("admin", URL, OPEN, 15))).isEqualTo("503");
        assertThat(run("one", file("admin", URL, users(count + 2, 'a'), 10))).isEqualTo("503");
        assertThat(cluster.problems().toString()).contains("older than the one that was served", "'touch ");
        assertThat(run("one", file("admin", URL, users(count + 2, 'a'), 21))).isEqualTo("admin protected");
    }

    @Test
    void aLimitedMachineEndsOnlyItsOwnGuards() {
        run("one", ADMIN);
        run("one");
        cluster.limited("shop", token("a.test"), file("admin", "a.test/own", ALLOW, 1))
                .registry
                .spec();
        cluster.limited("shop", token("a.test"));

        assertThat(reopen("shop", "a.test")).isEqualTo("503");
        assertThat(reopen("shop", URL)).isEqualTo("503");
        assertThat(reopen("shop", "a.test/own")).isEqualTo("503");
        assertThat(Definitions.answer(cluster.registry.spec(), "a.test/own")).isEqualTo("site open");
    }

    @Test
    void aLimitedMachineCannotFillTheTable() {
        List<String> hosts = IntStream.range(0, Guard.MAX_ROUTES)
                .mapToObj(number -> "h" + number + ".test")
                .toList();
        cluster.limited("shop", token("*.test"), file("many", URL, ALLOW, 1).withDomains(hosts))
                .registry
                .spec();

        assertThat(run("one", ADMIN)).isEqualTo("admin protected");
        assertThat(cluster.guards.size()).isOne();
    }
}
