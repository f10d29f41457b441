package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.rollout.RolloutAction;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.NamedEndpoint;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.PassthroughSpec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The routes of a protected application stay closed, however it disappears, until its owner reopens them. */
class RegistryProtectionTest {
    private static final String ALLOW = "{\"filters\": [{\"allow\": \"192.0.2.0/24\"}]}";
    private static final Application SITE = http("site", "a.test");
    private static final Application ADMIN = application("admin", "a.test", "/admin", ALLOW);
    private static final String SITE_ROUTE = "8080 a.test / site";
    private static final String CLOSED_ROUTE = "8080 a.test /admin scrimp:closed";

    private static final String OTHER_ALLOW = ALLOW.replace("192.0.2", "198.51.100");
    private static final Duration RESTART = Duration.ofSeconds(15);

    private final TestCluster cluster = new TestCluster();
    private long revision = 100;

    private static Application application(String name, String domain, String path, @Nullable String settings) {
        return application(name, ApplicationProtocol.HTTP, domain, path, settings);
    }

    private static Application application(
            String name, ApplicationProtocol protocol, String domain, String path, @Nullable String settings) {
        var options = ApplicationOptions.NONE.withSettings(settings);
        return Application.named(name)
                .withProtocol(protocol)
                .withDomains(List.of(domain))
                .withPaths(List.of(path))
                .withPort(3000)
                .withOptions(options);
    }

    /** What is missing was removed on purpose. */
    private void announce(String member, Claims rights, Application... applications) {
        cluster.announce(
                member, rights, new Announcement(++revision, null, List.of(applications), false, TunnelMode.OFF, true));
    }

    private void passDays() {
        cluster.pass(Duration.ofDays(2));
        cluster.pass(Duration.ofDays(2));
    }

    private void remove(String member, String name) {
        cluster.registry.mergeClosedPaths(
                cluster.registry.removals(cluster.member(member), name).orElseThrow());
    }

    @Test
    void aBackendThatDiesLeavesItsProtectedPathClosedAndTheOthersOpen() {
        cluster.backend("web", SITE).backend("other", ADMIN, application("wiki", "a.test", "/wiki", null));

        cluster.die("other");
        cluster.pass(RESTART);
        assertThat(cluster.problems())
                .satisfiesExactly(
                        cause -> assertThat(cause)
                                .startsWith("backend other: The Scrimp process left the cluster unexpectedly"),
                        closed -> assertThat(closed)
                                .startsWith("application admin:")
                                .contains("scrimp remove admin"));
        passDays();

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);
        assertThat(cluster.problems()).singleElement().asString().contains("scrimp remove admin");
    }

    @Test
    void aBackendIsReportedAsClosedOnlyIfItStaysAwayForLongerThanARestart() {
        cluster.backend("web", ADMIN).goodbye("web", ADMIN);

        cluster.die("web");
        cluster.pass(RESTART.minusSeconds(1));
        assertThat(cluster.problems()).isEmpty();

        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.problems()).singleElement().asString().contains("scrimp remove admin");
    }

    @Test
    void aRevokedTenantLeavesItsHostClosedToTheWildcardAndToWiderTokens() {
        Claims shop = token("shop.a.test");
        cluster.backend("web", http("all", "*.a.test"))
                .limited("tenant", shop, application("shop", "shop.a.test", "/", ALLOW));

        var unused = cluster.registry.admitOnly(facts -> !facts.claims().equals(shop));
        cluster.limited("wide", token("*.a.test"), http("shop", "shop.a.test"));

        assertThat(cluster.routes()).containsExactly("8080 *.a.test / all", "8080 shop.a.test / scrimp:closed");
    }

    @Test
    void anEndedLeaseAndADeletedStaticBackendLeaveTheirPathsClosed() {
        InetAddress host = TestCluster.address("10.0.0.77");
        cluster.registry.leased(
                new LeasedEndpoint("admin@x", host, ADMIN, new MemberFacts(Claims.UNLIMITED, Optional.of(host))));
        cluster.registry.staticApplications(List.of(new StaticBackend(
                Application.named("wiki").withDomains(List.of("b.test")).withOptions(ADMIN.options()),
                List.of(new InetSocketAddress(host, 80)))));

        cluster.registry.leaseEnded("admin@x", false);
        cluster.registry.staticApplications(List.of());
        passDays();

        assertThat(cluster.routes()).containsExactly(CLOSED_ROUTE, "8080 b.test / scrimp:closed");
    }

    @Test
    void aProtectedTlsHostDoesNotFallToAWildcard() {
        Application all = application("all", ApplicationProtocol.TLS, "*.a.test", "/", null);
        cluster.backend("web", all, application("db", ApplicationProtocol.TLS, "db.a.test", "/", ALLOW));

        announce("web", Claims.UNLIMITED, all);

        assertThat(cluster.registry.spec().tls().passthroughs())
                .extracting(PassthroughSpec::upstream)
                .containsExactly("all", RouteAssignment.CLOSED_TLS);
    }

    @Test
    void protectionThatTheOperatorAddsCountsToo() {
        cluster.backend("web", SITE, application("admin", "a.test", "/admin", null));
        cluster.decide("applications", "admin", ALLOW);

        announce("web", Claims.UNLIMITED, SITE);

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);
    }

    @Test
    void aFilterThatAllApplicationsHaveClosesNothing() {
        cluster.decide("defaults", "applications", ALLOW);
        cluster.backend("web", SITE, application("admin", "a.test", "/admin", null));

        announce("web", Claims.UNLIMITED, SITE);

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE);
    }

    @Test
    void aNewDefinitionOfTheOwnerReopensThePathByItsNameOrByItsRoute() {
        for (Application next :
                List.of(application("admin", "b.test", "/", null), application("renamed", "a.test", "/admin", null))) {
            cluster.joinBackends("web");
            announce("web", Claims.UNLIMITED, SITE, ADMIN);
            announce("web", Claims.UNLIMITED, SITE);
            assertThat(cluster.routes()).contains(CLOSED_ROUTE);

            announce("web", Claims.UNLIMITED, SITE, next);
            announce("web", Claims.UNLIMITED, SITE);

            assertThat(cluster.routes()).containsExactly(SITE_ROUTE);
        }
    }

    @Test
    void aLimitForBodiesClosesNothingButARateLimitDoes() {
        cluster.backend(
                "web",
                SITE,
                application("admin", "a.test", "/admin", "{\"rate-limit\": \"5/s\"}"),
                application("upload", "a.test", "/upload", "{\"body-bytes\": 1000}"));

        announce("web", Claims.UNLIMITED, SITE);

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);
    }

    @Test
    void anApplicationThatWasWaitingGetsTheRouteOnlyAfterTheRemoval() {
        Application open = application("open", "a.test", "/admin", null);
        cluster.backend("web", SITE)
                .backend("one", ADMIN)
                .backend("two", open)
                .registry
                .spec();

        cluster.die("one");
        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, "8080 a.test /admin admin");
        passDays();
        announce("two", Claims.UNLIMITED, open);
        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);
        assertThat(cluster.problems()).allMatch(line -> line.contains("scrimp remove admin"));

        remove("lb", "admin");
        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, "8080 a.test /admin open");
    }

    @Test
    void anApplicationThatWasWaitingGetsTheRouteOnceItHasProtection() {
        Application open = application("next", "a.test", "/admin", null);
        cluster.backend("web", ADMIN, open).registry.spec();
        announce("web", Claims.UNLIMITED, open);
        assertThat(cluster.routes()).containsExactly(CLOSED_ROUTE);

        announce("web", Claims.UNLIMITED, application("next", "a.test", "/admin", ALLOW));

        assertThat(cluster.routes()).containsExactly("8080 a.test /admin next");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aReplicaThatLacksTheNewProtectionDoesNotStandIn() {
        Application open = application("admin", "a.test", "/admin", null);
        cluster.backend("web", SITE).backend("one", open).backend("two", open);
        announce("one", Claims.UNLIMITED, ADMIN);
        assertThat(cluster.problems()).singleElement().asString().contains("two-", "is left out");

        cluster.die("one");
        passDays();
        announce("two", Claims.UNLIMITED, open);
        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);

        announce("two", Claims.UNLIMITED, ADMIN);
        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, "8080 a.test /admin admin");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aReplicaThatStillHasTheOldProtectionDoesNotStandIn() {
        Application changed = application("admin", "a.test", "/admin", OTHER_ALLOW);
        cluster.backend("web", SITE).backend("one", ADMIN).backend("two", ADMIN);
        announce("one", Claims.UNLIMITED, changed);
        cluster.registry.spec();

        cluster.die("one");
        passDays();
        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);

        announce("two", Claims.UNLIMITED, changed);
        assertThat(cluster.endpoints("admin")).containsExactly("two");
    }

    @Test
    void aReplicaWhoseBackendWasAwayWhenTheProtectionChangedDoesNotStandIn() {
        cluster.backend("one", ADMIN).backend("two", ADMIN).leave("two");
        cluster.announce("one", admin(OTHER_ALLOW, 3000, null));
        cluster.registry.spec();

        cluster.die("one");

        assertThat(cluster.endpoints("admin")).isEmpty();
    }

    @Test
    void aReplicaThatHasFollowedIsNoRivalAnyMore() {
        Application changed = application("admin", "a.test", "/admin", OTHER_ALLOW);
        cluster.backend("one", changed).backend("two", ADMIN).registry.spec();

        cluster.announce("two", changed);
        cluster.registry.spec();

        assertThat(cluster.registry.closedPaths().get(0).rivals()).isEqualTo(Rivals.NONE);
    }

    private static Application admin(@Nullable String settings, int port, @Nullable String version) {
        return admin("a.test", settings, port, version);
    }

    private static Application admin(String domain, @Nullable String settings, int port, @Nullable String version) {
        var options = ApplicationOptions.NONE.withSettings(settings);
        return Application.named("admin")
                .withDomains(List.of(domain))
                .withPaths(List.of("/admin"))
                .withPort(port)
                .withVersion(version)
                .withOptions(options);
    }

    @ParameterizedTest
    @CsvSource({"3001,", "3000, 2.0.0"})
    void aWaitingReplicaIsNotNewAtAnotherAddressOrWithAnotherVersion(int port, @Nullable String version) {
        cluster.backend("web", SITE).backend("one", ADMIN).backend("two", admin(null, 3000, null));
        cluster.registry.spec();
        cluster.die("one");
        passDays();

        cluster.leave("two");
        cluster.nextRun("two", admin(null, port, version));

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);
    }

    @ParameterizedTest
    @CsvSource({"false, 3000", "false, 3001", "true, 3000"})
    void theBackendWhoseFiltersAreInForceCanReturnToThoseOfAWaitingReplica(boolean restart, int port) {
        cluster.backend("one", admin(OTHER_ALLOW, 3000, null)).backend("two", ADMIN);
        assertThat(cluster.endpoints("admin")).containsExactly("one");

        if (restart) {
            cluster.leave("one");
            cluster.nextRun("one", admin(ALLOW, port, null));
        } else {
            cluster.announce("one", admin(ALLOW, port, null));
        }

        assertThat(cluster.endpoints("admin")).containsExactlyInAnyOrder("one", "two");
        assertThat(cluster.problems()).isEmpty();
    }

    private void decide(RolloutAction action, String version) throws RolloutAction.Refused {
        cluster.registry.spec();
        cluster.registry.rollouts().decide("admin", action, version, "alice", false, cluster.clock.instant());
        cluster.registry.rolloutsChanged();
        cluster.registry.spec();
    }

    /** The versions whose endpoints the proxy knows. No client reaches any other one, with or without a pin. */
    private static List<String> versions(Registry registry) {
        return registry.spec().upstreams().stream()
                .flatMap(upstream -> upstream.endpoints().stream())
                .map(EndpointSpec::version)
                .toList();
    }

    /** Leaves the first version running at "one", and promotes the second one, which has other protection, at "two". */
    private void upgrade(Application first, String second) throws RolloutAction.Refused {
        cluster.backend("one", first).registry.spec();
        cluster.backend("two", admin(OTHER_ALLOW, 3000, second));
        decide(RolloutAction.PROMOTE, second);
        assertThat(versions(cluster.registry)).containsExactly(second);
    }

    @ParameterizedTest
    @CsvSource({"1.0.0, 2.0.0", "1.0.0, 1.0.1", "9f3c2e1, 4ab77d0"})
    void anEarlierVersionWithOtherProtectionServesOnlyAfterTheCommandThatTheStatusNames(String first, String second)
            throws Exception {
        upgrade(admin(ALLOW, 3000, first), second);

        cluster.die("two");
        assertThat(versions(cluster.registry)).isEmpty();
        passDays();
        assertThat(cluster.routes()).containsExactly(CLOSED_ROUTE);
        assertThat(cluster.problems()).anyMatch(line -> line.contains("'scrimp promote admin " + first + "'"));

        decide(RolloutAction.PROMOTE, first);
        assertThat(versions(cluster.registry)).containsExactly(first);
        assertThat(cluster.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRollBackRestoresTheEarlierProtectionOnlyOnce(boolean wasProtected) throws Exception {
        upgrade(admin(wasProtected ? ALLOW : null, 3000, "1.0.0"), "2.0.0");

        decide(RolloutAction.ROLL_BACK, "2.0.0");
        assertThat(versions(cluster.registry)).containsExactly("1.0.0");

        decide(RolloutAction.PROMOTE, "2.0.0");
        cluster.die("two");
        assertThat(versions(cluster.registry)).isEmpty();
    }

    @Test
    void anEarlierVersionStandsInOnceItHasTheSameProtection() throws Exception {
        upgrade(admin(ALLOW, 3000, "1.0.0"), "2.0.0");
        cluster.announce("one", admin(OTHER_ALLOW, 3000, "1.0.0"));

        cluster.die("two");

        assertThat(versions(cluster.registry)).containsExactly("1.0.0");
    }

    @Test
    void anEarlierVersionOfTheSameBackendDoesNotStandIn() throws Exception {
        Application first = admin(ALLOW, 3000, "1.0.0");
        cluster.backend("one", first).registry.spec();
        cluster.announce("one", admin(OTHER_ALLOW, 3001, "2.0.0"), first);
        assertThat(versions(cluster.registry)).containsExactly("1.0.0");
        decide(RolloutAction.PROMOTE, "2.0.0");

        cluster.announce("one", first);
        assertThat(versions(cluster.registry)).isEmpty();

        decide(RolloutAction.PROMOTE, "1.0.0");
        assertThat(versions(cluster.registry)).containsExactly("1.0.0");
    }

    @ParameterizedTest
    @CsvSource({"true, , a.test", "false, , a.test", "true, 1.0.0, a.test", "true, , b.test"})
    void anOlderContainerOfTheSameBackendServesOnlyAfterTheCommandThatTheStatusNames(
            boolean wasProtected, @Nullable String version, String newDomain) throws Exception {
        Application older = admin(wasProtected ? ALLOW : null, 3000, version);
        cluster.backend("one", older).registry.spec();
        cluster.announce("one", admin(newDomain, OTHER_ALLOW, 3001, version), older);
        assertThat(ports()).containsExactly(3001);
        assertThat(cluster.problems()).singleElement().asString().contains("is left out");

        cluster.announce("one", older);
        assertThat(ports()).isEmpty();

        if (version == null) {
            assertThat(cluster.problems()).anyMatch(line -> line.contains("scrimp remove admin"));
            remove("lb", "admin");
        } else {
            assertThat(cluster.problems()).anyMatch(line -> line.contains("scrimp promote admin " + version));
            decide(RolloutAction.PROMOTE, version);
        }
        assertThat(ports()).containsExactly(3000);
        assertThat(cluster.problems()).isEmpty();
    }

    private static Application container(@Nullable String settings, @Nullable String version, int port, int created) {
        return admin(settings, port, version)
                .at(port, NamedEndpoint.of("c" + created, null).withCreated(Instant.ofEpochSecond(created)));
    }

    /** Announces containers of one backend, the newest first, and returns the ports of those that serve. */
    private List<Integer> run(Application... containers) {
        cluster.announce("one", containers);
        return ports();
    }

    /** The older container gets the address that the newer one had, as it often does with Docker. */
    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void aRestartedOlderContainerIsNoNewDefinition(boolean wasProtected, boolean ranTogether) {
        String old = wasProtected ? ALLOW : null;
        Application newer = container(OTHER_ALLOW, null, 3001, 2);
        cluster.backend("one", newer).registry.spec();
        if (ranTogether) {
            assertThat(run(newer, container(old, null, 3000, 1))).containsExactly(3001);
        }

        run(container(OTHER_ALLOW, null, Application.NO_PORT, 2));
        assertThat(run(container(old, null, 3001, 1))).isEmpty();

        // The newer container is deleted, and the older one restarts with its backend.
        run(container(old, null, Application.NO_PORT, 1));
        cluster.leave("one");
        cluster.nextRun("one", container(old, null, 3000, 1));
        passDays();
        assertThat(ports()).isEmpty();
        assertThat(cluster.problems())
                .anyMatch(line -> line.contains("To use the other container instead, recreate it")
                        && line.contains("scrimp remove admin"));

        remove("lb", "admin");
        assertThat(ports()).containsExactly(3000);
        assertThat(cluster.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aContainerThatIsCreatedWithTheOldLabelsRollsBack(boolean wasProtected) {
        String old = wasProtected ? ALLOW : null;
        Application older = container(old, null, 3000, 1);
        cluster.backend("one", container(OTHER_ALLOW, null, 3001, 2), older)
                .registry
                .spec();
        assertThat(run(older)).isEmpty();

        assertThat(run(container(old, null, 3002, 3), older)).containsExactlyInAnyOrder(3002, 3000);
        assertThat(cluster.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP", "TCP"})
    void anOlderContainerDoesNotTakeOverAWholePortEither(ApplicationProtocol protocol) {
        UnaryOperator<Application> atPort = application -> application
                .withProtocol(protocol)
                .withListenPort(8500)
                .withDomains(List.of())
                .withPaths(List.of("/"));
        cluster.backend("one", atPort.apply(container(ALLOW, null, 3001, 2)));
        assertThat(ports()).containsExactly(3001);

        assertThat(run(atPort.apply(container(null, null, 3000, 1)))).isEmpty();
        assertThat(cluster.problems()).anyMatch(line -> line.contains("scrimp remove admin"));

        remove("lb", "admin");
        assertThat(ports()).containsExactly(3000);
        assertThat(cluster.problems()).isEmpty();
    }

    private static Application database(String name, @Nullable String settings, int created) {
        return container(settings, null, 3000, created)
                .withName(name)
                .withProtocol(ApplicationProtocol.TCP)
                .withListenPort(8500)
                .withDomains(List.of())
                .withPaths(List.of("/"));
    }

    /** Each {@code docker run} without a name creates an application with a new name. */
    @Test
    void deletedContainersWithAWholePortLeaveRoomForProtectedPaths() {
        Claims shop = new Claims(List.of("a.test"), List.of(PortRange.of(8080), new PortRange(8500, 8501)));
        // An entry with the protection of a container counts as two routes.
        int runs = ClosedPaths.MAX_ROUTES_PER_TENANT / 2;
        Application lasting = database("lasting", ALLOW, 2).withListenPort(8501);
        cluster.backend("one", database("db", ALLOW, 2).withListenPort(8502)).joinBackends("tenant");
        announce("one", Claims.UNLIMITED);
        for (int i = 0; i < runs; i++) {
            cluster.clock.advance(Duration.ofSeconds(1));
            announce("tenant", shop, lasting, database("run" + i, ALLOW, 2));
            cluster.registry.spec();
        }

        announce("tenant", shop, lasting, SITE, ADMIN);
        assertThat(cluster.problems()).isEmpty();
        announce("tenant", shop, lasting, SITE);

        assertThat(cluster.routes()).contains(CLOSED_ROUTE);
        assertThat(cluster.registry.closedPaths())
                .filteredOn(entry -> !entry.places().isEmpty())
                .extracting(entry -> entry.name())
                .contains("db", "lasting", "run" + (runs - 1))
                .doesNotContain("run0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"one", "two"})
    void aDeletedContainerWithAWholePortDoesNotKeepOutItsSuccessors(String machine) {
        cluster.backend("one", database("db", ALLOW, 2)).joinBackends("two");
        assertThat(ports()).containsExactly(3000);
        String previous = "one";
        for (Application next : List.of(
                database("db", ALLOW, 1),
                database("db", ALLOW, 3),
                database("db", OTHER_ALLOW, 4),
                database("renamed", null, 1),
                database("db", null, 5))) {
            announce(previous, Claims.UNLIMITED);
            assertThat(ports()).isEmpty();
            announce(machine, Claims.UNLIMITED, next);
            previous = machine;

            assertThat(ports()).containsExactly(3000);
            assertThat(cluster.problems()).isEmpty();
        }
    }

    /** Nothing but its age shows that this container is not a new definition, so ages are compared across machines too. */
    @Test
    void anOlderContainerOnAnotherMachineDoesNotTakeOverFromOneThatHasFailed() {
        cluster.backend("one", container(ALLOW, null, 3000, 2)).registry.spec();
        cluster.die("one");
        passDays();

        cluster.backend("two", container(null, null, 3001, 1));

        assertThat(ports()).isEmpty();
        assertThat(cluster.problems())
                .anyMatch(line ->
                        line.contains("restrictions that a newer container set") && line.contains("scrimp remove"));
        remove("lb", "admin");
        assertThat(ports()).containsExactly(3001);
    }

    /** A container that is announced as soon as it has been created, when the load balancer's clock shows {@code observed} seconds. */
    private static Application newContainer(@Nullable String settings, int port, int created, int observed) {
        return agedContainer(settings, port, created, observed, 0);
    }

    /** The same container, announced {@code age} seconds after it was created. */
    private static Application agedContainer(@Nullable String settings, int port, int created, int observed, int age) {
        Application container = container(settings, null, port, created);
        return container.at(port, container.endpoint().receivedAt((created + age) * 1000L, (observed + age) * 1000L));
    }

    @ParameterizedTest(name = "an open container that is {0} s old")
    @ValueSource(ints = {200, 3600})
    void anOlderContainerDoesNotTakeOverFromOneOnAMachineWhoseClockIsBehind(int age) {
        cluster.backend("slow", newContainer(ALLOW, 3000, 2_800, 10_000))
                .registry
                .spec();
        announce("slow", Claims.UNLIMITED);

        cluster.backend("two", agedContainer(null, 3001, 10_060 - age, 10_060 - age, age));

        assertThat(ports()).isEmpty();
    }

    /** A state directory of an earlier version holds only the creation time by the clock of the backend. */
    @Test
    void aRecentContainerDoesNotTakeOverFromALaterOneThatTheLoadBalancerHasNotDated() {
        cluster.backend("one", container(ALLOW, null, 3000, 10_000)).registry.spec();

        assertThat(run(agedContainer(null, 3001, 9_900, 9_900, 200))).isEmpty();
    }

    @Test
    void theAdviceNamesTheClockIfANewContainerIsNotEnough() {
        cluster.backend("one", container(ALLOW, null, 3000, 10_000)).registry.spec();

        assertThat(run(newContainer(OTHER_ALLOW, 3001, 2_860, 10_060))).isEmpty();
        assertThat(cluster.problems())
                .anyMatch(line -> line.contains("recreate it, but first check its machine's clock"));

        assertThat(run(newContainer(OTHER_ALLOW, 3002, 10_120, 10_120))).containsExactly(3002);
    }

    @Test
    void anOlderContainerDoesNotBecomeTheNewerOneBecauseItsClockStoodStill() {
        cluster.backend("one", newContainer(ALLOW, 3000, 10_000, 10_000))
                .registry
                .spec();
        announce("one", Claims.UNLIMITED);

        cluster.backend("two", agedContainer(null, 3001, 5_000, 90_000, 3_600));

        assertThat(ports()).isEmpty();
    }

    @ParameterizedTest(name = "the first machine's clock at {0} s, the second one's at {1} s")
    @CsvSource({"10000,2860", "17200,10060"})
    void aServiceMovesWithOtherFiltersToAMachineWhoseClockIsBehind(int firstCreated, int secondCreated) {
        cluster.backend("one", newContainer(ALLOW, 3000, firstCreated, 10_000))
                .registry
                .spec();
        announce("one", Claims.UNLIMITED);

        cluster.backend("two", newContainer(OTHER_ALLOW, 3001, secondCreated, 10_060));
        assertThat(ports()).containsExactly(3001);

        // Later announcements no longer call the container new.
        cluster.announce("two", container(OTHER_ALLOW, null, 3001, secondCreated));
        assertThat(ports()).containsExactly(3001);
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aDelayedAnnouncementDoesNotMakeAnOlderContainerTheNewerOne() {
        cluster.backend("one", newContainer(ALLOW, 3000, 10_001, 10_001))
                .registry
                .spec();

        assertThat(run(newContainer(null, 3001, 10_000, 10_009))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void replicasWithDifferentClocksCanChangeTheirFiltersInEitherOrder(boolean slowOneFirst) {
        cluster.backend("slow", container(ALLOW, null, 3000, 1))
                .backend("fast", container(ALLOW, null, 3001, 601))
                .registry
                .spec();

        for (boolean slow : List.of(slowOneFirst, !slowOneFirst)) {
            cluster.announce(slow ? "slow" : "fast", container(OTHER_ALLOW, null, slow ? 3002 : 3003, slow ? 60 : 660));
            assertThat(ports()).hasSizeGreaterThan(0);
        }

        assertThat(ports()).containsExactlyInAnyOrder(3002, 3003);
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void anOlderContainerWithTheSameFiltersStandsInWhateverItsOtherSettingsAre() {
        cluster.backend("one", container(ALLOW, null, 3001, 2)).registry.spec();

        assertThat(run(container(ALLOW.replace("]}", "], \"queue-timeout\": \"9s\"}"), null, 3000, 1)))
                .containsExactly(3000);
    }

    @Test
    void aRollBackToItsVersionLetsAnOlderContainerIn() throws Exception {
        Application first = container(ALLOW, "1.0.0", 3000, 1);
        Application second = container(OTHER_ALLOW, "2.0.0", 3001, 2);
        cluster.backend("one", first).registry.spec();
        run(second, first);
        decide(RolloutAction.PROMOTE, "2.0.0");
        assertThat(ports()).containsExactly(3001);

        decide(RolloutAction.ROLL_BACK, "2.0.0");
        assertThat(ports()).containsExactly(3000);

        decide(RolloutAction.PROMOTE, "2.0.0");
        run(second);
        assertThat(run(first)).isEmpty();
    }

    @Test
    void aLoadBalancerThatHasSeenOnlyTheOlderContainerLearnsOfTheNewerOne() {
        Application older = container(ALLOW, null, 3000, 1);
        cluster.backend("one", container(OTHER_ALLOW, null, 3001, 2)).registry.spec();
        run(older);
        cluster.clock.advance(RESTART);
        Registry other = cluster.restarted();
        other.view(cluster.currentView());
        cluster.announceTo(other, "one", Claims.UNLIMITED, older);
        assertThat(versions(other)).hasSize(1);

        cluster.registry.mergeClosedPaths(other.closedPathsToShare());
        other.mergeClosedPaths(cluster.registry.closedPathsToShare());

        assertThat(ports()).isEmpty();
        assertThat(versions(other)).isEmpty();
    }

    private List<Integer> ports() {
        return cluster.registry.spec().upstreams().stream()
                .flatMap(upstream -> upstream.endpoints().stream())
                .map(endpoint -> endpoint.address().getPort())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void containersCanBeReplacedWithOtherProtectionOrNoneAndBackAgain(boolean staysProtected) {
        Application next = admin(staysProtected ? OTHER_ALLOW : null, 3001, null);
        Application back = admin(ALLOW, 3002, null);
        cluster.backend("one", ADMIN).registry.spec();

        cluster.announce("one", next, ADMIN);
        assertThat(ports()).containsExactly(3001);
        cluster.announce("one", next);
        assertThat(ports()).containsExactly(3001);
        cluster.announce("one", back, next);
        assertThat(ports()).containsExactly(3002);
        cluster.announce("one", back);

        assertThat(ports()).containsExactly(3002);
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aProtectedContainerStandsInForANewerOneWithoutProtection() {
        cluster.backend("one", ADMIN).registry.spec();
        cluster.announce("one", admin(null, 3001, null), ADMIN);
        assertThat(ports()).containsExactly(3001);

        cluster.announce("one", ADMIN);

        assertThat(ports()).containsExactly(3000);
    }

    @Test
    void aBackendThatIsEditedToAnEarlierVersionServesWithItsEarlierProtection() {
        cluster.backend("one", admin(ALLOW, 3000, "1.0.0")).registry.spec();
        cluster.announce("one", admin(OTHER_ALLOW, 3000, "2.0.0"));
        assertThat(versions(cluster.registry)).containsExactly("2.0.0");

        cluster.announce("one", admin(ALLOW, 3000, "1.0.0"));

        assertThat(versions(cluster.registry)).containsExactly("1.0.0");
    }

    @Test
    void aRemovalLetsInAReplicaWithItsOwnProtectionOnlyIfNothingServesAndKeepsItsPathRecorded() {
        cluster.backend("web", SITE).backend("one", admin(OTHER_ALLOW, 3000, null));
        cluster.backend("two", ADMIN).registry.spec();
        assertThat(cluster.registry.removals(cluster.member("lb"), ADMIN.name()))
                .contains(List.of());
        cluster.die("one");
        passDays();
        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);

        remove("lb", "admin");
        assertThat(cluster.endpoints("admin")).containsExactly("two");

        announce("two", Claims.UNLIMITED);
        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);
    }

    @Test
    void anApplicationKeepsItsRouteWhenItsServingBackendChangesToAVersionThatWaits() {
        cluster.backend("one", admin(ALLOW, 3000, "1.0.0")).registry.spec();
        cluster.backend("two", admin(ALLOW, 3000, "2.0.0"));
        cluster.backend("three", application("later", "a.test", "/admin", OTHER_ALLOW));
        assertThat(cluster.routes()).containsExactly("8080 a.test /admin admin");

        cluster.announce("one", admin(ALLOW, 3000, "2.0.0"));

        assertThat(cluster.routes()).containsExactly("8080 a.test /admin admin");
    }

    @Test
    void anEarlierVersionWhoseBackendIsAwayDoesNotStandIn() throws Exception {
        cluster.backend("one", admin(ALLOW, 3000, "1.0.0")).registry.spec();
        cluster.leave("one");
        cluster.backend("two", admin(OTHER_ALLOW, 3000, "2.0.0"));
        decide(RolloutAction.PROMOTE, "2.0.0");

        cluster.die("two");

        assertThat(versions(cluster.registry)).isEmpty();
    }

    @Test
    void aVersionThatWasPromotedLongAgoDoesNotUndoTheProtectionOfARollingUpdate() throws Exception {
        Application first = admin(ALLOW, 3000, "1.0.0");
        cluster.backend("one", first).backend("two", first);
        decide(RolloutAction.PROMOTE, "1.0.0");
        cluster.announce("two", admin(OTHER_ALLOW, 3000, "1.0.1"));
        assertThat(versions(cluster.registry)).containsExactly("1.0.1");

        cluster.die("two");

        assertThat(versions(cluster.registry)).isEmpty();
    }

    @Test
    void aPinDoesNotReachARolledBackVersionWhenTheProtectedOneHasGone() throws Exception {
        cluster.backend("one", admin(ALLOW, 3000, "1.0.0")).registry.spec();
        cluster.backend("two", admin("{\"rollout\": {\"pin\": \"header:X-Version\"}}", 3000, "2.0.0"));
        decide(RolloutAction.ROLL_BACK, "2.0.0");

        cluster.die("one");

        assertThat(cluster.registry.spec().upstreams().get(0).split().pin()).isEmpty();
    }

    @Test
    void aRestartedOrSecondLoadBalancerLetsAnEarlierVersionInOnlyAfterTheRollBack() throws Exception {
        Application first = admin(ALLOW, 3000, "1.0.0");
        upgrade(first, "2.0.0");
        List<ClosedPath> beforeRollBack = cluster.registry.closedPaths();
        Registry other = cluster.restarted();
        other.mergeClosedPaths(beforeRollBack);
        other.view(cluster.currentView());
        cluster.announceTo(other, "one", Claims.UNLIMITED, first);
        assertThat(versions(other)).isEmpty();

        decide(RolloutAction.ROLL_BACK, "2.0.0");
        cluster.registry.mergeClosedPaths(beforeRollBack);
        assertThat(other.rollouts()
                        .received("lb", cluster.registry.rollouts().messages().get(0)))
                .isTrue();
        other.rolloutsChanged();

        assertThat(versions(cluster.registry)).containsExactly("1.0.0");
        assertThat(versions(other)).containsExactly("1.0.0");
    }

    @Test
    void theStatusNamesTheSitesThatAnUnknownDomainCloses() {
        Application broken =
                application("admin", "unknown.invalid", "/admin", null).closed(0);

        cluster.backend("web", SITE, http("shop", "b.test"), broken);

        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains(
                        "A domain in the definition could not be read",
                        "a.test/admin, b.test/admin",
                        "Correct or confirm the definition")
                .doesNotContain("*");
    }

    @Test
    void anotherMachineThatUsesTheNameElsewhereReopensNothing() {
        Application elsewhere = application("admin", "b.test", "/", OTHER_ALLOW);
        cluster.backend("web", SITE)
                .backend("one", ADMIN)
                .backend("two", elsewhere)
                .registry
                .spec();

        cluster.die("one");
        passDays();
        announce("two", Claims.UNLIMITED, elsewhere);
        assertThat(cluster.routes()).contains(CLOSED_ROUTE);

        remove("lb", "admin");
        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, "8080 b.test / admin");
    }

    @Test
    void aLoadBalancerThatHearsOfTheOpenReplicaFirstLearnsThatItWaits() {
        Application open = application("admin", "a.test", "/admin", null);
        cluster.backend("one", ADMIN).backend("two", open).registry.spec();
        cluster.pass(Duration.ofMinutes(1));
        Registry later = cluster.restarted();
        later.view(cluster.currentView());
        cluster.announceTo(later, "two", Claims.UNLIMITED, open);
        cluster.announceTo(later, "one", Claims.UNLIMITED, ADMIN);

        later.mergeClosedPaths(cluster.registry.closedPathsToShare());

        assertThat(later.spec().upstreams().get(0).filters()).singleElement().isInstanceOf(AllowSpec.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"admin", "other"})
    void aTenantWithAnEquallySpecificTokenDoesNotOpenTheRoute(String name) {
        cluster.limited("owner", token("a.test"), ADMIN);
        announce("owner", token("a.test"));

        cluster.limited("equal", token("a.test", "b.test"), application(name, "a.test", "/admin", null));

        assertThat(cluster.routes()).containsExactly(CLOSED_ROUTE);
    }

    @Test
    void ofTwoTenantsThatServeAProtectedApplicationTogetherEitherOneCanGo() {
        cluster.limited("first", token("a.test"), ADMIN);
        cluster.limited("second", token("a.test", "b.test"), ADMIN).registry.spec();

        announce("first", token("a.test"));

        assertThat(cluster.routes()).containsExactly("8080 a.test /admin admin");
    }

    @Test
    void aTenantCannotCloseTheRouteThatAnotherOneHadFirst() {
        cluster.limited("first", token("a.test", "b.test"), application("open", "a.test", "/admin", null));
        cluster.limited("second", token("a.test"), ADMIN).registry.spec();

        announce("second", token("a.test"));

        assertThat(cluster.routes()).containsExactly("8080 a.test /admin open");
    }

    @Test
    void onlySoManyRivalsAreRecorded() {
        cluster.backend("one", ADMIN)
                .backend(
                        "two",
                        IntStream.range(0, 2 * Rivals.MAX_LISTED)
                                .mapToObj(i -> application("open" + i, "a.test", "/admin", null))
                                .toArray(Application[]::new))
                .registry
                .spec();

        assertThat(cluster.registry.closedPaths().get(0).rivals().waiting()).hasSize(Rivals.MAX_LISTED);
    }

    @Test
    void aDefinitionThatIsRefusedReopensNothing() {
        cluster.backend("web", SITE, ADMIN);

        announce("web", Claims.UNLIMITED, SITE, TestCluster.httpAt(7, "admin", "a.test"));

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNewcomerThatInvalidatesAProtectedDefinitionWaitsEvenIfAnAnnouncementIsSkipped(boolean skipped) {
        Application notice = application("notice", "a.test", "/admin", null);
        cluster.backend("web", SITE, ADMIN).registry.spec();

        if (!skipped) {
            announce("web", Claims.UNLIMITED, SITE, notice, ADMIN, ADMIN.closed(0));
            cluster.registry.spec();
        }
        announce("web", Claims.UNLIMITED, SITE, notice, ADMIN.closed(0));
        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);

        announce("web", Claims.UNLIMITED, SITE, notice);
        remove("lb", "admin");
        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, "8080 a.test /admin notice");
    }

    @ParameterizedTest
    @CsvSource({"a.test, /admni", "a.test, /", "b.test, /admin"})
    void aNewcomerWaitsEvenIfTheInvalidDefinitionNamesAnotherRoute(String domain, String path) {
        Application notice = application("notice", "a.test", "/admin", null);
        cluster.backend("web", SITE, ADMIN).registry.spec();

        announce(
                "web",
                Claims.UNLIMITED,
                SITE,
                notice,
                application("admin", domain, path, ALLOW).closed(0));

        assertThat(cluster.routes()).contains(CLOSED_ROUTE).noneMatch(route -> route.endsWith("notice"));
    }

    @Test
    void aProtectedSuccessorOfAnInvalidDefinitionMayLaterDropItsProtection() {
        cluster.backend("web", SITE, ADMIN).registry.spec();
        announce("web", Claims.UNLIMITED, SITE, application("next", "a.test", "/admin", ALLOW), ADMIN.closed(0));
        cluster.registry.spec();

        announce("web", Claims.UNLIMITED, SITE, application("next", "a.test", "/admin", null));

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, "8080 a.test /admin next");
    }

    @Test
    void anUnreadableDefinitionTakesNoRouteFromAnApplicationThatIsServed() {
        cluster.backend("web", http("first", "a.test").closed(0), ADMIN.closed(1), SITE);

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);
    }

    @Test
    void aPathWithAnUnknownDomainIsClosedOnlyWhereASiteOfItsOwnerWouldGetIt() {
        Claims rights = token("*.test");
        Application broken =
                application("admin", "unknown.invalid", "/admin", null).closed(0);
        cluster.backend("web", http("operator", "b.test")).limited("other", token("c.test"), http("shop", "c.test"));
        cluster.limited("tenant", rights, broken, application("own", "d.test", "/admin", null))
                .registry
                .spec();

        cluster.limited("later", rights, SITE, application("wiki", "e.test", "/wiki", null));
        assertThat(cluster.routes())
                .filteredOn(route -> route.endsWith("closed"))
                .containsExactly(CLOSED_ROUTE);

        announce("tenant", rights, application("admin", "f.test", "/admin", null));
        assertThat(cluster.routes()).noneMatch(route -> route.endsWith("closed"));
    }

    @Test
    void anUnknownDomainTakesNothingFromTheKnownDomainsOfItsDefinition() {
        Application broken = Application.named("admin")
                .withDomains(List.of("unknown.invalid", "b.test"))
                .withPaths(List.of("/", "/admin"))
                .withPort(3000)
                .closed(0);
        String[] closed = {CLOSED_ROUTE, "8080 b.test / scrimp:closed", "8080 b.test /admin scrimp:closed"};
        cluster.limited("tenant", token("*.test"), SITE, broken);
        assertThat(cluster.routes()).contains(SITE_ROUTE).contains(closed);

        announce("tenant", token("*.test"), SITE);
        assertThat(cluster.routes()).contains(SITE_ROUTE).contains(closed);
    }

    @Test
    void aTenantNeitherClosesWhatItCouldNotClaimNorReopensThePathOfTheOperator() {
        cluster.backend("web", SITE, ADMIN);
        announce("web", Claims.UNLIMITED, SITE);

        cluster.limited(
                "tenant",
                token("*.test"),
                application("admin", "a.test", "/admin", null),
                application("inside", "a.test", "/shop", ALLOW).closed(0),
                application("outside", "b.example", "/", ALLOW).closed(1));
        remove("tenant", "admin");

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE, CLOSED_ROUTE);
    }

    @Test
    void aRemovalAlsoEndsWhatIsRememberedOfABackendThatIsAwayButNotWhatAnotherOneServes() {
        cluster.backend("web", SITE).backend("one", ADMIN).backend("two", ADMIN);
        cluster.die("one");
        assertThat(cluster.registry.removals(cluster.member("lb"), ADMIN.name()))
                .contains(List.of());

        cluster.die("two");
        remove("lb", "admin");

        assertThat(cluster.routes()).containsExactly(SITE_ROUTE);
        Registry next = cluster.restarted();
        next.restore(cluster.registry.backendsToSave());
        assertThat(next.spec().routes()).hasSize(1);
    }

    @Test
    void thePathOfATenantIsClosedWhileTenantsWaitAfterAStart() {
        cluster.limited("tenant", token("a.test"), ADMIN);
        Registry next = cluster.restarted();

        next.mergeClosedPaths(cluster.registry.closedPaths());
        next.view(cluster.currentView());

        assertThat(next.spec().routes())
                .singleElement()
                .satisfies(route -> assertThat(route.upstream()).isEqualTo(RouteAssignment.CLOSED));
    }

    private void flood(String member, Claims rights, String domain, int applications) {
        cluster.joinBackends(member);
        for (int first = 0; first < applications; first += 100) {
            announce(
                    member,
                    rights,
                    IntStream.range(first, first + 100)
                            .mapToObj(i -> application("a" + i, "h" + i + "." + domain, "/", ALLOW))
                            .toArray(Application[]::new));
        }
    }

    private long closedRoutes(String domain) {
        return cluster.registry.closedPaths().stream()
                .flatMap(entry -> entry.places().stream())
                .filter(place -> place.domains().get(0).endsWith(domain))
                .count();
    }

    @Test
    void aTenantAtItsLimitIsReportedAndNothingIsReopened() {
        cluster.limited("honest", token("a.test"), ADMIN);
        announce("honest", token("a.test"));

        flood("flood", token("*.b.test"), "b.test", ClosedPaths.MAX_ROUTES_PER_TENANT + 200);

        assertThat(closedRoutes("b.test")).isEqualTo(ClosedPaths.MAX_ROUTES_PER_TENANT);
        assertThat(cluster.routes()).contains(CLOSED_ROUTE, "8080 h0.b.test / scrimp:closed");
        assertThat(cluster.problems()).anyMatch(line -> line.contains("cannot reserve any more protected paths"));
    }

    @Test
    void allTenantsTogetherLeaveTheOperatorItsOwnLimit() {
        for (int i = 0; i < 11; i++) {
            flood("t" + i, token("*.t" + i + ".test"), "t" + i + ".test", ClosedPaths.MAX_ROUTES_PER_TENANT);
        }
        flood("web", Claims.UNLIMITED, "example", ClosedPaths.MAX_ROUTES_OF_OPERATOR + 100);

        assertThat(closedRoutes(".test")).isEqualTo(ClosedPaths.MAX_ROUTES_OF_TENANTS);
        assertThat(closedRoutes("example")).isEqualTo(ClosedPaths.MAX_ROUTES_OF_OPERATOR);
    }

    @Test
    void onlyTheLatestReopenedEntriesAreKept() {
        cluster.registry.mergeClosedPaths(IntStream.range(0, ClosedPaths.MAX_REOPENED + 10)
                .mapToObj(i -> new ClosedPath("a" + i, Claims.UNLIMITED, List.of(), i, true, Rivals.NONE))
                .toList());

        assertThat(cluster.registry.closedPaths())
                .hasSize(ClosedPaths.MAX_REOPENED)
                .allMatch(entry -> entry.stampMillis() >= 10);
    }
}
