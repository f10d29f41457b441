package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.InProcessBalancer;
import io.scrimplb.app.main.balancer.InProcessBalancer.Response;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.ApiToken;
import io.scrimplb.app.platform.admin.ApiTokenKey;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every change through the admin API leaves one event that names its author. */
@Tag(Part.SLOW)
final class ChangeEventsTest {
    private static final String API = "/api/v1/";

    /** Of the password "secret". */
    private static final String HASH = "'$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'";

    /** The operations that record no change, each with its reason. */
    private static final Map<String, String> WITHOUT_EVENT = Map.of(
            "POST password-hashes", "computes a hash and stores nothing",
            "POST test-alert", "sends a message and stores nothing",
            "POST tickets", "is a step of logging in",
            "POST session", "logs in",
            "DELETE session", "logs out",
            "POST deploys/{name}/renew", "is the heartbeat of a deploy, whose start has an event");

    /** The operations that need more than this test provides, each with the test that checks its event. */
    private static final Map<String, String> TESTED_ELSEWHERE = Map.of(
            "POST certificates/{name}/renew",
            "CertificateResourcesTest",
            "POST application-settings/{name}/share",
            "EditingTest",
            "DELETE load-balancers/{name}/settings",
            "SharedSettingsTest",
            "PUT log-level",
            "LogLevelTest",
            "DELETE log-level",
            "LogLevelTest",
            "POST unconfirmed-routes",
            "ContainersIT",
            "POST orchestrator/forget",
            "OrchestratorIT");

    @TempDir
    Path directory;

    private final Deque<AutoCloseable> running = new ArrayDeque<>();
    private final List<String> recordedRequests = new ArrayList<>();
    private InProcessBalancer lb;
    private int port;

    /** The name of this machine, and therefore of every member. */
    private String host;

    @BeforeEach
    void start() throws Exception {
        port = origin();
        Files.createDirectory(directory.resolve("apps.d"));
        lb = balancer("a")
                .with(
                        "backend-config: {application-config-dir: %s, applications: [{name: blog, domains: blog.test, port: %d}]}"
                                .formatted(directory.resolve("apps.d"), port))
                .start("");
        host = loadBalancers("present").path(0).asText();
    }

    @AfterEach
    void stop() throws Exception {
        while (!running.isEmpty()) {
            running.pop().close();
        }
    }

    private InProcessBalancer balancer(String name) throws IOException {
        var balancer = new InProcessBalancer(directory.resolve(name));
        running.push(balancer);
        return balancer;
    }

    private int origin() throws IOException {
        HttpServer origin = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        origin.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        origin.start();
        running.push(() -> origin.stop(0));
        return origin.getAddress().getPort();
    }

    @Test
    void everyOperationRecordsItsChangeOrHasAReasonNotTo() throws Exception {
        changeBans();
        applyAnExport();
        changeCertificates();
        changeDocuments();
        changeApplications();
        purgeTheCache();
        reload();
        changeDeployments();
        changeRollouts();
        reopen();
        removeAUser();
        forgetALoadBalancer();
        changeCredentials();

        assertThat(mutatingOperations())
                .containsAll(WITHOUT_EVENT.keySet())
                .containsAll(TESTED_ELSEWHERE.keySet())
                .filteredOn(operation -> !WITHOUT_EVENT.containsKey(operation)
                        && !TESTED_ELSEWHERE.containsKey(operation)
                        && !wasRecorded(operation))
                .as("operations without an event; see Reply.withChange")
                .isEmpty();
    }

    private void changeBans() throws IOException {
        String one = "{'addresses': ['203.0.113.7']}";
        assertNoEvent("POST unbans", one);
        assertEvent("POST bans", "{'addresses': ['203.0.113.7'], 'for': '1h'}", "203.0.113.7 banned by admin: for 1h");
        assertEvent("POST bans", one, "203.0.113.7 banned by admin");
        assertNoEvent("POST bans", one);
        assertNoEvent("POST bans", "{'addresses': ['nonsense']}");
        assertEvent("POST unbans", "{'addresses': ['203.0.113.6', '203.0.113.7']}", "203.0.113.7 unbanned by admin");
    }

    private void applyAnExport() throws IOException {
        String file = Json.text(Map.of("text", "{scrimp-export: 1, bans: [203.0.113.9], end: true}"));
        assertNoEvent("PUT config-export?dry-run=true", file);
        assertEvent("PUT config-export", file, "The bans changed by admin: 203.0.113.9");
        assertNoEvent("PUT config-export", file);
    }

    private void changeCertificates() throws IOException {
        var issued = TestCertificateAuthority.root("root").issue("a.test");
        String upload = Json.text(Map.of("certificate", issued.chainPem(), "key", issued.keyPem()));
        assertNoEvent("POST uploaded-certificates?dry-run=true", upload);
        assertEvent("POST uploaded-certificates", upload, "Certificate a.test uploaded by admin");
        assertNoEvent("POST uploaded-certificates", upload);
        assertEvent("DELETE uploaded-certificates/a.test", "", "Certificate a.test removed by admin");

        String account = "{'provider': 'hetzner', 'token': 'top-secret'}";
        assertNoEvent("PUT wildcards/*.example.com?dry-run=true", account);
        assertEvent("PUT wildcards/*.example.com", account, "Wildcard *.example.com set up by admin: with hetzner");
        assertNoEvent("PUT wildcards/*.example.com", account);
        assertEvent("DELETE wildcards/*.example.com", "", "Wildcard *.example.com removed by admin");

        assertEvent("POST local-ca", "", "Local root certificate exported by admin");
        assertNoEvent("POST local-ca", "");
        assertEvent("POST local-ca?replace=true", "", "Local root certificate replaced by admin");
    }

    private void changeDocuments() throws IOException {
        Pattern sentence = Pattern.compile("web \\w+ by admin.*");
        assertEvent("PUT config/members/web", "{'state': 'draining'}", sentence);
        assertEvent("PATCH config/members/web", "{'state': 'disabled'}", sentence);
        assertEvent("POST config/members/web/revert", "", sentence);
        assertEvent("DELETE config/members/web", "", sentence);
    }

    private void changeApplications() throws IOException {
        Pattern sentence = Pattern.compile("notes \\w+ by admin.*");
        String added = "{'application': 'notes=" + port + ",notes.test'}";
        assertNoEvent("POST local-applications?dry-run=true", added);
        assertEvent("POST local-applications", added, sentence);
        Response edited = assertEvent(
                "PUT local-applications/notes", "{'text': '{port: " + port + ", domains: memo.test}'}", sentence);
        String undo = edited.headers("Link").get(0).replaceAll("<" + API + "(.*)>.*", "$1");
        assertEvent("POST " + undo, "", sentence);
        assertEvent("DELETE local-applications/notes", "", sentence);
        assertEvent(
                "PATCH application-settings/notes",
                "{'target': '" + port + ",notes.test', 'settings': {'allow': '::1'}}",
                sentence);

        assertEvent("DELETE application-settings/notes", "", sentence);
    }

    private void purgeTheCache() throws IOException {
        assertThat(assertNoEvent("POST cache/unknown/purge", "").status()).isEqualTo(404);
        assertThat(assertNoEvent("POST cache/blog/purge", "").status()).isEqualTo(409);
        send(
                "PUT config/static-backends/news",
                "{'address': '127.0.0.1:" + port + "', 'domains': 'news.test', 'cache': true}");
        await().until(() -> lb.plain("news.test", "GET /").status() == 200);
        assertThat(assertNoEvent("POST cache/news/purge?dry-run=true", "").status())
                .isEqualTo(400);
        String viewer = send("POST api-tokens", "{'name': 'reader', 'role': 'viewer'}")
                .json()
                .path("token")
                .asText();
        assertThat(lb.admin("POST " + API + "cache/news/purge", "", viewer).status())
                .isEqualTo(403);
        assertEvent("POST cache/news/purge", "", "news cache purged by admin: 0 objects (0 B) on 1 load balancer");
        send("DELETE config/static-backends/news", "");
    }

    private void reload() throws IOException {
        assertNoEvent("POST reload", "");
        lb.write("trusted-proxies: nonsense");
        assertNoEvent("POST reload", "");
        lb.write("trusted-proxies: [192.0.2.1]");
        assertEvent("POST reload", "", host + " reloaded by admin: changed trusted-proxies");
        assertNoEvent("POST reload", "");
    }

    private void changeDeployments() throws IOException {
        assertEvent("POST drain?app=blog", "", "blog drained by admin");
        assertNoEvent("POST drain?app=blog", "");
        assertEvent("POST undrain", "", host + " put back by admin");
        assertNoEvent("POST undrain", "");

        int next = origin();
        assertNoEvent("POST deploys/unknown", "{'to': '" + next + "'}");
        String id = assertEvent(
                        "POST deploys/blog",
                        "{'to': '" + next + "', 'version': '2', 'canary': '10%'}",
                        "blog deploy started by admin: to " + next + ", version 2, canary 10%")
                .json()
                .path("id")
                .asText();
        await().until(() -> assertNoEvent("POST deploys/blog/renew?id=" + id, "")
                .json()
                .path("state")
                .asText()
                .equals("done"));
        assertNoEvent("POST deploys/blog/promote?dry-run=true", "");
        assertEvent("POST deploys/blog/promote", "", "blog promoted by admin");
        assertEvent("POST deploys/blog/roll-back", "", "blog rolled back by admin");
    }

    private void changeRollouts() throws IOException {
        int next = origin();
        String first = "{'port': " + port + ", 'domains': ['shop.test'], 'version': '1'}";
        String second =
                "{'port': " + next + ", 'domains': ['shop.test'], 'version': '2', 'rollout': {'canary': '10%'}}";
        assertEvent("PUT announcements/shop", first, "shop announced by admin: at 127.0.0.1:" + port);
        assertNoEvent("PUT announcements/shop", first);
        assertEvent("PUT announcements/shop", second, "shop announced by admin: at 127.0.0.1:" + next);

        assertNoEvent("POST applications/shop/hold?version=2&dry-run=true", "");
        assertEvent("POST applications/shop/hold?version=2", "", "shop held by admin: version 2");
        assertEvent("POST applications/shop/resume?version=2", "", "shop resumed by admin: version 2");
        assertEvent("POST applications/shop/promote?version=2", "", "shop promoted by admin: version 2");
        assertNoEvent("POST applications/shop/promote?version=2", "");
        assertEvent("POST applications/shop/roll-back?version=2", "", "shop rolled back by admin: version 2");

        assertEvent("DELETE announcements/shop", "", "shop withdrawn by admin: at 127.0.0.1");
        assertNoEvent("DELETE announcements/shop", "");
    }

    private void reopen() throws IOException {
        Path file = Files.writeString(
                directory.resolve("apps.d/wiki.yaml"),
                "{name: wiki, domains: wiki.test, port: " + port + ", filters: [{allow: 192.0.2.0/24}]}");
        await().until(() -> lb.plain("wiki.test", "GET /").status() == 403);
        Files.delete(file);
        String route = "{'route': 'wiki.test'}";
        await().until(() -> assertNoEvent("POST reopenings?dry-run=true", route).status() == 200);

        assertEvent("POST reopenings", route, "wiki.test reopened by admin");
    }

    private void removeAUser() throws IOException {
        Files.writeString(
                directory.resolve("apps.d/team.yaml"),
                "{domains: team.test, port: " + port + ", login: {name: sso, emails: bob@a.test}}");
        await().until(() -> lb.plain("team.test", "GET /").status() != 404);

        assertEvent("DELETE users/bob@a.test", "", "bob@a.test removed from the applications by admin");
        assertNoEvent("DELETE users/bob@a.test", "");
        assertEvent("DELETE users/bob@a.test/sessions", "", "bob@a.test logged out everywhere by admin");
    }

    private void forgetALoadBalancer() throws Exception {
        InProcessBalancer other = balancer("b").joining(lb).start("");
        await().until(() -> loadBalancers("present").size() == 2);
        assertNoEvent("DELETE load-balancers/" + host, "");
        other.close();
        await().until(() -> loadBalancers("away").size() == 1);

        String name = loadBalancers("away").path(0).asText();
        assertEvent("DELETE load-balancers/" + name.replace(" ", "%20"), "", name + " forgotten by admin");
    }

    private JsonNode loadBalancers(String state) throws IOException {
        return send("GET config", "").json().at("/load-balancers/" + state);
    }

    private void changeCredentials() throws Exception {
        String registration = "{'token': '" + operatorToken("ci") + "'}";
        assertEvent("POST tokens", registration, "Token ci created by admin: role operator");
        assertNoEvent("POST tokens", registration);
        assertEvent(
                "POST api-tokens",
                "{'name': 'grafana', 'role': 'viewer'}",
                "Token grafana created by admin: role viewer");
        assertEvent("POST invitations", "{'name': 'web'}", "Invitation web created by admin: role backend");
        assertEvent("POST revocations", "{'name': 'ci'}", "ci revoked by admin");
        assertNoEvent("POST revocations", "{'name': 'unknown'}");
        assertEvent("POST secret/rotate", "", "Cluster secret rotated by admin");
    }

    private static String operatorToken(String name) throws Exception {
        var token = new ApiToken(name, Access.OPERATE, Claims.UNLIMITED, Instant.parse("2099-01-01T00:00:00Z"));
        return ApiTokenKey.of(ClusterSecret.parse(InProcessBalancer.SECRET, false))
                .sign(token);
    }

    @Test
    void theAuthorTellsTheConsoleFromACommandAndAToken() throws Exception {
        lb.reload("console: {operators: {users: {anna: " + HASH + "}}}");
        String ticket = send("POST tickets", "").json().path("ticket").asText();

        ban("203.0.113.1", session("{'ticket': '" + ticket + "'}"));
        ban("203.0.113.2", session("{'user': 'anna', 'password': 'secret'}"));
        ban("203.0.113.3", operatorToken("anna"));
        command("ban", "203.0.113.4", "-c", directory.resolve("a/lb.yaml").toString());

        assertThat(sentences(lb))
                .endsWith(
                        "203.0.113.1 banned in the console",
                        "203.0.113.2 banned by anna in the console",
                        "203.0.113.3 banned by anna",
                        "203.0.113.4 banned by a command on the load balancer");
    }

    private String session(String login) throws IOException {
        return send("POST session", login).json().path("token").asText();
    }

    private void ban(String address, String token) throws IOException {
        lb.admin("POST " + API + "bans", "{'addresses': ['" + address + "']}", token)
                .json();
    }

    @Test
    void eachOfTwoLoadBalancersShowsEveryChangeOnceAlsoThatOfABackend() throws Exception {
        InProcessBalancer other = balancer("b").joining(lb).start("");
        Path file = Files.writeString(
                directory.resolve("web.yaml"),
                lb.seedKeys()
                        + """
                bind-address: 127.0.0.1
                port: 0
                cluster-secret: %s
                admin-address: 127.0.0.1:0
                backend-config: {application-config-dir: %s, applications: [{name: shop, domains: shop.test, port: %d}]}
                """.formatted(
                                InProcessBalancer.SECRET, Files.createDirectory(directory.resolve("web.d")), port));
        var request = new LoadRequest(Optional.of(file), Optional.of(Role.BACKEND), Overrides.NONE);
        Backend backend = Backend.start(
                new ConfigLoader(ScrimpModules.schema(), Map.of(), List.of()).load(request),
                Optional.of(directory.resolve("web")));
        running.push(backend);
        for (InProcessBalancer balancer : List.of(lb, other)) {
            await().until(() -> balancer.plain("shop.test", "GET /").status() == 200);
        }

        ban("203.0.113.1", InProcessBalancer.ADMIN_TOKEN);
        String admin = "127.0.0.1:" + backend.adminAddress().orElseThrow().getPort();
        command("drain", "shop", "-c", file.toString(), "--admin-address", admin);
        command("add", "notes=" + port + ",notes.test", "-c", file.toString(), "--admin-address", admin);
        command("remove", "notes", "-c", file.toString(), "--admin-address", admin);

        for (InProcessBalancer balancer : List.of(lb, other)) {
            await().untilAsserted(() -> assertThat(sentences(balancer))
                    .map(sentence -> sentence.replaceAll(": .*", ""))
                    .containsExactly(
                            "203.0.113.1 banned by admin",
                            "shop drained by a command on " + host,
                            "notes added by a command on " + host,
                            "notes removed by a command on " + host));
            await().until(() -> changes(balancer).get(3).path("load-balancers").size() == 2);
            assertThat(changes(balancer)).noneMatch(event -> event.has("undo"));
        }
    }

    private static void command(String... line) {
        var text = new StringWriter();
        var out = new PrintWriter(text, true);
        int code = new ScrimpProgram(new DefaultRoleRunner(out), Map.of(), List.of(), out, out, () -> false).run(line);
        assertThat(code).as("%s", text).isZero();
    }

    private Response assertEvent(String request, String body, String sentence) throws IOException {
        return assertEvent(request, body, Pattern.compile(sentence, Pattern.LITERAL));
    }

    private Response assertEvent(String request, String body, Pattern sentence) throws IOException {
        int before = sentences(lb).size();
        Response response = send(request, body);
        assertThat(response.status()).as("%s: %s", request, response.body()).isBetween(200, 202);
        assertThat(sentences(lb).stream().skip(before))
                .as(request)
                .singleElement()
                .asString()
                .matches(sentence);
        recordedRequests.add(request.replaceAll("\\?.*", ""));
        return response;
    }

    private Response assertNoEvent(String request, String body) throws IOException {
        List<String> before = sentences(lb);
        Response response = send(request, body);
        assertThat(sentences(lb)).as(request).isEqualTo(before);
        return response;
    }

    private Response send(String request, String body) throws IOException {
        return lb.admin(request.replace(" ", " " + API), body);
    }

    private static List<JsonNode> changes(InProcessBalancer balancer) throws IOException {
        return balancer.admin("GET " + API + "events", "")
                .json()
                .path("events")
                .valueStream()
                .filter(event -> event.path("kind").asText().endsWith("-changed"))
                .toList();
    }

    private static List<String> sentences(InProcessBalancer balancer) throws IOException {
        return changes(balancer).stream()
                .map(event -> subjectOf(event) + " " + event.path("message").asText())
                .toList();
    }

    private List<String> mutatingOperations() throws IOException {
        List<String> operations = new ArrayList<>();
        for (var path : send("GET openapi.json", "").json().path("paths").properties()) {
            for (String method : List.of("POST", "PUT", "PATCH", "DELETE")) {
                if (path.getValue().has(method.toLowerCase(Locale.ROOT))) {
                    operations.add(method + " " + path.getKey().replace(API, ""));
                }
            }
        }
        return operations;
    }

    private boolean wasRecorded(String operation) {
        String pattern = operation.replaceAll("\\{\\w+}", "[^/]+");
        return recordedRequests.stream().anyMatch(request -> request.matches(pattern));
    }

    /** The label of an application becomes its domain a moment after the event, so these tests use its name. */
    private static String subjectOf(JsonNode event) {
        return event.path(event.has("application") ? "application" : "label").asText();
    }
}
