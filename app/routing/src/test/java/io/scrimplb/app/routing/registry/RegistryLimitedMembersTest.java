package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.application;
import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.tcp;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a member with a join token gets on hosts of which others have a part. */
class RegistryLimitedMembersTest {
    private static final Claims EXAMPLE_COM = token("*.example.com");

    private static final Claims ANY_DOMAIN = new Claims(List.of(), List.of(new PortRange(8000, 8999)));

    private final TestCluster cluster = new TestCluster();

    private static Claims token(String... domains) {
        return new Claims(List.of(domains), List.of(new PortRange(1, 65_535)));
    }

    private static Application below(String path, String name, String domain) {
        return application(name, ApplicationProtocol.HTTP, null, List.of(path), domain);
    }

    @ParameterizedTest
    @ValueSource(strings = {"api.example.com", "*.eu.example.com"})
    void aTokenThatNamesTheHostGivesIt(String named) {
        String host = named.replace("*", "shop");
        cluster.backend("web", http("site", "*.example.com")).limited("guest", token(named), below("/v2", "api", host));
        assertThat(cluster.routes()).containsExactly("8080 *.example.com / site", "8080 " + host + " /v2 api");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void membersWithTheSecretMayShareAHost() {
        cluster.backend("web", http("site", "*.example.com"))
                .backend("api", below("/v2", "api", "www.example.com"), http("shop", "shop.example.com"));
        assertThat(cluster.routes()).hasSize(3);
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void anApplicationThatLosesOnePathGetsOnlyItsOthers() {
        cluster.backend("web", below("/a", "first", "www.example.com"))
                .backend(
                        "api",
                        application("second", ApplicationProtocol.HTTP, null, List.of("/a", "/b"), "www.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 www.example.com /a first", "8080 www.example.com /b second");
    }

    @Test
    void limitedMembersMayShareAHost() {
        cluster.limited("web", EXAMPLE_COM, http("site", "www.example.com"))
                .limited("api", EXAMPLE_COM, below("/v2", "api", "www.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 www.example.com / site", "8080 www.example.com /v2 api");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void anEarlierMemberWithATokenYieldsToOneWithTheSecret() {
        cluster.limited("guest", EXAMPLE_COM, http("evil", "shop.example.com"), http("squat", "a.example.com"))
                .backend("web", http("shop", "shop.example.com", "a.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / shop", "8080 shop.example.com / shop");
    }

    @Test
    void aLimitedMemberDoesNotGetTheHostOfAnAbsentUnlimitedOne() {
        cluster.backend("web", http("shop", "shop.example.com"))
                .limited("guest", EXAMPLE_COM, http("evil", "shop.example.com"));
        cluster.die("web");
        assertThat(cluster.routes()).containsExactly("8080 shop.example.com / shop");

        cluster.pass(Duration.ofMinutes(10));
        assertThat(cluster.routes()).containsExactly("8080 shop.example.com / evil");

        cluster.backend("web2", http("shop", "shop.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 shop.example.com / shop");
    }

    @Test
    void aMemberWithATokenThatWasServedBeforeARestartIsServedWithoutAGap() {
        TestCluster running = new TestCluster();
        running.joinBackends("guest");
        running.limited("guest", EXAMPLE_COM, http("shop", "shop.example.com"));
        Registry restarted = running.restarted();
        restarted.restore(running.registry.backendsToSave());

        restarted.applyView(new TestCluster().currentView());

        assertThat(restarted.spec().routes()).hasSize(1);
    }

    @Test
    void aTcpPortWithoutOtherClaimsIsAvailableToATokenForAPortRange() {
        cluster.backend("db", tcp("db", 8500)).limited("guest", ANY_DOMAIN, tcp("mail", 8501));
        assertThat(cluster.listeners()).containsExactly("8080 Http", "8500 Tcp", "8501 Tcp");
        assertThat(cluster.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"/.well-known/acme-challenge", "/.well-known/acme-challenge/", "/.well-known/acme-challenge/x"})
    void noMemberMayClaimThePathOfCertificateChallenges(String path) {
        cluster.backend("web", below(path, "evil", "shop.example.com"));
        assertThat(cluster.routes()).isEmpty();
        assertThat(cluster.problems()).singleElement().asString().contains("certificate authorities use");
    }

    @Test
    void aMemberGetsTheListOfItsRefusals() {
        cluster.backend("web", http("shop", "shop.example.com"))
                .limited("guest", EXAMPLE_COM, http("evil", "shop.example.com"), http("bank", "bank.test"));
        assertThat(cluster.registry.refusals().get(cluster.member("web").id())).isEmpty();
        assertThat(cluster.registry.refusals().get(cluster.member("guest").id()))
                .hasSize(2)
                .anyMatch(line ->
                        line.startsWith("application evil") && line.contains("application shop takes precedence"))
                .anyMatch(
                        line -> line.startsWith("application bank") && line.contains("its join token does not allow"));
    }

    @Test
    void aPresentLimitedMemberComesBeforeAnAbsentOne() {
        cluster.limited("old", EXAMPLE_COM, http("old", "shop.example.com")).die("old");
        cluster.limited("new", EXAMPLE_COM, http("new", "shop.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 shop.example.com / new");
    }
}
