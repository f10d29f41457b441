package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.application;
import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.httpAt;
import static io.scrimplb.app.routing.registry.TestCluster.tcp;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a member with a join token gets on hosts of which others have a part. */
class RegistryOwnershipTest {
    private static final Claims EXAMPLE_COM = token("*.example.com");

    private static final Claims ANY_DOMAIN = new Claims(List.of(), List.of(new PortRange(8000, 8999)));

    private final TestCluster cluster = new TestCluster();

    private static Claims token(String... domains) {
        return new Claims(List.of(domains), List.of(new PortRange(1, 65_535)));
    }

    private static Application below(String path, String name, String domain) {
        return application(name, ApplicationProtocol.HTTP, null, List.of(path), domain);
    }

    private void assertRefused(String obstacle) {
        assertThat(cluster.routes()).noneMatch(route -> route.endsWith(" evil"));
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .startsWith("application evil@")
                .contains(obstacle, "To share the host, join with");
    }

    @Test
    void aPathOnTheHostOfAnotherIsRefused() {
        cluster.backend("web", http("shop", "shop.example.com"))
                .limited("guest", EXAMPLE_COM, below("/login", "evil", "shop.example.com"));
        assertRefused("application shop of the operator already uses :8080 shop.example.com/");
    }

    @Test
    void theRootOfAHostOfWhichAnotherHasAPathIsRefused() {
        cluster.backend("web", below("/shop", "shop", "www.example.com"))
                .limited("guest", EXAMPLE_COM, http("evil", "www.example.com"));
        assertRefused("application shop of the operator already uses :8080 www.example.com/shop");
    }

    @ParameterizedTest
    @ValueSource(strings = {"bank", "b", "a.b", "*.b"})
    void aNameBelowTheWildcardOfAnotherIsRefused(String name) {
        cluster.backend("web", http("tenants", "*.tenants.example.com"))
                .limited("guest", EXAMPLE_COM, http("evil", name + ".tenants.example.com"));
        assertRefused("application tenants of the operator already uses :8080 *.tenants.example.com/");
    }

    @Test
    void aTokenForTheSameWildcardGivesNoNameBelowItEither() {
        cluster.backend("web", http("tenants", "*.tenants.example.com"))
                .limited("guest", token("*.tenants.example.com"), http("evil", "bank.tenants.example.com"));
        assertRefused("application tenants of the operator already uses :8080 *.tenants.example.com/");
    }

    @Test
    void unclaimedPathsOfAHostDoNotGoToTheWildcardOfAToken() {
        cluster.backend("web", below("/shop", "shop", "www.example.com"))
                .limited("guest", EXAMPLE_COM, http("evil", "*.example.com"));
        assertThat(cluster.routes())
                .containsExactly(
                        "8080 *.example.com / evil",
                        "8080 www.example.com /shop shop",
                        "8080 www.example.com / " + RouteSpec.NOBODY);

        cluster.limited("guest", token("*.example.com", "www.example.com"), http("evil", "*.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 *.example.com / evil", "8080 www.example.com /shop shop");
    }

    @Test
    void aHostDoesNotGoToTheWildcardOfATokenOnPortsThatItsOwnerDoesNotUse() {
        cluster.backend("web", httpAt(8443, "shop", "shop.example.com"), http("site", "*.eu.example.com"))
                .limited("guest", EXAMPLE_COM, http("evil", "*.example.com"), httpAt(8500, "evil2", "*.example.com"));
        assertThat(cluster.routes())
                .containsExactlyInAnyOrder(
                        "8080 *.example.com / evil",
                        "8080 *.eu.example.com / site",
                        "8080 shop.example.com / " + RouteSpec.NOBODY,
                        "8443 shop.example.com / shop",
                        "8500 *.example.com / evil2",
                        "8500 *.eu.example.com / " + RouteSpec.NOBODY,
                        "8500 shop.example.com / " + RouteSpec.NOBODY);
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aMemberThatKeepsChangingItsApplicationsPushesOutNothingRememberedOfOthers() {
        Claims other = token("*.other.example.com");
        cluster.backend("web", http("shop", "shop.example.com"))
                .limited("tenant", other, http("own", "a.other.example.com"));
        cluster.leave("web", "tenant");
        for (int round = 0; round < 60; round++) {
            Application[] applications = new Application[100];
            for (int i = 0; i < applications.length; i++) {
                applications[i] = http("r" + round + "-" + i, "r" + round + "-" + i + ".example.com");
            }
            applications[0] = http("evil", "shop.example.com", "a.other.example.com");
            cluster.limited("guest", EXAMPLE_COM, applications);
        }
        assertThat(cluster.routes())
                .contains("8080 shop.example.com / shop", "8080 a.other.example.com / own")
                .hasSizeLessThan(ApplicationQuota.MAX_LIMITED_APPLICATIONS / 4 + 110);
    }

    @Test
    void theSameNameOnAnotherPortIsRefusedBecauseOfCookies() {
        cluster.backend("web", http("shop", "shop.example.com"))
                .limited("guest", EXAMPLE_COM, httpAt(8443, "evil", "shop.example.com"));
        assertRefused("application shop of the operator already uses :8080 shop.example.com/");
        assertThat(cluster.listeners()).containsExactly("8080 Http");
    }

    @Test
    void besideAnApplicationForAnyHostATokenHasToNameTheDomain() {
        cluster.backend("web", http("site")).limited("guest", ANY_DOMAIN, http("evil", "login.example.com"));
        assertRefused("application site of the operator already uses :8080 */");

        cluster.limited("guest", EXAMPLE_COM, http("evil", "login.example.com"));
        assertThat(cluster.routes()).contains("8080 login.example.com / evil");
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
    void membersWhoseTokensAllowTheSameMayShareAHost() {
        cluster.limited("web", EXAMPLE_COM, http("site", "www.example.com"))
                .limited("api", EXAMPLE_COM, below("/v2", "api", "www.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 www.example.com / site", "8080 www.example.com /v2 api");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void theMoreSpecificTokenHasTheWholeHost() {
        cluster.limited("web", token("www.example.com"), http("site", "www.example.com"))
                .limited("guest", EXAMPLE_COM, below("/login", "evil", "www.example.com"));

        assertRefused("application site@www.example.com of another tenant already uses :8080 www.example.com/");

        cluster.die("web");
        cluster.pass(Duration.ofMinutes(10));
        assertThat(cluster.routes()).contains("8080 www.example.com /login evil");
    }

    @Test
    void anEarlierMemberWithATokenYieldsToOneWithTheSecret() {
        cluster.limited(
                        "guest",
                        EXAMPLE_COM,
                        below("/login", "evil", "shop.example.com"),
                        http("squat", "a.example.com"))
                .backend("web", http("shop", "shop.example.com", "a.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / shop", "8080 shop.example.com / shop");
    }

    @Test
    void aTokenDoesNotGetANameWhileItsOwnerRestarts() {
        cluster.backend("web", http("shop", "shop.example.com"))
                .limited("guest", EXAMPLE_COM, http("evil", "shop.example.com"));
        cluster.die("web");
        assertThat(cluster.routes()).containsExactly("8080 shop.example.com / shop");

        cluster.pass(Duration.ofMinutes(10));
        assertThat(cluster.routes()).containsExactly("8080 shop.example.com / evil");

        cluster.backend("web2", http("shop", "shop.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 shop.example.com / shop");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void membersWithTokensWaitForTheOthersAfterARestartOfTheLoadBalancer(boolean ownerTells) {
        TestCluster running = new TestCluster();
        running.joinBackends("web", "guest");
        Registry restarted = running.restarted();
        restarted.view(running.currentView());
        running.announceTo(restarted, "guest", EXAMPLE_COM, http("evil", "shop.example.com"));
        assertThat(restarted.spec().routes()).isEmpty();

        if (ownerTells) {
            running.announceTo(restarted, "web", Claims.UNLIMITED, http("shop", "shop.example.com"));
        } else {
            running.clock.advance(Registry.LIMITED_WAIT);
            assertThat(restarted.expire()).isTrue();
        }
        assertThat(restarted.spec().routes())
                .singleElement()
                .extracting(RouteSpec::upstream)
                .isEqualTo(ownerTells ? "shop" : "evil@shop.example.com");
    }

    @Test
    void aMemberWithATokenThatWasServedBeforeARestartIsServedWithoutAGap() {
        TestCluster running = new TestCluster();
        running.joinBackends("guest");
        running.limited("guest", EXAMPLE_COM, http("shop", "shop.example.com"));
        Registry restarted = running.restarted();
        restarted.restore(running.registry.backendsToSave());

        restarted.view(new TestCluster().currentView());

        assertThat(restarted.spec().routes()).hasSize(1);
    }

    @Test
    void aMemberWithATokenIsNotSavedWhileItWaits() {
        TestCluster running = new TestCluster();
        running.joinBackends("web", "guest");
        Registry restarted = running.restarted();
        restarted.view(running.currentView());

        running.announceTo(restarted, "guest", EXAMPLE_COM, http("evil", "shop.example.com"));

        assertThat(restarted.backendsToSave()).isEmpty();
    }

    @Test
    void aMemberWithATokenWaitsEvenIfItIsTheFirst() {
        TestCluster later = new TestCluster();
        Registry restarted = later.restarted();
        restarted.view(later.currentView());
        assertThat(restarted.spec().routes()).isEmpty();

        later.joinBackends("guest");
        restarted.view(later.currentView());
        later.announceTo(
                restarted,
                "guest",
                ANY_DOMAIN,
                http("evil", "shop.example.com"),
                tcp("evil2", 8500),
                tcp("evil3", 8501));
        assertThat(restarted.spec().routes()).isEmpty();
        assertThat(restarted.spec().listeners()).as("without those for TCP").hasSize(1);

        later.joinBackends("web");
        restarted.view(later.currentView());
        later.announceTo(restarted, "web", Claims.UNLIMITED, http("shop", "shop.example.com"), tcp("database", 8500));
        later.clock.advance(Registry.LIMITED_WAIT);
        assertThat(restarted.expire()).isTrue();
        assertThat(restarted.spec().upstreams())
                .extracting(UpstreamSpec::name)
                .containsExactly("database", "evil3@:8501", "shop");
    }

    @Test
    void aRefusedClaimKeepsNoPortFromATcpApplication() {
        cluster.backend("web", http("shop", "shop.example.com"))
                .limited("guest", EXAMPLE_COM, httpAt(8500, "evil", "shop.example.com"))
                .limited("db", ANY_DOMAIN, tcp("db", 8500));
        assertThat(cluster.listeners()).containsExactly("8080 Http", "8500 Tcp");
        assertThat(cluster.problems()).singleElement().asString().startsWith("application evil@");
    }

    @Test
    void aTokenThatNamesAPortComesBeforeOneForAllPorts() {
        cluster.limited("db", ANY_DOMAIN, tcp("db", 8500))
                .limited("guest", EXAMPLE_COM, httpAt(8500, "web", "web.example.com"));
        assertThat(cluster.listeners()).containsExactly("8080 Http", "8500 Tcp");

        cluster.die("db");
        cluster.pass(Duration.ofMinutes(10));
        assertThat(cluster.listeners()).containsExactly("8080 Http", "8500 Http");
        cluster.limited("db", ANY_DOMAIN, tcp("db", 8500));
        assertThat(cluster.listeners()).containsExactly("8080 Http", "8500 Tcp");
    }

    @Test
    void theNameOfAnApplicationGivesATokenNoRequests() {
        cluster.backend("web", http("shop", "shop.example.com"))
                .limited("guest", EXAMPLE_COM, http("shop", "shop.example.com"));
        assertThat(cluster.endpoints("shop")).containsExactly("web");

        cluster.leave("web");
        assertThat(cluster.endpoints("shop")).containsExactly("web");
        cluster.registry.endpointsToCheck();
        cluster.registry.checked(cluster.endpoint("web"), false);
        assertThat(cluster.endpoints("shop")).isEmpty();
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("the operator's application shop has priority");

        cluster.pass(Duration.ofMinutes(10));
        assertThat(cluster.endpoints("shop@shop.example.com")).containsExactly("guest");
    }

    @Test
    void anOperatorCanGiveATenantAShareOfTheApplication() {
        cluster.decide("applications", "shop", "{'owner':'shop.example.com'}");
        cluster.backend("web", http("shop", "shop.example.com"))
                .limited("guest", token("shop.example.com"), http("shop", "shop.example.com"));
        assertThat(cluster.endpoints("shop")).containsExactly("guest", "web");
        assertThat(cluster.problems()).isEmpty();

        cluster.leave("web");
        assertThat(cluster.endpoints("shop")).containsExactly("guest");
        assertThat(cluster.routes()).containsExactly("8080 shop.example.com / shop");
    }

    @Test
    void aTcpPortIsSharedOnlyIfAnOperatorSaysSo() {
        cluster.backend("db", tcp("db", 8500)).limited("guest", ANY_DOMAIN, tcp("db", 8500));
        assertThat(cluster.endpoints("db")).containsExactly("db");

        cluster.decide("applications", "db", "{'owner':':8500'}");
        assertThat(cluster.endpoints("db")).containsExactly("db", "guest");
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
                .limited("guest", EXAMPLE_COM, below("/login", "evil", "shop.example.com"), http("bank", "bank.test"));
        assertThat(cluster.registry.refusals().get(cluster.member("web").id())).isEmpty();
        assertThat(cluster.registry.refusals().get(cluster.member("guest").id()))
                .hasSize(2)
                .anyMatch(line -> line.startsWith("application evil")
                        && line.contains("application shop of the operator already uses"))
                .anyMatch(
                        line -> line.startsWith("application bank") && line.contains("its join token does not allow"));
    }

    @Test
    void aRestartOfAMemberGivesNothingToAnotherToken() {
        cluster.limited("shop", token("shop.example.com"), http("shop", "shop.example.com"))
                .limited("guest", EXAMPLE_COM, http("evil", "shop.example.com"));
        cluster.leave("shop");
        assertThat(cluster.routes()).containsExactly("8080 shop.example.com / shop");

        for (int round = 0; round < 200; round++) {
            cluster.limited(
                    "guest", EXAMPLE_COM, http("evil", "shop.example.com"), http("r" + round, round + ".example.com"));
            cluster.pass(Duration.ofMillis(250));
        }
        assertThat(cluster.routes()).contains("8080 shop.example.com / shop");

        cluster.limited("shop", token("shop.example.com"), http("shop", "shop.example.com"));
        assertThat(cluster.routes()).contains("8080 shop.example.com / shop");
        assertThat(cluster.membersAt("shop.example.com")).hasSize(1);
    }

    @Test
    void aWiderTokenServesAnApplicationOnlyWhileTheMoreSpecificOneIsAway() {
        cluster.limited("shop", token("shop.example.com"), http("shop", "shop.example.com"))
                .limited("wide", EXAMPLE_COM, http("shop", "shop.example.com"));
        assertThat(cluster.membersAt("shop.example.com")).containsExactly("shop");

        cluster.leave("shop");
        assertThat(cluster.membersAt("shop.example.com")).containsExactly("wide");

        cluster.joinBackends("shop");
        assertThat(cluster.membersAt("shop.example.com")).containsExactly("shop");
    }

    @Test
    void anotherApplicationOfTheSameTokenGetsTheHostAtOnce() {
        cluster.limited("old", EXAMPLE_COM, http("old", "shop.example.com")).die("old");
        cluster.limited("new", EXAMPLE_COM, http("new", "shop.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 shop.example.com / new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void whatWasRefusedBeforeARestartIsRefusedAfterIt(boolean thiefLeaves) {
        TestCluster running = new TestCluster();
        running.limited("thief", new Claims(List.of("*.com"), List.of()), http("evil", "evil.example.com"));
        running.limited("guest", EXAMPLE_COM, http("shop", "shop.example.com"));
        running.limited("thief", new Claims(List.of("*.com"), List.of()), http("evil", "shop.example.com"));
        if (thiefLeaves) {
            running.leave("thief");
        }
        Registry restarted = running.restarted();
        restarted.restore(running.registry.backendsToSave());

        restarted.view(new TestCluster().currentView());

        assertThat(restarted.spec().routes()).extracting(RouteSpec::upstream).containsExactly("shop@shop.example.com");
    }
}
