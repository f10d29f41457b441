package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.file;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.registry.TestCluster;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TwoPasswordsTest {
    private static String check(String user, String conditions) {
        return "{%s'auth': {'users': {'%s': '$apr1$rfxpN3Vi$cbVxIMrEBfobWLmHO9hAP.'}}}"
                .formatted(conditions == null ? "" : conditions + ", ", user)
                .replace('\'', '"');
    }

    @ParameterizedTest
    @CsvSource({"anna, false", "bob, true"})
    void aCheckThatForwardsThePasswordMayBeFollowedByOneForItsOwnUsers(String user, boolean conflict) {
        String first = check("anna", null).replace("\"users", "\"forward-password\": true, \"users");
        List<String> checks = List.of(first, check(user, "'when': {'paths': '/admin'}"));
        TestCluster cluster =
                new TestCluster().backend("web", file("site", "a.test/", "{\"filters\": " + checks + "}", 1));

        assertThat(cluster.registry.spec().upstreams()).hasSize(1);
        assertThat(cluster.problems().toString().contains("Two password checks"))
                .isEqualTo(conflict);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            true  |                                     |
            true  |                                     | 'when': {'paths': '/admin'}
            true  | 'when': {'paths': '/admin'}         | 'when': {'paths': '/admin/users'}
            true  | 'when': {'methods': 'POST'}         | 'when': {'paths': '/admin'}
            true  | 'unless': {'paths': '/health'}      | 'when': {'paths': '/admin'}
            true  | 'unless': {'clients': '10.0.0.0/8'} |
            false | 'unless': {'paths': '/admin'}       | 'when': {'paths': '/admin'}
            false | 'unless': {'clients': '10.0.0.0/8'} | 'when': {'clients': '10.0.0.0/8'}
            false | 'when': {'paths': '/admin'}         | 'when': {'paths': '/administration'}
            false | 'when': {'methods': 'POST'}         | 'when': {'methods': 'GET'}
            false | 'when': {'domains': 'a.test'}       | 'when': {'domains': 'b.test'}
            false | 'unless': {'domains': 'a.test'}     | 'when': {'domains': 'a.test'}
            """)
    void twoChecksAreReportedOnlyIfOneRequestMeetsBoth(boolean conflict, String first, String second) {
        for (List<String> checks : List.of(
                List.of(check("anna", first), check("bob", second)),
                List.of(check("bob", second), check("anna", first)))) {
            TestCluster cluster = new TestCluster()
                    .backend(
                            "web",
                            file("site", "a.test/", "{\"filters\": " + checks + "}", 1)
                                    .withDomains(List.of("a.test", "b.test")));

            assertThat(cluster.registry.spec().upstreams()).hasSize(1);
            assertThat(cluster.problems().toString().contains("Two password checks"))
                    .isEqualTo(conflict);
        }
    }
}
