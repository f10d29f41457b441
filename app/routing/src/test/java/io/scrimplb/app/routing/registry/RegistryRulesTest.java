package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What backends may do with conditions, {@code respond} and {@code rewrite}. */
class RegistryRulesTest {
    private static final Claims TOKEN = TestCluster.token("blog.test");
    private static final String REDIRECT = "{'respond': {'location': 'https://b.test'}}";

    private final TestCluster cluster = new TestCluster();

    private static String filters(String entries) {
        return "{\"filters\": [" + entries.replace('\'', '"') + "]}";
    }

    private static Application blog(int port, String entries) {
        return Application.named("blog")
                .withDomains(List.of("blog.test"))
                .withPaths(List.of("/", "/sub/"))
                .withPort(port)
                .withOptions(ApplicationOptions.NONE.withSettings(TestSettings.of(filters(entries))));
    }

    private UpstreamSpec upstream() {
        return cluster.upstreamAt("blog.test");
    }

    private List<Integer> answers() {
        return upstream().filters().stream()
                .map(FilterSpec::unconditional)
                .filter(RespondSpec.class::isInstance)
                .map(filter -> ((RespondSpec) filter).status())
                .toList();
    }

    @Test
    void anApplicationThatAlwaysRespondsNeedsNoPortAndCountsAsServed() {
        cluster.backend("web", blog(Application.NO_PORT, REDIRECT));

        assertThat(upstream().endpoints()).isEmpty();
        assertThat(answers()).containsExactly(302);
        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.registry.status().served()).isOne();
        assertThat(cluster.registry.plan().served())
                .as("for the parents in a tree")
                .hasSize(1);
    }

    @Test
    void oneThatOnlySometimesRespondsNeedsOne() {
        cluster.backend("web", blog(Application.NO_PORT, "{'when': {'paths': '/a'}, 'respond': 404}"));

        assertThat(cluster.problems()).anyMatch(problem -> problem.contains("needs either 'port'"));
    }

    @Test
    void anAbsentBackendKeepsItsFixedResponses() {
        cluster.limited(
                "guest", TOKEN, blog(Application.NO_PORT, "{'when': {'paths': '/a'}, 'respond': 404}, " + REDIRECT));
        assertThat(answers()).containsExactly(404, 302);

        cluster.die("guest");

        assertThat(answers()).containsExactly(404, 302);
    }

    @Test
    void theAnswerOfAnOperatorComesBeforeThatOfTheApplication() {
        cluster.backend("web", blog(3000, REDIRECT));
        cluster.decide("applications", "blog", filters("{'respond': 451}"));

        assertThat(answers()).containsExactly(451, 302);
    }

    @Test
    void aFilterIsNoRepetitionOfOneWithAnotherCondition() {
        cluster.decide("defaults", "applications", filters("{'when': {'paths': '/a'}, 'allow': '10.0.0.0/8'}"));
        cluster.backend(
                "web",
                blog(
                        3000,
                        "{'allow': '10.0.0.0/8'}, {'when': {'paths': '/a'}, 'allow': '10.0.0.0/8', 'deny': '10.0.0.1'}"));

        assertThat(upstream().filters())
                .extracting(filter -> filter.getClass().getSimpleName() + " "
                        + filter.unconditional().getClass().getSimpleName())
                .containsExactly("ConditionalSpec AllowSpec", "AllowSpec AllowSpec", "ConditionalSpec DenySpec");
    }

    @Test
    void anOperatorRemovesAFilterTogetherWithItsCondition() {
        cluster.backend("web", blog(3000, "{'when': {'paths': '/a'}, 'respond': 404}"));
        cluster.decide("applications", "blog", "{\"remove-filters\": [\"respond\"]}");

        assertThat(upstream().filters()).isEmpty();
        assertThat(upstream().endpoints()).hasSize(1);
    }

    @Test
    void aRewriteReplacesThePrefixOfItsConditionOrElseThoseOfTheApplication() {
        cluster.backend(
                "web",
                blog(3000, "{'when': {'paths': '/api'}, 'rewrite': {'path': '/'}}, {'rewrite': {'path': '/v1'}}"));

        assertThat(upstream().filters())
                .extracting(filter -> ((RewriteSpec) filter.unconditional()).prefixes())
                .containsExactly(List.of("/api"), List.of("/", "/sub"));
    }

    @ParameterizedTest
    @CsvSource({"blog.test:8080, 1", "neighbour.test, 0", "localhost, 0"})
    void aLimitedBackendRewritesTheHostOnlyToItsOwnDomains(String host, int endpoints) {
        cluster.limited(
                "guest", TOKEN, blog(3000, "{'unless': [{'methods': 'PUT'}], 'rewrite': {'host': '" + host + "'}}"));

        assertThat(upstream().endpoints()).hasSize(endpoints);
        assertThat(cluster.problems())
                .hasSize(1 - endpoints)
                .allMatch(line -> line.contains("is not allowed to rewrite the host to " + host));
    }

    @Test
    void onlyABackendInATunnelMayRewriteTheHostToLocalhost() {
        cluster.limited("home", TOKEN);
        InetAddress tunnel = TunnelAddress.of(1);
        cluster.registry.applyAnnouncement(
                cluster.member("home"),
                new Announcement(
                        100, tunnel.getHostAddress(), List.of(blog(3000, "{'rewrite': {'host': 'localhost'}}"))),
                new MemberFacts(TOKEN, Optional.of(tunnel)));
        cluster.limited("shared", TOKEN, blog(3000, "{'rewrite': {'host': 'localhost'}}"));

        assertThat(cluster.membersAt("blog.test")).containsExactly("home");
        assertThat(cluster.problems()).anyMatch(line -> line.contains("not allowed to rewrite the host"));
    }

    @Test
    void aLimitedBackendCannotNameAListFileButAnUnlimitedOneCan() {
        Application blog = blog(3000, "{'when': {'paths': '/a'}, 'deny': 'file:/srv/list'}");
        cluster.limited("guest", TOKEN, blog);

        assertThat(upstream().endpoints()).isEmpty();
        assertThat(ClientListSpec.files(upstream().filters())).isEmpty();
        assertThat(cluster.problems()).anyMatch(line -> line.contains("may not name a file"));

        cluster.backend("web", blog);
        assertThat(ClientListSpec.files(upstream().filters())).containsExactly("/srv/list");
    }

    @Test
    void aLimitedBackendMayUseHostNamesBesideThoseOfTheDefaults() {
        cluster.decide("defaults", "applications", filters("{'deny': 'bad.example.com'}"));
        cluster.limited("guest", TOKEN, blog(3000, "{'allow': 'home.example.com'}"));

        assertThat(upstream().filters())
                .containsExactly(new DenySpec(List.of("bad.example.com")), new AllowSpec(List.of("home.example.com")));
    }
}
