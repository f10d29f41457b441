package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.certificates.CertificateRegistry;
import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.testing.Part;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Clock;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Limits for applications, names and certificates of members. */
class RegistryQuotaTest {
    private static final Claims TOKEN = new Claims(List.of("*.example.com"), List.of(new PortRange(1, 65_535)));

    private static final Claims OTHER_TOKEN =
            new Claims(List.of("*.example.com", "*.example.org"), List.of(new PortRange(1, 65_535)));

    private static Application[] applications(String prefix, int count, int domains) {
        return IntStream.range(0, count)
                .mapToObj(i -> http(
                        prefix + i,
                        IntStream.range(0, domains)
                                .mapToObj(domain -> "d" + domain + "." + prefix + i + ".example.com")
                                .toArray(String[]::new)))
                .toArray(Application[]::new);
    }

    /** A cluster in which one token has room for this number of applications with one short name. */
    private static TestCluster withRoomFor(int applications) {
        long each = new ApplicationCost(2).announced(http("a", "d0.g0-00.example.com"));
        return new TestCluster(List.of(), new ApplicationQuota(10 * each * applications, 2));
    }

    private static long hosts(TestCluster cluster, String prefix) {
        return cluster.registry.spec().routes().stream()
                .filter(route -> route.upstream().startsWith(prefix))
                .count();
    }

    @Test
    void theNamesOfAMemberWithATokenAreLimited() {
        TestCluster cluster = new TestCluster();
        cluster.limited("guest", TOKEN, applications("a", 11, 50));
        assertThat(hosts(cluster, "a")).isEqualTo(ApplicationQuota.NAMES_PER_LIMITED_MEMBER);
        assertThat(cluster.problems()).singleElement().asString().contains("application a10", "more domains than");
    }

    @Test
    void servedApplicationsStayWhenAMemberExceedsItsLimit() {
        TestCluster cluster = new TestCluster();
        cluster.limited("guest", TOKEN, http("shop", "shop.example.com"));
        Application[] more = applications("a", 300, 2);
        more[299] = http("shop", "a.shop.example.com", "shop.example.com");
        cluster.limited("guest", TOKEN, more);
        assertThat(cluster.routes()).contains("8080 shop.example.com / shop");
    }

    @Test
    void membersWithTokensTakeNoRoomFromTheOthers() {
        TestCluster cluster = withRoomFor(62);
        for (int guest = 0; guest < 4; guest++) {
            cluster.limited(
                    "guest" + guest, guest % 2 == 0 ? TOKEN : OTHER_TOKEN, applications("g" + guest + "-", 100, 1));
        }
        assertThat(hosts(cluster, "g")).isEqualTo(2 * 62);
        assertThat(cluster.problems()).anyMatch(problem -> problem.contains("than the load balancer has room for"));

        cluster.backend("web", applications("web", 300, 1));
        assertThat(hosts(cluster, "web")).isEqualTo(300);
        assertThat(hosts(cluster, "g")).isEqualTo(2 * 62);
    }

    @Test
    void membersWithOneTokenLeaveRoomForAnotherToken() {
        TestCluster cluster = withRoomFor(200);
        int members = 5;
        for (int guest = 0; guest < members; guest++) {
            cluster.limited("guest" + guest, TOKEN, applications("g" + guest + "-", 100, 5));
        }
        cluster.limited("tenant", OTHER_TOKEN, applications("tenant", 100, 5));
        assertThat(hosts(cluster, "tenant")).isEqualTo(500);
    }

    @Test
    void eachVersionOfAChildTakesRoomButPushesOutNoApplication() {
        TestCluster cluster = new TestCluster(List.of(), new ApplicationQuota(400_000, 2));
        cluster.limited("child", TOKEN, version("a", 7), version("b", 0));
        cluster.limited(
                "child",
                TOKEN,
                IntStream.rangeClosed(0, 8)
                        .mapToObj(i -> version(i < 8 ? "a" : "b", i % 8))
                        .toArray(Application[]::new));

        assertThat(cluster.registry.spec().upstreams().stream().flatMap(one -> one.endpoints().stream()))
                .extracting(endpoint -> endpoint.address().getPort())
                .containsExactlyInAnyOrder(3007, 3000, 3001, 3000);
        assertThat(cluster.problems())
                .singleElement()
                .asString()
                .contains("more endpoints than the load balancer has room for");
    }

    private static Application version(String name, int patch) {
        return Application.named(name)
                .withDomains(List.of(name + ".example.com"))
                .withPort(3000 + patch)
                .withVersion("1.0." + patch)
                .withWeight(1)
                .withBranch(new Branch(List.of("child"), 1, 1, Branch.State.FIT, false));
    }

    @Test
    void freedRoomGoesToMembersThatWait() {
        TestCluster cluster = withRoomFor(62);
        cluster.limited("first", TOKEN, applications("f", 50, 1)).limited("second", TOKEN, applications("s", 60, 1));
        assertThat(hosts(cluster, "s")).isEqualTo(12);

        cluster.limited("first", TOKEN);
        assertThat(hosts(cluster, "s")).isEqualTo(60);
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void whatIsRememberedOfAMemberWithATokenIsBounded() {
        TestCluster cluster = withRoomFor(62);
        for (int round = 0; round < 30; round++) {
            cluster.limited("guest", TOKEN, applications("r" + round + "-", 5, 50));
            cluster.pass(Duration.ofMillis(250));
        }
        assertThat(hosts(cluster, "r29-")).isEqualTo(250);
        assertThat(hosts(cluster, "r28-")).isEqualTo(250);
        assertThat(hosts(cluster, "r")).isLessThanOrEqualTo(250 + 1_000);
    }

    @Test
    void whatIsRememberedOfAMemberWithTheSecretGivesWay() {
        TestCluster cluster = withRoomFor(20);
        for (int round = 0; round < 10; round++) {
            cluster.backend("web", applications("r" + round + "-", 50, 1));
            cluster.pass(Duration.ofSeconds(1));
        }

        assertThat(hosts(cluster, "r9-")).isEqualTo(50);
        assertThat(hosts(cluster, "r8-")).isEqualTo(50);
        assertThat(hosts(cluster, "r")).isLessThan(140);
    }

    @Test
    void pathsTakeRoom() {
        TestCluster cluster = withRoomFor(20);

        cluster.backend("web", withPaths("p", 100, 32));

        assertThat(cluster.registry.spec().upstreams()).hasSizeBetween(10, 20);
        assertThat(cluster.registry.plan().heapBytes()).isBetween(1L << 20, 3L << 20);
        assertThat(cluster.problems()).anyMatch(problem -> problem.contains("raise limits.memory"));
    }

    @Test
    void newNamesDoNotPushOutWhatIsRememberedOfAnother() {
        TestCluster cluster = new TestCluster();
        cluster.backend("web", http("shop", "shop.example.com")).leave("web");
        for (int round = 0; round <= ApplicationTable.MAX_APPLICATIONS / 100; round++) {
            cluster.limited("guest", TOKEN, applications("r" + round + "-", 100, 1));
            cluster.pass(Duration.ofMillis(250));
        }
        cluster.limited("guest", TOKEN, http("evil", "shop.example.com"));
        assertThat(cluster.routes()).contains("8080 shop.example.com / shop");
    }

    @Test
    void membersWithTokensLeaveRoomForNewApplicationsOnALargeHeapToo() {
        TestCluster cluster = new TestCluster(List.of(), new ApplicationQuota(TestCluster.HEAP, 2));
        for (int guest = 0; guest <= ApplicationTable.MAX_APPLICATIONS / 100; guest++) {
            cluster.limited("guest" + guest, TOKEN, applications("g" + guest + "-", 100, 1));
        }
        cluster.backend("web", http("shop", "shop.test"));
        assertThat(cluster.routes()).contains("8080 shop.test / shop");
    }

    @Test
    @Tag(Part.TIMING)
    void manyApplicationsOnTheSameHostsAreAssignedInTime() {
        TestCluster cluster = new TestCluster();
        for (int guest = 0; guest < 10; guest++) {
            cluster.limited("guest" + guest, TOKEN, withPaths("g" + guest + "-", 100, 32));
        }
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long start = threads.getCurrentThreadCpuTime();
        assertThat(hosts(cluster, "g")).isEqualTo(5L * ApplicationQuota.MAX_LIMITED_APPLICATIONS / 2);
        // It takes a second on a slow processor.
        assertThat(Duration.ofNanos(threads.getCurrentThreadCpuTime() - start)).isLessThan(Duration.ofSeconds(10));
    }

    @Test
    void noMemberCanFillTheListOfProblems() {
        TestCluster cluster = new TestCluster();
        cluster.backend("web", http("web", "*.example.com")).limited("guest", TOKEN, applications("a", 5, 100));
        assertThat(cluster.problems()).hasSize(ProblemFinder.MAX_PROBLEMS_PER_MEMBER);
    }

    private static Application[] withPaths(String prefix, int count, int paths) {
        String[] domains = {"a.example.com", "b.example.com", "c.example.com", "d.example.com", "e.example.com"};
        return IntStream.range(0, count)
                .mapToObj(i -> TestCluster.application(
                        prefix + i,
                        ApplicationProtocol.HTTP,
                        null,
                        IntStream.range(0, paths)
                                .mapToObj(path -> "/" + prefix + i + "-" + path)
                                .toList(),
                        domains))
                .toArray(Application[]::new);
    }

    private static TestCluster encrypted() {
        TestCluster cluster = new TestCluster();
        cluster.registry.policy(TestCluster.policy(new ClaimPolicy(
                TestCluster.LISTEN_PORTS,
                List.of(),
                443,
                ApplicationDefaults.BUILT_IN,
                new ListenerTlsPolicy(true, Set.of(), OptionalInt.of(80), 443, true, false))));
        cluster.registry.material(new CertificateRegistry(Clock.systemUTC()).material());
        return cluster;
    }

    @Test
    void certificatesForOneKindOfTokenAreLimitedAndTheFirstNamesKeepTheirs() {
        TestCluster cluster = encrypted();
        cluster.limited("early", TOKEN, http("early", "z.example.com"))
                .limited("guest", TOKEN, applications("a", 4, 50))
                .backend("web", applications("web", 1, 100));

        assertThat(cluster.registry.plan().certificateHosts().keySet())
                .hasSize(CertificateQuota.MAX_NAMES_PER_TOKEN + 100)
                .contains("z.example.com");
        assertThat(cluster.problems())
                .anyMatch(problem ->
                        problem.startsWith("application a") && problem.contains("No certificate is ordered"));
    }

    @Test
    void aHostThatGetsACertificateHasTheRightsOfItsOwner() {
        TestCluster cluster = encrypted();
        cluster.limited("guest", TOKEN, http("guest", "*.a.example.com", "*.foreign.org"))
                .limited("other", TOKEN, http("other", "b.example.com"))
                .backend("web", http("web", "www.example.org"));

        assertThat(cluster.registry.plan().certificateHosts())
                .containsEntry("b.example.com", TOKEN)
                .containsEntry("www.example.org", Claims.UNLIMITED)
                .doesNotContainKey("*.foreign.org");
    }

    @Test
    void aMemberThatKeepsChangingItsNamesGetsNoMoreCertificates() {
        TestCluster cluster = encrypted();
        Set<String> ordered = new HashSet<>();
        for (int minute = 0; minute < 60; minute++) {
            cluster.limited("guest", TOKEN, applications("m" + minute + "-", 1, 10));
            ordered.addAll(cluster.registry.plan().certificateHosts().keySet());
            cluster.pass(Duration.ofMinutes(1));
        }
        assertThat(ordered).hasSize(CertificateQuota.MAX_NAMES_PER_TOKEN);

        cluster.limited("guest", TOKEN, http("late", "late.example.com"));
        assertThat(cluster.registry.plan().certificateHosts().keySet()).doesNotContain("late.example.com");
        // Only time has to pass.
        assertThat(cluster.registry.timeUntilDeadline()).isPresent();
        cluster.pass(CertificateQuota.COUNTED);
        assertThat(cluster.registry.plan().certificateHosts().keySet()).contains("late.example.com");
    }

    @Test
    void namesKeepTheirCertificatesAndCountAfterTheyAreGivenUp() {
        TestCluster cluster = encrypted();
        cluster.limited("guest", TOKEN, applications("a", 1, CertificateQuota.MAX_NAMES_PER_TOKEN));
        Set<String> first = cluster.registry.plan().certificateHosts().keySet();
        assertThat(first).hasSize(CertificateQuota.MAX_NAMES_PER_TOKEN);

        cluster.pass(CertificateQuota.COUNTED.multipliedBy(2));
        cluster.limited("guest", TOKEN, http("new", "new.example.com"));
        assertThat(cluster.registry.plan().certificateHosts().keySet()).doesNotContain("new.example.com");
    }

    private static Application withSettings(String name, String settings) {
        return http(name, name + ".example.com")
                .withOptions(ApplicationOptions.NONE.withSettings(settings.replace('\'', '"')));
    }

    @Test
    void theRewrittenFormsOfProtectedPathsCountTowardTheQuota() {
        TestCluster cluster = withRoomFor(30);
        String protection = "{'deny':'192.0.2.1','unless':{'paths':"
                + IntStream.range(0, 100).mapToObj(i -> "'/" + i + "'").toList() + "}}";
        String rewrite = ",{'rewrite':{'path':'/r'}}";

        cluster.limited(
                "guest",
                TOKEN,
                withSettings("large", "{'filters':[" + protection + rewrite.repeat(30) + "]}"),
                withSettings("small", "{'filters':[" + protection + rewrite + "]}"));

        assertThat(hosts(cluster, "large")).isZero();
        assertThat(hosts(cluster, "small")).isOne();
    }
}
