package io.scrimplb.app.monitoring.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.requests.LogQuery;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.app.routing.EndpointProblems.Reason;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.registry.TestRoutes;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class FleetViewTest {
    private static final String WEB1 = "10.0.0.1:8081";
    private static final long MILLISECOND = 1_000_000;
    private static final Instant LONG_AGO = Instant.parse("2026-01-01T00:00:00Z");

    private final SimulatedNetwork network = new SimulatedNetwork();
    private final Map<String, MonitoredBalancer> fleet = MonitoredBalancer.join(network, "lb-a", "lb-b", "lb-c");
    private final long now = MonitoredBalancer.START_NANOS;

    private final AtomicInteger messages = new AtomicInteger();

    @BeforeEach
    void countMessages() {
        network.tap(message -> messages.incrementAndGet());
    }

    @AfterEach
    void close() {
        fleet.values().forEach(balancer -> balancer.view.close());
    }

    @Test
    void loadBalancersThatServeHttpsSitesAsPlainHttpAreReportedEverywhere() {
        fleet.get("lb-a").listeners = Map.of(80, "redirect", 443, "https");
        fleet.get("lb-b").listeners = Map.of(80, "http");
        fleet.get("lb-c").listeners = Map.of(80, "http", 443, "https");

        assertThat(fleet.values())
                .allSatisfy(balancer -> assertThat(balancer.view.problems())
                        .map(entry -> entry.toProblem().summary())
                        .containsExactlyInAnyOrder(
                                "The load balancer lb-b serves HTTPS sites as plain HTTP",
                                "The load balancer lb-c serves HTTPS sites as plain HTTP"));
    }

    @Test
    void anyLoadBalancerAddsTheTrafficOfAllAndTakesPercentilesOfAllRequests() {
        serve("lb-a", "blog", 98, 10);
        serve("lb-b", "blog", 1, 900);
        serve("lb-c", "blog", 1, 900);

        JsonNode blog =
                read("lb-b", FleetPart.APPLICATIONS, "").path("applications").path(0);

        double own = loadBalancer("lb-b").path("requests-per-second").asDouble();
        assertThat(blog.path("name").asText()).isEqualTo("blog");
        assertThat(blog.path("requests-per-second").asDouble())
                .as("a hundred requests, one of them at lb-b")
                .isGreaterThan(10 * own);
        assertThat(own).isPositive();
        assertThat(loadBalancer("lb-a").path("share").asDouble()).isGreaterThan(0.9);
        assertThat(blog.path("p95-seconds").asDouble()).isBetween(0.008, 0.012);
        assertThat(blog.path("p99-seconds").asDouble())
                .as("not the mean of all")
                .isBetween(0.8, 1.0);
        assertThat(blog.path("requests-by-load-balancer").path("lb-b").asDouble())
                .isPositive()
                .isLessThan(blog.path("requests-by-load-balancer").path("lb-a").asDouble() / 10);
        assertThat(blog.path("requests-by-load-balancer")).hasSize(3);
        assertThat(blog.path("domains").path(0).asText()).isEqualTo("blog.example.com");
        JsonNode endpoint = blog.path("endpoints").path(0);
        assertThat(endpoint.path("p99-seconds").asDouble()).isBetween(0.8, 1.0);
        assertThat(endpoint.path("state").asText()).isEqualTo("fit");
        assertThat(endpoint.has("latencies")).isFalse();
        assertThat(blog.has("latencies")).isFalse();
    }

    @Test
    void anEndpointHasTheWorstStateAndSaysWhoSeesIt() {
        serve("lb-a", "blog", 1, 10);
        serve("lb-b", "blog", 1, 10);
        eject("lb-b");

        JsonNode endpoint = read("lb-a", FleetPart.APPLICATIONS, "blog")
                .path("applications")
                .path(0)
                .path("endpoints")
                .path(0);

        assertThat(endpoint.path("state").asText()).isEqualTo("ejected");
        assertThat(endpoint.path("why").asText()).isEqualTo("refuses connections");
        assertThat(endpoint.path("since").asText()).isEqualTo(LONG_AGO.toString());
        assertThat(endpoint.path("load-balancers").toString()).isEqualTo("[\"lb-b\"]");
    }

    @Test
    void aLoadBalancerThatDoesNotAnswerIsNamedWithinASecond() {
        assertThat(FleetView.LIMIT).isLessThan(Duration.ofSeconds(1));
        SimulatedNetwork lossy = new SimulatedNetwork();
        lossy.lose(message -> message.to().equals("id-lb-c"));
        MonitoredBalancer.join(lossy, "lb-b", "lb-c");
        MonitoredBalancer asking = new MonitoredBalancer(lossy, "lb-a", FleetView.LIMIT);
        try (FleetView view = asking.view) {
            Instant before = Instant.now().truncatedTo(ChronoUnit.SECONDS);

            // On a busy machine, another one may miss the limit too.
            ObjectNode answer = await().until(
                            () -> {
                                asking.nanos += Duration.ofSeconds(1).toNanos();
                                return view.read(FleetPart.LOAD_BALANCERS, "");
                            },
                            read -> read.path("answered").toString().equals("[\"lb-a\",\"lb-b\"]"));

            assertThat(answer.path("unanswered").toString()).isEqualTo("[\"lb-c\"]");
            assertThat(Instant.parse(answer.path("at").asText())).isBetween(before, Instant.now());
            assertThat(answer.path("load-balancers")).hasSize(3);
            assertThat(answer.path("load-balancers").findValuesAsText("answered"))
                    .containsExactlyInAnyOrder("true", "true", "false");
        }
    }

    @Test
    void aLostNoteIsRepeated() {
        network.lose(message -> messages.get() <= 2);

        assertThat(read("lb-a", FleetPart.PROBLEMS, "").path("unanswered")).isEmpty();
    }

    @Test
    void whatSeveralSayIsShownOnceWithTheEarliestTime() {
        Problem early = TestProblems.of(Subject.application("blog"), "has no domain", LONG_AGO)
                .withMachine("lb-b");
        fleet.get("lb-a")
                .problems
                .add(TestProblems.of(early.subject(), early.message(), Instant.now())
                        .withMachine("lb-a"));
        fleet.get("lb-b").problems.add(early);
        fleet.get("lb-b")
                .problems
                .add(TestProblems.of(new Subject("listener", "80"), "is in use", LONG_AGO.plusSeconds(1)));

        JsonNode problems = read("lb-a", FleetPart.PROBLEMS, "").path("problems");

        assertThat(problems).hasSize(2);
        assertThat(problems.path(0).path("since").asText()).isEqualTo(LONG_AGO.toString());
        assertThat(problems.path(0).path("load-balancers").toString()).isEqualTo("[\"lb-a\",\"lb-b\"]");
        assertThat(problems.path(1).path("load-balancers").toString()).isEqualTo("[\"lb-b\"]");
    }

    @Test
    void aFailureIsCountedByItsCause() {
        serve("lb-b", "blog", 1, 10);
        fleet.get("lb-b").traffic.applications.get(0).countError(0, ErrorCause.CONNECT_FAILED, now);

        JsonNode blog = read("lb-a", FleetPart.APPLICATIONS, "blog")
                .path("applications")
                .path(0);

        assertThat(blog.path("errors").path("connect-failed").asDouble()).isPositive();
    }

    @Test
    void nothingIsSentWhileNobodyAsksAndManyWhoAskShareAnAnswer() {
        serve("lb-a", "blog", 1, 10);
        assertThat(messages).hasValue(0);

        ObjectNode first = read("lb-a", FleetPart.LISTENERS, "");
        int sent = messages.get();
        for (int i = 0; i < 20; i++) {
            assertThat(read("lb-a", FleetPart.LISTENERS, "")).isSameAs(first);
        }
        assertThat(messages).hasValueLessThan(sent + 20);
    }

    @Test
    @Tag(Part.SLOW)
    void twoHundredApplicationsWithTenEndpointsFitIntoNotes() {
        for (String name : List.of("lb-a", "lb-b", "lb-c")) {
            for (int i = 0; i < 200; i++) {
                serve(name, "app" + i, 5, 1 + i % 50);
            }
        }

        ObjectNode answer = read("lb-a", FleetPart.APPLICATIONS, "");

        assertThat(answer.path("unanswered")).isEmpty();
        assertThat(answer.path("applications")).hasSize(200);
        assertThat(answer.path("applications").path(7).path("endpoints")).hasSize(10);
    }

    @Test
    void theFailedRequestsOfAllLoadBalancersHaveTheNewestFirst() {
        serve("lb-a", "blog", 1, 10);
        fail("lb-a", 1_000);
        fail("lb-b", 3_000);
        fail("lb-a", 2_000);

        JsonNode requests = read("lb-a", FleetPart.REQUESTS, troubleOf("blog")).path("requests");

        assertThat(requests.findValuesAsText("load-balancer")).containsExactly("lb-b", "lb-a", "lb-a");
        assertThat(requests.path(1).toString())
                .contains("\"time\":\"1970-01-01T00:00:02.000Z\"")
                .contains("\"url\":\"http://blog.example.com/posts\"")
                .contains("\"member\":\"web-1\"")
                .contains("\"error\":\"upstream-timeout\"")
                .contains("\"request-id\":\"id-1\"")
                .contains("\"slow\":false");
        assertThat(read("lb-a", FleetPart.REQUESTS, troubleOf("shop")).path("requests"))
                .isEmpty();
    }

    @Test
    void theLogHasTheLastRequestsOfAllLoadBalancersWithTheirClients() {
        fail("lb-a", 1_000);
        fail("lb-b", 3_000);
        fail("lb-c", 2_000);

        JsonNode log = read(
                        "lb-a",
                        FleetPart.LOG,
                        Json.text(new LogQuery(LogQuery.Scope.ALL, LogQuery.Period.ALWAYS, 0, Map.of(), "", 2, true)))
                .path("log");

        assertThat(log.findValuesAsText("load-balancer")).containsExactly("lb-b", "lb-c");
        assertThat(log.findValuesAsText("client")).containsOnly("127.0.0.1");
        assertThat(read("lb-a", FleetPart.REQUESTS, troubleOf("")).findValues("client"))
                .as("for viewers")
                .isEmpty();
    }

    private static String troubleOf(String application) {
        return Json.text(LogQuery.newest(LogQuery.Scope.TROUBLE, application, 0, 200));
    }

    private void fail(String balancer, long atMillis) {
        AccessRecord failed = new AccessRecord(
                atMillis,
                "blog",
                "80",
                80,
                "blog.example.com",
                "GET",
                "/posts",
                "HTTP/1.1",
                504,
                1,
                1,
                InetAddress.getLoopbackAddress(),
                new InetSocketAddress("10.0.0.1", 8081),
                0,
                -1,
                60_000 * MILLISECOND,
                0,
                ErrorCause.UPSTREAM_TIMEOUT,
                "id-1",
                null,
                null,
                null,
                null,
                null);
        Objects.requireNonNull(fleet.get(balancer).logs.receiver("blog", RequestSeverity.FAILED, true))
                .write(failed);
    }

    private JsonNode loadBalancer(String name) {
        for (JsonNode entry : read("lb-b", FleetPart.LOAD_BALANCERS, "").path("load-balancers")) {
            if (entry.path("name").asText().equals(name)) {
                return entry;
            }
        }
        throw new AssertionError("there is no " + name);
    }

    private ObjectNode read(String from, FleetPart part, String argument) {
        return fleet.get(from).view.read(part, argument);
    }

    /** Adds an application with ten endpoints; the first has all the requests. */
    private void serve(String balancer, String application, int requests, int millis) {
        MonitoredBalancer at = fleet.get(balancer);
        List<EndpointStatus> endpoints = new ArrayList<>();
        for (int i = 1; i <= 10; i++) {
            endpoints.add(new EndpointStatus(
                    "web-" + i,
                    "10.0.0." + i + ":8081",
                    100,
                    "1.4.2",
                    false,
                    0,
                    Map.of(),
                    "",
                    EndpointStatus.Origin.NONE,
                    null));
        }
        at.applications.add(new ApplicationStatus(
                application, "http", TestRoutes.of(":443 " + application + ".example.com/"), endpoints, null));
        RequestCounters counters = new RequestCounters(application, "443", 1);
        EndpointCounters endpoint = new EndpointCounters(application, WEB1, 1);
        for (int i = 0; i < requests; i++) {
            endpoint.begun(0, now);
            endpoint.responded(0, millis * MILLISECOND, now);
            endpoint.ended(0, 200, now);
            counters.responded(0, millis * MILLISECOND, now);
            counters.finished(0, 200, millis * MILLISECOND, now);
        }
        at.traffic.requests.add(counters);
        at.traffic.endpoints.add(endpoint);
        at.traffic.applications.add(new ApplicationCounters(application, 1));
    }

    private void eject(String balancer) {
        MonitoredBalancer at = fleet.get(balancer);
        at.reasons.put("blog " + WEB1, new Reason("refuses connections", true));
        at.applications.replaceAll(application -> application.with(new UpstreamCondition(
                application.name(),
                0,
                List.of(new UpstreamCondition.OfEndpoint(
                        "web-1", WEB1, 0, Map.of(EndpointFact.EJECTED, LONG_AGO), false)))));
    }

    @Test
    void theProblemsOfPeersKeepWhatIdentifiesTheirAlerts() {
        Problem problem = TestProblems.of(Subject.application("blog"), "fails", LONG_AGO)
                .withKey("second")
                .withReporter("web-1");
        fleet.get("lb-b").problems.add(problem);

        assertThat(fleet.get("lb-a").view.problemsOfPeers().get("id-lb-b").problems())
                .singleElement()
                .extracting(Problem::subject, Problem::key, Problem::reporter, Problem::sentence)
                .containsExactly(problem.subject(), "second", "web-1", problem.sentence());
    }
}
