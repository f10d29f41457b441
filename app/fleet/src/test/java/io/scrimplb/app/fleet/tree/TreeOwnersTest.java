package io.scrimplb.app.fleet.tree;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An application keeps its owner on the way up a tree. */
class TreeOwnersTest {
    private static final String PASSWORD = "'filters':[{'headers':{'request':{'set':{'X-Password':'secret'}}}}]";

    private final SimulatedLevel top = new SimulatedLevel("top");
    private final SimulatedLevel rack = new SimulatedLevel("rack");
    private final SimulatedLevel host = new SimulatedLevel("host");

    /** @param domains of the children's tokens; empty for the secret */
    @ParameterizedTest
    @ValueSource(strings = {"", "*", "*.example.com"})
    void aTenantOfAChildGetsNeitherTheParentsApplicationNorItsSettings(String domains) {
        Claims ofChildren = domains.isEmpty() ? Claims.UNLIMITED : token(domains);
        top.cluster.decide("applications", "blog", "{" + PASSWORD + "}");
        host.cluster.limited("evil", token("evil.example.com"), http("blog", "evil.example.com"));
        host.tell(rack, ofChildren);
        rack.tell(top, ofChildren);
        assertThat(top.cluster.upstreamAt("evil.example.com").filters()).isEmpty();

        top.cluster.backend("web", http("blog", "blog.example.com"));

        assertThat(top.cluster.membersAt("blog.example.com")).containsExactly("web");
        assertThat(top.cluster.membersAt("evil.example.com")).containsExactly("rack");
        assertThat(top.cluster.upstreamAt("evil.example.com").filters()).isEmpty();
    }

    @Test
    void aNameThatAChildGivesToATenantIsNotTheParentsName() {
        top.cluster.decide("applications", "blog", "{" + PASSWORD + "}");
        rack.cluster.decide("applications", "blog", "{'owner':'evil.test'}");
        rack.cluster.limited("evil", token("evil.test"), http("blog", "evil.test"));

        rack.tell(top);

        assertThat(top.cluster.upstreamAt("evil.test").filters()).isEmpty();
    }

    @Test
    void theOperatorsApplicationBehindAChildGetsTheParentsSettingsBesideATenantsOfThatName() {
        top.cluster.decide("applications", "blog", "{" + PASSWORD + "}");
        rack.cluster
                .limited("evil", token("evil.test"), http("blog", "evil.test"))
                .limited("web", token(), http("blog", "blog.test"));

        rack.tell(top, token());

        assertThat(top.cluster.upstreamAt("blog.test").filters()).hasSize(1);
        assertThat(top.cluster.upstreamAt("evil.test").filters()).isEmpty();
    }

    @Test
    void aTenantOfAChildGetsNoPathOnTheParentsHost() {
        top.cluster.backend("web", http("shop", "shop.example.com"));
        rack.cluster.limited("evil", token("*.example.com"), below("/login", null));

        rack.tell(top);

        assertThat(top.cluster.routes()).containsExactly("8080 shop.example.com / shop");
    }

    @Test
    void aChildThatIsATenantCannotInventTenants() {
        top.cluster.backend("web", http("shop", "shop.example.com"));

        top.cluster.limited(
                "liar",
                token("*.example.com"),
                below("/login", new Branch(List.of("liar"), 1, 1, Branch.State.FIT, token("shop.example.com"))));

        assertThat(top.cluster.routes()).containsExactly("8080 shop.example.com / shop");
        assertThat(top.cluster.registry.status().applications())
                .extracting(ApplicationStatus::tenant)
                .containsExactly("*.example.com", "");
    }

    @Test
    void tenantsTakeTurnsInTheAnnouncement() {
        rack.cluster
                .limited("many", token("*.a.test"), http("a1", "1.a.test"), http("a2", "2.a.test"))
                .limited("one", token("b.test"), http("b", "b.test"))
                .backend("web", http("c", "c.test"));

        assertThat(rack.announcement().applications())
                .extracting(Application::name)
                .containsExactly("c", "a1@1.a.test", "b@b.test", "a2@2.a.test");
    }

    private static Application below(String path, @Nullable Branch branch) {
        return Application.named("login")
                .withDomains(List.of("shop.example.com"))
                .withPaths(List.of(path))
                .withPort(3000)
                .withBranch(branch);
    }
}
