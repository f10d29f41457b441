package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.OTHER_ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.PUBLIC;
import static io.scrimplb.app.routing.registry.Definitions.container;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static io.scrimplb.app.routing.registry.Definitions.stopped;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.app.routing.registry.TestCluster;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Who may lift or replace a guard after its route has had several definitions. */
class GuardSuccessionTest {

    private static final String URL = "a.test/admin";
    private static final String DENY = "{\"filters\": [{\"deny\": \"192.0.2.7\"}]}";
    private static final String ALLOW_AND_DENY =
            "{\"filters\": [{\"allow\": \"192.0.2.0/24\"}, {\"deny\": \"192.0.2.7\"}]}";
    private static final String OTHER_ALLOW_AND_DENY = ALLOW_AND_DENY.replace("/24", "/25");
    private static final Application ADMIN = file("admin", URL, ALLOW, 10);

    private final TestCluster cluster = new TestCluster().backend("web", file("site", "a.test/", OPEN, 1));

    /** Announces a machine's applications, and returns the answer at the protected URL. */
    private String run(String machine, Application... applications) {
        cluster.backend(machine, applications);
        return answer();
    }

    private String answer() {
        return Definitions.answer(cluster.registry.spec(), URL);
    }

    private void serveAndRemove(String machine, Application application) {
        assertThat(run(machine, application)).isEqualTo(application.name() + " protected");
        run(machine);
    }

    private void loseSharedConfiguration() {
        cluster.registry.setPolicy(TestCluster.policy(List.of()));
    }

    @Test
    void aRouteThatIsProtectedAgainIsGuardedAgain() {
        run("one", ADMIN);
        assertThat(run("one", file("admin", URL, PUBLIC, 11))).isEqualTo("admin open");

        serveAndRemove("one", file("admin", URL, ALLOW, 12));

        assertThat(answer()).isEqualTo("503");
    }

    @Test
    void noSourceLiftsTheGuardByOmission() {
        serveAndRemove("one", ADMIN);
        serveAndRemove("two", file("successor", URL, ALLOW, 20));

        assertThat(run("one", file("admin", URL, OPEN, 30))).isEqualTo("503");
        run("one");
        assertThat(run("two", file("successor", URL, OPEN, 30))).isEqualTo("503");
        assertThat(run("two", file("successor", URL, PUBLIC, 31))).isEqualTo("successor open");
    }

    @Test
    void aStandInDoesNotTakeOverTheGuardOfAStoppedContainer() {
        Application admin = container("admin", URL, ALLOW, 10);
        run("one", admin);
        run("one", stopped(admin));
        assertThat(run("two", file("notice", URL, OTHER_ALLOW, 20))).isEqualTo("notice protected");

        assertThat(run("two", file("notice", URL, OPEN, 21))).isEqualTo("503");
        assertThat(run("one", admin)).isEqualTo("admin protected");
    }

    private static Application starting(Application container) {
        return container.at(
                Application.NO_PORT,
                NamedEndpoint.of(container.endpointName(), null).withStarting(true));
    }

    @Test
    void aContainerGuardsItsRouteFromItsStartEvenIfItNeverAnswers() {
        run("one", starting(container("admin", URL, ALLOW, 10)));
        assertThat(run("one")).isEqualTo("503");

        assertThat(run("one", container("admin", URL, PUBLIC, 11))).isEqualTo("admin open");
    }

    @Test
    void aContainerThatHasOnlyBeenSeenStoppedGuardsItsRoute() {
        run("one", stopped(container("admin", URL, ALLOW, 10)));

        assertThat(run("one")).isEqualTo("503");
    }

    @Test
    void aSuccessorThatNeverAnswersLeavesTheGuardToItsPredecessor() {
        Application older = container("admin", URL, ALLOW, 10);
        run("one", older);
        run("one", stopped(older), starting(container("admin", URL, OTHER_ALLOW, 11)));

        assertThat(run("one", older)).isEqualTo("admin protected");
    }

    @Test
    void servingAnOlderCopyOfAFileDoesNotLetAnotherOldCopyLiftTheGuard() {
        run("one", ADMIN);
        assertThat(run("one", file("admin", URL, ALLOW, 8))).isEqualTo("admin protected");

        assertThat(run("one", file("admin", URL, PUBLIC, 9))).isEqualTo("503");
        assertThat(run("one", file("admin", URL, PUBLIC, 11))).isEqualTo("admin open");
    }

    @Test
    void anEditOfAnOlderRevisionWithTheSameFiltersLiftsNothing() {
        var ahead = new TestCluster();
        ahead.pass(Duration.ofSeconds(1));
        ahead.decide("applications", "admin", ALLOW);
        ahead.backend("one", file("admin", URL, OPEN, 1)).registry.spec();
        cluster.decide("applications", "admin", ALLOW);
        cluster.registry.mergeGuards(ahead.guards);
        cluster.pass(Duration.ofSeconds(2));

        cluster.decide("applications", "admin", OPEN);

        assertThat(answer()).isEqualTo("503");
    }

    /** Receives a revision of a shared application, and returns the answer at the protected URL. */
    private String share(String settings, long stamp) {
        var reader = new SharedConfigReader(SharedConfigReader.Result.EMPTY);
        String text = "{'domains': 'a.test', 'paths': '/admin', 'address': '192.0.2.9:80', " + settings + "}";
        reader.put("static-backends", "admin", Optional.of(text.replace('\'', '"')), stamp);
        SharedConfig shared = reader.result().config();
        cluster.registry.setPolicy(TestCluster.policy(shared));
        cluster.registry.setStaticApplications(List.of(
                new StaticBackend(shared.staticBackends().get(0), List.of(new InetSocketAddress("192.0.2.9", 80)))));
        return answer();
    }

    @ParameterizedTest
    @ValueSource(strings = {"'compress': false", "'filters': [{'deny': '192.0.2.7'}]"})
    void anEditOfASharedApplicationThatMissedItsProtectionLiftsNothing(String edit) {
        share("'compress': true", 1);
        assertThat(share("'allow': '192.0.2.0/24'", 2)).isEqualTo("admin protected");

        assertThat(share(edit, 3)).isEqualTo("503");
        assertThat(share(edit, 4)).isEqualTo("503");

        assertThat(share("'allow': '192.0.2.0/25'", 5)).isEqualTo("admin protected");
        assertThat(share(edit, 6)).isEqualTo("503");
        assertThat(share(edit + ", 'public': true", 7)).isEqualTo("admin open");
    }

    @Test
    void aSharedApplicationOpensAfterManyEdits() {
        for (long stamp = 1; stamp <= 100; stamp++) {
            assertThat(share("'allow': '192.0.2.0/24'", stamp)).isEqualTo("admin protected");
        }

        assertThat(share("'public': true", 101)).isEqualTo("admin open");
    }

    @Test
    void editingAFileDoesNotLiftTheProtectionOfALostOverride() {
        cluster.decide("applications", "admin", OTHER_ALLOW);
        run("one", ADMIN);
        loseSharedConfiguration();

        assertThat(run("one", file("admin", URL, OPEN, 11))).isEqualTo("503");
    }

    @Test
    void growingToCoverAPathDoesNotLiftTheProtectionOfALostOverride() {
        cluster.decide("applications", "admin", OTHER_ALLOW);
        run("one", ADMIN);
        loseSharedConfiguration();

        assertThat(run("one", file("admin", "a.test/", OPEN, 11))).isEqualTo("503");
    }

    @Test
    void anApplicationOpensItsPathByGrowingToCoverItOnlyIfItSaysSo() {
        serveAndRemove("one", ADMIN);

        assertThat(run("one", file("admin", "a.test/", OPEN, 11))).isEqualTo("503");
        assertThat(run("one", file("other", "a.test/", PUBLIC, 12))).isEqualTo("503");

        assertThat(run("one", file("admin", "a.test/", PUBLIC, 13))).isEqualTo("admin open");
        assertThat(run("one")).isEqualTo("site open");
    }

    private static Application site(String protectedPaths, long time) {
        String settings = "{\"allow\": \"198.51.100.0/24\", \"protected-paths\": [" + protectedPaths + "]}";
        return file("site", "a.test/", settings, time);
    }

    /** Returns the name of the application that gets the protected URL, or 503. */
    private String servedBy(Application site) {
        return run("web", site).split(" ", -1)[0];
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSiteTakesOverTheProtectionOfAPathThatWasAnApplicationOfItsOwn(boolean removesFirst) {
        run("one", ADMIN);
        if (!removesFirst) {
            assertThat(servedBy(site("\"/admin\"", 11))).isEqualTo("admin");
        }
        run("one");

        assertThat(servedBy(site("\"/x\", \"/admin/\"", 12))).isEqualTo("site");
        assertThat(cluster.registry.status().closedRoutes()).isEmpty();
        assertThat(run("one", file("admin", URL, OPEN, 13)))
                .as("the former source no longer opens the path")
                .isEqualTo("503");
        run("one");
        assertThat(run("web", file("site", "a.test/", OPEN, 14))).isEqualTo("503");
        assertThat(run("web", file("site", "a.test/", PUBLIC, 15))).isEqualTo("site open");
    }

    @Test
    void aSiteDoesNotTakeOverAPathUnlessItHasNamedItSince() {
        serveAndRemove("one", ADMIN);

        assertThat(servedBy(site("\"/admin\"", 9))).isEqualTo("503");
        assertThat(servedBy(site("\"/admin/users\", \"/administrator\"", 11))).isEqualTo("503");
        assertThat(servedBy(file("site", "a.test/", OTHER_ALLOW, 12))).isEqualTo("503");
        String forOneMethod = "{'filters': [{'allow': '::1', 'when': {'paths': '/admin', 'methods': 'POST'}}]}";
        String withExemption =
                "{'filters': [{'allow': '::1', 'when': {'paths': '/admin'}, 'unless': {'methods': 'GET'}}]}";
        String denyList = "{'filters': [{'deny': '::1', 'when': {'paths': '/admin'}}]}";
        for (String partial : List.of(forOneMethod, withExemption, denyList)) {
            assertThat(servedBy(file("site", "a.test/", partial.replace('\'', '"'), 13)))
                    .as(partial)
                    .isEqualTo("503");
        }
    }

    @Test
    void aPathStaysGuardedWhileAProtectedApplicationCoversIt() {
        run("one", ADMIN);
        run("one", file("admin", "a.test/", ALLOW, 11));

        assertThat(run("two", file("other", URL, OPEN, 20))).isEqualTo("503");
    }

    @ParameterizedTest
    @CsvSource({"a.test/admin, a.test/", "x.p.test/, *.p.test/", "www.w.test/, w.test/"})
    void anOlderFileIsHeldBackAlsoOnTheRoutesThatItHadBefore(String before, String after) {
        Application older = file("admin", before, OPEN, 5);
        run("web");
        run("one", older);
        run("one", file("admin", after, ALLOW, 10));

        run("one", older);

        assertThat(Definitions.answer(cluster.registry.spec(), before)).isIn("503", "404");
        String hint = cluster.problems().toString();
        assertThat(hint).contains("was served for admin with an allow list");
        cluster.reopen("lb", hint.replaceFirst(".*'scrimp reopen \"?([^\"']+).*", "$1"));
        assertThat(Definitions.answer(cluster.registry.spec(), before)).isEqualTo("admin open");
    }

    @Test
    void protectionFollowsAnApplicationToAnotherRouteUntilANewerFileSaysPublic() {
        run("one", file("admin", "b.test/", ALLOW, 10));
        assertThat(run("one", file("admin", URL, PUBLIC, 5))).isEqualTo("503");
        assertThat(run("one", file("admin", URL, OPEN, 11))).isEqualTo("503");

        assertThat(run("one", file("admin", URL, PUBLIC, 12))).isEqualTo("admin open");
    }

    @Test
    void anOlderFileWithTheSameProtectionServesItsFormerRoute() {
        run("one", file("admin", "b.test/", ALLOW, 10));

        assertThat(run("one", file("admin", URL, ALLOW, 5))).isEqualTo("admin protected");
    }

    @Test
    void anotherApplicationIsNotHeldBackByAGuardOnAnotherRoute() {
        serveAndRemove("one", ADMIN);

        run("two", file("other", "b.test/", OPEN, 5));

        assertThat(Definitions.answer(cluster.registry.spec(), "b.test/")).isEqualTo("other open");
    }

    @Test
    void aFormerRouteDoesNotEscapeALostOverride() {
        cluster.pass(Duration.ofSeconds(1));
        cluster.decide("applications", "admin", ALLOW);
        run("one", file("admin", "b.test/", OPEN, 10));
        loseSharedConfiguration();

        assertThat(run("one", file("admin", URL, OPEN, 5))).isEqualTo("503");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLoadBalancerThatMissedAGuardDoesNotReplaceItByADenyList(boolean thenRemovesTheList) {
        cluster.pass(Duration.ofSeconds(1));
        serveAndRemove("one", ADMIN);
        var unaware = new TestCluster();
        unaware.pass(Duration.ofSeconds(1));
        Application renamed = file("renamed", URL, DENY, 20);
        unaware.backend("one", renamed).registry.spec();
        if (thenRemovesTheList) {
            renamed = file("renamed", URL, OPEN, 30);
            unaware.backend("one", renamed).registry.spec();
        }

        cluster.registry.mergeGuards(unaware.guards);
        unaware.registry.mergeGuards(cluster.guards);

        assertThat(run("one", renamed)).isEqualTo("503");
        assertThat(Definitions.answer(unaware.registry.spec(), URL)).isEqualTo("503");
    }

    @Test
    void aLoadBalancerThatMissedAReopeningAcceptsTheDenyListThatFollowedIt() {
        cluster.pass(Duration.ofSeconds(1));
        serveAndRemove("one", ADMIN);
        var away = new TestCluster();
        away.registry.mergeGuards(cluster.guards);
        Application renamed = file("renamed", URL, DENY, 20);
        assertThat(run("one", renamed)).isEqualTo("503");
        cluster.reopen("lb", "a.test");
        assertThat(answer()).isEqualTo("renamed open");

        away.registry.mergeGuards(List.of(cluster.guards.get(cluster.guards.size() - 1)));

        assertThat(Definitions.answer(away.backend("one", renamed).registry.spec(), URL))
                .isEqualTo("renamed open");
    }

    @Test
    void otherFiltersOfTheSameAgeReplaceNothing() {
        serveAndRemove("one", ADMIN);

        assertThat(run("two", file("other", URL, OTHER_ALLOW, 10))).isEqualTo("503");
        assertThat(run("two", file("other", URL, OTHER_ALLOW, 11))).isEqualTo("other protected");
    }

    @Test
    void aFilterForAllApplicationsDoesNotHelpADenyListToReplaceAnAllowList() {
        cluster.decide("defaults", "applications", OTHER_ALLOW);
        serveAndRemove("one", ADMIN);

        assertThat(run("two", file("other", URL, DENY, 20))).isEqualTo("503");
    }

    @Test
    void anOlderContainerStaysOutEvenWithMoreFilters() {
        run("one", container("admin", URL, ALLOW, 10));

        assertThat(run("one", container("admin", URL, OTHER_ALLOW_AND_DENY, 9))).isEqualTo("503");
    }

    @Test
    void aLaterDefinitionMayDropADenyListButNoProtection() {
        String both = Definitions.keys(Definitions.password("ann"), "'allow': '192.0.2.0/24'");
        run("one", file("admin", URL, ALLOW_AND_DENY, 10));
        assertThat(run("one", file("admin", URL, ALLOW, 11))).isEqualTo("admin protected");

        run("one", file("admin", URL, both, 12));
        assertThat(run("one", file("admin", URL, ALLOW, 13))).isEqualTo("503");
    }

    @Test
    void anOverrideThatIsSetWhileTheMachineIsAbsentIsGuarded() {
        run("one", ADMIN);
        cluster.leave("one");
        cluster.decide("applications", "admin", OTHER_ALLOW);
        assertThat(answer()).isEqualTo("admin protected");

        loseSharedConfiguration();

        assertThat(answer()).isEqualTo("503");
    }

    @Test
    void anOverrideThatProtectsAnOpenedRouteWhileTheMachineIsAbsentIsGuarded() {
        run("one", ADMIN);
        run("one", file("admin", URL, PUBLIC, 11));
        cluster.leave("one");
        cluster.decide("applications", "admin", ALLOW);
        assertThat(answer()).isEqualTo("admin protected");

        loseSharedConfiguration();

        assertThat(answer()).isEqualTo("503");
    }

    @Test
    void theSavedDefinitionOfAnAbsentMachineDoesNotBringBackALiftedGuard() {
        run("one", ADMIN);
        Registry behind = cluster.restarted();
        behind.restore(cluster.registry.backendsToSave());
        run("one", file("admin", URL, PUBLIC, 11));
        behind.mergeGuards(cluster.guards);
        behind.onGuardsChanged(cluster.registry::mergeGuards);
        run("one");

        assertThat(Definitions.answer(behind.spec(), URL)).isEqualTo("admin protected");

        assertThat(answer()).isEqualTo("site open");
    }

    @Test
    void aGuardOnANamedPortFollowsItsRouteWhenThatPortRedirectsToHttps() {
        run("one", ADMIN.withListenPort(80));
        run("one");
        var https = new ListenerTlsPolicy(true, Set.of(), OptionalInt.of(80), 443, true, false);

        cluster.registry.setPolicy(TestCluster.policy(new ClaimPolicy(
                TestCluster.LISTEN_PORTS, List.of(), 443, ApplicationDefaults.BUILT_IN, https, Optional.empty())));

        assertThat(cluster.routes()).containsExactly("443 a.test / site", "443 a.test /admin scrimp:closed");
    }

    @Test
    void anApplicationThatHasMovedAwayNoLongerLiftsTheGuardOfItsSuccessor() {
        run("one", ADMIN);
        run("one", file("admin", "b.test/", ALLOW, 11));
        serveAndRemove("two", file("successor", URL, OTHER_ALLOW, 20));

        assertThat(run("one", file("admin", URL, OPEN, 30))).isEqualTo("503");
    }

    @Test
    void protectionThatIsSetWhileAnApplicationSleepsIsGuarded() {
        run("one", ADMIN.at(Application.NO_PORT, NamedEndpoint.of(Application.STOPPED, null)));

        assertThat(run("one")).isEqualTo("503");
    }

    @Test
    void aRouteThatIsServedCannotBeReopenedForARival() {
        run("one", ADMIN);
        run("two", file("other", URL, OPEN, 20));

        assertThat(cluster.reopen("lb", URL).guards()).isEmpty();
        assertThat(cluster.registry.status().closedRoutes()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"one, false, 11, 503", "one, true, 10, 503", "two, true, 9, 503", "one, true, 11, admin protected"})
    void theLastWordOfAnAbsentMachineCanChangeItsOwnFiltersButNotRemoveThem(
            String machine, boolean protects, long time, String expected) {
        run("one", ADMIN);
        var unaware = new TestCluster().backend(machine, file("admin", URL, protects ? OTHER_ALLOW : DENY, time));
        Registry restarted = cluster.restarted();

        restarted.mergeGuards(cluster.guards);
        restarted.restore(unaware.registry.backendsToSave());

        assertThat(Definitions.answer(restarted.spec(), URL)).isEqualTo(expected);
    }

    @Test
    void anotherApplicationOfTheSameUnchangedFileDoesNotLiftTheGuard() {
        run("one", ADMIN);

        assertThat(run("one", file("renamed", URL, OPEN, 10).withOrigin(ADMIN.origin())))
                .isEqualTo("503");
    }

    @Test
    void deletingAnApplicationFromAFileDoesNotPassItsPathToASiteOfThatFile() {
        run("web");
        run("one", ADMIN, file("site", "a.test/", OPEN, 10).withOrigin(ADMIN.origin()));

        assertThat(run(
                        "one",
                        file("site", "a.test/", OPEN, 11)
                                .withOrigin(file("admin", URL, OPEN, 11).origin())))
                .isEqualTo("503");
    }

    @Test
    void stoppingAContainerDoesNotLiftTheProtectionOfItsOverride() {
        Application admin = container("admin", URL, OPEN, 10);
        cluster.decide("applications", "admin", ALLOW);
        run("one", admin);
        run("one", stopped(admin));

        assertThat(run("one")).isEqualTo("503");
    }

    @Test
    void anOverrideThatCannotBeReadLiftsNothing() {
        cluster.decide("applications", "admin", ALLOW);
        serveAndRemove("one", file("admin", URL, OPEN, 10));
        long stamp = cluster.policyInForce.shared().overrideMillis("admin");
        var reader = new SharedConfigReader(SharedConfigReader.Result.EMPTY);
        reader.put("applications", "admin", Optional.of("{\"filters\": [{\"of-a-later-release\": true}]}"), stamp + 1);

        cluster.registry.setPolicy(TestCluster.policy(reader.result().config()));

        assertThat(answer()).isEqualTo("503");
    }

    @Test
    void filtersThatChangeWithoutANewTimeReplaceTheGuardAtAPeerToo() {
        run("one", file("admin", URL, OTHER_ALLOW, 10));
        assertThat(run("one", ADMIN)).isEqualTo("admin protected");
        var peer = new TestCluster();

        cluster.guards.forEach(guard -> peer.registry.mergeGuards(List.of(guard)));

        peer.backend("two", file("admin", URL, OTHER_ALLOW, 9));
        assertThat(Definitions.answer(peer.registry.spec(), URL)).isEqualTo("503");
        assertThat(run("one", file("admin", URL, OTHER_ALLOW, 10)))
                .as("changed back")
                .isEqualTo("admin protected");
    }

    @Test
    void aGuardWithoutEntriesEndsNothing() {
        serveAndRemove("one", ADMIN);

        cluster.registry.mergeGuards(List.of(Guard.of(cluster.guards.get(0).route(), List.of())));

        assertThat(answer()).isEqualTo("503");
    }

    /** Saving such a file would make it newer than the guard, so the commands must know of it. */
    @Test
    void aFileThatALaterTimeWouldAdmitIsListedAsOutdated() {
        serveAndRemove("one", ADMIN);

        run("one", file("admin", URL, PUBLIC, 9), file("never-admitted", URL, OPEN, 9));
        assertThat(outdated()).containsExactly("admin");

        run("one", file("same-age", URL, OTHER_ALLOW, 10));
        assertThat(outdated()).containsExactly("same-age");
    }

    private List<String> outdated() {
        return cluster.registry.status().outdated().stream()
                .map(outdated -> outdated.definition().application().name())
                .toList();
    }
}
