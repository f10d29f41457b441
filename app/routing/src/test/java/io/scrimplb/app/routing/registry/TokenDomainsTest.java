package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.RouteSpec;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A token owns its domains while its holder offers nothing. */
final class TokenDomainsTest {
    private static final String BLOG = "blog.example.com";
    private static final String ALL = "*.example.com";

    private final TestCluster cluster = new TestCluster();

    private List<String> upstreamsAt(String host) {
        return cluster.registry.spec().routes().stream()
                .filter(route -> route.host().equals(host))
                .map(RouteSpec::upstream)
                .toList();
    }

    @Test
    void aWiderTokenGetsNeitherTheHostNorTheNameUntilTheOtherTokenEnds() {
        cluster.limited("wide", token(ALL), http("blog", BLOG));

        cluster.registry.tokenDomains(Set.of(ALL, BLOG));
        assertThat(cluster.routes()).isEmpty();
        assertThat(cluster.registry.spec().upstreams())
                .noneMatch(upstream -> upstream.name().equals("blog@" + BLOG));
        assertThat(cluster.problems())
                .anyMatch(line -> line.contains(
                        BLOG + ", which is reserved by another join token. When two tokens cover a domain,"
                                + " the one that names it more specifically has priority"));

        cluster.registry.tokenDomains(Set.of(ALL));
        assertThat(cluster.membersAt(BLOG)).containsExactly("wide");
    }

    @ParameterizedTest
    @ValueSource(strings = {BLOG, "*.shop.example.com"})
    void theWildcardOfAWiderTokenDoesNotAnswerForIt(String owned) {
        cluster.limited("wide", token(ALL), http("rest", ALL)).registry.spec();

        cluster.registry.tokenDomains(Set.of(ALL, owned));

        assertThat(upstreamsAt(owned)).containsExactly(RouteSpec.NOBODY);
        assertThat(cluster.membersAt(ALL)).containsExactly("wide");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theWildcardOfTheOperatorOrOfTheOwnerStillAnswers(boolean ofOperator) {
        cluster.registry.tokenDomains(Set.of("*.com", ALL, BLOG));
        cluster.limited("own", ofOperator ? Claims.UNLIMITED : token(ALL, BLOG), http("rest", ALL));
        cluster.limited("wide", token("*.com"), http("others", "*.com"));

        assertThat(upstreamsAt(BLOG)).isEmpty();
        assertThat(cluster.membersAt(ALL)).containsExactly("own");
    }

    @Test
    void aWiderTokenDoesNotGetAHostByJoiningItsApplicationAtASharedOne() {
        cluster.limited("owner", token(ALL, BLOG), http("blog", "a.example.com", BLOG));
        cluster.limited("wide", token(ALL), http("blog", "a.example.com"));

        assertThat(cluster.membersAt(BLOG)).containsExactly("owner");
    }
}
