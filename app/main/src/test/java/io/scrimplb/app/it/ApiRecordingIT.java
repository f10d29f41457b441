package io.scrimplb.app.it;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.process.Recording;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Holds the answers of the API and the output of commands to their recording. It uses only the jar. In the scripts and
 * in the recording, a word such as {@code <web>} stands for a value that differs from run to run, and in the scripts
 * single quotes stand for double ones. The domains end in {@code .localhost}, so that {@code explain} asks no name server.
 */
class ApiRecordingIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String TOKEN = "recording-0123456789abcdefghijklmnopqrstuv";
    private static final String COMMON = "'bind-address': '127.0.0.1', 'admin-token': '" + TOKEN
            + "', 'cluster-secret': 'k7Qm2xVb9Lr4Tn8Wc3Yh6Zd1Fs5Gj0PaEuNiOoXe'";

    private static final String BALANCER = """
            {%s, 'port': <cluster>, 'admin-address': '127.0.0.1:<admin>',
             'load-balancer-config': {'allowed-listen-ports': [<web>, <tcp>], 'static-backends': [
              {'name': 'moved', 'listen-port': <web>, 'domain': 'moved.localhost',
               'filters': [{'respond': {'status': 301, 'location': 'https://blog.localhost/'}}]},
              {'name': 'legacy', 'listen-port': <web>, 'domain': 'legacy.localhost', 'addresses': ['127.0.0.1:<one>'], 'balance': 'sticky'}]}}
            """.formatted(COMMON);

    private static final String BACKEND = """
            {%s, 'port': <member>, 'admin-address': '127.0.0.1:<backend-admin>', 'backend-config': {'applications': [
              {'name': 'blog', 'port': <one>, 'listen-port': <web>, 'domain': 'blog.localhost', 'body-bytes': '1m'},
              {'name': 'staff', 'port': <one>, 'listen-port': <web>, 'domain': 'blog.localhost', 'paths': '/staff',
               'filters': [{'allow': ['192.0.2.0/24']}]},
              {'name': 'shop', 'port': <one>, 'listen-port': <web>, 'domain': 'shop.localhost', 'version': '1.0.0', 'rollout': {'canary': 10}},
              {'name': 'shop', 'port': <two>, 'listen-port': <web>, 'domain': 'shop.localhost', 'version': '2.0.0', 'rollout': {'canary': 10}},
              {'name': 'database', 'port': <two>, 'listen-port': <tcp>, 'protocol': 'tcp'},
              {'name': 'refused', 'port': <two>, 'listen-port': 22, 'domain': 'refused.localhost'}]}}
            """.formatted(COMMON);

    private static final String SCRIPT = """
            GET /healthz
            GET /readyz
            GET status
            GET applications
            GET applications/shop
            GET applications/staff
            GET applications/none
            GET routes
            GET members
            GET load-balancers
            GET listeners
            GET certificates
            GET problems
            GET machines
            GET tokens
            GET deploys
            GET orchestrator
            GET session
            GET log-level
            GET effective-config/blog
            GET effective-config/staff
            GET explain?url=http://blog.localhost:<web>/staff/a
            GET explain
            GET nothing
            DELETE status
            scrimp status
            scrimp members
            scrimp explain http://blog.localhost:<web>/staff
            scrimp explain http://shop.localhost:<web>/
            GET explain?url=http://unknown.localhost:<web>/
            PUT config/applications/blog?dry-run=true {'max-in-flight': 5}
            PUT config/applications/blog {'max-in-flight': 5}
            PATCH config/applications/blog {'compress': true}
            GET config/applications/blog
            GET config/applications/blog/revisions
            PUT config/applications/blog {'max-in-flite': 5, 'compress': []}
            PUT config/applications/blog {'max-in-flight':
            PUT config/aplications/blog {}
            PUT config/static-backends/thief {'addresses': ['127.0.0.1:<two>'], 'listen-port': <web>, 'domain': 'blog.localhost'}
            PUT config/static-backends/extra {'addresses': ['127.0.0.1:<two>'], 'listen-port': <web>, 'domain': 'extra.localhost'}
            GET config
            DELETE config/static-backends/extra
            DELETE config/static-backends/none
            PUT announcements/leased?lease=1h {'application-port': <two>, 'listen-port': <web>, 'domains': ['leased.localhost']}
            PUT announcements/leased?lease=1s {'application-port': <two>}
            PUT announcements/wrong {'application-port': 70000, 'domians': ['a.localhost']}
            GET announcements
            DELETE announcements/leased
            POST bans {'addresses': ['203.0.113.7', '198.51.100.0/24']}
            POST bans {'addresses': ['nobody']}
            GET bans
            scrimp bans
            scrimp unban 203.0.113.7
            POST applications/blog/promote?version=1.0.0
            POST applications/shop/hold
            scrimp rollback shop 2.0.0
            POST applications/shop/resume?version=2.0.0&dry-run=true
            PUT log-level {'level': 'loud'}
            POST tokens {'token': 'forged'}
            POST revocations {}
            scrimp token list
            POST revocations {'name': 'nobody'}
            scrimp add wiki=<two>,wiki.localhost@<web>
            GET local-applications
            scrimp add thief=<two>,blog.localhost@<web>
            scrimp remove wiki
            DELETE local-applications/none
            """;

    /** Fields whose values depend on timing or on the load of the machine. They are left out. */
    private static final Set<String> VARYING_FIELDS = Set.of(
            "uptime-seconds",
            "availability",
            "cpu",
            "memory",
            "memory-bytes",
            "trend",
            "left-seconds",
            "answered-seconds-ago");

    /** Regular expressions for what varies within a text, each followed by its replacement. */
    private static final List<List<String>> VARYING_TEXT = List.of(
            List.of("\\d{4}-\\d\\d-\\d\\d[T ]\\d\\d:\\d\\d[\\d:.]*Z?", "<time>"),
            List.of("\\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\\b", "<id>"),
            List.of("\\b[0-9a-f]{8,}\\b", "<id>"),
            // The default listener has port 80 or 8080, depending on the user and on what else runs here.
            List.of("(?m)^listeners\\[]: \\{\"name\":\"(80|8080)\".*\n", ""),
            List.of("(?m)^revision: \\d+$", "revision: <number>"),
            List.of("\"revision\":\\d+,", "\"revision\":<number>,"),
            // Listeners use IPv6 if the machine has it.
            List.of("\\[?0(:0){7}]?|\\b0\\.0\\.0\\.0", "<any>"),
            List.of(" {3,}", "  "));

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Map<String, String> placeholders = new LinkedHashMap<>();

    @Test
    void answersAndOutputAreAsRecorded() throws Exception {
        assumeModules(FLEET);
        startCluster();
        StringBuilder text = new StringBuilder();
        for (String step : SCRIPT.lines().toList()) {
            String line = filledIn(step);
            String outcome = line.startsWith("scrimp ") ? command(line) : describe(request(line, TOKEN));
            text.append(Recording.HEADING + step + "\n" + normalized(outcome) + "\n");
        }
        text.append(Recording.HEADING + "GET status with a wrong token\n"
                + normalized(describe(request("GET status", "wrong"))));
        Recording.assertUnchanged("api-and-commands.txt", text.toString());
    }

    private void startCluster() throws Exception {
        placeholders.put("<directory>", directory.toString());
        // Some lists are sorted by port, so the ports must have the same order in each run.
        List<String> names =
                List.of("<web>", "<tcp>", "<cluster>", "<member>", "<admin>", "<backend-admin>", "<one>", "<two>");
        List<Integer> ports =
                names.stream().map(name -> Ports.listen()).sorted().toList();
        for (int i = 0; i < names.size(); i++) {
            placeholders.put(names.get(i), ports.get(i).toString());
        }
        for (String name : List.of("<one>", "<two>")) {
            var address = new InetSocketAddress("127.0.0.1", ports.get(names.indexOf(name)));
            rig.closing(TestEndpoint.at(address, (request, in, out) -> TestEndpoint.reply(out, name)));
        }
        Files.writeString(directory.resolve("lb.json"), filledIn(BALANCER));
        Files.writeString(directory.resolve("backend.json"), filledIn(BACKEND));
        launch("lb", "lb").start().awaitLog("load balancer ready");
        // The load balancer of another test may have the default port for a while.
        Waiting.until(
                "the default port is open",
                () -> !request("GET problems", TOKEN).body().contains("taken by another program")
                        && !request("GET listeners", TOKEN).body().contains("\"bound\":false"));
        launch("backend", "backend", "--join", filledIn("127.0.0.1:<cluster>")).start();
        Waiting.until(
                "the applications are routed",
                () -> request("GET routes", TOKEN).body().contains("shop.localhost"));
        Waiting.until(
                "the refusal is reported",
                () -> request("GET problems", TOKEN).body().contains("refused"));
        Waiting.until(
                "the backend is confirmed",
                () -> request("GET status", TOKEN).body().contains("\"confirmed\""));
    }

    private Rig.Launch launch(String role, String... words) {
        List<String> arguments = new ArrayList<>(List.of(words));
        arguments.addAll(List.of("-c", role + ".json"));
        return rig.scrimp(arguments.toArray(String[]::new))
                .in(directory)
                .environment("HOSTNAME", role + "1")
                .environment("STATE_DIRECTORY", directory.resolve(role).toString());
    }

    private String command(String line) throws Exception {
        Scrimp process =
                launch("lb", line.substring("scrimp ".length()).split(" ")).run();
        StringBuilder text = new StringBuilder("exit " + process.awaitExit() + "\n");
        process.stdout().forEach(output -> text.append(("> " + output).strip()).append('\n'));
        process.stderr().forEach(output -> text.append(("! " + output).strip()).append('\n'));
        return text.toString();
    }

    /** Sends a line of the script: a method, a path, and perhaps a body. */
    private HttpResponse<String> request(String line, String token) throws IOException, InterruptedException {
        String[] words = line.split(" ", 3);
        String path = words[1].startsWith("/") ? words[1] : "/api/v1/" + words[1];
        HttpRequest request = HttpRequest.newBuilder(URI.create(filledIn("http://127.0.0.1:<admin>") + path))
                .timeout(Duration.ofMillis(HttpClientConnection.TIMEOUT_MILLIS))
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", "application/json")
                .method(words[0], HttpRequest.BodyPublishers.ofString(words.length > 2 ? words[2] : ""))
                .build();
        return client.send(request, HttpResponse.BodyHandlers.ofString());
    }

    private static String describe(HttpResponse<String> response) throws IOException {
        String type = response.headers().firstValue("Content-Type").orElse("without a body");
        StringBuilder text = new StringBuilder(response.statusCode() + " " + type + "\n");
        if (!type.contains("json")) {
            return text + response.body().strip() + "\n";
        }
        JsonNode body = JSON.readTree(response.body());
        for (String field : VARYING_FIELDS) {
            body.findParents(field).forEach(parent -> ((ObjectNode) parent).remove(field));
        }
        // One line for each field, or for each element if the field is a list.
        for (Map.Entry<String, JsonNode> field : body.properties()) {
            if (field.getValue().isArray() && !field.getValue().isEmpty()) {
                field.getValue().forEach(element -> text.append(field.getKey() + "[]: " + element + "\n"));
            } else {
                text.append(field.getKey() + ": " + field.getValue() + "\n");
            }
        }
        return text.toString();
    }

    private String filledIn(String template) {
        String text = template.replace('\'', '"');
        for (Map.Entry<String, String> placeholder : placeholders.entrySet()) {
            text = text.replace(placeholder.getKey(), placeholder.getValue());
        }
        return text;
    }

    private String normalized(String output) {
        String text = output;
        for (List<String> rule : VARYING_TEXT) {
            text = text.replaceAll(rule.get(0), rule.get(1));
        }
        for (Map.Entry<String, String> placeholder : placeholders.entrySet()) {
            text = text.replaceAll(
                    "(?<!\\w)" + Pattern.quote(placeholder.getValue()) + "(?!\\w)", placeholder.getKey());
        }
        return text;
    }
}
