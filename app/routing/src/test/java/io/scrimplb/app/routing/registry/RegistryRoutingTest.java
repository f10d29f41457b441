package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.application;
import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.httpAt;
import static io.scrimplb.app.routing.registry.TestCluster.tcp;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.RegistryProblem;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.testing.Part;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RegistryRoutingTest {
    private final TestCluster cluster = new TestCluster();

    private static StaticBackend fromFile(String name, ApplicationProtocol protocol, String... domains) {
        return new StaticBackend(
                Application.named(name).withProtocol(protocol).withDomains(List.of(domains)),
                List.of(new InetSocketAddress("192.0.2.7", 80)));
    }

    @Test
    void theDefaultListenerIsOpenWithoutApplications() {
        assertThat(cluster.listeners()).containsExactly("8080 Http");
        assertThat(cluster.routes()).isEmpty();
    }

    @Test
    void aBackendIsRoutedOnceItAnnouncedItsApplications() {
        cluster.joinBackends("web");
        assertThat(cluster.routes()).isEmpty();

        cluster.announce("web", http("blog", "blog.example.com"));

        assertThat(cluster.routes()).containsExactly("8080 blog.example.com / blog");
        assertThat(cluster.registry.spec().upstreams().get(0).endpoints().get(0).address())
                .isEqualTo(new InetSocketAddress("10.0.0.3", 3000));
    }

    @Test
    void anApplicationIsCalledByTheFirstDomainThatItWasGiven() {
        cluster.backend(
                "web",
                http("cloud", "drive.example.com", "a.example.com"),
                http("wiki", "drive.example.com").withPaths(List.of("/wiki", "/help")),
                http("rest"),
                http("shop", "shop.example.com"),
                http("store", "shop.example.com"));

        List<ApplicationStatus> applications = cluster.registry.status().applications();
        assertThat(applications)
                .extracting(ApplicationStatus::title)
                .containsExactly(
                        "drive.example.com",
                        "rest",
                        "shop.example.com (shop)",
                        "shop.example.com (store)",
                        "drive.example.com/wiki");
        assertThat(applications.get(0).routes())
                .extracting(Route::host)
                .containsExactly("drive.example.com", "a.example.com");
    }

    @Test
    void anApplicationWithoutDomainsAnswersForAnyHost() {
        cluster.backend("web", http("blog"));
        assertThat(cluster.routes()).containsExactly("8080 * / blog");
    }

    @Test
    void aReloadedPolicyAppliesToPresentOffers() {
        cluster.backend("web", http("blog", "blog.example.com")).backend("shop", http("shop", "shop.example.org"));

        cluster.registry.setPolicy(TestCluster.policy(List.of("*.example.com")));
        assertThat(cluster.routes()).containsExactly("8080 blog.example.com / blog");
        assertThat(cluster.problems()).singleElement().asString().contains("allowed-domains");

        cluster.registry.setPolicy(TestCluster.policy(List.of()));
        assertThat(cluster.routes()).containsExactly("8080 blog.example.com / blog", "8080 shop.example.org / shop");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void theAdvertisedAddressReplacesTheMembersOwn() {
        cluster.joinBackends("web");
        cluster.announceAt("web", "[fd02::7]", http("blog"));
        assertThat(cluster.registry.spec().upstreams().get(0).endpoints().get(0).address())
                .isEqualTo(new InetSocketAddress("fd02::7", 3000));
    }

    @Test
    void anAdvertisedHostNameIsReportedAndNotLookedUp() {
        cluster.joinBackends("web");
        cluster.announceAt("web", "no.such.host.invalid", http("blog"));
        assertThat(cluster.endpoints("blog")).isEmpty();
        assertThat(cluster.problems()).singleElement().asString().contains("is not an IP address");
    }

    @Test
    void definitionsThatShareARouteServeTheRoutesOfTheNewest() {
        cluster.backend("web1", http("blog", "a.example.com"))
                .backend("web2", TestCluster.later(http("blog", "a.example.com", "b.example.com")));
        assertThat(cluster.endpoints("blog")).containsExactly("web1", "web2");
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / blog", "8080 b.example.com / blog");
    }

    @Test
    void staticAndAnnouncedApplicationsOfOneNameShareAnUpstream() {
        cluster.registry.setStaticApplications(List.of(fromFile("blog", ApplicationProtocol.HTTP, "a.example.com")));
        cluster.backend("web", http("blog", "a.example.com"));
        assertThat(cluster.endpoints("blog")).containsExactly("static", "web");
        assertThat(cluster.routes()).hasSize(1);
    }

    @Test
    void theConfigurationComesBeforeApplicationFiles() {
        cluster.backend("web", Definitions.file("blog", "a.example.com/", Definitions.OPEN, 1));
        cluster.registry.setStaticApplications(List.of(fromFile("legacy", ApplicationProtocol.HTTP, "a.example.com")));
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / legacy");
        assertThat(cluster.problems())
                .containsExactly(
                        "application blog: The application is set up for a.example.com:8080/, but application legacy"
                                + " takes precedence there. Hint: Give one of the two applications another domain,"
                                + " path or port.");
    }

    @Test
    void aContainerThatLosesItsRouteToAFileIsToldWhereToRemoveThatFile() {
        cluster.backend("server", Definitions.file("old", "a.example.com/", Definitions.OPEN, 1));
        cluster.backend("home", Definitions.container("cloud", "a.example.com/", Definitions.OPEN, 2));
        assertThat(cluster.problems()).singleElement().asString().contains("run 'scrimp remove old' on server");

        cluster.announce("server");
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / cloud");
    }

    @Test
    void aContainerThatLacksTheProtectionOfAnEntryOnAnotherMachineIsToldToMoveThatEntry() {
        cluster.backend("server", Definitions.file("old", "a.example.com/", Definitions.ALLOW, 1));
        for (String name : List.of("cloud", "old")) {
            cluster.backend("home", Definitions.container(name, "a.example.com/", Definitions.OPEN, 2));
            assertThat(cluster.problems())
                    .singleElement()
                    .asString()
                    .contains("edit old in the console and choose")
                    .doesNotContain("scrimp remove");
        }
    }

    @Test
    void aContainerThatLacksTheProtectionOfAnEntryOnItsMachineIsToldToGetItFirst() {
        cluster.backend(
                "server",
                Definitions.file("old", "a.example.com/", Definitions.ALLOW, 1),
                Definitions.container("cloud", "a.example.com/", Definitions.OPEN, 2));
        assertThat(cluster.problems()).singleElement().asString().contains("the same protection");
    }

    @Test
    void aContainerThatIsLeftOutForADeadEntryOfItsNameIsToldToRemoveThatEntry() {
        Application entry = Definitions.file("cloud", "a.example.com/", Definitions.ALLOW, 1)
                .withOrigin(new Origin(Origin.Kind.DOCUMENT, "cloud", 1));
        cluster.registry.setStaticApplications(List.of(new StaticBackend(entry, List.of())));
        cluster.backend("home", Definitions.container("cloud", "a.example.com/", Definitions.OTHER_ALLOW, 2));
        assertThat(cluster.problems())
                .anyMatch(problem -> problem.contains("run 'scrimp remove cloud' on a load balancer"));
    }

    @Test
    void anAnnouncementThatNoLongerHasAnApplicationDropsIt() {
        cluster.backend("web", http("blog", "a.example.com"), http("shop", "b.example.com"));
        cluster.announce("web", http("shop", "b.example.com"));
        assertThat(cluster.applications()).doesNotContain("blog");
        assertThat(cluster.endpoints("shop")).containsExactly("web");
    }

    @Test
    void anOlderAnnouncementNeverReplacesANewerOne() {
        cluster.joinBackends("web");
        cluster.announce("web", Claims.UNLIMITED, new Announcement(7, null, List.of(http("new", "a.example.com"))));
        boolean changed = cluster.announce(
                "web", Claims.UNLIMITED, new Announcement(6, null, List.of(http("old", "a.example.com"))));
        assertThat(changed).isFalse();
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / new");
    }

    @Test
    void aRepeatedAnnouncementChangesNothing() {
        cluster.backend("web", http("blog"));
        long revision = cluster.registry.spec().revision();
        cluster.announce("web", http("blog"));
        assertThat(cluster.registry.spec().revision()).isEqualTo(revision);
    }

    @Test
    void anApplicationIsRememberedForTenMinutesAfterItsLastEndpointLeft() {
        cluster.backend("web", http("blog", "a.example.com")).joinBackends("other");
        cluster.die("web");
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / blog");
        assertThat(cluster.endpoints("blog")).isEmpty();

        cluster.pass(Duration.ofMinutes(10).minusMillis(1));
        assertThat(cluster.routes()).hasSize(1);

        cluster.pass(Duration.ofMillis(1));
        assertThat(cluster.routes()).isEmpty();
        assertThat(cluster.registry.timeUntilDeadline()).isEmpty();
        assertThat(cluster.registry.status().applications()).isEmpty();
    }

    @Test
    void aRememberedApplicationYieldsToALiveOne() {
        cluster.backend("web", http("blog", "a.example.com")).joinBackends("other");
        cluster.die("web");
        cluster.announce("other", http("blog2", "a.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / blog2");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void theFirstNameGetsADomainAndTheOtherIsReported() {
        cluster.backend("web1", http("one", "a.example.com"))
                .backend("web2", http("two", "a.example.com", "b.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / one", "8080 b.example.com / two");
        assertThat(cluster.problems())
                .containsExactly(
                        "application two: The application is set up for a.example.com:8080/, but application one"
                                + " takes precedence there. Hint: Give one of the two applications another domain,"
                                + " path or port.");

        cluster.die("web1");
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / two", "8080 b.example.com / two");
        assertThat(cluster.problems()).isEmpty();

        cluster.nextRun("web1", http("one", "a.example.com"));
        assertThat(cluster.routes()).contains("8080 a.example.com / one");
    }

    @Test
    void aRouteGoesToTheFirstNameWhicheverArrivedFirst() {
        cluster.backend("web1", http("one", "a.example.com")).backend("web2", http("two", "b.example.com"));
        cluster.announce("web1", http("one", "a.example.com", "b.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / one", "8080 b.example.com / one");
    }

    @Test
    void differentPathsOfOneDomainBelongToDifferentApplications() {
        cluster.backend("web", http("site", "a.example.com"));
        cluster.backend(
                "api", application("api", ApplicationProtocol.HTTP, null, List.of("/api/", "/v2"), "a.example.com"));
        assertThat(cluster.routes())
                .containsExactly(
                        "8080 a.example.com / site", "8080 a.example.com /api api", "8080 a.example.com /v2 api");
    }

    @Test
    void httpAndTcpDoNotShareAPort() {
        cluster.backend("web", httpAt(8081, "site"), http("two"))
                .backend("db", tcp("db", 8081), tcp("cache", 8082))
                .backend("late", tcp("cache2", 8082));
        assertThat(cluster.listeners()).containsExactly("8080 Http", "8081 Http", "8082 Tcp");
        assertThat(cluster.problems())
                .containsExactlyInAnyOrder(
                        "application db: The application is set up for TCP port 8081, but port 8081 is used by application site for HTTP. Hint: Use another listen-port.",
                        "application cache2: The application is set up for TCP port 8082, but port 8082 is used by application cache for TCP. Hint: Use another listen-port.");

        cluster.announce("web");
        assertThat(cluster.listeners()).contains("8081 Tcp");
    }

    @Test
    void aWaitingTcpApplicationDoesNotTakeThePortFromServedHttpApplications() {
        cluster.backend("one", httpAt(8081, "one", "a.example.com"))
                .backend("db", tcp("db", 8081))
                .backend("two", httpAt(8081, "two", "b.example.com"));
        cluster.leave("one");
        assertThat(cluster.routes()).contains("8081 b.example.com / two");
        assertThat(cluster.listeners()).contains("8081 Http");
    }

    @Test
    void theDefaultPortStaysAnHttpPort() {
        cluster.backend("db", tcp("db", null));
        assertThat(cluster.listeners()).containsExactly("8080 Http");
        assertThat(cluster.problems()).singleElement().asString().contains("Give the application its own listen-port");
    }

    @Test
    void theFirstProtocolOfAnApplicationIsUsed() {
        cluster.backend("web1", httpAt(8081, "app")).backend("web2", tcp("app", 8082));
        assertThat(cluster.endpoints("app")).containsExactly("web1");
        assertThat(cluster.listeners()).containsExactly("8080 Http", "8081 Http");
        assertThat(cluster.problems()).singleElement().asString().contains("another protocol");

        cluster.die("web1");
        assertThat(cluster.endpoints("app")).containsExactly("web2");
        assertThat(cluster.listeners()).containsExactly("8080 Http", "8082 Tcp");
    }

    @Test
    void invalidRequestsAreReportedAndTheRestIsRouted() {
        cluster.backend(
                "web",
                httpAt(22, "ssh"),
                application("secure", ApplicationProtocol.TLS, 443, List.of("/")),
                http("good", "a.example.com"));
        assertThat(cluster.routes()).containsExactly("8080 a.example.com / good");
        assertThat(cluster.problems())
                .hasSize(2)
                .anyMatch(p -> p.startsWith("application ssh:") && p.contains("allowed-listen-ports"))
                .anyMatch(p -> p.startsWith("application secure:") && p.contains("'tls' but without domains"));
    }

    private static ApplicationOptions balancedBy(String policy) {
        return ApplicationOptions.NONE.withSettings(TestSettings.of("{\"balance\":\"" + policy + "\"}"));
    }

    @Test
    void onlyAllowedDomainsAreRouted() {
        TestCluster strict = new TestCluster(List.of("*.example.com", "example.org"));
        strict.backend(
                "web",
                http("blog", "a.example.com", "x.y.example.com", "*.example.com"),
                http("other", "example.com", "notexample.com"),
                http("org", "example.org", "www.example.org"),
                http("any"));
        assertThat(strict.routes())
                .containsExactly(
                        "8080 *.example.com / blog",
                        "8080 a.example.com / blog",
                        "8080 example.org / scrimp:closed",
                        "8080 x.y.example.com / blog");
        assertThat(strict.problems())
                .hasSize(3)
                .anyMatch(p -> p.contains("claims example.com, notexample.com, which is not in allowed-domains"))
                .anyMatch(p -> p.contains("'any host'"));
    }

    @Test
    void manyPathsOnManyHostsAreOneRouteForEachHost() {
        String[] domains = IntStream.range(0, 100).mapToObj(i -> "d" + i).toArray(String[]::new);
        List<String> paths = IntStream.range(0, 32).mapToObj(i -> "/p" + i).toList();
        cluster.backend("web", application("big", ApplicationProtocol.HTTP, null, paths, domains));
        assertThat(cluster.registry.spec().routes())
                .hasSize(100)
                .allSatisfy(route -> assertThat(route.pathPrefixes()).hasSize(32));
        assertThat(cluster.registry.status().applications().get(0).routes())
                .hasSize(3200)
                .contains(TestRoutes.route(":8080 d99/p31"))
                .doesNotHaveDuplicates();
    }

    @Test
    @Tag(Part.FLOODS)
    void aHundredApplicationsOnEachOfThreeHundredMembersAreServed() {
        Application[] hundred = new Application[100];
        for (int i = 0; i < hundred.length; i++) {
            hundred[i] = http("app" + i, "app" + i + ".example.com");
        }
        for (int member = 0; member < 300; member++) {
            cluster.backend("web" + member, hundred);
        }
        assertThat(cluster.registry.spec().upstreams()).hasSize(100);
        assertThat(cluster.endpoints("app7")).hasSize(300);
    }

    @Test
    void theBalancePolicyOfTheFirstBackendHoldsForAllAndTheOtherOneIsTold() {
        cluster.backend("web1", http("blog"));
        assertThat(cluster.registry.spec().upstreams().get(0).policy()).isEqualTo(BalancePolicy.P2C);
        cluster.backend("web2", Application.named("blog").withPort(3000).withOptions(balancedBy("round-robin")));
        assertThat(cluster.registry.spec().upstreams().get(0).policy()).isEqualTo(BalancePolicy.P2C);
        assertThat(cluster.problems()).singleElement().asString().contains("web2 sets balance differently from web1.");
    }

    @Test
    void memberIsToldWhyItsDefinitionIsInvalid() {
        cluster.joinBackends("sender");
        var invalid =
                new Announcement(1, null, List.of(http("blog", "a.example.com").withWeight(5_000)));

        cluster.announce(
                "sender",
                Claims.UNLIMITED,
                AnnouncementCodec.decode(AnnouncementCodec.encode(invalid), Claims.UNLIMITED));

        assertThat(cluster.registry.refusals().get(cluster.member("sender").id()))
                .anyMatch(line -> line.startsWith("application blog: weight"));
        assertThat(cluster.registry.status().problems())
                .anyMatch(problem -> problem.code() == RegistryProblem.ANNOUNCEMENT_INVALID);
    }
}
