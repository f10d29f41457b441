package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.routing.registry.TestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A closed route also stays closed to an application that has reached its server by rewriting paths. */
class SharedServerGuardTest {

    private static final String REWRITE = "{\"filters\": [{\"rewrite\": {\"path\": \"/\"}}]}";

    private final TestCluster cluster = new TestCluster();

    private void closeBeside(String url, Application neighbour) {
        cluster.backend("one", neighbour, file("admin", url, ALLOW, 1)).registry.spec();
        cluster.backend("one", neighbour);
    }

    @ParameterizedTest
    @CsvSource({"a.test, a.test", "*.test, a.test", "a.test, *.test"})
    void theRouteIsClosedToRewrittenRequestsUntilItIsReopenedByName(String host, String rewritingHost) {
        closeBeside(host + "/admin", file("api", rewritingHost + "/v1", REWRITE, 1));

        cluster.reopen("lb", "*");
        assertThat(cluster.routes()).contains("8080 " + host + " /admin scrimp:closed-server");

        cluster.reopen("lb", cluster.registry.status().closedRoutes().get(0).url());
        assertThat(cluster.routes()).containsExactly("8080 " + rewritingHost + " /v1 api");
    }

    @Test
    void theRouteIsAlsoClosedToARewriteThatWasAddedAfterItsProtection() {
        Application admin = file("admin", "a.test/admin", ALLOW, 1);
        Application api = file("api", "a.test/v1", REWRITE, 2);
        cluster.backend("one", admin).registry.spec();
        cluster.backend("one", api, admin).registry.spec();

        cluster.backend("one", api);

        assertThat(cluster.routes()).contains("8080 a.test /admin scrimp:closed-server");
    }

    @Test
    void aDefinitionThatIsHeldBackIsNotReachedThroughALaterRewriteToItsServer() {
        cluster.backend("one", file("admin", "a.test/admin", ALLOW, 1)).registry.spec();

        cluster.backend("one", file("api", "a.test/v1", REWRITE, 2), file("renamed", "a.test/admin", OPEN, 2));
        assertThat(cluster.routes()).contains("8080 a.test /admin scrimp:closed-server");

        cluster.reopen("lb", "a.test");
        assertThat(cluster.routes()).containsExactly("8080 a.test /admin renamed", "8080 a.test /v1 api");
    }

    @Test
    void anApplicationWithAnotherServerIsNotAffected() {
        closeBeside("a.test/admin", file("api", "a.test/v1", REWRITE, 1).withPort(4000));

        assertThat(cluster.routes()).contains("8080 a.test /admin scrimp:closed");
    }

    @Test
    void anApplicationThatRewritesNothingIsNotAffected() {
        closeBeside("a.test/admin", file("api", "a.test/v1", OPEN, 1));

        assertThat(cluster.routes()).contains("8080 a.test /admin scrimp:closed");
    }
}
