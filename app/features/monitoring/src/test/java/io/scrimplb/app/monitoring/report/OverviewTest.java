package io.scrimplb.app.monitoring.report;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.api.FleetResources;
import io.scrimplb.app.monitoring.api.HistoryResources;
import io.scrimplb.app.monitoring.api.RequestResources;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.certificates.CertificateSource;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.registry.TestRoutes;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import io.scrimplb.testing.Part;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the first page of the console gets from two load balancers. */
final class OverviewTest {
    private final SimulatedNetwork network = new SimulatedNetwork();
    private final Map<String, MonitoredBalancer> fleet = MonitoredBalancer.join(network, "lb-a", "lb-b");
    private final MonitoredBalancer asked = fleet.get("lb-a");
    private final List<UpstreamSpec> upstreams = new ArrayList<>();
    private final Overview overview = new Overview(
            asked.view,
            () -> ProxySpec.of(List.of(), List.of(), upstreams),
            () -> SharedConfig.EMPTY,
            () -> new Overview.Https("off", false));

    @AfterEach
    void close() {
        fleet.values().forEach(balancer -> balancer.view.close());
    }

    private static EndpointStatus endpoint(String address) {
        URI uri = URI.create("//" + address);
        return new EndpointStatus(
                "web1-1",
                address,
                100,
                null,
                false,
                0,
                Map.of(),
                "",
                new EndpointStatus.Origin("web1", "", ""),
                new InetSocketAddress(uri.getHost(), uri.getPort()));
    }

    private void offer(String name, String... routes) {
        fleet.get("lb-a")
                .applications
                .add(new ApplicationStatus(
                        name, "http", TestRoutes.of(routes), List.of(endpoint("[100:0:0:0:0:0:0:1]:3000")), null));
        fleet.get("lb-b")
                .applications
                .add(new ApplicationStatus(
                        name, "http", TestRoutes.of(routes), List.of(endpoint("10.0.0.1:3000")), null));
    }

    private void sample() {
        fleet.values().forEach(balancer -> balancer.history.sample(balancer.nanos));
    }

    private JsonNode row(String name) {
        return overview.application(name, HistorySpan.DAY).orElseThrow();
    }

    private Reply get(String name, Access role, Map<String, String> headers, String... parameters) throws IOException {
        List<Resource> resources = new ArrayList<>(new FleetResources(
                        asked.view,
                        overview,
                        (revision, caller) -> Optional.of("/undo").filter(undo -> revision.equals("now")))
                .all());
        resources.addAll(new HistoryResources(asked.view).all());
        resources.addAll(new RequestResources(asked.view, asked.clock).all());
        return MonitoredBalancer.get(resources, name, role, headers, parameters);
    }

    private JsonNode read(String name, Access role, String... parameters) throws IOException {
        return Json.parse(get(name, role, Map.of(), parameters).body());
    }

    @Test
    void theCountsOfAllLoadBalancersAreAddedExactly() throws IOException {
        offer("blog", ":443 blog.test/");
        asked.serve("blog", 1, 0, 1_000);
        fleet.get("lb-b").serve("blog", 2, 1, 500);
        asked.serve(RequestCounters.NO_APPLICATION, 1, 0, 7);
        sample();

        JsonNode page = overview.page(HistorySpan.DAY, "", 0, 25);

        JsonNode blog = page.path("applications").path(0);
        assertThat(blog.path("total")).hasToString("{\"requests\":3,\"errors\":1,\"bytes-in\":3,\"bytes-out\":1997}");
        assertThat(blog.path("trend")).hasSize(24).last().hasToString("3");
        assertThat(blog.path("endpoints").findValuesAsText("label"))
                .as("at two addresses")
                .containsExactly("web1:3000");
        assertThat(page.at("/totals/requests").asInt()).isEqualTo(4);
        assertThat(read("usage", Access.READ, "application=blog").path("days"))
                .hasSize(30)
                .last()
                .asString()
                .startsWith("{\"date\":\"2026-11-21\",\"requests\":3,");
    }

    @Test
    void aRowHasTheLinksThatAClientCanOpenOrElseItsPorts() {
        offer("wiki", ":443 example.com/wiki", ":443 *.example.com/", ":8080 old.test/", ":443 raw.test tls");
        offer("db", ":5432 tcp");

        assertThat(row("wiki").path("urls"))
                .extracting(JsonNode::asText)
                .containsExactly("https://example.com/wiki", "http://old.test:8080", "https://raw.test");
        assertThat(row("db").path("ports")).extracting(JsonNode::asText).containsExactly("5432/tcp");
        assertThat(row("db").path("machines")).extracting(JsonNode::asText).containsExactly("web1");
    }

    @Test
    void aRowHasTheCertificateOfItsWorstDomainAndComesFirstWhileThatIsMissing() {
        offer("blog", ":443 blog.example.com/");
        offer("shop", ":443 shop.example.com/", ":443 shop.example.org/");
        offer("other", ":8080 plain.example.org/", ":443 raw.example.org tls");
        asked.certificates.add(certificate("*.example.com", null));

        assertThat(row("blog").at("/certificate/state").asText()).isEqualTo("valid");
        assertThat(row("other").has("certificate")).isFalse();
        assertThat(row("shop").at("/certificate/message").asText()).contains("No certificate covers shop.example.org");
        assertThat(overview.page(HistorySpan.DAY, "", 0, 1)
                        .at("/applications/0/name")
                        .asText())
                .isEqualTo("shop");

        asked.certificates.add(certificate(
                "shop.example.org", PlatformProblem.CERTIFICATE_EXPIRED.about("shop", arg("time", Instant.EPOCH))));
        assertThat(row("shop").at("/certificate/state").asText()).isEqualTo("missing");
        assertThat(row("shop").at("/certificate/message").asText()).contains("expired");

        asked.certificates.add(certificate("*.example.org", null));
        assertThat(row("shop").at("/certificate/state").asText()).isEqualTo("valid");
        assertThat(row("shop").path("certificate").has("message")).isFalse();
    }

    @Test
    void aWildcardThatIsBeingOrderedIsNeitherValidNorAFault() {
        offer("blog", ":443 blog.example.com/");
        Problem ordered = PlatformProblem.CERTIFICATE_BEING_ORDERED.about("*.example.com");
        asked.certificates.add(
                new CertificateStatus("*.example.com", CertificateSource.ACME, List.of(), null, null, ordered, null));

        assertThat(row("blog").at("/certificate/state").asText()).isEqualTo("ordering");
        assertThat(row("blog").path("certificate").has("message")).isFalse();
    }

    @Test
    void aCertificateNamesTheApplicationsThatItServes() throws IOException {
        offer("blog", ":443 blog.example.com/", ":443 www.example.com/");
        offer("shop", ":443 shop.example.com/");
        offer("plain", ":80 plain.example.com/");
        Stream.of("*.example.com", "shop.example.com", "old.example.org")
                .forEach(host -> asked.certificates.add(certificate(host, null)));

        assertThat(certificates("filter= "))
                .containsExactlyInAnyOrder(
                        "*.example.com [\"blog\"]", "shop.example.com [\"shop\"]", "old.example.org []");
    }

    @Test
    void theFilterOfCertificatesFindsTheWildcardAboveAName() throws IOException {
        offer("blog", ":443 blog.example.com/");
        asked.certificates.add(certificate("*.example.com", null));

        assertThat(certificates("filter=Wiki.example.com")).hasSize(1);
        assertThat(certificates("filter=blo")).hasSize(1);
        assertThat(certificates("filter=a.wiki.example.com")).isEmpty();
    }

    private List<String> certificates(String filter) throws IOException {
        return read("certificates", Access.READ, filter)
                .path("certificates")
                .valueStream()
                .map(entry -> entry.path("name").asText() + " " + entry.path("applications"))
                .toList();
    }

    private static CertificateStatus certificate(String host, Problem expiry) {
        return new CertificateStatus(
                host, CertificateSource.ACME, List.of(host), Instant.EPOCH, Instant.EPOCH, null, expiry);
    }

    @Test
    void protectionIsOnlyWhatIsInForceForTheDomainsOfTheApplication() {
        offer("blog", ":443 a.test/", ":443 b.test/");
        AuthSpec password = new AuthSpec(Map.of("anna", "hash"), "", List.of(), List.of(), Optional.empty());
        AuthSpec login = new AuthSpec(Map.of(), "office", List.of(), List.of(), Optional.empty());
        upstreams.add(UpstreamSpec.local(
                "blog",
                when(List.of(), List.of("/admin"), password),
                when(List.of("other.test"), List.of(), login),
                when(List.of("a.test", "b.test"), List.of(), new AllowSpec(List.of("10.0.0.0/8"))),
                when(List.of("a.test"), List.of(), new DenySpec(List.of("10.0.0.1")))));

        assertThat(row("blog").path("protection"))
                .extracting(JsonNode::asText)
                .containsExactly("password", "allow", "deny");
        assertThat(row("blog").path("partly")).extracting(JsonNode::asText).containsExactly("password", "deny");
    }

    private static FilterSpec when(List<String> domains, List<String> paths, FilterSpec filter) {
        return new ConditionalSpec(
                new Condition(domains, paths, List.of(), List.of(), List.of(), List.of(), Map.of()), List.of(), filter);
    }

    @Test
    void anApplicationWithAProblemComesFirstAlsoIfOnlyTheOtherLoadBalancerSeesIt() {
        asked.listeners = Map.of(443, "http");
        Stream.of("a", "b", "c", "d").forEach(name -> offer(name, ":443 " + name + ".test/"));
        fleet.get("lb-b").problems.add(TestProblems.of(Subject.application("d"), "is odd", Instant.EPOCH));

        assertThat(overview.page(HistorySpan.DAY, "", 0, 2).path("applications"))
                .extracting(row -> row.path("name").asText())
                .containsExactly("d", "a");
        assertThat(overview.page(HistorySpan.DAY, "", 3, 2).path("applications"))
                .extracting(row -> row.path("name").asText())
                .containsExactly("c");
        assertThat(overview.page(HistorySpan.DAY, "B.TEST", 0, 2)
                        .path("matched")
                        .asInt())
                .isEqualTo(1);
    }

    @Test
    @Tag(Part.SLOW)
    void anHourOfAnOpenConsoleCostsAFewMegabytesWithFiveThousandApplications() throws IOException {
        Random random = new Random(1);
        for (int i = 0; i < 5_000; i++) {
            String name = "application-" + Long.toHexString(random.nextLong());
            offer(name, ":443 " + name + ".example.com/");
            for (MonitoredBalancer balancer : fleet.values()) {
                ApplicationCounters counters = new ApplicationCounters(name, 1);
                counters.request(0);
                counters.transferred(0, random.nextInt(1 << 20), random.nextInt(1 << 30));
                balancer.traffic.applications.add(counters);
                balancer.events.add(ClusterEvent.info(
                        "application-appeared", ClusterEvent.Target.ofApplication(name), "is offered by web1"));
            }
        }
        sample();
        AtomicLong between = new AtomicLong();
        network.tap(message -> between.addAndGet(message.toString().length()));
        Map<String, String> gzip = Map.of("accept-encoding", "gzip, br");

        Reply page = get("overview", Access.READ, gzip);
        int others = get("history", Access.READ, gzip, "span=24h").body().length
                + get("events", Access.READ, gzip, "limit=30").body().length;

        JsonNode shown = Json.parse(new GZIPInputStream(new ByteArrayInputStream(page.body())).readAllBytes());
        assertThat(shown.path("applications")).hasSize(25);
        assertThat(shown.at("/totals/requests").asInt()).isEqualTo(10_000);
        assertThat(between.get()).isGreaterThan(1_000);
        assertThat(360 * (page.body().length + others + between.get()))
                .as("all three every 10 s")
                .isLessThan(10_000_000);
    }

    @Test
    void aViewerReadsTheLogButNeitherSeesNorFindsTheAddressesOfClients() throws IOException {
        offer("blog", ":443 blog.test/");
        log("blog", "/old", 404);
        log("blog", "/new", 200);

        assertThat(read("log", Access.READ).path("log")).hasSize(2).noneMatch(request -> request.has("client"));
        assertThat(read("log", Access.READ, "filter=203.0.113").path("log")).isEmpty();
        assertThat(read("log", Access.OPERATE, "filter=203.0.113").findValuesAsText("client"))
                .hasSize(2);
        assertThat(read("log", Access.READ, "filter=WEB1", "status=4xx", "limit=1")
                        .findValuesAsText("url"))
                .containsExactly("http://blog.test/old");
    }

    @Test
    void theConsoleItselfShowsOnlyInTheBytesAndWithItsFailures() throws IOException {
        asked.serve(RoutingHints.CONSOLE_UPSTREAM, 5, 0, 11);
        log(RoutingHints.CONSOLE_UPSTREAM, "/api/v1/overview", 200);
        log(RoutingHints.CONSOLE_UPSTREAM, "/api/v1/failing", 500);
        sample();

        JsonNode totals = overview.page(HistorySpan.DAY, "", 0, 0).path("totals");

        assertThat(totals.path("requests").asInt()).isZero();
        assertThat(totals.path("bytes-out").asInt()).isEqualTo(50);
        assertThat(read("log", Access.READ).findValuesAsText("status")).containsExactly("500");
    }

    private void log(String application, String path, int status) throws IOException {
        var line = new AccessRecord(
                1,
                application,
                "80",
                80,
                "blog.test",
                "GET",
                path,
                "HTTP/1.1",
                status,
                1,
                1,
                InetAddress.getByName("203.0.113.9"),
                new InetSocketAddress("10.0.0.1", 3000),
                0,
                1,
                1,
                0,
                null,
                "id",
                null,
                null,
                null,
                null,
                null);
        Optional.ofNullable(fleet.get("lb-b").logs.receiver(application, RequestSeverity.of(status, null, false), true))
                .ifPresent(log -> log.write(line));
    }

    @Test
    void onlyTheCurrentRevisionOfADocumentCanBeUndone() throws IOException {
        Stream.of("before", "now")
                .forEach(revision -> asked.events.add(new ClusterEvent(
                        ClusterEvent.Severity.INFO,
                        "configuration-changed",
                        new ClusterEvent.Target("applications/blog", "blog", "blog", ""),
                        "changed by anna",
                        revision)));

        assertThat(read("events", Access.READ).path("events"))
                .extracting(event -> event.has("undo"))
                .containsExactly(false, true);
    }

    @Test
    void aParameterOutOfRangeGetsOneLine() throws IOException {
        for (String wrong : List.of("limit=101", "offset=-1", "span=7d", "filter=" + "x".repeat(301))) {
            Reply reply = get("overview", Access.READ, Map.of(), wrong);

            assertThat(reply.status()).isEqualTo(400);
            assertThat(new String(reply.body(), StandardCharsets.UTF_8))
                    .startsWith(wrong.split("=")[0])
                    .hasLineCount(1);
        }
    }
}
