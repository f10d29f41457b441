package io.scrimplb.app.routing.loss;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.LostProtection;
import io.scrimplb.app.routing.planner.ClaimPolicy;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Each plan is made without the guards of earlier plans, as if those had failed. */
class LossReportsTest {
    private static final String HASH = "$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";
    private static final String FILE = "cluster/enforced.json";

    private final TestClock clock = new TestClock();
    private final List<ClusterEvent> events = new ArrayList<>();
    private final List<String> inherited = new ArrayList<>();
    private ManualWorker disk;
    private SavedStates files;
    private LossReports reports;

    @TempDir
    Path state;

    @BeforeEach
    void start() {
        disk = new ManualWorker();
        files = new SavedStates(new StateDirectory(state), name -> disk);
        reports = new LossReports("lb", files, this::record, clock);
        reports.open(new FeatureContext());
    }

    @AfterEach
    void stop() {
        disk.runDue();
        files.close();
    }

    private void record(ClusterEvent event) {
        if (event.kind().equals("protection-inherited")) {
            inherited.add(event.message());
        } else {
            events.add(event);
        }
    }

    private void restart() {
        stop();
        start();
    }

    /** @param filters entries of the list {@code filters}, in which a word in capitals stands for a filter */
    private static String settings(String filters) {
        String entries = filters.replace("PASSWORD", "'auth': {'users': {'anna': '" + HASH + "'}}")
                .replace("BOB", "'auth': {'users': {'bob': '" + HASH + "'}}")
                .replace("LOGIN", "'auth': {'login': 'sso'}")
                .replace("LIST", "'allow': '192.0.2.0/24'");
        return filters.isEmpty() ? Definitions.OPEN : ("{'filters': [" + entries + "]}").replace('\'', '"');
    }

    private static Application site(String name, String url, String filters) {
        return Definitions.file(name, url, settings(filters), 1);
    }

    private static Application wiki(String filters) {
        return site("wiki", "wiki.test/", filters);
    }

    private static TestCluster cluster(Application... applications) {
        return new TestCluster().backend("web", applications);
    }

    private Plan serve(TestCluster cluster) {
        Plan plan = cluster.registry.plan();
        reports.served(plan);
        return plan;
    }

    private Plan serve(Application... applications) {
        return serve(cluster(applications));
    }

    private List<String> messages() {
        return events.stream().map(ClusterEvent::message).toList();
    }

    private List<String> shown() {
        return reports.problems().stream().map(Problem::summary).toList();
    }

    private String outcome() {
        return events.isEmpty() ? "nothing" : shown().isEmpty() ? "event" : "alert";
    }

    @Test
    void aLossNamesTheRouteAndItsPresentSource() {
        serve(wiki("{PASSWORD}"));
        serve(new TestCluster().backend("other", site("notes", "wiki.test/", "")));

        assertThat(messages())
                .containsExactly(
                        "wiki.test/ lost the password, so strangers can get in. It is now served by notes from other.");
        assertThat(reports.problems()).singleElement().satisfies(problem -> {
            assertThat(problem.isError()).isFalse();
            assertThat(problem.message()).contains(messages().get(0));
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {PASSWORD} | "" | alert
            {LOGIN} | "" | alert
            {LIST} | "" | alert
            {LIST} | {'allow': '0.0.0.0/0'} | alert
            {LIST} | {'deny': '192.0.2.0/24'} | alert
            {PASSWORD} | {PASSWORD, 'when': {'paths': '/admin'}} | alert
            {PASSWORD} | {PASSWORD, 'unless': {'paths': '/api'}} | alert
            {PASSWORD} | {PASSWORD, 'when': {'methods': 'POST'}} | alert
            {PASSWORD} | {PASSWORD, 'when': {'domains': 'other.test'}} | alert
            {PASSWORD, 'when': {'paths': ['/a', '/b']}} | {PASSWORD, 'when': {'paths': '/a'}} | alert
            {PASSWORD, 'when': {'paths': '/a'}} | {PASSWORD, 'when': {'paths': '/a/b'}} | alert
            {PASSWORD, 'when': {'paths': '/ab'}} | {PASSWORD, 'when': {'paths': '/a'}} | alert
            {PASSWORD, 'unless': {'paths': '/a/b'}} | {PASSWORD, 'unless': {'paths': '/a'}} | alert
            {PASSWORD}, {LIST, 'when': {'paths': '/a'}} | {LIST, 'when': {'paths': '/a'}} | alert
            {PASSWORD} | {LOGIN} | event
            {PASSWORD}, {LIST} | {LIST} | event
            {PASSWORD}, {LIST} | {PASSWORD, 'when': {'paths': '/a'}}, {LIST} | event
            {PASSWORD} | {PASSWORD, 'unless': {'paths': '/a'}}, {LIST, 'when': {'paths': '/a'}} | event
            {PASSWORD} | {BOB} | nothing
            {LIST} | {'allow': '198.51.100.0/24'} | nothing
            "" | {PASSWORD} | nothing
            {'deny': '192.0.2.0/24'} | "" | nothing
            {PASSWORD} | {PASSWORD, 'when': {'domains': '*.test'}} | nothing
            {PASSWORD, 'when': {'domains': 'other.test'}} | "" | nothing
            {PASSWORD, 'when': {'paths': '/a'}} | {PASSWORD} | nothing
            {PASSWORD, 'when': {'paths': '/a/b'}} | {PASSWORD, 'when': {'paths': ['/c', '/a']}} | nothing
            {LIST, 'when': {'paths': ['/a', '/b']}} | {LIST, 'when': {'paths': '/b'}}, {LIST, 'when': {'paths': '/a'}} | nothing
            {PASSWORD, 'unless': {'paths': ['/a', '/b']}} | {PASSWORD, 'unless': {'paths': '/a/b'}} | nothing
            {PASSWORD, 'unless': {'clients': '10.0.0.0/8'}} | {PASSWORD, 'unless': {'clients': '10.1.0.0/16'}} | nothing
            """)
    void aChangeOfFiltersIsJudgedByTheRequestsThatNoLongerMeetThem(String before, String after, String expected) {
        serve(wiki(before));
        serve(wiki(after));

        assertThat(outcome()).isEqualTo(expected);
    }

    @Test
    void aClientCertificateIsProtection() {
        assertThat(Check.of(List.of(new ClientCertificateSpec(List.of()))))
                .singleElement()
                .matches(check -> check.kind() == Check.Kind.CLIENT_CERTIFICATE && !check.isCoveredBy(List.of()));
    }

    @ParameterizedTest
    @CsvSource({
        "a.wiki.test/, '', alert",
        "*.wiki.test/, '', alert",
        "*.test/admin, '', alert",
        "*/, '', alert",
        "a.wiki.test/, {PASSWORD}, nothing",
        "a.wiki.test/, {LIST}, event",
        "a.wiki.test/adm, '', nothing",
        "b.wiki.test/, '', nothing"
    })
    void aRouteThatDisappearsIsComparedWithTheRouteThatGetsItsRequests(String url, String filters, String expected) {
        Application other = site("other", url, filters);
        serve(site("admin", "a.wiki.test/admin", "{PASSWORD}"), other);
        serve(other);
        serve(other);

        assertThat(outcome()).isEqualTo(expected);
        assertThat(events).hasSizeLessThan(2);
    }

    @Test
    void aPathMayMoveBetweenAnApplicationOfItsOwnAndACondition() {
        Application admin = site("admin", "wiki.test/admin", "{PASSWORD}");
        serve(wiki(""), admin);
        serve(wiki("{PASSWORD, 'when': {'paths': '/admin'}}"));
        serve(wiki(""), admin);

        assertThat(events).isEmpty();
    }

    @Test
    void aNewOpenPathBelowAProtectedSiteHasLostNothing() {
        serve(wiki("{PASSWORD}"));
        serve(wiki("{PASSWORD}"), site("api", "wiki.test/api", ""));

        assertThat(events).isEmpty();
    }

    @Test
    void aRouteThatBeginsToInheritIsNamedOnce() {
        Application api = site("api", "wiki.test/api", "");
        serve(wiki(""), api);
        serve(wiki("{PASSWORD}"), api);
        restart();
        serve(wiki("{PASSWORD}"), api);

        assertThat(inherited).singleElement().asString().contains("api inherits a password from wiki", "public: true");
    }

    @ParameterizedTest
    @CsvSource({"{PASSWORD}, nothing", "'', alert"})
    void aRouteStaysTheSameWhenTheDefaultPortChanges(String filters, String expected) {
        serve(wiki("{PASSWORD}"));
        TestCluster moved = cluster(site("renamed", "wiki.test/", filters), site("any", "*/", ""));
        moved.registry.setPolicy(TestCluster.policy(new ClaimPolicy(
                TestCluster.LISTEN_PORTS,
                List.of(),
                443,
                ApplicationDefaults.BUILT_IN,
                ListenerTlsPolicy.OFF,
                Optional.empty())));
        serve(moved);

        assertThat(outcome()).isEqualTo(expected);
    }

    @Test
    void anApplicationThatMovesAndLosesItsProtectionIsReportedOnce() {
        serve(wiki("{PASSWORD}"));
        Application moved = site("wiki", "wiki.test/docs", "").withListenPort(8001);
        serve(moved);
        serve();
        serve(moved);

        assertThat(messages()).singleElement().asString().startsWith("wiki.test:8001/docs lost the password");
    }

    @Test
    void theSameHostOnAnotherPortIsAnotherRoute() {
        Application other = site("other", "wiki.test/", "").withListenPort(8001);
        serve(wiki("{PASSWORD}"), other);
        serve(other);

        assertThat(events).isEmpty();
    }

    private static Application raw(ApplicationProtocol protocol, String filters) {
        return wiki(filters)
                .withProtocol(protocol)
                .withDomains(protocol.takesWholePort() ? List.of() : List.of("wiki.test"))
                .withListenPort(8001);
    }

    @ParameterizedTest
    @EnumSource(names = {"TCP", "UDP", "TLS"})
    void aRouteWithoutHttpCanLoseItsAllowList(ApplicationProtocol protocol) {
        serve(raw(protocol, "{LIST}"));
        serve(raw(protocol, ""));

        assertThat(outcome()).isEqualTo("alert");
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP", "TCP"})
    void maintenanceIsNoProtection(ApplicationProtocol protocol) {
        for (String filters : List.of("", "{LIST}")) {
            serve(raw(protocol, filters));
            TestCluster cluster = cluster(raw(protocol, ""));
            cluster.decide("applications", "wiki", "{'maintenance': {'allow': ['192.0.2.0/24']}}");
            serve(cluster);
            assertThat(events).hasSize(filters.isEmpty() ? 0 : 1);
            serve(raw(protocol, ""));
            assertThat(events).hasSize(filters.isEmpty() ? 0 : 1);
        }
    }

    @Test
    void theRecordSurvivesARestartAndATimeInWhichTheRouteWasClosed() {
        TestCluster cluster = cluster(wiki("{PASSWORD}"));
        serve(cluster);
        cluster.announce("web", site("other", "wiki.test/", ""));
        serve(cluster);
        restart();
        TestCluster newcomer = cluster(wiki(""));
        newcomer.registry.setCaughtUp(false);
        serve(newcomer);
        serve();
        assertThat(events).isEmpty();

        serve(wiki(""));
        assertThat(outcome()).isEqualTo("alert");
    }

    @Test
    void sourcesThatArriveOneByOneAfterARestartLoseNothing() {
        Application admin = site("admin", "wiki.test/admin", "{PASSWORD}");
        TestCluster before = cluster(wiki("")).backend("second", admin);
        serve(before);
        restart();

        TestCluster after = new TestCluster();
        after.registry.mergeGuards(before.guards);
        serve(after);
        serve(after.backend("web", wiki("")));
        serve(after.backend("second", admin));
        assertThat(events).isEmpty();
    }

    @Test
    void aReCreatedContainerLosesNothing() {
        TestCluster cluster = cluster(Definitions.container("wiki", "wiki.test/", settings("{PASSWORD}"), 1));
        serve(cluster);
        cluster.announce("web");
        serve(cluster);
        cluster.announce("web", Definitions.container("wiki", "wiki.test/", settings("{BOB}"), 2));
        serve(cluster);

        assertThat(events).isEmpty();
    }

    @Test
    void aStartWithoutARecordReportsNothingAndWritesNothingWithoutProtection() {
        serve(wiki(""));
        restart();

        assertThat(events).isEmpty();
        assertThat(state.resolve(FILE)).doesNotExist();
    }

    @Test
    void aDiskThatHangsHoldsBackNoMessage() {
        serve(wiki("{PASSWORD}"));
        serve(wiki(""));

        assertThat(outcome()).isEqualTo("alert");
        assertThat(state.resolve(FILE)).doesNotExist();
    }

    @Test
    void theRecordHoldsNoSecret() throws IOException {
        serve(wiki("{PASSWORD, 'unless': {'headers': {'X-Key': 'sesame'}}}"));
        disk.runDue();

        assertThat(Files.readString(state.resolve(FILE))).contains("wiki.test").doesNotContain(HASH, "sesame");
    }

    @Test
    void whenTheRecordIsFullTheRoutesThatAreGoneAreForgotten() {
        List<Check> checks = List.of(new Check(Check.Kind.PASSWORD, Scope.ALL, List.of()));
        var enforced = new EnforcedRoutes(IntStream.range(0, 30_000)
                .mapToObj(number -> new EnforcedRoutes.Entry(
                        new Route(Route.Kind.HTTP, 80, number + ".test", "/"), "old", checks, Optional.empty()))
                .toList());
        enforced.update(new ServedRoutes(cluster(wiki("{PASSWORD}")).registry.plan()));

        assertThat(enforced.entries().stream()
                        .mapToInt(EnforcedRoutes.Entry::chars)
                        .sum())
                .isLessThanOrEqualTo(EnforcedRoutes.MAX_CHARS);
        assertThat(enforced.entries().size()).isBetween(20_000, 29_999);
        assertThat(enforced.update(new ServedRoutes(cluster(wiki("")).registry.plan())))
                .hasSize(1);
    }

    @Test
    void theLossOfProtectionForAllApplicationsIsOneProblem() {
        Application[] sites = IntStream.range(10, 50)
                .mapToObj(number -> site("s" + number, number + ".test/", ""))
                .toArray(Application[]::new);
        TestCluster cluster = cluster(sites);
        cluster.decide("defaults", "applications", settings("{LIST}"));
        serve(cluster);
        serve(sites);

        assertThat(events).hasSize(sites.length);
        assertThat(shown()).containsExactly("s10, s11, s12, s13, s14 and 35 more lost protection");
    }

    private void lose(String name) {
        serve(site(name, name + ".test/", "{PASSWORD}"));
        serve(site(name, name + ".test/", ""));
    }

    @Test
    void lossesInQuickSuccessionShareAProblem() {
        lose("a");
        clock.advance(Duration.ofSeconds(1));
        lose("b");
        clock.advance(Duration.ofMinutes(1));
        lose("c");

        assertThat(shown()).containsExactly("a, b lost protection", "c lost protection");
    }

    @Test
    void aLossIsShownForADayAlsoAfterARestart() {
        lose("wiki");
        List<Problem> first = reports.problems();
        clock.advance(Duration.ofHours(23));
        restart();
        serve(wiki(""));
        assertThat(reports.problems()).hasSize(1).isEqualTo(first);
        assertThat(events).hasSize(1);

        clock.advance(Duration.ofHours(1));
        assertThat(shown()).isEmpty();
    }

    @Test
    void anApplicationGetsANewProblemAtMostOnceADay() {
        lose("wiki");
        String key = reports.problems().get(0).key();
        clock.advance(Duration.ofHours(23));
        lose("wiki");
        assertThat(events).hasSize(2);
        clock.advance(Duration.ofHours(2));
        assertThat(reports.problems()).map(Problem::key).containsExactly(key);

        lose("wiki");
        assertThat(reports.problems()).map(Problem::key).hasSize(1).doesNotContain(key);
    }

    private void edit(Application before, Application after) {
        reports.editing(
                new LossReports.Settings(ApplicationDefaults.BUILT_IN, List.of(before)),
                new LossReports.Settings(ApplicationDefaults.BUILT_IN, List.of(after)),
                Map.of());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {PASSWORD} | {PASSWORD} | "" | "" | event
            {PASSWORD} | {PASSWORD} | {PASSWORD, 'when': {'paths': '/a'}} | {PASSWORD, 'when': {'paths': '/a'}} | event
            {PASSWORD} | {PASSWORD} | {PASSWORD, 'when': {'paths': '/a'}} | "" | alert
            {PASSWORD} | {PASSWORD} | {BOB} | "" | alert
            {PASSWORD}, {LIST} | {PASSWORD}, {LIST} | {LIST} | "" | alert
            {PASSWORD}, {LIST} | {LIST} | "" | "" | alert
            {PASSWORD} | "" | {'deny': '192.0.2.0/24'} | "" | alert
            """)
    void anEditAtThisLoadBalancerAccountsOnlyForWhatItRemoves(
            String served, String beforeEdit, String afterEdit, String servedNext, String expected) {
        serve(wiki(served));
        edit(wiki(beforeEdit), wiki(afterEdit));
        serve(wiki(served), site("unrelated", "other.test/", ""));
        serve(wiki(servedNext));

        assertThat(outcome()).isEqualTo(expected);
    }

    @Test
    void anEditOfAnotherApplicationOrOneThatWasTakenBackAccountsForNothing() {
        Application blog = site("blog", "blog.test/", "{PASSWORD}");
        serve(wiki("{PASSWORD}"), blog);
        edit(blog, site("blog", "blog.test/", ""));
        edit(wiki("{PASSWORD}"), wiki(""));
        edit(wiki(""), wiki("{PASSWORD}"));
        serve(wiki(""), site("blog", "blog.test/", ""));

        assertThat(shown()).containsExactly("wiki lost protection");
    }

    @ParameterizedTest
    @CsvSource({"false, event", "true, alert"})
    void aReopeningHoldsOverARestartUntilTheRouteIsServedAgain(boolean protectedAgain, String expected) {
        serve(wiki("{PASSWORD}"));
        serve();
        reports.reopening(List.of(new Route(Route.Kind.HTTP, Route.UNKNOWN_PORT, "wiki.test", "/")));
        restart();
        if (protectedAgain) {
            serve(wiki("{PASSWORD}"));
        }
        serve(wiki(""));

        assertThat(outcome()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            , 'emails': '@a.test', 'groups': 'admins' | , 'emails': '@a.test'                     | true
            , 'emails': '@a.test', 'groups': 'admins' | , 'groups': 'admins'                      | true
            , 'groups': 'admins'                      | , 'emails': '@a.test'                     | true
            , 'groups': 'admins'                      | ""                                        | true
            , 'emails': '@a.test'                     | , 'emails': '@a.test', 'groups': 'admins' | false
            """)
    void anEditThatRemovesAListOfALoginIsPredictedToAdmitMore(String before, String after, boolean widened) {
        Function<String, LossReports.Settings> login = lists -> new LossReports.Settings(
                ApplicationDefaults.BUILT_IN, List.of(wiki("{'auth': {'login': 'sso'" + lists + "}}")));

        assertThat(LossPrediction.of(login.apply(before), login.apply(after), Map.of(), List.of()))
                .isEqualTo(widened ? List.of(new LostProtection("wiki", List.of(), true)) : List.of());
    }
}
