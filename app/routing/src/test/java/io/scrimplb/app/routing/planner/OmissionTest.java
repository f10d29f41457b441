package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.PUBLIC;
import static io.scrimplb.app.routing.registry.Definitions.container;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static io.scrimplb.app.routing.registry.Definitions.keys;
import static io.scrimplb.app.routing.registry.Definitions.password;
import static io.scrimplb.app.routing.registry.Definitions.stopped;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.TestCluster;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An omission opens nothing: protection is kept, replaced by its own kind, or ended by the operator. */
class OmissionTest {

    private static final String ANN = password("ann");
    private static final String BOB = password("bob");
    private static final String LAN = "'allow': '10.0.0.0/8'";
    private static final String SAYS_PUBLIC = "'public': true";
    private static final String ONLY_ADMIN = "'protected-paths': ['/admin']";

    private final TestCluster cluster = new TestCluster();
    private int time;

    /** Saves the site's file with these keys, and returns what is checked at its root. */
    private String save(String... keys) {
        cluster.backend("one", file("wiki", "a.test/", keys(keys), ++time));
        return checks("a.test/");
    }

    private String checks(String url) {
        return Definitions.checks(cluster.registry.spec(), TestCluster.DEFAULT_PORT, url);
    }

    @Test
    void eachKindNeedsAReplacementOfItsOwnKind() {
        save(ANN, LAN);

        assertThat(save(BOB, LAN)).contains("bob", "10.0.0.0/8");
        assertThat(save(BOB)).isEqualTo("503");
        assertThat(save(LAN)).isEqualTo("503");
        assertThat(save(LAN, SAYS_PUBLIC)).isEqualTo("wiki 10.0.0.0/8");
    }

    @Test
    void theStatusNamesTheLossAndBothWaysOut() {
        save(ANN);
        save();

        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("a password", "'public: true'", "'scrimp reopen http://a.test:8080");
    }

    @Test
    void aDenyListSetsNoGuard() {
        save("'filters': [{'deny': '192.0.2.7'}]");

        assertThat(save()).isEqualTo("wiki");
    }

    @Test
    void narrowingAPasswordNeedsTheKeyPublic() {
        save(ANN);

        assertThat(save(ANN, ONLY_ADMIN)).isEqualTo("503");
        assertThat(save(ANN, ONLY_ADMIN, SAYS_PUBLIC)).isEqualTo("wiki");
        assertThat(checks("a.test/admin")).isEqualTo("wiki ann");
    }

    @Test
    void anExemptionAppliesAtOnce() {
        save(ANN);
        String users = ANN.replace("'password': ", "");

        save("'filters': [{'auth': {'users': {" + users.replace("ann:", "ann': '")
                + "}}, 'unless': {'paths': '/api'}}]");

        assertThat(checks("a.test/")).isEqualTo("wiki ann");
        assertThat(checks("a.test/api")).isEqualTo("wiki");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'allow': '10.0.0.0/8', 'protected-paths': ['/admin']",
                "'filters': [{'respond': 403, 'when': {'paths': '/admin'}}]"
            })
    void losingARuleForOnePathClosesOnlyThatPath(String rule) {
        save(rule);

        assertThat(save()).isEqualTo("wiki");
        assertThat(checks("a.test/admin/users")).isEqualTo("503");

        cluster.reopen("lb", "a.test");
        assertThat(checks("a.test/admin/users")).isEqualTo("wiki");
    }

    @Test
    void anOlderRuleForOnePathAppliesOnceItsFileIsTouched() {
        cluster.backend("one", file("wiki", "a.test/", keys(ANN, ONLY_ADMIN), 9))
                .registry
                .plan();
        save(BOB, ONLY_ADMIN);
        assertThat(checks("a.test/admin")).isEqualTo("503");

        cluster.backend("one", file("wiki", "a.test/", keys(BOB, ONLY_ADMIN), 10));

        assertThat(checks("a.test/admin")).isEqualTo("wiki bob");
    }

    @Test
    void aForgottenKeyDoesNotEndWhatWasRecordedWhileItStood() {
        save(SAYS_PUBLIC);
        save(SAYS_PUBLIC, ANN);

        assertThat(save(SAYS_PUBLIC)).isEqualTo("503");

        cluster.reopen("lb", "a.test");
        assertThat(checks("a.test/")).isEqualTo("wiki");
    }

    @Test
    void theKeyDoesNotEndWhatTheConsoleHasSet() {
        cluster.decide("applications", "wiki", keys(ANN));
        save();
        cluster.registry.setPolicy(TestCluster.policy(List.of()));
        cluster.backend("one", file("wiki", "a.test/", PUBLIC, cluster.clock.millis() + 60_000));

        assertThat(checks("a.test/")).isEqualTo("503");
    }

    @Test
    void aPasswordMayMoveFromAFileToTheConsole() {
        save(ANN);
        cluster.editOverride("wiki", keys(BOB));
        cluster.registry.plan();

        assertThat(save()).isEqualTo("wiki bob");
    }

    @Test
    void aStoppedContainerDoesNotBringBackWhatItsSuccessorHasEnded() {
        Application older = container("wiki", "a.test/", keys(ANN), 1);
        cluster.backend("one", older).registry.plan();
        cluster.backend("one", stopped(older), container("wiki", "a.test/", PUBLIC, 2))
                .registry
                .plan();
        cluster.backend("one", stopped(older)).registry.plan();

        cluster.backend("one", container("wiki", "a.test/", OPEN, 3));

        assertThat(checks("a.test/")).isEqualTo("wiki");
    }

    @Test
    void aFileThatIsCutShortBeforeItsDomainsIsNotServedOnAllOfThem() {
        save(ANN);

        cluster.backend("one", file("wiki", "a.test/", OPEN, ++time).withDomains(List.of()));

        assertThat(checks("other.test/")).isEqualTo("503");
    }

    @ParameterizedTest
    @CsvSource({"false, site", "true, 503"})
    void aPathThatIsGoneClosesOnlyWhatItReachedOnASharedServer(boolean stripsPrefix, String elsewhere) {
        Application site = file("site", "a.test/", OPEN, 1).withDomains(List.of());
        Application admin = file("admin", "a.test/admin", keys(ANN, "'strip-prefix': " + stripsPrefix), 1);
        cluster.backend("one", site, admin).registry.plan();

        cluster.backend("one", site);

        assertThat(checks("b.test/admin")).isEqualTo("503");
        assertThat(checks("b.test/")).isEqualTo(elsewhere);
    }

    @Test
    void anOlderFileThatIsServedAfterAReopeningStaysGuardedWhenItsMachineLeaves() {
        save(ANN);
        save();
        cluster.reopen("lb", "a.test");
        assertThat(save(BOB)).isEqualTo("wiki bob");
        cluster.leave("one");
        cluster.registry.plan();

        assertThat(save()).isEqualTo("503");
    }

    @Test
    void aRedirectMayHaveAGuardedRouteButEndsNothing() {
        save(ANN);

        assertThat(save("'redirect': 'https://b.test'")).isNotEqualTo("503");
        assertThat(save()).isEqualTo("503");
    }

    @Test
    void aLimitedMachinesKeyEndsNothingForOthers() {
        save(ANN);
        cluster.backend("one");
        cluster.limited("shop", TestCluster.token("a.test"), file("shop", "a.test/", PUBLIC, ++time));
        assertThat(checks("a.test/")).isEqualTo("shop");

        cluster.limited("shop", TestCluster.token("a.test"));

        assertThat(save()).isEqualTo("503");
    }

    @Test
    void maintenanceStaysWithTheRouteOfARenamedApplication() {
        cluster.decide("applications", "wiki", "{'maintenance': {}}");
        save();

        cluster.backend("one", file("docs", "a.test/", OPEN, ++time));
        assertThat(cluster.problems()).singleElement().asString().contains("'scrimp remove wiki'");

        cluster.decide("applications", "wiki", OPEN);
        assertThat(cluster.problems()).isEmpty();
        assertThat(checks("a.test/")).isEqualTo("docs");
    }
}
