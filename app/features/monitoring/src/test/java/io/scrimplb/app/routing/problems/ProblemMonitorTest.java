package io.scrimplb.app.routing.problems;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.metrics.FakeTraffic;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.registry.TestRoutes;
import io.scrimplb.app.routing.traffic.HighErrorRate;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.MemberProblems.Entry;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.health.Responsiveness.Slowness;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.testing.Part;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class ProblemMonitorTest {
    private static final Claims LIMITED = new Claims(List.of("*.evil.test"), List.of());

    private static final ProblemCode BROKEN = new ProblemCode.Received(
            "broken",
            ProblemCode.error(Subject.APPLICATION_FILE, "A file in apps.d on {machine} is broken", "{error}", ""));
    private static final ProblemCode STOPPED = new ProblemCode.Received(
            "stopped",
            ProblemCode.error(
                            "docker",
                            "A container on {machine} is stopped",
                            "The container of {application} on {machine} is stopped.",
                            "Start it.")
                    .withCondition(Problem.DOWN));

    private final ReportedProblems reported = new ReportedProblems();
    private final ProblemMonitor monitor =
            new ProblemMonitor(reported, new HighErrorRate(new FakeTraffic()), text -> text);
    private final List<MemberStatus> members = new ArrayList<>();
    private final List<ApplicationStatus> applications = new ArrayList<>();
    private final Map<String, Problem> causes = new HashMap<>();
    private final List<CertificateStatus> certificates = new ArrayList<>();
    private final List<Problem> listed = new ArrayList<>();
    private final Set<String> absent = new HashSet<>();
    private final Map<String, Slowness> slow = new HashMap<>();
    private SharedConfig shared = SharedConfig.EMPTY;
    private Instant now = Instant.parse("2026-05-01T12:00:00Z");

    ProblemMonitorTest() {
        reported.addCatalogue(new ProblemCode.Catalogue() {
            @Override
            public List<ProblemCode> problemCodes() {
                return List.of(BROKEN, STOPPED);
            }
        });
    }

    private static Entry entry(String kind, String name, String endpoint, boolean error, String text) {
        return new Entry(BROKEN.id(), kind, name, endpoint, error, Map.of("error", text));
    }

    private List<String> causeCodes() {
        return judge().problems().stream()
                .flatMap(problem -> problem.causes().stream())
                .map(cause -> cause.code().id())
                .toList();
    }

    private Member join(String id, Claims claims, String seenAt) {
        Member member = new Member(id, "web1", Role.BACKEND, new InetSocketAddress("192.168.1.10", 10_000));
        members.add(new MemberStatus(
                id,
                "web1-" + id,
                "web1",
                Role.BACKEND,
                AddressText.parse("192.168.1.10:10000"),
                MemberStatus.Condition.CONFIRMED,
                false,
                claims));
        reported.announced(member, Announcement.NONE, new MemberFacts(claims, IpLiteral.parse(seenAt)));
        return member;
    }

    private void offer(String name, String id, int port, Map<EndpointFact, Instant> facts) {
        offer(name, id, port, 100, facts);
    }

    private void offer(String name, String id, int port, int weight, Map<EndpointFact, Instant> facts) {
        var endpoint = new EndpointStatus(
                "web1-" + id,
                "192.168.1.10:" + port,
                weight,
                null,
                false,
                0,
                facts,
                "",
                new EndpointStatus.Origin("web1", "", ""),
                new InetSocketAddress("192.168.1.10", port));
        applications.add(
                new ApplicationStatus(name, "http", TestRoutes.of(":80 " + name + "/"), List.of(endpoint), null));
    }

    private void report(Member member, Entry... entries) {
        reported.problemsChanged(member, new MemberProblems(List.of(entries), Map.of(), false));
    }

    private ProblemMonitor.Result judge() {
        return monitor.judge(
                new ProblemMonitor.State(
                        members, List.copyOf(applications), certificates, causes, listed, shared, absent, slow),
                now);
    }

    private List<String> sentences() {
        return judge().problems().stream().map(Problem::sentence).toList();
    }

    @Test
    void anEngineOutageWarnsAgainstRemovingAClosedApplication() {
        listed.add(TestProblems.inCondition(
                Subject.application("admin"), Problem.CLOSED, "admin stays closed", "remove it"));
        var outage = new MemberProblems(List.of(), Map.of(), true);

        assertThat(sentences()).containsExactly("admin stays closed: remove it");

        reported.problemsChanged(join("a", Claims.UNLIMITED, "192.168.1.10"), outage);
        assertThat(causeCodes()).containsExactly("container-may-return");
    }

    @Test
    void aProblemThatBothProcessesOfAMachineHaveIsListedOnce() {
        members.add(new MemberStatus(
                "lb",
                "web1-lb",
                "web1",
                Role.LOAD_BALANCER,
                AddressText.parse("192.168.1.10:9999"),
                MemberStatus.Condition.PRESENT,
                true,
                Claims.UNLIMITED));
        listed.add(BROKEN.of(arg("error", "blog.yaml is broken")));

        report(
                join("a", Claims.UNLIMITED, "192.168.1.10"),
                entry(Subject.APPLICATION_FILE, "", "", true, "blog.yaml is broken"),
                entry(Subject.APPLICATION_FILE, "", "", true, "wiki.yaml is broken"));

        assertThat(sentences())
                .hasSize(2)
                .filteredOn(line -> line.contains("blog.yaml"))
                .hasSize(1);
    }

    @Test
    void aSlowApplicationIsReportedUnlessItIsDownAnyway() {
        join("a", Claims.UNLIMITED, "192.168.1.10");
        offer("blog", "a", 1, Map.of());
        offer("shop", "a", 2, Map.of(EndpointFact.EJECTED, now));
        offer("wiki", "a", 3, Map.of());
        causes.put(
                "shop 192.168.1.10:2",
                RoutingProblem.ENDPOINT_NOT_RESPONDING.about("shop", arg("endpoint", "192.168.1.10:2")));
        slow.putAll(Map.of("blog", Slowness.NO_ANSWER, "shop", Slowness.NO_ANSWER, "wiki", Slowness.QUEUE));

        assertThat(judge().problems())
                .map(problem -> problem.state() + ": " + problem.summary())
                .containsExactlyInAnyOrder(
                        "slow: blog hangs or is too slow", "down: shop is down", "slow: wiki is too slow");
    }

    @Test
    void eachApplicationHasItsOwnCause() {
        Member web = join("a", Claims.UNLIMITED, "192.168.1.10");
        offer("blog", "a", 1, Map.of());
        offer("shop", "a", 2, Map.of(EndpointFact.EJECTED, now));
        offer("wiki", "a", 3, Map.of());
        causes.put(
                "shop 192.168.1.10:2",
                RoutingProblem.ENDPOINT_NOT_RESPONDING.about("shop", arg("endpoint", "192.168.1.10:2")));
        report(
                web,
                ReportedProblems.toEntry(RoutingProblem.PORT_CLOSED
                        .about("blog", arg("endpoint", "port 1"))
                        .withEndpoint("1")));

        assertThat(sentences())
                .containsExactly(
                        "blog is down: Nothing is listening on web1:1. Hint: Start the application, or correct its port.",
                        "shop is down: web1:2 accepts connections but does not answer. Hint: Restart the application.");
        assertThat(judge().applications())
                .map(application -> application.endpoints().get(0).serves())
                .containsExactly(false, false, true);
    }

    @Test
    void aUdpApplicationInTheTunnelOfAnAwayBackendIsDownButADirectOneMayRun() {
        members.add(new MemberStatus(
                "a",
                "web1-a",
                "web1",
                Role.BACKEND,
                AddressText.parse("192.168.1.10:10000"),
                MemberStatus.Condition.AWAY,
                false,
                Claims.UNLIMITED));
        Map.of("vpn", "[100:0:0:0:0:0:0:1]:1", "game", "192.168.1.10:2").forEach((name, address) -> {
            URI uri = URI.create("//" + address);
            var endpoint = new EndpointStatus(
                    "web1-a",
                    address,
                    100,
                    null,
                    false,
                    0,
                    Map.of(),
                    "",
                    new EndpointStatus.Origin("web1", "", ""),
                    new InetSocketAddress(uri.getHost(), uri.getPort()));
            applications.add(new ApplicationStatus(name, "udp", TestRoutes.of(":8500 udp"), List.of(endpoint), null));
        });

        assertThat(sentences()).singleElement().asString().startsWith("vpn is down: web1:1 cannot be reached");
    }

    @Test
    void aMissingCertificateComesBeforeThePortThatLacksIt() {
        listed.add(TestProblems.inCondition(
                new Subject("listener", "443"),
                Problem.SELF_SIGNED,
                "There is no certificate",
                "clients get a self-signed one"));
        assertThat(judge().problems()).map(Problem::severity).containsExactly(Problem.Severity.ERROR);

        certificates.add(new CertificateStatus(
                "a.test",
                CertificateSource.ACME,
                List.of(),
                null,
                null,
                TestProblems.of("certificate", "was refused"),
                null));

        assertThat(judge().problems())
                .map(problem -> problem.severity() + " " + problem.summary())
                .containsExactly("ERROR The certificate a.test is missing", "WARNING There is no certificate");
    }

    @Test
    void whatABackendReportsNamesItAsTheReporter() {
        Member web = join("a", Claims.UNLIMITED, "192.168.1.10");
        offer("blog", "a", 1, Map.of());
        report(
                web,
                entry("application", "blog", "", false, "has a note"),
                entry("application-config-dir", "blog", "", false, "has a typo"),
                entry("state-dir", "", "", false, "is full"));

        assertThat(judge().problems()).map(Problem::reporter).containsExactly("web1-a", "web1-a", "web1-a");
    }

    @Test
    void aNatIsNamedIfTheAddressesShowIt() {
        join("a", Claims.UNLIMITED, "203.0.113.7");
        offer("blog", "a", 1, Map.of(EndpointFact.EJECTED, now));
        causes.put(
                "blog 192.168.1.10:1",
                RoutingProblem.ENDPOINT_UNREACHABLE.of(
                        arg("endpoint", "192.168.1.10:1"), arg("address", "192.168.1.10"), arg("port", 1)));

        assertThat(sentences()).singleElement().asString().contains("NAT", "192.168.1.10", "203.0.113.7", "tunnel");
    }

    @Test
    void behindANatAnApplicationIsNotToldToListenElsewhere() {
        Member web = join("a", Claims.UNLIMITED, "203.0.113.7");
        offer("blog", "a", 1, Map.of());
        report(
                web,
                ReportedProblems.toEntry(RoutingProblem.WRONG_LISTEN_ADDRESS
                        .about(
                                "blog",
                                arg("endpoint", "port 1"),
                                arg("address", "192.168.1.10"),
                                arg("actual", "127.0.0.1"))
                        .withEndpoint("1")));

        assertThat(causeCodes()).containsExactly("endpoint-behind-nat");
    }

    @Test
    void sleepAndMaintenanceAreWantedButTheLastEndpointOutOfServiceIsNot() {
        Member web = join("a", Claims.UNLIMITED, "192.168.1.10");
        offer("blog", "a", 1, Map.of(EndpointFact.SLEEPING, now));
        offer("shop", "a", 2, Map.of(EndpointFact.DRAINING, now));
        report(web, entry("application", "blog", "1", true, "is silent"));
        assertThat(sentences()).singleElement().asString().startsWith("shop is down: web1:2 was taken out of service");

        shared = SharedConfigReader.read(Map.of("applications", Map.of("shop", "{\"maintenance\": {}}")))
                .config();
        assertThat(sentences()).isEmpty();
    }

    @Test
    void theHintForADrainNamesOnlyTheCommandThatUndoesIt() {
        join("a", Claims.UNLIMITED, "192.168.1.10");
        offer("shop", "a", 2, Map.of(EndpointFact.DRAINING, now));
        assertThat(sentences())
                .singleElement()
                .asString()
                .contains("'scrimp drain shop --undo' on web1")
                .doesNotContain("--backend");

        String draining = "{\"state\": \"draining\"}";
        String override = "{\"endpoints\": {\"192.168.1.10:2\": " + draining + "}}";
        shared = SharedConfigReader.read(Map.of("applications", Map.of("shop", override)))
                .config();
        assertThat(sentences()).singleElement().asString().contains("'scrimp drain shop --undo --backend web1'");

        shared = SharedConfigReader.read(Map.of("members", Map.of("web1", draining)))
                .config();
        assertThat(sentences())
                .singleElement()
                .asString()
                .contains("'scrimp drain --undo --backend web1'")
                .doesNotContain("drain shop");
    }

    @Test
    void anApplicationIsDownWhileItsOnlyEndpointHasNoWeight() {
        offer("shop", "a", 2, 0, Map.of());
        assertThat(sentences()).singleElement().asString().startsWith("shop is down: web1:2 has the weight 0");

        applications.clear();
        offer("shop", "a", 2, 1, Map.of());
        assertThat(sentences()).isEmpty();
    }

    @Test
    void anApplicationWhoseMachineIsGoneStaysDownForADayButARemovedOneDoesNot() {
        offer("blog", "a", 1, Map.of());
        offer("shop", "a", 2, Map.of());
        assertThat(sentences()).isEmpty();
        Instant forgotten = now.plus(Duration.ofMinutes(10));
        applications.replaceAll(application ->
                new ApplicationStatus(application.name(), "http", application.routes(), List.of(), forgotten));
        assertThat(causeCodes()).containsExactly("machine-away", "machine-away");

        applications.remove(1);
        assertThat(sentences()).hasSize(1);
        applications.clear();
        now = forgotten.plus(Duration.ofHours(23));
        assertThat(sentences()).singleElement().asString().startsWith("blog is down");
        now = forgotten.plus(Duration.ofHours(25));
        assertThat(sentences()).isEmpty();
    }

    @Test
    void revokingAMachineThatIsGoneEndsTheProblemsOfItsApplications() {
        offer("blog", "a", 1, Map.of());
        assertThat(sentences()).isEmpty();
        absent.add("web1");
        applications.replaceAll(
                application -> new ApplicationStatus(application.name(), "http", application.routes(), List.of(), now));
        assertThat(sentences()).hasSize(1);
        applications.clear();
        assertThat(sentences()).singleElement().asString().endsWith("run 'scrimp revoke web1'.");

        absent.clear();

        assertThat(sentences()).isEmpty();
    }

    @Test
    void anApplicationThatOutlastsItsRevokedMachineSaysSo() {
        offer("blog", "a", 1, Map.of());
        assertThat(sentences()).isEmpty();
        absent.add("web1");
        applications.replaceAll(
                application -> new ApplicationStatus(application.name(), "http", application.routes(), List.of(), now));
        assertThat(sentences()).hasSize(1);

        absent.clear();

        assertThat(sentences()).singleElement().asString().contains("web1 was revoked");
        applications.clear();
        assertThat(sentences()).isEmpty();
    }

    @Test
    void aBrokenFileIsAProblemOfTheApplicationThatItsMachineOffers() {
        Member web = join("a", Claims.UNLIMITED, "192.168.1.10");
        offer("blog", "a", 1, Map.of());
        offer("shop", "b", 2, Map.of());
        report(
                web,
                entry("application-config-dir", "blog", "", true, "allow: unknown key"),
                entry("application-config-dir", "shop", "", true, "is no YAML"));

        assertThat(judge().problems())
                .map(problem -> problem.object() + ", " + problem.sentence())
                .containsExactlyInAnyOrder(
                        "application blog, A file in apps.d on web1 is broken: allow: unknown key",
                        "backend web1, A file in apps.d on web1 is broken: is no YAML");
    }

    @Test
    void aBackendSpeaksNeitherForAnotherMachineNorForAnotherApplication() {
        join("a", Claims.UNLIMITED, "192.168.1.10");
        offer("blog", "a", 1, Map.of());
        report(
                join("b", LIMITED, "192.168.1.10"),
                entry("application", "blog", "1", true, "is silent"),
                entry("application", "blog", "", true, "is hacked"),
                entry("certificate", "bank.test", "", true, "has expired\n\u001b[31m"),
                entry("docker", "", "", true, "is broken"));

        assertThat(judge().problems()).hasSize(3).allSatisfy(problem -> {
            assertThat(problem.object()).isEqualTo("backend web1");
            assertThat(problem.message()).doesNotContain("\n", "\u001b");
        });
    }

    @Test
    @Tag(Part.SLOW)
    void theListOfFiveThousandApplicationsIsBounded() {
        join("a", Claims.UNLIMITED, "192.168.1.10");
        IntStream.rangeClosed(1, 5_000).forEach(port -> offer("app" + port, "a", port, Map.of()));
        for (int i = 0; i < 20; i++) {
            assertThat(sentences()).isEmpty();
        }
        long start = System.nanoTime();
        judge();
        System.out.println("FIGURE judging 5,000 applications: " + (System.nanoTime() - start) / 1_000 + " µs");

        applications.forEach(application -> causes.put(
                application.name() + ' ' + application.endpoints().get(0).address(),
                RoutingProblem.PORT_CLOSED.of(arg("endpoint", "port"))));

        assertThat(sentences())
                .hasSize(ProblemMonitor.MAX_PROBLEMS + 1)
                .last()
                .asString()
                .contains("4000 more");
    }

    @Test
    void aStoppedContainerIsShownOnlyAsTheCauseOfAnOutage() {
        report(
                join("a", Claims.UNLIMITED, "192.168.1.10"),
                ReportedProblems.toEntry(STOPPED.of(arg("application", "shop"))));
        offer("shop", "a", 1, Map.of());
        assertThat(sentences()).isEmpty();

        applications.replaceAll(shop -> new ApplicationStatus("shop", "http", shop.routes(), List.of(), null));
        assertThat(sentences())
                .containsExactly("shop is down: The container of shop on web1 is stopped. Hint: Start it.");
    }

    @Test
    void aBackendCannotForgeAHeadlineAndMayUseAnUnknownCode() {
        report(
                join("a", Claims.UNLIMITED, "192.168.1.10"),
                ReportedProblems.toEntry(PlatformProblem.CERTIFICATE_EXPIRED.about("bank.test", arg("time", now))),
                new Entry("from-the-future", "docker", "", "", false, Map.of("machine", "web2")));

        assertThat(judge().problems()).hasSize(2).allSatisfy(problem -> {
            assertThat(problem.summary()).isEqualTo("web1 reports a problem");
            assertThat(problem.state()).isEmpty();
        });
    }

    @Test
    void theInternalNameOfABackendIsReplacedByThatOfItsMachine() {
        members.add(new MemberStatus(
                "a",
                "vps-4b138b3e",
                "vps",
                Role.BACKEND,
                AddressText.parse("127.0.0.1:10000"),
                MemberStatus.Condition.SUSPECTED,
                false,
                Claims.UNLIMITED));
        listed.add(TestProblems.of(Subject.application("git"), "vps-4b138b3e"));

        listed.add(RoutingProblem.TUNNEL_FROM_BACKEND_DOWN.about("vps"));

        assertThat(sentences())
                .hasSize(3)
                .allSatisfy(text -> assertThat(text).contains("vps").doesNotContain("471e"));
    }

    @Test
    void inventedCodesDoNotCauseRepeatedSearches() {
        AtomicInteger searches = new AtomicInteger();
        reported.addCatalogue(new ProblemCode.Catalogue() {
            @Override
            public List<ProblemCode> problemCodes() {
                searches.incrementAndGet();
                return List.of();
            }
        });
        Member guest = join("a", LIMITED, "192.168.1.10");

        for (String code : List.of("invented", "another")) {
            report(guest, new Entry(code, "docker", "", "", true, Map.of()));
            assertThat(sentences()).singleElement().asString().contains(code);
        }

        assertThat(searches).hasValue(1);
    }
}
