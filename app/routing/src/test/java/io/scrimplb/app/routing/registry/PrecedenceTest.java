package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.container;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static io.scrimplb.app.routing.registry.Definitions.stopped;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Each key of the order decides a conflict, even if all later keys favour the loser. */
class PrecedenceTest {

    private static final String URL = "a.test/";

    private final TestCluster cluster = new TestCluster();

    private String answer(String url) {
        return Definitions.answer(cluster.registry.spec(), url);
    }

    static Stream<Arguments> conflicts() {
        return Stream.of(
                Arguments.of(
                        "running before stopped",
                        container("zeta", URL, ALLOW, 1),
                        stopped(container("alpha", URL, ALLOW, 2))),
                Arguments.of("protected before open", container("zeta", URL, ALLOW, 1), file("alpha", URL, OPEN, 2)),
                Arguments.of("file before container", file("zeta", URL, OPEN, 1), container("alpha", URL, OPEN, 2)),
                Arguments.of("by name", file("beta", URL, OPEN, 1), file("gamma", URL, OPEN, 2)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("conflicts")
    void theWinnerTakesTheRouteAlthoughTheLoserCameFirst(String rule, Application winner, Application loser) {
        cluster.backend("a", loser).registry.spec();
        cluster.backend("b", winner);

        assertThat(answer(URL)).startsWith(winner.name());
    }

    @Test
    void anUnlimitedMachineComesFirstAndTheLoserIsToldWhoWon() {
        cluster.limited("a", TestCluster.token("a.test"), file("alpha", URL, ALLOW, 2))
                .backend("b", file("zeta", URL, OPEN, 1));

        assertThat(answer(URL)).isEqualTo("zeta open");
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("application alpha:", "zeta takes precedence");
    }

    @Test
    void theNewestDefinitionGetsANameThatTwoSitesUse() {
        cluster.backend("a", file("blog", URL, OPEN, 1)).backend("b", file("blog", "b.test/", OPEN, 2));

        assertThat(answer(URL)).isEqualTo("404");
        assertThat(cluster.membersAt("b.test")).containsExactly("b");
        assertThat(cluster.problems()).singleElement().asString().contains("Use another name");
    }

    @Test
    void httpWinsOverRawTcp() {
        cluster.backend(
                        "a",
                        file("alpha", URL, OPEN, 2)
                                .withProtocol(ApplicationProtocol.TCP)
                                .withListenPort(8500))
                .registry
                .spec();
        cluster.backend("b", container("zeta", URL, OPEN, 1).withListenPort(8500));

        assertThat(cluster.listeners()).containsExactly("8080 Http", "8500 Http");
    }

    @Test
    void oneForbiddenDomainRefusesTheWholeDefinition() {
        cluster.limited(
                "a", TestCluster.token("a.test"), file("blog", URL, OPEN, 1).withDomains(List.of("a.test", "b.test")));

        assertThat(answer(URL)).isEqualTo("503");
        assertThat(answer("b.test/")).isEqualTo("404");
    }
}
