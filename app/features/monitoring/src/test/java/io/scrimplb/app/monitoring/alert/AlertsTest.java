package io.scrimplb.app.monitoring.alert;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.AlertFeature;
import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.monitoring.config.AlertConfig.Format;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.app.monitoring.metrics.FakeTraffic;
import io.scrimplb.app.monitoring.report.ProblemReport;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.problems.ProblemMonitor;
import io.scrimplb.app.routing.problems.ReportedProblems;
import io.scrimplb.app.routing.registry.TestRoutes;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.app.routing.traffic.HighErrorRate;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Load balancers in one process, whose messages arrive at once, with a real webhook. */
class AlertsTest {
    private static final JsonMapper JSON = new JsonMapper();

    private record Request(String path, String title, String authorization, String body) {}

    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
    private final List<FeatureContext> balancers = new ArrayList<>();
    private final SimulatedNetwork network = new SimulatedNetwork();
    private final List<ManualWorker> workers = new ArrayList<>();
    private final TestClock clock = new TestClock();
    private final List<Problem> problems = new ArrayList<>();
    private final List<String> untroubled = new ArrayList<>();

    private final List<String> withoutWebhook = new ArrayList<>();

    private final List<MemberStatus> members = new ArrayList<>();
    private final List<Runnable> stops = new ArrayList<>();

    @TempDir
    Path state;

    private HttpServer webhook;
    private volatile int status = 200;
    private volatile List<EndpointStatus> endpoints = List.of();
    private volatile AlertConfig config = new AlertConfig(Duration.ofSeconds(2), List.of());
    private volatile SharedConfig overrides = SharedConfig.EMPTY;

    @BeforeEach
    void startWebhook() throws IOException {
        webhook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        webhook.createContext("/", this::answer);
        webhook.start();
    }

    private void answer(HttpExchange exchange) throws IOException {
        requests.add(new Request(
                exchange.getRequestURI().getPath(),
                exchange.getRequestHeaders().getFirst("Title"),
                exchange.getRequestHeaders().getFirst("Authorization"),
                new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8)));
        exchange.sendResponseHeaders(status, -1);
        exchange.close();
    }

    @AfterEach
    void close() {

        stops.forEach(Runnable::run);
        webhook.stop(0);
    }

    private void start(int count, Webhook... webhooks) {
        config = new AlertConfig(Duration.ofSeconds(2), List.of(webhooks));
        for (int i = 0; i < count; i++) {
            start("lb-" + i);
        }
    }

    private void start(String name) {
        Peers peers = new Peers();
        SavedStates files = new SavedStates(new StateDirectory(state.resolve(name)), this::worker);
        AlertFeature alerts = AlertFeature.ofBalancer(
                new AlertSources(
                        () -> Optional.of(status(name)),
                        () -> reportsOf(peers.otherIds()),
                        () -> config,
                        () -> overrides),
                peers,
                files,
                new AlertFeature.Means(this::worker, clock, NEVER, Runnable::run));
        FeatureContext context = new FeatureContext();
        balancers.add(context);
        alerts.open(context);
        network.join(name, peers);
        if (!withoutWebhook.contains(name)) {
            alerts.start();
        }
        stops.add(() -> {
            alerts.close();
            files.close();
        });
    }

    private Worker worker(String name) {
        ManualWorker worker = new ManualWorker();
        workers.add(worker);
        return worker;
    }

    private Map<String, ProblemReport> reportsOf(List<String> ids) {
        return ids.stream()
                .collect(Collectors.toMap(id -> id, id -> ProblemReport.of(status(id), !withoutWebhook.contains(id))));
    }

    /** Time stands still while a webhook is called. */
    private void advanceUntil(BooleanSupplier done) {
        Instant end = clock.instant().plus(NEVER);
        while (!done.getAsBoolean()) {
            assertThat(clock.instant()).isBefore(end);
            clock.advance(Duration.ofMillis(100));
            workers.forEach(worker -> worker.advance(Duration.ofMillis(100)));
        }
    }

    private void advance(Duration time) {
        Instant end = clock.instant().plus(time);
        advanceUntil(() -> clock.instant().isAfter(end));
    }

    private Status status(String balancer) {
        List<Problem> own = new ArrayList<>(untroubled.contains(balancer) ? List.of() : problems);
        if (endpoints.isEmpty() && !overrides.closed(clock.instant()).contains("blog")) {
            own.add(TestProblems.inCondition(Subject.application("blog"), Problem.DOWN, "blog is down", "start it"));
        }
        own.replaceAll(problem -> problem.withMachine(balancer));
        ApplicationStatus blog = new ApplicationStatus("blog", "http", List.of(), endpoints, null);
        List<ApplicationStatus> all = new ArrayList<>();
        all.add(blog);
        return new Status("1", "lb", Duration.ZERO, true, 1, members, all, List.of(), List.of(), own, List.of());
    }

    private Webhook webhook(Format format, String token) {
        URI url = URI.create("http://127.0.0.1:" + webhook.getAddress().getPort() + "/" + format);
        return new Webhook(url, format, Optional.ofNullable(token));
    }

    private void recover() {
        endpoints = List.of(new EndpointStatus(
                "web-1",
                "10.0.0.7:8081",
                100,
                null,
                false,
                0,
                Map.of(),
                "",
                EndpointStatus.Origin.NONE,
                new InetSocketAddress("10.0.0.7", 8081)));
    }

    private Request next() {
        advanceUntil(() -> !requests.isEmpty());
        return requests.remove();
    }

    private static Problem lossOf(String application) {
        return RoutingProblem.PROTECTION_LOST
                .of(arg("applications", application), arg("losses", "It lost the password."), arg("balancer", "lb"))
                .withKey(application);
    }

    @Test
    void aLossOfProtectionIsSentOnceAndIsNeverSolved() throws Exception {
        recover();
        problems.add(lossOf("wiki"));
        untroubled.add("lb-0");
        start(2, webhook(Format.JSON, null));

        JsonNode alert = JSON.readTree(next().body());
        assertThat(alert.path("kind").asText()).isEqualTo("protection-lost");
        assertThat(alert.path("load-balancer").asText()).isEqualTo("lb-1");
        advanceUntil(() -> Files.exists(state.resolve("lb-1/cluster/incidents.jsonl")));

        stops.remove(1).run();
        network.leave("lb-1");
        advance(Duration.ofSeconds(10));
        start("lb-1");
        advance(Duration.ofSeconds(40));
        problems.clear();
        advance(Duration.ofSeconds(10));
        clock.advance(Duration.ofDays(1));
        advance(Duration.ofSeconds(10));
        assertThat(requests).isEmpty();
    }

    @Test
    void aLossOfProtectionAtALoadBalancerWithoutAWebhookIsSentByAnother() throws Exception {
        recover();
        problems.add(lossOf("wiki"));
        untroubled.add("lb-0");
        withoutWebhook.add("lb-1");
        start(2, webhook(Format.JSON, null));

        assertThat(JSON.readTree(next().body()).path("summary").asText()).isEqualTo("wiki lost protection");

        network.leave("lb-1");
        advance(Duration.ofSeconds(10));
        assertThat(requests).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestartNeitherRepeatsAnAlertNorLosesItsEnd(boolean foundAgain) throws Exception {
        start(1, webhook(Format.JSON, null));
        JsonNode began = JSON.readTree(next().body());
        advanceUntil(() -> Files.exists(state.resolve("lb-0/cluster/incidents.jsonl")));
        stops.remove(0).run();
        network.leave("lb-0");

        recover();
        start("lb-0");
        advance(Duration.ofSeconds(10));
        if (foundAgain) {
            endpoints = List.of();
            advance(Duration.ofSeconds(40));
        }
        assertThat(requests).isEmpty();
        recover();

        JsonNode ended = JSON.readTree(next().body());
        assertThat(ended.path("state").asText()).isEqualTo("ended");
        assertThat(ended.path("id")).isEqualTo(began.path("id"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"virtual IP", "dns", "shared configuration", "orchestrator", "a future feature"})
    void aLastingProblemIsSentOnceWithItsEndHoweverItsTextChanges(String kind) throws Exception {
        recover();
        problems.add(TestProblems.of(kind, "fails"));
        start(1, webhook(Format.JSON, null));
        JsonNode began = JSON.readTree(next().body());
        problems.set(0, TestProblems.of(kind, "fails in another way"));
        advance(Duration.ofSeconds(5));
        assertThat(requests).isEmpty();
        problems.clear();
        JsonNode ended = JSON.readTree(next().body());

        assertThat(began.path("text").asText())
                .isEqualTo(TestProblems.of(kind, "fails").withMachine("lb-0").sentence())
                .contains("lb-0");
        assertThat(ended.path("state").asText()).isEqualTo("ended");
        assertThat(ended.path("id")).isEqualTo(began.path("id"));
    }

    @Test
    void aProblemOfOneLoadBalancerDoesNotHideThatOfAnother() {
        recover();
        problems.add(PlatformProblem.STATE_NOT_SAVED.of(
                arg("file", "a file"), arg("error", "the disk is full"), arg("consequence", "it is lost")));
        untroubled.add("lb-1");
        start(2, webhook(Format.NTFY, null));
        assertThat(next().title()).isEqualTo("lb-0 cannot save its state");
        untroubled.clear();
        assertThat(next().title()).isEqualTo("lb-1 cannot save its state");
        untroubled.add("lb-0");
        assertThat(next().title()).isEqualTo("Solved: lb-0 cannot save its state");
    }

    @Test
    void theProblemOfALoadBalancerIsNotSolvedByItsAbsence() {
        recover();
        problems.add(PlatformProblem.CONFIGURATION_INVALID.of(arg("errors", "has a typo")));
        untroubled.add("lb-0");
        start(2, webhook(Format.NTFY, null));
        assertThat(next().title()).isEqualTo("The configuration file on lb-1 is not in force");

        stops.remove(1).run();
        network.leave("lb-1");

        assertThat(next().body())
                .startsWith("No longer watched: The configuration file on lb-1")
                .contains("the load balancer lb-1");
    }

    @Test
    void theOldestLoadBalancerWithAWebhookSendsAndTheNextOneTakesOver() throws IOException {
        withoutWebhook.add("lb-0");
        start(3, webhook(Format.JSON, null));
        assertThat(JSON.readTree(next().body()).path("load-balancer").asText()).isEqualTo("lb-1");

        stops.remove(1).run();
        network.leave("lb-1");

        assertThat(JSON.readTree(next().body()).path("load-balancer").asText()).isEqualTo("lb-2");
    }

    @Test
    void eachSideOfAPartitionEndsTheIncidentsThatItHasReported() {
        start(2, webhook(Format.NTFY, null));
        network.partition("lb-1");
        assertThat(List.of(next().title(), next().title())).containsOnly("blog is down");

        network.partition();
        recover();

        assertThat(List.of(next().title(), next().title())).containsOnly("Solved: blog is down");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theProblemOfABackendIsSolvedOnlyWhenItIsBackWithoutIt(boolean back) {
        recover();
        members.add(backend("web1-a"));
        problems.add(
                TestProblems.of(new Subject("backend", "web1"), "has a typo").withReporter("web1-a"));
        start(1, webhook(Format.NTFY, null));
        assertThat(next().title()).isEqualTo("web1 needs attention");
        members.clear();
        problems.clear();
        if (back) {
            members.add(backend("web1-b"));
        }

        assertThat(next().title()).isEqualTo((back ? "Solved" : "No longer watched") + ": web1 needs attention");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void stoppingTheBackendOfAnApplicationThatIsDownDoesNotSolveIt(boolean recovers) {
        recover();
        var reported = new ReportedProblems();
        var monitor = new ProblemMonitor(reported, new HighErrorRate(new FakeTraffic()), text -> text);
        var member = new Member("web-1", "web1", Role.BACKEND, new InetSocketAddress("10.0.0.7", 9999));
        var git = new ApplicationStatus("git", "http", TestRoutes.of(":80 git/"), endpoints, null);
        Problem closed = RoutingProblem.PORT_CLOSED
                .about("git", arg("endpoint", "port 8081"))
                .withEndpoint("8081");
        members.add(backend("web-1"));
        reported.problemsChanged(
                member, new MemberProblems(List.of(ReportedProblems.toEntry(closed)), Map.of(), false));
        findProblems(monitor, git);
        start(1, webhook(Format.NTFY, null));
        assertThat(next().title()).isEqualTo("git is down");

        // The report disappears with the backend, but the endpoint stays for as long as it may be reachable.
        members.set(0, backend("web-1", MemberStatus.Condition.AWAY));
        reported.problemsChanged(member, MemberProblems.NONE);
        findProblems(monitor, git);
        advance(Duration.ofSeconds(30));
        assertThat(requests).isEmpty();

        findProblems(monitor, recovers ? git : git.with(List.of()));
        if (recovers) {
            assertThat(next().title()).isEqualTo("Solved: git is down");
        }
        advance(Duration.ofSeconds(5));
        assertThat(requests).isEmpty();
    }

    private void findProblems(ProblemMonitor monitor, ApplicationStatus application) {
        var input = new ProblemMonitor.State(
                members, List.of(application), List.of(), Map.of(), List.of(), overrides, Set.of(), Map.of());
        problems.clear();
        problems.addAll(monitor.judge(input, clock.instant()).problems());
    }

    private static MemberStatus backend(String handle) {
        return backend(handle, MemberStatus.Condition.CONFIRMED);
    }

    private static MemberStatus backend(String handle, MemberStatus.Condition condition) {
        return new MemberStatus(
                handle,
                handle,
                "web1",
                Role.BACKEND,
                AddressText.parse("10.0.0.7:9999"),
                condition,
                false,
                Claims.UNLIMITED);
    }

    @Test
    void aProblemOfAnApplicationIsSentByOneOfThreeLoadBalancers() {
        recover();
        problems.add(TestProblems.of(Subject.application("blog"), "is slow", Instant.EPOCH));
        start(3, webhook(Format.NTFY, null));
        assertThat(next().title()).isEqualTo("blog needs attention");
        advance(Duration.ofSeconds(5));
        assertThat(requests).isEmpty();
    }

    @Test
    void thereIsNoWorkerUntilAReloadAddsAWebhook() {
        start(1);
        assertThat(workers).isEmpty();
        config = new AlertConfig(Duration.ofSeconds(2), List.of(webhook(Format.NTFY, null)));
        balancers.get(0).reloaded();
        assertThat(next().title()).isEqualTo("blog is down");
    }

    @Test
    void oneOfThreeLoadBalancersTellsTheBeginAndTheEnd() throws Exception {
        start(3, webhook(Format.JSON, "secret"));
        Request first = next();
        assertThat(first.authorization()).isEqualTo("Bearer secret");
        JsonNode began = JSON.readTree(first.body());
        recover();
        JsonNode ended = JSON.readTree(next().body());

        assertThat(began.path("state").asText()).isEqualTo("began");
        assertThat(began.path("kind").asText()).isEqualTo("application-lost");
        assertThat(began.path("text").asText()).isEqualTo("blog is down: start it");
        assertThat(ended.path("state").asText()).isEqualTo("ended");
        assertThat(ended.path("id")).isEqualTo(began.path("id"));
        assertThat(ended.path("began")).isEqualTo(began.path("began"));
        assertThat(requests).isEmpty();
    }

    @Test
    void aMessageIsSentAgainUntilTheWebhookAcceptsIt() throws Exception {
        status = 503;
        start(1, webhook(Format.JSON, null));
        String refused = next().body();
        assertThat(next().body()).isEqualTo(refused);
        status = 200;
        recover();
        Request request = next();
        while (request.body().equals(refused)) {
            request = next();
        }
        assertThat(JSON.readTree(request.body()).path("state").asText()).isEqualTo("ended");
    }

    @Test
    void maintenanceEndsAnIncidentUntilItIsOver() throws Exception {
        start(2, webhook(Format.NTFY, null));
        assertThat(next().title()).isEqualTo("blog is down");
        overrides = SharedConfigReader.read(Map.of("applications", Map.of("blog", "{\"maintenance\": {}}")))
                .config();
        assertThat(next().title()).isEqualTo("application blog is in maintenance");
        overrides = SharedConfig.EMPTY;
        assertThat(next().body()).isEqualTo("blog is down: start it");
        recover();
        assertThat(next().title()).isEqualTo("Solved: blog is down");
    }

    @Test
    void aWebhookThatIsCorrectedHearsWhatIsStillWrongOnce() throws Exception {
        status = 401;
        start(2, webhook(Format.JSON, "wrong"));
        assertThat(next().authorization()).isEqualTo("Bearer wrong");
        advanceUntil(() ->
                balancers.stream().anyMatch(balancer -> !balancer.problems().isEmpty()));
        status = 200;
        config = new AlertConfig(Duration.ofSeconds(2), List.of(webhook(Format.JSON, "right")));
        Request request = next();
        assertThat(request.authorization()).isEqualTo("Bearer right");
        assertThat(JSON.readTree(request.body()).path("state").asText()).isEqualTo("began");
        recover();
        assertThat(JSON.readTree(next().body()).path("state").asText()).isEqualTo("ended");
        assertThat(requests).isEmpty();
    }

    @Test
    void aWebhookThatIsAwayDoesNotHoldUpAnother() throws Exception {
        Webhook away = new Webhook(URI.create("http://127.0.0.1:1/"), Format.JSON, Optional.empty());
        start(1, away, webhook(Format.NTFY, null));
        Request began = next();
        assertThat(began.title()).isEqualTo("blog is down");
        assertThat(began.body()).isEqualTo("blog is down: start it");
        recover();
        assertThat(next().title()).isEqualTo("Solved: blog is down");
    }
}
