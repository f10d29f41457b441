package io.scrimplb.app.it.setup;

import static io.scrimplb.app.main.BuiltModules.FILES;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static io.scrimplb.testing.Patience.NEVER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.acme.order.Pebble;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Machine;
import io.scrimplb.app.it.rig.PhpFpm;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Trust;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** What the README promises for one machine, with the commands that it shows. */
class FirstMachineIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String HOST = "localhost";
    private static final String NO_TIMEOUT = NEVER.toSeconds() + "s";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();
    private final CountDownLatch slowRequestArrived = new CountDownLatch(1);
    private final CountDownLatch slowRequestReleased = new CountDownLatch(1);
    private Machine machine;
    private ObjectNode settings;

    @BeforeEach
    void createMachine() throws IOException {
        machine = new Machine(rig, directory);
        settings = machine.config().putObject("load-balancer-config");
        settings.putObject("timeouts").put("first-byte", NO_TIMEOUT);
        rig.closing(slowRequestReleased::countDown);
    }

    @Test
    void oneCommandServesAnApplicationWithACertificateFromAcme() throws Exception {
        int httpPort = Ports.listen();
        Pebble pebble = rig.closing(Pebble.startOrSkip(
                directory,
                List.of(),
                "127.0.0.1",
                new Pebble.Validation(httpPort, port),
                Duration.ofDays(90),
                "127.0.0.1"));
        SSLContext trust = Trust.in(CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(pebble.root().getBytes(UTF_8))));
        settings.put("https-redirect-port", httpPort)
                .putObject("acme")
                .put("directory", pebble.directoryUrl().toString())
                .put("ca", pebble.roots().toString())
                .put("http-port", httpPort)
                .put("check", false);

        machine.startBalancer(
                "--app", "blog=" + application("blog").port() + ",blog.test@" + port, "--acme", "me@example.com");

        Waiting.until("a client that trusts only the CA is served", () -> {
            try (HttpClientConnection client = HttpClientConnection.tls(port, "blog.test", trust)) {
                return client.get("blog.test", "/").body().equals("blog");
            }
        });
        // The redirect names the default HTTPS port, which depends on whether the process may bind port 443.
        assertThat(HttpClientConnection.get(httpPort, "blog.test", "/a?b")
                        .headers()
                        .get("location"))
                .matches("https://blog\\.test(:\\d+)?/a\\?b");
    }

    @Test
    void anAddedApplicationSurvivesARestartAndDoctorReportsItsFailure() throws Exception {
        Scrimp balancer = serveBlog(application("blog"));
        TestEndpoint wiki = application("wiki");

        machine.run("add", "wiki=" + wiki.port() + "," + HOST + "/wiki@" + port);
        assertThat(get("/wiki/page")).isEqualTo("wiki");
        assertThat(get("/wikipedia")).isEqualTo("blog");
        assertThat(HttpClientConnection.get(port, "other.test", "/").status()).isEqualTo(404);

        balancer.term();
        assertThat(balancer.awaitExit()).isZero();
        machine.startBalancer();
        Waiting.until("the added application is back", () -> get("/wiki").equals("wiki"));
        machine.awaitLine("status", "wiki .*");
        assertThat(machine.run("status")).doesNotContainPattern("(?i)member|cluster|announce|offer|tunnel");

        assertThat(machine.run("doctor")).doesNotContainPattern("(?i)member|cluster");
        wiki.close();
        machine.awaitLine("doctor", "FAULT.*wiki.*");
        machine.awaitLine("status", "wiki is down: Nothing is listening on .*");
    }

    @Test
    void eachEverydaySettingIsOneCommand() throws Exception {
        serveBlog(application("blog"));
        int echo = rig.closing(TestEndpoint.of((request, in, out) -> TestEndpoint.reply(out, request.target())))
                .port();

        machine.run("add", "wiki=http://127.0.0.1:" + echo + "," + HOST + "/wiki@" + port, "--strip-prefix");
        assertThat(get("/wiki/page")).isEqualTo("/page");

        machine.run("add", "wiki", "--header", "X-Frame-Options: DENY");
        assertThat(HttpClientConnection.get(port, HOST, "/wiki/").headers()).containsEntry("x-frame-options", "DENY");

        machine.run("maintenance", "wiki", "on", "--message", "Back soon");
        assertThat(get("/wiki/page")).contains("Back soon");
        machine.run("maintenance", "wiki", "off");
        assertThat(get("/wiki/page")).isEqualTo("/page");

        Scrimp asking = machine.start("add", "wiki", "--password", "anna");
        asking.say("open sesame");
        assertThat(asking.awaitExit()).as(asking::report).isZero();
        assertThat(HttpClientConnection.get(port, HOST, "/wiki/").status()).isEqualTo(401);

        machine.run("add", "wiki", "--allow", "192.0.2.0/24");
        assertThat(HttpClientConnection.get(port, HOST, "/wiki/").status()).isEqualTo(403);

        machine.run("add", "www=www.test@" + port, "--redirect", "https://example.com");
        assertThat(HttpClientConnection.get(port, "www.test", "/a?b").headers())
                .containsEntry("location", "https://example.com/a?b");
    }

    @Test
    void aSinglePageApplicationIsOneCommand() throws Exception {
        assumeModules(FILES);
        serveBlog(application("blog"));
        Path site = Files.createDirectory(directory.resolve("site"));
        Files.writeString(site.resolve("index.html"), "page");

        machine.run("add", "app=./site,app.test@" + port, "--spa");

        assertThat(HttpClientConnection.get(port, "app.test", "/no/such/file").body())
                .isEqualTo("page");
    }

    @Test
    void aPhpSiteDoesNotRunUploadedScriptsUnlessItsOwnerAllowsThem() throws Exception {
        assumeModules(FILES);
        String php = PhpFpm.start(rig, directory);
        serveBlog(application("blog"));
        Path uploads = Files.createDirectories(directory.resolve("site/wp-content/uploads"));
        Files.writeString(uploads.resolve("shell.php"), "<?php echo 'ran';");
        String script = "/wp-content/uploads/shell.php";
        machine.run("add", "app=./site,app.test@" + port);
        // Name the socket, because --php looks only for the system's php-fpm.
        String files = "files: {dir: \"%s/site\", php: \"%s\"}".formatted(directory, php);
        assertThat(edit("app", "s|^files:.*|" + files + "|").awaitExit()).isZero();

        machine.run("add", "app", "--php");
        assertThat(HttpClientConnection.get(port, "app.test", script).status()).isEqualTo(403);

        assertThat(edit("app", "s|^files: {|files: {no-scripts-in: media, |").awaitExit())
                .isZero();
        machine.run("add", "app", "--php");
        assertThat(HttpClientConnection.get(port, "app.test", script).body()).isEqualTo("ran");
    }

    @Test
    @Tag(Part.SLOW)
    void editSavesOnlyAValidText() throws Exception {
        serveBlog(application("blog"));
        int first = application("first").port();
        machine.run("add", "wiki=" + first + "," + HOST + "/wiki@" + port);

        Scrimp broken = edit("wiki", "s/^port/prot/");
        assertThat(broken.awaitExit()).as(broken::report).isEqualTo(3);
        assertThat(String.join("\n", broken.stderr())).contains("wiki.yaml:1:1", "Your edits were saved in");
        assertThat(get("/wiki")).isEqualTo("first");

        Scrimp valid = edit("wiki", "s/" + first + "/" + application("second").port() + " # moved/");
        assertThat(valid.awaitExit()).as(valid::report).isZero();
        assertThat(get("/wiki")).isEqualTo("second");
        assertThat(directory.resolve("state/cluster/apps.d/wiki.yaml"))
                .content()
                .contains("# moved\n");
    }

    @Test
    void aRateLimitIsOneLineOfTheApplicationsFile() throws Exception {
        serveBlog(application("blog"));
        machine.run("add", "wiki=" + application("wiki").port() + "," + HOST + "/wiki@" + port);

        assertThat(edit("wiki", "$a rate-limit: {requests: 2, per: 1h}").awaitExit())
                .isZero();

        assertThat(List.of(get("/wiki"), get("/wiki"))).containsOnly("wiki");
        assertThat(HttpClientConnection.get(port, HOST, "/wiki").status()).isEqualTo(429);
        assertThat(get("/")).isEqualTo("blog");
    }

    private Scrimp edit(String name, String sedScript) throws IOException {
        return rig.scrimp("edit", name)
                .in(directory)
                .environment("STATE_DIRECTORY", directory.resolve("state").toString())
                .environment("VISUAL", "sed -i '" + sedScript + "'")
                .start();
    }

    @Test
    void aDeployFinishesRunningRequestsAndHoldsNewOnesDuringTheRestart() throws Exception {
        TestEndpoint old = application("blog");
        serveBlog(old);
        HttpClientConnection slow = beginSlowRequest();

        Scrimp deploy = deploy("--", "sh", "-c", "echo restart now; read restarted");
        Waiting.until(
                "the deploy has begun",
                () -> !JSON.readTree(machine.admin().get("/api/v1/deploys").body())
                        .path("running")
                        .isEmpty());
        await("the command waits for the running request")
                .during(Duration.ofSeconds(1))
                .until(() -> !deploy.stdout().contains("restart now"));
        slowRequestReleased.countDown();
        assertThat(slow.receive().body()).isEqualTo("blog");

        deploy.awaitStdout("restart now"::equals, "that the command runs");
        // The old application still listens, so only the deploy keeps this request away from it.
        HttpClientConnection client = rig.closing(new HttpClientConnection(port));
        FutureTask<HttpClientConnection.Reply> held = new FutureTask<>(() -> client.post(HOST, "/"));
        new Thread(held, "client").start();
        Waiting.until(
                "the request is held",
                () -> held.isDone() || machine.admin().status().toString().contains("\"waiting\":1"));
        old.close();
        deploy.say("");
        deploy.awaitStdout(line -> line.startsWith("waiting until"), "that it waits for the application");
        application("restarted", old.port());

        assertThat(held.get().body()).isEqualTo("restarted");
        assertThat(deploy.awaitExit()).as(deploy::report).isZero();
    }

    @Test
    @Tag(Part.SLOW)
    void aDeployToAnotherPortLosesNoRequest() throws Exception {
        TestEndpoint old = application("blog");
        serveBlog(old);
        HttpClientConnection slow = beginSlowRequest();
        Load load = rig.closing(new Load(port, HOST, "/", 20, true));

        Scrimp deploy = deploy("--to", "" + application("moved").port());
        Waiting.routed(port, HOST, "moved");
        await("the deploy waits for the running request")
                .during(Duration.ofSeconds(1))
                .until(deploy::isAlive);
        slowRequestReleased.countDown();
        assertThat(deploy.awaitExit()).as(deploy::report).isZero();
        old.close();

        assertThat(slow.receive().body()).isEqualTo("blog");
        long answered = load.answered();
        Waiting.until("the load continues", () -> load.answered() > answered + 10);
        load.close();
        assertThat(load.failures()).isEmpty();
    }

    @Test
    void theConsoleLinkLogsInOnceAndItsSessionOperatesTheApi() throws Exception {
        machine.config().put("admin-token", "only-for-the-operator-of-this-test");
        serveBlog(application("blog"));
        assertThat(machine.admin().get("/").body()).contains("<script");
        assertThat(api("GET", "applications", "", "").statusCode()).isEqualTo(401);

        Matcher link = Pattern.compile("/#/login/(\\S+)").matcher(machine.run("console"));
        assertThat(link.find()).isTrue();
        String ticket = Site.object().put("ticket", link.group(1)).toString();
        String token = JSON.readTree(api("POST", "session", "", ticket).body())
                .required("token")
                .asText();
        assertThat(api("POST", "session", "", ticket).statusCode())
                .as("a used link")
                .isEqualTo(401);

        assertThat(api("GET", "overview", token, "").statusCode()).isEqualTo(200);
        Waiting.until(
                "the application is listed",
                () -> api("GET", "applications", token, "").body().contains("\"blog\""));
        api("PATCH", "config/applications/blog", token, "{\"maintenance\": {\"message\": \"back soon\"}}");
        Waiting.until("clients see the change", () -> get("/").contains("back soon"));

        api("DELETE", "session", token, "");
        Waiting.until(
                "the session has ended",
                () -> api("GET", "applications", token, "").statusCode() == 401);
    }

    @Test
    void http2TcpAndUdpReachTheirApplications() throws Exception {
        TestCertificateAuthority authority = TestCertificateAuthority.root("root");
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        authority.issue(HOST).write(chain, key);
        settings.put("https-redirect-port", "off")
                .put("tls-chain-location", chain.toString())
                .put("tls-key-location", key.toString());
        int tcpPort = Ports.listen();
        int udpPort = Ports.listen();
        InetAddress loopback = InetAddress.getLoopbackAddress();
        DatagramSocket udpServer = rig.closing(new DatagramSocket(0, loopback));
        DatagramSocket udpClient = rig.closing(new DatagramSocket(0, loopback));
        machine.startBalancer(
                "--app=blog=" + application("blog").port() + "," + HOST + "@" + port,
                "--app=raw=" + application("raw").port() + "/tcp@" + tcpPort,
                "--app=echo=" + udpServer.getLocalPort() + "/udp@" + udpPort);

        HttpClient client =
                HttpClient.newBuilder().sslContext(Trust.in(authority)).build();
        HttpRequest request = HttpRequest.newBuilder(URI.create("https://" + HOST + ":" + port))
                .build();
        Waiting.until("HTTP/2 is served", () -> {
            HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
            return response.version() == HttpClient.Version.HTTP_2
                    && response.body().equals("blog");
        });
        Waiting.routed(tcpPort, "any.test", "raw");

        // A datagram may be lost, so a timeout only starts the next attempt.
        udpServer.setSoTimeout(1_000);
        udpClient.setSoTimeout(1_000);
        Waiting.until("a datagram is echoed", () -> {
            udpClient.send(new DatagramPacket("ping".getBytes(UTF_8), 4, loopback, udpPort));
            udpServer.send(receive(udpServer));
            DatagramPacket echo = receive(udpClient);
            return new String(echo.getData(), 0, echo.getLength(), UTF_8).equals("ping");
        });
    }

    private static DatagramPacket receive(DatagramSocket socket) throws IOException {
        DatagramPacket packet = new DatagramPacket(new byte[64], 64);
        socket.receive(packet);
        return packet;
    }

    private TestEndpoint application(String name) throws IOException {
        return application(name, RefusingAddress.portForLater());
    }

    /** Answers with its name, but at {@code /slow} only after the test has released the request. */
    private TestEndpoint application(String name, int applicationPort) throws IOException {
        return rig.closing(TestEndpoint.at(new InetSocketAddress("127.0.0.1", applicationPort), (request, in, out) -> {
            if (request.target().equals("/slow")) {
                slowRequestArrived.countDown();
                slowRequestReleased.await();
            }
            SessionHost.answer(name, request, in, out);
        }));
    }

    private Scrimp serveBlog(TestEndpoint blog) throws IOException {
        Scrimp balancer = machine.startBalancer("--app", "blog=" + blog.port() + "," + HOST + "@" + port);
        Waiting.routed(port, HOST, "blog");
        return balancer;
    }

    private HttpClientConnection beginSlowRequest() throws IOException {
        HttpClientConnection client = rig.closing(new HttpClientConnection(port));
        client.send(HOST, "/slow");
        Waiting.until("the slow request has arrived", () -> slowRequestArrived.getCount() == 0);
        return client;
    }

    private Scrimp deploy(String... arguments) throws IOException {
        Stream<String> command = Stream.of("deploy", "--timeout", NO_TIMEOUT, "--drain-timeout", NO_TIMEOUT, "blog");
        return machine.start(Stream.concat(command, Stream.of(arguments)).toArray(String[]::new));
    }

    private String get(String path) throws IOException {
        return HttpClientConnection.get(port, HOST, path).body();
    }

    /** Calls the admin API, anonymously if the token is empty. */
    private HttpResponse<String> api(String method, String path, String token, String body) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + machine.admin().port() + "/api/v1/" + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        if (!token.isEmpty()) {
            request.header("Authorization", "Bearer " + token);
        }
        return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
}
