package io.scrimplb.app.it.operations;

import static io.scrimplb.app.main.BuiltModules.FILES;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Breaks many things at once in one cluster. Status, doctor, the API of two load balancers and a webhook have to name each in the same words.
 * Then it does what each text says, and the problem has to go. Only {@code flaky} gets visitors.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag(Part.SCENARIOS)
class ProblemsIT {
    private static final ObjectMapper JSON = new ObjectMapper();

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final ClusterSecret secret = ClusterSecret.generate();
    private final TestCertificateAuthority authority = TestCertificateAuthority.root("test");
    private final Queue<JsonNode> alerts = new ConcurrentLinkedQueue<>();
    private final List<Fault> faults = new ArrayList<>();
    private final int port = Ports.listen();
    private final Map<String, Admin> admins = new HashMap<>();
    private volatile boolean sick;
    private Site site;
    private String webhook;
    private int alive;
    private Path apps;
    private ScriptedEngine engine;

    private interface Step {
        void run() throws Exception;
    }

    /**
     * @param summary how its summary ends
     * @param words of the cause or the cure, which no other problem with that summary has
     */
    private record Fault(String name, String summary, String words, Step breaking, Step cure) {
        boolean isIn(JsonNode problem) {
            return problem.path("summary").asText().endsWith(summary)
                    && sentence(problem).contains(words);
        }
    }

    private void fault(String name, String summary, String words, Step breaking, Step cure) {
        faults.add(new Fault(name, summary, words, breaking, cure));
    }

    @Test
    void eachFaultIsNamedEverywhereAndGoesWithItsCure() throws Exception {
        assumeModules(FILES);
        site = new Site(rig, directory);
        webhook = startWebhook();
        alive = rig.closing(TestEndpoint.named("ok")).port();
        apps = Files.createDirectory(directory.resolve("apps.d"));
        engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        faultsOfLoadBalancers();
        faultsOfFiles();
        faultsOfApplications();
        faultsOfContainers();
        faultsOfMachines();
        for (String name : List.of("one", "two")) {
            Waiting.until("all is served at " + name, () -> {
                JsonNode status = admins.get(name).status();
                return Stream.of("intranet", "dead", "site", "checked", "flaky", "drained", "stopping", "far")
                                .allMatch(application -> !Admin.endpoints(status, application, true)
                                        .isEmpty())
                        && status.path("members").size() == 6;
            });
        }
        Waiting.until("none is named yet", () -> named(problems("one")).isEmpty());

        Map<Fault, Long> broken = new HashMap<>();
        for (Fault fault : faults) {
            broken.put(fault, System.nanoTime());
            fault.breaking().run();
        }
        Map<Fault, Duration> listed = new HashMap<>();
        Map<Fault, Duration> told = new HashMap<>();
        awaitAll("is listed and told", fault -> listed.containsKey(fault) && told.containsKey(fault), () -> {
            visit();
            named(problems("one"))
                    .keySet()
                    .forEach(fault -> listed.computeIfAbsent(fault, first -> Figures.since(broken.get(fault))));
            faults.stream()
                    .filter(fault -> !alerts(fault, "began").isEmpty())
                    .forEach(fault -> told.computeIfAbsent(fault, first -> Figures.since(broken.get(fault))));
        });
        faults.forEach(fault -> Figures.tell(
                fault.name(),
                "listed after " + listed.get(fault).toMillis() + " ms, alert after "
                        + told.get(fault).toMillis() + " ms"));

        Set<Fault> everywhere = new HashSet<>();
        awaitAll("has the same words everywhere", everywhere::contains, () -> {
            visit();
            Scrimp status = command("status", "one");
            Scrimp doctor = command("doctor", "two");
            visit();
            Map<Fault, String> ofOther = named(problems("two"));
            String statusText = output(status);
            String doctorText = output(doctor);
            named(problems("one")).forEach((fault, sentence) -> {
                if (sentence.equals(ofOther.get(fault))
                        && statusText.contains(sentence)
                        && doctorText.contains(sentence)) {
                    everywhere.add(fault);
                }
            });
            assertThat(statusText + doctorText).doesNotContain("[100:");
        });
        assertNoInternalAddress();

        long cured = System.nanoTime();
        for (Fault fault : faults) {
            fault.cure().run();
        }
        Set<Fault> left = new HashSet<>(faults);
        awaitAll(
                "is gone",
                fault -> !left.contains(fault) && alerts(fault, "ended").containsAll(alerts(fault, "began")),
                () -> {
                    visit();
                    Set<Fault> now = new HashSet<>(named(problems("one")).keySet());
                    now.addAll(named(problems("two")).keySet());
                    left.retainAll(now);
                });
        Figures.tell("all " + faults.size() + " faults gone after their cures", Figures.since(cured));
        Waiting.until("status and doctor name none", () -> {
            String text = output(command("status", "two")) + output(command("doctor", "one"));
            return text.contains("intranet")
                    && faults.stream()
                            .noneMatch(fault -> text.lines()
                                    .anyMatch(line ->
                                            line.contains(fault.summary() + ": ") && line.contains(fault.words())));
        });
    }

    private void faultsOfLoadBalancers() throws Exception {
        TestEndpoint legacy = rig.closing(TestEndpoint.named("legacy"));
        TestEndpoint half = rig.closing(TestEndpoint.named("half"));
        Path logs = Files.createDirectory(directory.resolve("logs"));
        LoadBalancer first = balancer("one", 1, config -> {
            config.putObject("access-log")
                    .put("format", "json")
                    .put("target", logs.resolve("access.log").toString());
            ArrayNode backends = config.putArray("static-backends");
            backends.addObject()
                    .put("name", "legacy")
                    .put("domains", "legacy.localhost")
                    .put("listen-port", port)
                    .put("address", "127.0.0.1:" + legacy.port());
            backends.addObject()
                    .put("name", "pair")
                    .put("domains", "pair.localhost")
                    .put("listen-port", port)
                    .putArray("address")
                    .add("127.0.0.1:" + half.port())
                    .add("127.0.0.1:" + alive);
        });
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        authority.issue("a.test").write(chain, key);
        LoadBalancer second = balancer(
                "two",
                2,
                config -> config.put("tls-chain-location", chain.toString())
                        .put("tls-key-location", key.toString())
                        .put("https-redirect-port", "off")
                        .putArray("plain-ports")
                        .add(port));
        LoadBalancer three = balancer("three", 3, config -> {});
        Path file = directory.resolve("two.json");
        String good = Files.readString(file);

        fault(
                "a static address is dead",
                "legacy is down",
                "Start the application, or correct its port",
                legacy::close,
                () -> restart(legacy));
        fault(
                "one of two addresses is dead",
                "pair works without 127.0.0.1:" + half.port(),
                "Start the application",
                half::close,
                () -> restart(half));
        fault(
                "a certificate has expired",
                "has expired",
                "Put a valid certificate into that file",
                () -> authority.issueFor(Duration.ofDays(-1), "a.test").write(chain, key),
                () -> authority.issue("a.test").write(chain, key));
        fault(
                "the file of a load balancer no longer loads",
                "is not in force",
                "Correct the file and run 'scrimp reload'",
                () -> Site.replace(file, good.replace("plain-ports", "plain-prots")),
                () -> {
                    Site.replace(file, good);
                    second.reload();
                });
        fault(
                "the directory of the access log is gone",
                "cannot write the access log",
                "the directory exists",
                () -> {
                    Files.move(logs, directory.resolve("old-logs"));
                    Files.writeString(logs, "");
                    first.reload();
                },
                () -> {
                    Files.delete(logs);
                    Files.createDirectory(logs);
                    first.reload();
                });
        fault(
                "a load balancer is gone",
                " is gone",
                "send DELETE to /api/v1/load-balancers/",
                three::close,
                () -> send("DELETE", "/api/v1/load-balancers/" + AddressText.of(three.clusterAddress()), ""));
    }

    private void faultsOfFiles() throws Exception {
        String broken = "An application file on web1 is broken";
        fault(
                "a file is no YAML",
                broken,
                "typo.scrimp.yaml",
                () -> application("typo", alive, "paths: [/"),
                () -> application("typo", alive, ""));
        application("intranet", alive, "");
        fault(
                "deny is misplaced",
                broken,
                "deny: unknown key",
                () -> application("intranet", alive, "deny: [10.0.0.0/8]"),
                () -> application("intranet", alive, "filters: [{deny: [10.0.0.0/8]}]"));
        fault(
                "a key has no effect",
                "An application file on web1 needs attention",
                "balance.key has no effect",
                () -> application("wiki", alive, "balance: {policy: random, key: path}"),
                () -> application("wiki", alive, ""));
        String database = "name: db\nprotocol: tcp\nfilters: [{allow: [10.0.0.0/8]}]\napplication-port: " + alive
                + "\nlisten-port: ";
        int taken = Ports.listen();
        int free = Ports.listen();
        fault(
                "a TCP port is refused",
                "db is not served",
                "allowed-listen-ports",
                () -> Site.replace(apps.resolve("db.scrimp.yaml"), database + 5432),
                () -> Site.replace(apps.resolve("db.scrimp.yaml"), database + free));
        ServerSocket other = rig.closing(new ServerSocket(taken, 1, InetAddress.getLoopbackAddress()));
        fault(
                "a listen port is in use",
                "is in use",
                "" + taken,
                () -> Site.replace(apps.resolve("mail.scrimp.yaml"), database.replace("db", "mail") + taken),
                other::close);
        fault(
                "two applications want one domain",
                "thief is not served",
                "intranet.localhost",
                () -> Site.replace(
                        apps.resolve("thief.scrimp.yaml"),
                        text("intranet", "application-port: " + alive).replace("name: intranet", "name: thief")),
                () -> application("thief", alive, ""));
    }

    private void faultsOfApplications() throws Exception {
        TestEndpoint dead = rig.closing(TestEndpoint.named("dead"));
        application("dead", dead.port(), "");
        fault(
                "an application without health is dead",
                "dead is down",
                "Nothing is listening on web1:" + dead.port(),
                dead::close,
                () -> restart(dead));

        Path files = Files.createDirectories(directory.resolve("www/site"));
        Site.replace(apps.resolve("site.scrimp.yaml"), text("site", "files: " + files));
        fault(
                "the directory of a site is gone",
                "site is down",
                "web1 cannot serve " + files,
                () -> Files.delete(files),
                () -> Files.createDirectory(files));

        int moody = rig.closing(TestEndpoint.of((request, in, out) ->
                        out.write(("HTTP/1.1 " + (sick ? 500 : 200) + " X\r\nContent-Length: 0\r\n\r\n")
                                .getBytes(StandardCharsets.US_ASCII))))
                .port();
        application("checked", moody, "health: {path: /healthz, interval: 1s}");
        application("flaky", moody, "");
        fault(
                "a health check fails",
                "checked is down",
                "GET /healthz returned 500",
                () -> sick = true,
                () -> sick = false);
        fault(
                "an application answers with errors",
                "Requests to flaky fail",
                "Check the application's log",
                () -> sick = true,
                () -> sick = false);

        application("drained", alive, "");
        fault(
                "the last endpoint is drained",
                "drained is down",
                "Put the instance back into service",
                () -> send(
                        "PUT",
                        "/api/v1/config/applications/drained",
                        "{\"endpoints\": {\""
                                + admins.get("one").endpoints("drained").get(0) + "\": {\"state\": \"draining\"}}}"),
                () -> send("DELETE", "/api/v1/config/applications/drained", ""));
    }

    private void faultsOfContainers() {
        String unserved = "A container on web1 is not served";
        int closed = RefusingAddress.portForLater();
        fault(
                "a label is misspelt",
                unserved,
                "scrimp.domians",
                () -> container("label", alive, "scrimp.domians"),
                () -> container("label", alive, "scrimp.domains"));
        fault(
                "a container has another port",
                "port is down",
                "correct its 'port' or the label scrimp.port",
                () -> container("port", closed, "scrimp.domains"),
                () -> container("port", alive, "scrimp.domains"));
        container("stopping", alive, "scrimp.domains");
        fault(
                "a container has stopped",
                "stopping is down",
                "The container stopping (application stopping) is not running",
                () -> engine.state("stopping", "exited", "die"),
                () -> engine.start("stopping"));
    }

    private void faultsOfMachines() throws Exception {
        Rig.Launch web1 = invited(
                "web1",
                config -> config.put("application-config-dir", apps.toString())
                        .put("allowed-dirs", directory.resolve("www").toString())
                        .putObject("docker")
                        .put("socket", engine.socket().toString()));
        Scrimp first = web1.start();
        Path file = directory.resolve("web1.json");
        String before = Files.readString(file);
        fault(
                "a change needs a restart",
                "web1 needs a restart",
                "admin-address",
                () -> {
                    Site.replace(file, before.replace("\"off\"", "\"127.0.0.1:0\""));
                    first.signal("HUP");
                },
                () -> {
                    Site.replace(file, before);
                    first.signal("HUP");
                });

        Rig.Launch web2 = invited(
                "web2",
                config -> config.putArray("applications")
                        .addObject()
                        .put("name", "far")
                        .put("domains", "far.localhost")
                        .put("listen-port", port)
                        .put("application-port", alive));
        Scrimp second = web2.start();
        fault("a machine is gone", "web2 is gone", "Check", second::kill, web2::start);
        fault("its application is gone with it", "far is down", "Scrimp on web2 is not connected", () -> {}, () -> {});

        Scrimp third = invited("web3", config -> {}).start();
        fault(
                "a revoked machine still runs",
                " cannot join",
                "was revoked",
                () -> send("POST", "/api/v1/revocations", "{\"name\": \"web3\"}"),
                third::kill);

        List<Backend> expired = new ArrayList<>();
        fault(
                "a join token has expired",
                " cannot join",
                "Its join-token expired",
                () -> expired.add(withToken(Duration.ofDays(-1))),
                () -> {
                    expired.get(0).close();
                    withToken(Duration.ofDays(30));
                });
    }

    /** Each has a loopback address of its own, so that all can open the same ports. */
    private LoadBalancer balancer(String name, int host, Consumer<ObjectNode> change) throws Exception {
        Admin admin = new Admin(Ports.any());
        admins.put(name, admin);
        ObjectNode config = site.member(admin.port()).put("cluster-secret", secret.reveal());
        ObjectNode own = config.putObject("load-balancer-config")
                .put("allowed-listen-ports", "8000-8999")
                .put("state-dir", directory.resolve(name).toString());
        own.putObject("alerts").putArray("webhooks").add(webhook);
        change.accept(own);
        LoadBalancer started = rig.closing(LoadBalancer.start(
                Site.load(site.write(name + ".json", config), Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getByName("127.0.0." + host), port, Ports.listen())));
        Waiting.until(
                name + " is in the cluster",
                () -> admin.status().path("members").size() == host && Files.exists(site.seedFile()));
        return started;
    }

    private Rig.Launch invited(String name, Consumer<ObjectNode> change) throws Exception {
        String printed = output(
                rig.scrimp("invite", name, "-c", directory.resolve("one.json").toString())
                        .start());
        String invitation = Stream.of(printed.split("\\s+"))
                .filter(Invitation::hasPrefix)
                .findFirst()
                .orElseThrow();
        ObjectNode config = site.member(0).put("admin-address", "off").put("invitation", invitation);
        change.accept(config.putObject("backend-config").put("tunnel", "on"));
        return rig.scrimp("backend", "-c", site.write(name + ".json", config).toString())
                .environment("STATE_DIRECTORY", directory.resolve(name).toString());
    }

    private Backend withToken(Duration left) throws Exception {
        JoinToken token = JoinToken.create(
                secret,
                Role.BACKEND,
                new Claims(List.of(), List.of(PortRange.ALL)),
                Instant.now().plus(left));
        return rig.closing(Backend.start(
                Site.load(site.backendFile(config -> config.put("join-token", token.reveal())), Role.BACKEND)));
    }

    private String text(String name, String more) {
        return "name: " + name + "\ndomains: " + name + ".localhost\nlisten-port: " + port + "\n" + more + "\n";
    }

    private void application(String name, int at, String more) throws IOException {
        Site.replace(apps.resolve(name + ".scrimp.yaml"), text(name, "application-port: " + at + "\n" + more));
    }

    private void container(String name, int at, String domainLabel) {
        engine.run(ScriptedEngine.container(
                name, "127.0.0.1", at, domainLabel + "=" + name + ".localhost", "scrimp.listen-port=" + port));
    }

    private void restart(TestEndpoint ended) throws IOException {
        rig.closing(TestEndpoint.at(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), ended.port()),
                (request, in, out) -> TestEndpoint.reply(out, "again")));
    }

    private void visit() throws IOException {
        for (int i = 0; i < 5; i++) {
            HttpClientConnection.get(port, "flaky.localhost", "/");
        }
    }

    private void assertNoInternalAddress() throws IOException {
        Admin admin = admins.get("one");
        assertThat(admin.endpoints("flaky")).singleElement().asString().startsWith("[100:");
        assertThat(admin.get("/metrics").body()).contains("backend=\"web1:").doesNotContain("[100:");
        assertThat(admin.get("/api/v1/events").body()).doesNotContain("[100:");
        JsonNode explained = JSON.readTree(admin.get("/api/v1/explain?url=http://flaky.localhost:" + port + "/")
                .body());
        assertThat(explained.findValuesAsText("message") + " " + explained.findValuesAsText("target")
                        + explained.path("advice"))
                .contains("web1:")
                .doesNotContain("[100:");
        assertThat(alerts.toString()).doesNotContain("[100:");
    }

    private Scrimp command(String name, String balancer) throws IOException {
        return rig.scrimp(
                        name,
                        "--admin-address",
                        "127.0.0.1:" + admins.get(balancer).port())
                .start();
    }

    private static String output(Scrimp command) throws InterruptedException {
        command.awaitExit();
        return String.join("\n", command.stdout());
    }

    private JsonNode problems(String balancer) throws IOException {
        return JSON.readTree(admins.get(balancer).get("/api/v1/problems").body())
                .required("problems");
    }

    /** The faults that a list has, with their sentences. */
    private Map<Fault, String> named(JsonNode problems) {
        Map<Fault, String> found = new HashMap<>();
        problems.forEach(problem -> faults.stream()
                .filter(fault -> fault.isIn(problem))
                .forEach(fault -> found.put(fault, sentence(problem))));
        return found;
    }

    /** The ids of the incidents about a fault that have come into a state. An alert has the words that were known first: a machine does not answer before it is gone. */
    private Set<String> alerts(Fault fault, String state) {
        boolean alone = faults.stream()
                        .filter(other -> other.summary().endsWith(fault.summary()))
                        .count()
                == 1;
        Set<String> ids = alerts.stream()
                .filter(alert -> alert.path("summary")
                                .asText()
                                .replace(" does not answer", " is gone")
                                .endsWith(fault.summary())
                        && alert.path("state").asText().equals("began")
                        && (alone || alert.path("text").asText().contains(fault.words())))
                .map(alert -> alert.path("id").asText())
                .collect(Collectors.toSet());
        return alerts.stream()
                .filter(alert -> alert.path("state").asText().equals(state))
                .map(alert -> alert.path("id").asText())
                .filter(ids::contains)
                .collect(Collectors.toSet());
    }

    private void awaitAll(String what, Predicate<Fault> done, Step look) throws IOException {
        try {
            Waiting.timed("each fault " + what, () -> {
                look.run();
                return faults.stream().allMatch(done);
            });
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "not so that it " + what + ": "
                            + faults.stream()
                                    .filter(done.negate())
                                    .map(Fault::name)
                                    .toList() + "\n" + problems("one").toPrettyString() + "\n" + alerts,
                    e);
        }
    }

    private String send(String method, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + admins.get("one").port() + path))
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> reply = Operator.send(request);
        // On a busy machine the others may acknowledge too late. What follows waits for the effect.
        assertThat(reply.statusCode()).as(reply.body()).isIn(200, 202, 204, 504);
        return reply.body();
    }

    private String startWebhook() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            alerts.add(JSON.readTree(exchange.getRequestBody()));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        server.start();
        rig.<AutoCloseable>closing(() -> server.stop(0));
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    }

    private static String sentence(JsonNode problem) {
        return Problem.sentence(
                problem.path("summary").asText(),
                problem.path("message").asText(),
                problem.path("hint").asText());
    }
}
