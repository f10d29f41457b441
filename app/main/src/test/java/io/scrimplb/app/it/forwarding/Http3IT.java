package io.scrimplb.app.it.forwarding;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import at.favre.lib.crypto.bcrypt.BCrypt;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.FreshConnections;
import io.scrimplb.app.it.rig.Http3Application;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.JarOnly;
import io.scrimplb.app.it.rig.MemoryMode;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.ResidentMemory;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Trust;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.monitoring.console.Browser;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** HTTP/3 with the jar and real clients. */
class Http3IT {
    private static final String HOST = "web.test";
    private static final int REPLACEMENTS = Integer.getInteger("scrimp.replace.rounds", TestSize.of(2, 10));
    private static final TestCertificateAuthority AUTHORITY = TestCertificateAuthority.root("root");
    private static final SSLContext TRUST = Trust.in(AUTHORITY);

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final Http3Application application = new Http3Application();
    private final TestCertificateAuthority.Issued first = AUTHORITY.issue(HOST);
    private final int port = Ports.listen();

    @BeforeEach
    void needsTheClient() {
        Rig.find("gtlsclient", "ngtcp2-client");
    }

    private Site.Balancer start(Consumer<ObjectNode> change, String... jvm) throws Exception {
        install(first);
        TestEndpoint endpoint = rig.closing(TestEndpoint.of(application));
        Site.Balancer balancer = new Site(rig, directory)
                .balancer(
                        config -> {
                            config.put("port", Ports.any());
                            ObjectNode own = config.putObject("load-balancer-config")
                                    .put("http3", true)
                                    .put("https-redirect-port", "off");
                            own.put("state-dir", directory.resolve("state").toString());
                            own.put(
                                    "tls-chain-location",
                                    directory.resolve("chain.pem").toString());
                            own.put(
                                    "tls-key-location",
                                    directory.resolve("key.pem").toString());
                            // A slow machine must not end what a test holds up.
                            own.putObject("timeouts").put("drain", "10m").put("client-idle", "10m");
                            own.putObject("access-log")
                                    .put("format", "json")
                                    .put(
                                            "target",
                                            directory.resolve("access.log").toString());
                            route(own, "web", "/", endpoint.port());
                            route(own, "private", "/private", endpoint.port())
                                    .putArray("filters")
                                    .addObject()
                                    .putObject("auth")
                                    .putObject("users")
                                    .put("anna", BCrypt.withDefaults().hashToString(4, "secret".toCharArray()));
                            change.accept(own);
                        },
                        jvm);
        Waiting.until("https is served", () -> byTcp().status() == 200);
        return balancer;
    }

    private ObjectNode route(ObjectNode own, String name, String path, int endpoint) {
        return own.withArray("/static-backends")
                .addObject()
                .put("name", name)
                .put("domains", HOST)
                .put("paths", path)
                .put("listen-port", port)
                .put("address", "127.0.0.1:" + endpoint);
    }

    private void install(TestCertificateAuthority.Issued certificate) throws IOException {
        certificate.write(directory.resolve("chain.pem"), directory.resolve("key.pem"));
    }

    private HttpClientConnection.Reply byTcp() throws IOException {
        try (HttpClientConnection connection = HttpClientConnection.tls(port, HOST, TRUST)) {
            return connection.get(HOST + ":" + port, "/");
        }
    }

    private Gtlsclient request(String path, String... options) throws IOException {
        return rig.closing(new Gtlsclient(directory, HOST, port, path, options));
    }

    /** Returns when the first half has come through the load balancer. The application holds the second one back. */
    private Gtlsclient beginStream(String... options) throws IOException {
        Gtlsclient stream = request("/stream", options);
        Waiting.until("the first half has come", () -> stream.received() == Http3Application.LARGE_BYTES);
        return stream;
    }

    private void endStream(Gtlsclient stream) throws Exception {
        application.mayEnd.release();
        byte[] whole = ByteBuffer.allocate(2 * Http3Application.LARGE_BYTES)
                .put(Http3Application.LARGE)
                .put(Http3Application.LARGE)
                .array();
        assertThat(Arrays.mismatch(stream.body(), whole))
                .as("where the download differs")
                .isEqualTo(-1);
    }

    @Test
    @Tag(Part.PROGRAMS)
    void gtlsclientFetchesUploadsAndStreamsAndTheRulesOfTcpApply() throws Exception {
        DatagramSocket taken = rig.closing(new DatagramSocket(port));
        Site.Balancer balancer = start(own -> {});
        assertThat(balancer.admin().status().path("problems").toString()).contains(port + "/http3", "UDP");
        assertThat(byTcp().headers()).doesNotContainKey("alt-svc");
        Waiting.until("it is ready", () -> balancer.admin().get("/readyz").status() == 200);
        taken.close();
        Waiting.until(
                "HTTP/3 is offered",
                () -> byTcp().headers().getOrDefault("alt-svc", "").startsWith("h3=\":" + port + "\""));
        Waiting.until(
                "the problem is gone",
                () -> !balancer.admin().status().path("problems").toString().contains("http3"));
        assertThat(balancer.admin().status().path("listeners").toString()).contains(port + "/udp", "http3");

        assertThat(request("/hello").text()).isEqualTo("hello stranger");
        Path upload = Files.write(directory.resolve("upload"), Http3Application.LARGE);
        assertThat(request("/upload", "--http-method=POST", "--data=" + upload).text())
                .isEqualTo(Http3Application.digest(Http3Application.LARGE));
        endStream(beginStream());
        Waiting.until(
                "the access log has the upload",
                () -> Files.readAllLines(directory.resolve("access.log")).stream()
                        .anyMatch(line -> line.contains("/upload")
                                && line.contains("\"HTTP/3.0\"")
                                && line.contains("127.0.0.1")));

        Gtlsclient withoutPassword = request("/private/page");
        assertThat(withoutPassword.text()).doesNotContain("hello");
        assertThat(withoutPassword.log()).contains("[:status: 401]");

        anIdleClientIsAnsweredAfterItsNatChangedThePort();

        Scrimp doctor = rig.scrimp("doctor", "-c", balancer.file().toString()).run();
        assertThat(doctor.stdout()).anyMatch(line -> line.matches(".*UDP ports? .*" + port + ".*"));

        damagedPacketsAreCounted(balancer);
        aBannedClientGetsNothing(balancer);
    }

    @Test
    @Tag(Part.PROGRAMS)
    @JarOnly
    void uploadsCompleteAfterTheProcessHasGrown() throws Exception {
        Path ballast = directory.resolve("ballast");
        Site.Balancer balancer =
                start(own -> {}, Rig.smallJvmWith("-XX:MaxDirectMemorySize=24m", Ballast.option(ballast)));
        ResidentMemory memory =
                rig.closing(new ResidentMemory(balancer.process().pid()));
        long grownKiB = memory.nowKiB() + Ballast.BYTES / 1024 * 9 / 10;
        Files.createFile(ballast);
        Waiting.until("the process has grown", () -> memory.nowKiB() > grownKiB);
        byte[] body = new byte[10 << 20];
        Path upload = Files.write(directory.resolve("upload"), body);

        assertThat(request("/upload", "--quiet", "--http-method=POST", "--data=" + upload)
                        .text())
                .isEqualTo(Http3Application.digest(body));
    }

    private void anIdleClientIsAnsweredAfterItsNatChangedThePort() throws Exception {
        // It sends its request only after the change.
        Gtlsclient client = request("/hello", "--change-local-addr=100ms", "--delay-stream=500ms", "--nat-rebinding");
        assertThat(client.text()).as(client.log()).isEqualTo("hello stranger");
        assertThat(client.log()).contains("Local address is now");
    }

    private void damagedPacketsAreCounted(Site.Balancer balancer) throws Exception {
        double before = dropped(balancer, "");
        Random random = new Random(51);
        try (DatagramSocket socket = new DatagramSocket()) {
            Waiting.until("they are counted", () -> {
                for (int i = 0; i < 50; i++) {
                    byte[] bytes = new byte[1 + random.nextInt(1300)];
                    random.nextBytes(bytes);
                    socket.send(new DatagramPacket(bytes, bytes.length, InetAddress.getLoopbackAddress(), port));
                }
                return dropped(balancer, "") >= before + 100 && dropped(balancer, "malformed") > 0;
            });
        }
        assertThat(request("/hello").text()).isEqualTo("hello stranger");
    }

    private void aBannedClientGetsNothing(Site.Balancer balancer) throws Exception {
        rig.scrimp("ban", "127.0.0.1", "-c", balancer.file().toString()).run();
        Waiting.until("its packets are refused", () -> {
            request("/hello", "--handshake-timeout=300ms").body();
            return dropped(balancer, "refused") > 0;
        });
        assertThat(request("/hello", "--handshake-timeout=1s").text()).isEmpty();
    }

    /** @param reason empty for all */
    private double dropped(Site.Balancer balancer, String reason) throws IOException {
        return balancer.admin()
                .get("/metrics")
                .body()
                .lines()
                .filter(line ->
                        line.matches("scrimp_\\w*dropped\\w*\\{listener=\"" + port + "\",reason=\"" + reason + ".*"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    @Test
    @Tag(Part.BROWSERS)
    void chromiumFindsHttp3ByItselfAndGetsARenewedCertificate() throws Exception {
        start(own -> {});
        try (Browser browser = chromium(first)) {
            awaitHttp3(browser);

            assertThat(browser.run(
                            "return ask('/private/page', {headers: {Authorization: 'Basic ' + btoa('anna:secret')}})"))
                    .isEqualTo("h3 hello anna");
            assertThat(browser.run("return ask('/upload', {method: 'POST', body: new Uint8Array(3 << 20)})"))
                    .isEqualTo("h3 " + Http3Application.digest(new byte[3 << 20]));
            // The application ends the response only when the page has seen its beginning.
            assertThat(browser.run("""
                    const reader = (await fetch('/stream')).body.getReader();
                    let bytes = (await reader.read()).value.length;
                    await fetch('/release');
                    for (let part = await reader.read(); !part.done; part = await reader.read()) bytes += part.value.length;
                    return await protocol('/stream') + ' ' + bytes;""")).isEqualTo("h3 " + 2 * Http3Application.LARGE_BYTES);

            TestCertificateAuthority.Issued renewed = AUTHORITY.issue(HOST);
            install(renewed);
            Waiting.until("HTTP/3 has the new certificate", () -> {
                try (Http3Flood client = new Http3Flood(port, HOST)) {
                    return client.certificate().equals(renewed.leaf());
                }
            });
            assertThat(browser.run("return ask('/after')")).isEqualTo("h3 hello stranger");
        }
    }

    @Test
    @Tag(Part.BROWSERS)
    void chromiumCompletesAResponseWhoseTrailerIsLate() throws Exception {
        start(own -> {});
        try (Browser browser = chromium(first)) {
            awaitHttp3(browser);

            assertThat(browser.run("""
                    const reader = (await fetch('/trailer')).body.getReader();
                    await reader.read();
                    await fetch('/release');
                    return (await reader.read()).done + ' ' + await protocol('/trailer');""")).isEqualTo("true h3");
        }
    }

    /** Chromium takes a private authority for QUIC only from hosts in this list. With another port in it, nothing is forced here. */
    private Browser chromium(TestCertificateAuthority.Issued certificate) throws Exception {
        byte[] key = MessageDigest.getInstance("SHA-256")
                .digest(certificate.leaf().getPublicKey().getEncoded());
        return Browser.start(
                PATIENCE,
                "--origin-to-force-quic-on=" + HOST + ":1",
                "--host-resolver-rules=MAP " + HOST + " 127.0.0.1",
                "--no-proxy-server",
                "--ignore-certificate-errors-spki-list=" + Base64.getEncoder().encodeToString(key));
    }

    /** Opens a page whose function {@code ask} gives the protocol and the body of a response. */
    private void awaitHttp3(Browser browser) {
        browser.open("https://" + HOST + ":" + port + "/");
        browser.run("""
                window.protocol = path => new Promise(found => new PerformanceObserver(list => list.getEntries()
                    .filter(entry => entry.name.endsWith(path)).forEach(entry => found(entry.nextHopProtocol)))
                    .observe({type: 'resource', buffered: true}));
                performance.setResourceTimingBufferSize(100000);
                window.ask = async (path, options) => {
                  const text = await (await fetch(path, options)).text();
                  return await protocol(path) + ' ' + text;
                };""");
        awaitHttp3OnPage(browser);
    }

    private static void awaitHttp3OnPage(Browser browser) {
        Waiting.until(
                "Chromium uses HTTP/3",
                () -> browser.run("return ask('/try' + (window.tries = (window.tries ?? 0) + 1))")
                        .equals("h3 hello stranger"));
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    @Tag(Part.PROGRAMS)
    void replacementsEndOnlyLongRequestsAndAStopLosesNone() throws Exception {
        Site.Balancer balancer = start(own -> {});
        Scrimp running = balancer.process();
        Path note = Files.writeString(directory.resolve("note"), "note");
        String expected = Http3Application.digest(Files.readAllBytes(note));
        AtomicBoolean ending = new AtomicBoolean();
        FutureTask<Integer> fresh = new FutureTask<>(() -> {
            int count = 0;
            while (!ending.get()) {
                try (Gtlsclient post = new Gtlsclient(
                        directory, HOST, port, "/fresh" + count++, "--http-method=POST", "--data=" + note)) {
                    assertThat(post.text()).as(post.log()).isEqualTo(expected);
                }
                LockSupport.parkNanos(30_000_000);
            }
            return count;
        });
        rig.closing(() -> ending.set(true));
        try (Browser browser = chromium(first)) {
            awaitHttp3(browser);
            // It keeps its connection until the load balancer asks it to leave.
            browser.run("""
                    window.posting = (async () => {
                      const answers = [];
                      while (!window.ending) {
                        answers.push(await fetch('/kept' + answers.length, {method: 'POST', body: 'note'}).then(one => one.text()).catch(String));
                        await new Promise(next => setTimeout(next, 30));
                      }
                      return answers;
                    })();""");
            new Thread(fresh, "fresh-connections").start();

            for (int i = 0; i < REPLACEMENTS; i++) {
                Gtlsclient download = beginStream();
                Scrimp next = rig.scrimp(
                                "lb", "--replace", "-c", balancer.file().toString())
                        .start();
                running.awaitLog("draining");
                assertThat(download.body()).hasSize(Http3Application.LARGE_BYTES);
                assertThat(download.log()).contains("CONNECTION_CLOSE");
                application.mayEnd.release();
                assertThat(running.awaitExit()).isZero();
                running = next;
                // A handshake that spans two handovers times out, and Chromium then keeps to TCP for five minutes.
                awaitHttp3OnPage(browser);
            }

            ending.set(true);
            List<?> kept = (List<?>) browser.run("window.ending = true; return posting");
            Figures.tell(
                    "POSTs over " + REPLACEMENTS + " replacements",
                    fresh.get() + " on new connections, " + kept.size() + " by Chromium");
            assertThat(kept).isNotEmpty().allMatch(expected::equals);
            assertThat(application.posts).hasSize(fresh.get() + kept.size()).doesNotHaveDuplicates();
            awaitHttp3(browser);
        }

        Gtlsclient download = beginStream();
        running.term();
        running.awaitLog("draining");
        endStream(download);
        assertThat(running.awaitExit()).isZero();
    }

    @Test
    void aFloodOfResetStreamsDoesNotFillTheLog() throws Exception {
        Site.Balancer balancer = start(own -> {});

        try (Http3Flood flood = new Http3Flood(port, HOST)) {
            flood.resets(20);
        }

        assertThat(request("/hello").text()).isEqualTo("hello stranger");
        assertThat(balancer.process().stackTraceLines()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0", "8000"})
    @Tag(Part.FLOODS)
    void unfinishedHandshakesOfOneAddressKeepNoOtherClientOut(int extraHelloBytes) throws Exception {
        Site.Balancer balancer = start(
                own -> {}, Rig.operatorsJvm(MemoryMode.SHIPPED.prepare(rig).withHttp3()));
        ResidentMemory memory =
                rig.closing(new ResidentMemory(balancer.process().pid()));
        assertThat(request("/hello").text()).isEqualTo("hello stranger");
        int requests = 0;
        int failures = 0;

        try (Http3Flood flood = new Http3Flood(port, HOST, extraHelloBytes)) {
            flood.unfinishedHandshakes(200);
            for (long start = System.nanoTime(); Figures.since(start).toSeconds() < 15; requests++) {
                failures += request("/hello", "--handshake-timeout=5s").text().equals("hello stranger") ? 0 : 1;
            }
        }

        Figures.tell("unfinished QUIC handshakes", failures + " of " + requests + " failed; " + memory.peaks());
        assertThat(failures).isLessThanOrEqualTo(requests / 100);
        assertThat(memory.mostAnonymousKiB()).isLessThan(MemoryMode.SHIPPED.bytes >> 10);
        assertThat(dropped(balancer, "limit")).isPositive();
    }

    /** The second row sends ten times as much, and the third spreads it thinly. */
    @ParameterizedTest
    @CsvSource({"20, 260", "80, 650", "250, 25"})
    @Tag(Part.FLOODS)
    void singleBytesBehindGapsTakeLittleMemory(int connections, int packets) throws Exception {
        Site.Balancer balancer = start(
                own -> {}, Rig.operatorsJvm(MemoryMode.SHIPPED.prepare(rig).withHttp3()));
        assertThat(request("/hello").text()).isEqualTo("hello stranger");
        ResidentMemory memory =
                rig.closing(new ResidentMemory(balancer.process().pid()));
        long idleKiB = memory.nowKiB();

        try (FragmentFlood flood = new FragmentFlood(port, HOST)) {
            for (int i = 0; i < connections; i++) {
                assertThat(flood.send(packets)).isTrue();
            }
            assertThat(request("/hello").text()).isEqualTo("hello stranger");
        }

        long grownMiB = (memory.mostKiB() - idleKiB) >> 10;
        Figures.tell("fragments on " + connections + " connections", "grew by " + grownMiB + " MB; " + memory.peaks());
        assertThat(grownMiB).isLessThan(40);
    }

    /** Sizes are in MB. Of what the limit leaves beside the JVM, an idle process has used 16 for its heap and HTTP/3. */
    @ParameterizedTest
    @CsvSource({"SMALL, 36, 12, 40", "CONTAINER, 48, 16, 56", "SHIPPED, 74, 38, 88", "WHOLE_CONTAINER, 74, 38, 88"})
    @Tag(Part.FLOODS)
    void floodsStayWithinTheMemoryLimitAndClientsByTcpAreServed(MemoryMode mode, int heap, int buffers, long growth)
            throws Exception {
        String size = (mode.bytes >> 20) + "m";
        Path limit = Files.writeString(
                directory.resolve("limit.yaml"), "load-balancer-config: {http3: true, limits: {memory: " + size + "}}");
        List<String> jvm =
                rig.scrimp("jvm-options", "lb", "-c", limit.toString()).run().stdout();
        assertThat(jvm).contains("-Xmx" + heap + "m", "-XX:MaxDirectMemorySize=" + buffers + "m");
        ServerSocket stuck = rig.closing(new ServerSocket(0, 4096, InetAddress.getLoopbackAddress()));
        Site.Balancer balancer = start(
                own -> {
                    own.putObject("limits").put("memory", size);
                    // Ends the connections of the flood whose last packet is lost.
                    own.putObject("timeouts").put("client-idle", "30s");
                    route(own, "stuck", "/stuck", stuck.getLocalPort());
                },
                Rig.operatorsJvm(mode.prepare(rig).withHttp3()));
        ResidentMemory memory =
                rig.closing(new ResidentMemory(balancer.process().pid()));
        long idleKiB = memory.nowKiB();
        FreshConnections honest =
                rig.closing(new FreshConnections(HOST, 20, () -> HttpClientConnection.tls(port, HOST, TRUST)));

        try (Http3Flood flood = new Http3Flood(port, HOST)) {
            flood.firstPackets(TestSize.of(2_000, 5_000));
            Figures.tell("resident after first packets", memory.mostKiB() / 1024 + " MB, idle " + idleKiB / 1024);
            Waiting.until("the flood gets a connection", () -> flood.streams("/stuck", "/large"));
            int connections = 1;
            while (connections < TestSize.of(20, 40) && flood.streams("/stuck", "/large")) {
                connections++;
            }
            Figures.tell("connections with 100 streams", "" + connections);
            long answered = honest.answered();
            Waiting.until("clients by TCP get a hundred answers more", () -> honest.answered() >= answered + 100);
            honest.close();
        }

        Figures.tell("resident after streams", memory.mostKiB() / 1024 + " MB; by TCP " + honest);
        assertThat(honest.failures()).hasSizeLessThanOrEqualTo((int) honest.answered() / 100);
        // An idle process has more or less of its files resident, so only the growth is steady.
        assertThat(memory.mostKiB() - idleKiB).isLessThan(growth << 10);
        assertThat(balancer.process().stderr()).noneMatch(line -> line.contains("OutOf"));
        Waiting.until(
                "HTTP/3 serves again",
                () -> request("/hello", "--handshake-timeout=3s").text().equals("hello stranger"));
    }
}
