package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which endpoints serve an application while its backends are away. */
class RetainedOffersTest {
    private final TestCluster cluster = new TestCluster();

    private void check(String name, boolean reachable) {
        cluster.registry.checked(cluster.endpoint(name), reachable);
    }

    private void startChecks() {
        cluster.pass(ReachabilityChecks.INTERVAL);
        cluster.registry.endpointsToCheck();
    }

    @Test
    void aReachableEndpointStaysInUseWhenAnUnreachableOneIsForgotten() {
        cluster.backend("web1", http("blog", "blog.test", "old.test"));
        cluster.backend("web2", http("blog", "blog.test"));
        cluster.leaveAll();
        startChecks();
        check("web1", false);
        check("web2", true);
        assertThat(cluster.endpoints("blog")).containsExactly("web2");
        cluster.pass(Duration.ofMinutes(11));
        assertThat(cluster.endpoints("blog")).containsExactly("web2");
    }

    @Test
    void anUnreachableEndpointStaysUnusedWhenAllOffersAreUpdated() {
        cluster.backend("web1", http("blog"));
        cluster.backend("web2", http("blog"));
        cluster.leaveAll();
        startChecks();
        check("web1", false);
        assertThat(cluster.endpoints("blog")).containsExactly("web2");
        cluster.joinLoadBalancer("lb2");
        startChecks();
        check("web1", false);
        assertThat(cluster.endpoints("blog")).containsExactly("web2");
    }

    @Test
    void anEndpointThatReturnedIsUsedAgainWhenItsBackendVanishesAgain() {
        cluster.backend("web1", http("blog"));
        cluster.backend("web2", http("blog"));
        cluster.leaveAll();
        startChecks();
        check("web1", false);
        check("web2", false);
        assertThat(cluster.endpoints("blog")).isEmpty();
        cluster.joinBackends("web1");
        assertThat(cluster.endpoints("blog")).containsExactly("web1");
        cluster.leave("web1");
        startChecks();
        check("web1", true);
        assertThat(cluster.endpoints("blog")).containsExactly("web1");
    }

    @Test
    void hostsOfARetainedOfferAreFreeOnceItIsNoLongerUsed() {
        cluster.backend("web1", http("blog", "blog.test", "old.test"));
        cluster.leave("web1");
        cluster.backend("web2", http("blog", "blog.test"));
        cluster.pass(RetainedOffers.OVERLAP);
        cluster.backend("web3", http("other", "old.test"));
        assertThat(cluster.endpoints("blog")).containsExactly("web2");
        assertThat(cluster.routes()).isEqualTo(List.of("8080 blog.test / blog", "8080 old.test / other"));
    }

    @Test
    void anEndpointThatFailedWhileItWasNotNeededIsUsedOnceItAnswersAgain() {
        cluster.backend("web1", http("blog"));
        cluster.backend("web2", http("blog"));
        cluster.leave("web1");
        cluster.registry.endpointsToCheck();
        check("web1", false);
        assertThat(cluster.endpoints("blog")).containsExactly("web2");
        cluster.leave("web2");
        assertThat(cluster.endpoints("blog")).containsExactly("web2");
        startChecks();
        check("web1", true);
        assertThat(cluster.endpoints("blog")).containsExactly("web1", "web2");
    }
}
