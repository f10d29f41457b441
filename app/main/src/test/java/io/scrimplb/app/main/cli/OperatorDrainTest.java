package io.scrimplb.app.main.cli;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.AdminServer;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.admin.TestAdminServer;
import io.scrimplb.app.routing.api.StatusJson;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code scrimp drain --backend} with the admin address of a load balancer that repeats recorded answers. */
class OperatorDrainTest {
    private static final String TOKEN = "a-token-that-nobody-guesses";

    private static final String ENDPOINTS = "{\"unanswered\":[%s],\"applications\":[{\"name\":\"blog\",\"endpoints\":["
            + "{\"member\":\"web-1-a1\",\"address\":\"10.0.0.7:8081\",%s},"
            + "{\"member\":\"web-2-b2\",\"address\":\"10.0.0.8:8081\",\"state\":\"fit\",\"in-flight\":9}]}]}";

    private final List<String> changes = new ArrayList<>();
    /** Answers about the endpoint of web-1; the last one is repeated. */
    private final Deque<String> answers = new ArrayDeque<>();

    /** By kind, or by kind and name. */
    private final Map<String, String> documents = new HashMap<>();

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private AdminServer server;

    /** Questions for which a load balancer is unreachable. */
    private int cutOffFor;

    @BeforeEach
    void start() throws Exception {
        server = TestAdminServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TOKEN,
                List::of,
                new AdminSources(
                        List::of,
                        page -> {},
                        StatusJson.of(OperatorDrainTest::status),
                        List.of(
                                new Resource("GET", "/api/v1/applications", Access.READ, request -> applications()),
                                new Resource("GET", "/api/v1/config", Access.READ, request -> loadBalancers()),
                                new Resource("GET", "/api/v1/config/{kind}/{name}", Access.READ, this::document),
                                new Resource("PATCH", "/api/v1/config/{kind}/{name}", Access.OPERATE, this::changed)),
                        (change, author) -> {}));
        answers.add(endpoint("fit", 2, ""));
    }

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void anAbsentEarlierProcessDoesNotMakeTheDrainTemporary() {
        assertThat(run("--backend", "web-2-b2")).isZero();

        assertThat(changes).containsExactly("members/web-2 {\"state\":\"draining\"}");
    }

    @Test
    void drainsAllOfABackend() {
        assertThat(run("--backend", "web-1")).isZero();

        assertThat(changes).containsExactly("members/web-1 {\"state\":\"draining\"}");
        assertThat(out.toString().lines()).containsExactly("draining: web-1 (saved on 2 of 2)");
    }

    @Test
    void namesTheApplicationsThatHaveNoOtherInstanceInService() {
        answers.clear();
        answers.add(endpoint("draining", 0, ""));

        assertThat(run("--backend", "web-2")).isZero();

        assertThat(out.toString()).contains("no other instance is in service: blog");
    }

    /** Such as the old and the new version of an application. */
    @Test
    void drainsOnlyTheOneThatWasNamedOfSeveralBackendsOnAMachine() {
        assertThat(run("--backend", "web-3-c3")).isZero();
        assertThat(run("--backend", "web-3-c3", "--undo")).isZero();
        assertThat(changes)
                .containsExactly("members/web-3-c3 {\"state\":\"draining\"}", "members/web-3-c3 {\"state\":null}");
    }

    @Test
    void undoForAMachineIncludesItsBackendsThatWereDrainedOneByOne() {
        documents.put("members/web-3-d4", "{\"state\":\"draining\"}");
        assertThat(run("--backend", "web-3", "--undo")).isZero();
        assertThat(changes).containsExactly("members/web-3-d4 {\"state\":null}", "members/web-3 {\"state\":null}");
    }

    @Test
    void doesNotClaimToUndoForOneBackendWhatAppliesToItsMachine() {
        documents.put("members/web-3", "{\"state\":\"draining\"}");
        assertThat(run("--backend", "web-3-c3", "--undo")).isEqualTo(1);
        assertThat(err.toString())
                .contains("all backends of web-3 are drained together, so one cannot be put back into service"
                        + " alone; use --undo with --backend web-3");
        assertThat(changes).isEmpty();
    }

    @Test
    void drainsOneApplicationAndUndoesIt() {
        assertThat(run("--backend", "web-1-a1", "blog")).isZero();
        assertThat(run("--backend", "web-1", "blog", "--undo")).isZero();

        assertThat(changes)
                .containsExactly(
                        "applications/blog {\"endpoints\":{\"10.0.0.7:8081\":{\"state\":\"draining\"}}}",
                        "applications/blog {\"endpoints\":{\"10.0.0.7:8081\":{\"state\":null}}}");
    }

    @Test
    void undoMeansTheWholeBackendAlsoIfItsApplicationsWereDrainedOneByOne() {
        documents.put("applications", "{\"endpoints\":{\"10.0.0.7:8081\":{\"state\":\"draining\"}}}");
        assertThat(run("--backend", "web-1", "--undo")).isZero();

        assertThat(changes)
                .containsExactly(
                        "applications/blog {\"endpoints\":{\"10.0.0.7:8081\":{\"state\":null}}}",
                        "members/web-1 {\"state\":null}");
    }

    @Test
    void doesNotClaimToUndoWhatAppliesToTheWholeBackend() {
        documents.put("members", "{\"state\":\"draining\"}");

        assertThat(run("--backend", "web-1", "blog", "--undo")).isEqualTo(1);
        assertThat(err.toString())
                .contains("all applications of web-1 are drained together, so one cannot be put back into service"
                        + " alone; use --undo without an application name");
    }

    @Test
    void waitsUntilEveryLoadBalancerHasItAndNothingIsInFlight() {
        answers.add(endpoint("fit", 2, ""));
        answers.add(endpoint("draining", 0, ",\"load-balancers\":[\"lb-a\"]"));
        answers.add(endpoint("draining", 1, ""));
        answers.add(endpoint("draining", 0, ""));

        assertThat(run("--backend", "web-1", "--wait")).isZero();

        assertThat(out.toString()).endsWith("drained: web-1" + System.lineSeparator());
        assertThat(answers).as("answers that were not awaited").hasSize(1);
    }

    @Test
    void waitsForALoadBalancerThatIsCutOff() {
        answers.add(endpoint("draining", 0, ""));
        cutOffFor = 5;

        assertThat(run("--backend", "web-1", "--wait")).isZero();

        assertThat(cutOffFor).isNegative();
    }

    @Test
    void aBackendThatNobodyKnowsIsAnErrorThatNamesTheOthers() {
        assertThat(run("--backend", "web-9")).isEqualTo(1);

        assertThat(err.toString().strip())
                .isEqualTo("scrimp: there is no backend named web-9; known backends: web-1, web-2, web-3");
        assertThat(changes).isEmpty();
    }

    private static String endpoint(String state, int inFlight, String more) {
        return "\"state\":\"" + state + "\",\"in-flight\":" + inFlight + more;
    }

    private synchronized Reply loadBalancers() {
        return json("{\"load-balancers\":{\"unreachable\":[" + (cutOffFor-- > 0 ? "\"lb-b\"" : "") + "]}}");
    }

    private synchronized Reply applications() {
        String answer = answers.size() > 1 ? answers.remove() : answers.element();
        return json(ENDPOINTS.formatted("", answer));
    }

    private Reply document(AdminRequest request) {
        String kind = request.variable("kind");
        String content = documents.getOrDefault(kind + "/" + request.variable("name"), documents.get(kind));
        return content == null ? Reply.text(404, "none") : json(content);
    }

    private Reply changed(AdminRequest request) throws IOException {
        changes.add(request.variable("kind") + "/" + request.variable("name") + " " + request.text());
        return json("{\"message\":\"saved on 2 of 2\"}");
    }

    private static Reply json(String text) {
        return Reply.json(200, text.getBytes(StandardCharsets.UTF_8));
    }

    private static Status status() {
        List<MemberStatus> members = Stream.of("web-1 a1", "web-2 b2", "web-2 old", "web-3 c3", "web-3 d4")
                .map(name -> new MemberStatus(
                        name,
                        name.replace(' ', '-'),
                        name.split(" ")[0],
                        Role.BACKEND,
                        AddressText.parse("10.0.0.7:10000"),
                        name.endsWith("old") ? MemberStatus.Condition.AWAY : MemberStatus.Condition.CONFIRMED,
                        false,
                        null))
                .toList();
        return new Status(
                "1.0", "lb", Duration.ZERO, false, 1, members, List.of(), List.of(), List.of(), List.of(), List.of());
    }

    private int run(String... flags) {
        List<String> line = new ArrayList<>(List.of(
                "drain", "--admin-address", "127.0.0.1:" + server.address().getPort()));
        line.addAll(Arrays.asList(flags));
        return new ScrimpProgram(
                        new DefaultRoleRunner(new PrintWriter(out)),
                        Map.of("SCRIMP_ADMIN_TOKEN", TOKEN, "SCRIMP_TIMEOUTS_DRAIN", NEVER.toHours() + "h"),
                        List.of(),
                        new PrintWriter(out, true),
                        new PrintWriter(err, true),
                        () -> false)
                .run(line.toArray(String[]::new));
    }
}
