package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.wire.WireMessage;
import io.scrimplb.testing.Part;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which routes {@code scrimp reopen} selects, and what it says about them. */
class ReopeningTest {

    private static final String HASH = "$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    private final TestCluster cluster = new TestCluster();

    private void run(String machine, Application... applications) {
        cluster.backend(machine, applications).registry.spec();
    }

    private void close(String machine, String... urls) {
        for (String url : urls) {
            run(machine, file("preview", url, ALLOW, 10));
            run(machine);
        }
    }

    /** Returns the answer as it arrives at the command. */
    private String reopen(String machine, String subject) {
        return String.join(
                " ",
                WireMessage.Report.of(cluster.reopen(machine, subject).notes()).problems());
    }

    private List<ClosedRoute> closed() {
        return cluster.registry.status().closedRoutes();
    }

    @Test
    void aPatternListsAndReopensTheRoutesBelowItsDomain() {
        close("one", "pr1.a.test/", "api.pr2.a.test/admin", "*.a.test/", "a.test/", "nota.test/");

        assertThat(reopen("lb", "*.A.test")).contains("pr1.a.test", "api.pr2.a.test", "*.a.test");
        assertThat(closed()).map(ClosedRoute::host).containsExactly("a.test", "nota.test");
    }

    @ParameterizedTest
    @ValueSource(strings = {"pr1.a.test/admin", "pr1.a.test/", "*.a.test/", "*.a.test/admin/users"})
    void aPatternSkipsARouteThatADefinitionWouldThenServe(String url) {
        close("one", "pr1.a.test/admin", "idle.test/");
        run("two", file("other", url, OPEN, 20));

        reopen("lb", "*.test");

        assertThat(closed()).map(ClosedRoute::host).containsExactly("pr1.a.test");
    }

    @Test
    void aPatternSkipsTheRouteOfADefinitionThatIsRefusedForNow() {
        close("one", "pr1.a.test/", "idle.test/");
        run("two", file("other", "pr1.a.test/", OPEN, 20).withPort(Application.NO_PORT));

        reopen("lb", "*");

        assertThat(closed()).map(ClosedRoute::host).containsExactly("pr1.a.test");
    }

    @Test
    void aBackendsPatternSkipsWhatTheConsoleHasProtected() {
        close("one", "pr1.a.test/");
        cluster.decide("applications", "other", ALLOW);
        run("two", file("other", "pr2.a.test/", OPEN, 10));
        run("two");

        reopen("one", "*.a.test");

        assertThat(closed()).map(ClosedRoute::host).containsExactly("pr2.a.test");
    }

    @Test
    void theHintForAWildcardRouteReopensThatRouteAlone() {
        close("one", "pr1.a.test/", "*.a.test/");
        run("two", file("other", "*.a.test/", OPEN, 20));
        String url = closed().get(0).url();
        assertThat(cluster.problems().toString()).contains("'scrimp reopen \"" + url + "\"'");

        reopen("lb", url);

        assertThat(Definitions.answer(cluster.registry.spec(), "new.a.test/")).isEqualTo("other open");
        assertThat(closed()).map(ClosedRoute::host).containsExactly("pr1.a.test");
    }

    @Test
    void afterARenameTheUsersAndNetworksThatReturnAreNamed() {
        List<String> users =
                IntStream.range(10, 90).mapToObj(number -> "user" + number).toList();
        String labels = users.stream()
                .map(user -> '"' + user + ':' + HASH + '"')
                .collect(Collectors.joining(
                        ",",
                        "{\"allow\": [\"10.0.0.1\", \"10.0.0.2\", \"10.0.0.3\", \"10.0.0.4\"], \"password\": [",
                        "]}"));
        cluster.decide("applications", "wiki", "{\"password\": \"anna:" + HASH + "\", \"replace\": [\"password\"]}");
        run("one", file("wiki", "a.test/", labels, 1));
        run("one", file("renamed", "a.test/", labels, 2));

        assertThat(List.of(closed().get(0).effect(), reopen("lb", "a.test")))
                .allSatisfy(text ->
                        assertThat(text).contains(users).contains("10.0.0.4").doesNotContain("anna", HASH));
    }

    @Test
    void undoingAnAdditionMayReopenOnlyTheRoutesThatHadNoGuard() {
        close("one", "guarded.test/", "reopened.test/");
        reopen("lb", "reopened.test");
        Application added =
                file("shop", "new.test/", ALLOW, 20).withDomains(List.of("guarded.test", "reopened.test", "new.test"));
        String definition = AnnouncementCodec.encode(new Announcement(0, null, List.of(added)))
                .text();

        var placement = cluster.registry.placement(
                cluster.member("one"), new Inquiry(1, Inquiry.Question.ADDING, "shop", definition), port -> true);

        String token = placement.orElseThrow().newGuards().orElseThrow();
        cluster.backend("one", added);
        cluster.registry.spec();
        cluster.backend("one");

        var undone = cluster.registry.guardChange(
                cluster.member("one"), new Inquiry(2, Inquiry.Question.UNDOING, token, definition));

        assertThat(undone.orElseThrow().guards())
                .map(guard -> guard.route().host())
                .containsExactlyInAnyOrder("reopened.test", "new.test");
    }

    @Test
    @Tag(Part.SLOW)
    void aLoadBalancerThatMissedTheReopeningOfAFullTableBringsNoRouteBack() {
        List<String> hosts = IntStream.range(0, Guard.MAX_ROUTES)
                .mapToObj(number -> "pr" + number + ".test")
                .toList();
        List<Guard> outdated = new ArrayList<>();
        cluster.registry.onGuardsChanged(outdated::addAll);
        run("one", file("many", "a.test/", ALLOW, 1).withDomains(hosts));
        run("one");
        assertThat(outdated.size()).isEqualTo(Guard.MAX_ROUTES);

        reopen("lb", "*.test");
        cluster.registry.mergeGuards(outdated);

        assertThat(closed().size()).isZero();
    }
}
