package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.routing.registry.TestCluster;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A site has got a domain that the application which protects its {@code /admin} lacks. */
class UnprotectedDomainTest {

    private static final Application ADMIN = file("admin", "a.test/admin", ALLOW, 1);

    private final TestCluster cluster = new TestCluster();

    private static Application blog(String settings) {
        return file("blog", "a.test/", settings, 1).withDomains(List.of("a.test", "www.a.test"));
    }

    private List<String> problems(Application... applications) {
        return cluster.backend("one", applications).problems();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                OPEN,
                "{\"filters\": [{\"deny\": \"192.0.2.1\"}]}",
                "{\"allow\": \"192.0.2.1\", \"protected-paths\": \"/adm\"}"
            })
    void theStatusNamesTheDomainAndThePath(String settings) {
        assertThat(problems(blog(settings), ADMIN))
                .singleElement()
                .asString()
                .contains("blog", "/admin is public on www.a.test", "protected-paths");
    }

    @ParameterizedTest
    @CsvSource({"*.test, a.test, *.test", "*.a.test;a.test, *.a.test, a.test", "a.test;b.test;c.test, b.test, a.test"})
    void thatAlsoHoldsForWildcardsAndSeveralDomains(String domains, String protectedDomain, String named) {
        assertThat(problems(
                        blog(OPEN).withDomains(List.of(domains.split(";"))),
                        ADMIN.withDomains(List.of(protectedDomain))))
                .singleElement()
                .asString()
                .contains("/admin is public on " + named);
    }

    @Test
    void eachAdviceOfTheHintEndsTheWarning() {
        assertThat(problems(blog("{\"allow\": \"192.0.2.1\", \"protected-paths\": \"/admin\"}"), ADMIN))
                .isEmpty();
        assertThat(new TestCluster()
                        .backend("one", blog(OPEN), ADMIN.withDomains(List.of("a.test", "www.a.test")))
                        .problems())
                .isEmpty();
    }

    @Test
    void aProtectedSiteIsNotReported() {
        assertThat(problems(blog(ALLOW), ADMIN)).isEmpty();
    }

    @Test
    void aPathOfAnotherServerIsNotReported() {
        assertThat(problems(blog(OPEN), ADMIN.withPort(4000))).isEmpty();
    }

    @Test
    void aDomainThatGivesThePathToAThirdApplicationIsNotReported() {
        assertThat(problems(
                        blog(OPEN),
                        ADMIN,
                        file("other", "www.a.test/admin", OPEN, 1).withPort(4000)))
                .isEmpty();
    }
}
