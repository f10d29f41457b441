package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.httpAt;
import static io.scrimplb.app.routing.registry.TestCluster.tcp;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.routing.planner.ClaimPolicy;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.spec.RouteSpec;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a backend with a join token gets. */
class RegistryTokenTest {
    private static final Claims EXAMPLE_COM = domains("*.example.com");
    private static final Claims EXAMPLE_ORG = domains("*.example.org");

    private final TestCluster cluster = new TestCluster();

    private static Claims domains(String... domains) {
        return new Claims(List.of(domains), List.of(new PortRange(1, 65_535)));
    }

    private static Claims ports(PortRange... ports) {
        return new Claims(List.of("*"), List.of(ports));
    }

    @Test
    void applicationsWithinTheTokenAreRouted() {
        cluster.limited("web", EXAMPLE_COM, http("blog", "blog.example.com", "*.blog.example.com"));

        assertThat(cluster.routes()).containsExactly("8080 *.blog.example.com / blog", "8080 blog.example.com / blog");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void anApplicationWithoutDomainsNeedsATokenForAnyHost() {
        cluster.limited("web", EXAMPLE_COM, http("blog"));

        assertThat(cluster.routes()).isEmpty();
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("claims 'any host', which its join token does not allow. The token covers *.example.com.");
    }

    @Test
    void anApplicationWithoutDomainsIsRoutedIfTheTokenAllowsAnyHost() {
        cluster.limited("web", domains("*"), http("blog"));

        assertThat(cluster.routes()).containsExactly("8080 * / blog");
    }

    @Test
    void aPortBeyondTheTokenIsRefused() {
        cluster.limited("web", ports(PortRange.of(443)), httpAt(8443, "blog", "blog.example.com"));

        assertThat(cluster.listeners()).containsExactly("8080 Http");
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .endsWith(
                        " needs port 8443, which its join token does not allow. The token covers 443. Hint: Use another listen-port or another token.");
    }

    @Test
    void theDefaultListenPortIsNotExemptFromTheToken() {
        cluster.limited("web", ports(PortRange.of(443), new PortRange(8100, 8200)), http("blog", "blog.example.com"));

        assertThat(cluster.routes()).isEmpty();
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .endsWith(
                        " needs port 8080, which its join token does not allow. The token covers 443, 8100-8200. Hint: Use another listen-port or another token.");
    }

    @Test
    void byDefaultATokenGetsAnUnusualPortOnlyIfItNamesIt() {
        TestCluster usual = new TestCluster(List.of());
        usual.registry.setPolicy(TestCluster.policy(new ClaimPolicy(
                List.of(), List.of(), 8080, ApplicationDefaults.BUILT_IN, ListenerTlsPolicy.OFF, Optional.empty())));
        usual.limited("named", ports(PortRange.of(2222)), httpAt(2222, "git", "git.example.com"));
        usual.limited("unnamed", domains("*"), httpAt(22, "ssh", "ssh.example.com"));

        assertThat(usual.routes()).containsExactly("2222 git.example.com / git");
    }

    @Test
    void theTokenDoesNotOverrideTheLoadBalancersPolicy() {
        TestCluster strict = new TestCluster(List.of("*.example.com"));
        strict.limited("web", ports(PortRange.of(22)), httpAt(22, "ssh", "ssh.example.com"));
        strict.limited("shop", domains("*"), http("shop", "shop.example.org"));

        assertThat(strict.routes()).isEmpty();
        assertThat(strict.problems())
                .hasSize(2)
                .anyMatch(problem -> problem.contains("allowed-domains"))
                .anyMatch(problem -> problem.contains("allowed-listen-ports"));
    }

    @Test
    void tcpApplicationsNeedATokenForAnyHostOrANamedPort() {
        cluster.limited("web", EXAMPLE_COM, tcp("db", 8500)).limited("all", domains("*"), tcp("mail", 8501));

        assertThat(cluster.listeners()).containsExactly("8080 Http", "8501 Tcp");
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .endsWith(" offers the application as tcp, which needs exclusive use of port 8500."
                        + " Its join token allows only *.example.com, not a whole port."
                        + " Hint: Use a token with --ports 8500.");
    }

    @Test
    void otherRightsForTheSameAnnouncementCountAtOnce() {
        cluster.joinBackends("web");
        Announcement announcement = new Announcement(1, null, List.of(http("blog", "blog.example.com")));
        cluster.announce("web", Claims.UNLIMITED, announcement);
        assertThat(cluster.routes()).hasSize(1);

        assertThat(cluster.announce("web", EXAMPLE_ORG, announcement)).isTrue();
        assertThat(cluster.endpoints("blog")).isEmpty();
        assertThat(cluster.announce("web", EXAMPLE_ORG, announcement)).isFalse();
    }

    @Test
    void aRevokedMemberThatIsStillConnectedCanNeitherAnnounceNorAsk() {
        cluster.limited("web", EXAMPLE_COM, http("blog", "blog.example.com"));
        var inquiry = new Inquiry(1, Inquiry.Question.REMOVING, "blog", "");
        assertThat(cluster.registry.guardChange(cluster.member("web"), inquiry)).isPresent();

        cluster.registry.admitOnly(facts -> !facts.claims().equals(EXAMPLE_COM));

        cluster.announceAt("web", EXAMPLE_COM, null, http("blog", "blog.example.com"));
        assertThat(cluster.routes()).isEmpty();
        assertThat(cluster.registry.guardChange(cluster.member("web"), inquiry)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRevokedMemberDoesNotReturnFromTheDiskOrFromAnotherLoadBalancer(boolean fromDisk) {
        cluster.limited("revoked", EXAMPLE_COM, http("blog", "blog.example.com"))
                .limited("valid", EXAMPLE_ORG, http("shop", "shop.example.org"));
        Registry restarted = cluster.restarted();
        restarted.admitOnly(facts -> !facts.claims().equals(EXAMPLE_COM));

        if (fromDisk) {
            restarted.restore(cluster.registry.backendsToSave());
        } else {
            restarted.adopt(cluster.registry.backendsToSave());
        }

        assertThat(restarted.spec().routes()).extracting(RouteSpec::host).containsExactly("shop.example.org");
    }

    @Test
    void aMemberWithoutAcceptedRoutesGetsNoRequests() {
        cluster.backend("bank", http("bank", "bank.test"));
        cluster.limited("evil", EXAMPLE_COM, http("bank", "bank.test"));
        cluster.limited("worse", EXAMPLE_COM, http("bank"));

        assertThat(cluster.endpoints("bank")).containsExactly("bank");
    }

    @Test
    void membersWithTheSameTokenShareAnApplication() {
        cluster.limited("web1", EXAMPLE_COM, http("blog", "a.example.com"))
                .limited("web2", EXAMPLE_COM, http("blog", "a.example.com"))
                .limited("web3", EXAMPLE_COM, TestCluster.later(http("blog", "a.example.com", "b.example.com")));

        assertThat(cluster.membersAt("b.example.com")).containsExactly("web1", "web2", "web3");
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / blog", "8080 b.example.com / blog");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aWiderTokenDoesNotExtendTheRightsOfANarrowerOne() {
        cluster.limited("narrow", EXAMPLE_COM, http("web", "a.example.com"))
                .limited(
                        "wide",
                        domains("*.example.com", "*.test"),
                        TestCluster.later(http("web", "a.example.com", "online.bank.test")));

        assertThat(cluster.membersAt("online.bank.test")).containsExactly("wide");
    }

    @Test
    void aMemberWithoutAcceptedRoutesExcludesNobody() {
        cluster.limited("squatter", EXAMPLE_ORG, http("web", "a.example.com"))
                .limited("com", EXAMPLE_COM, http("web", "a.example.com"));

        assertThat(cluster.membersAt("a.example.com")).containsExactly("com");
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / web");
    }

    @Test
    void theStatusShowsWhatEachMemberMayOffer() {
        cluster.joinLoadBalancer("lb2");
        cluster.backend("free", http("blog", "a.example.com"));
        cluster.limited("com", EXAMPLE_COM, http("shop", "b.example.com"));
        cluster.joinBackends("silent");

        assertThat(cluster.registry.status().members())
                .extracting(member -> member.handle().replaceAll("-.*", "") + " " + member.claims())
                .containsExactly(
                        "com " + EXAMPLE_COM,
                        "free " + Claims.UNLIMITED,
                        "lb " + Claims.UNLIMITED,
                        "lb2 " + Claims.UNLIMITED,
                        "silent null");
    }
}
