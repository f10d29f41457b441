package io.scrimplb.app.it.setup;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Dig;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.FreshConnections;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The key {@code listen-address}. Linux gives every machine all of 127.0.0.0/8. */
class ListenAddressIT {
    private static final String HOST = "web.test";
    private static final String FIRST = "127.0.0.1";
    private static final String SECOND = "127.0.0.2";
    private static final String OTHER = "127.0.0.3";
    /** Reserved for documentation (RFC 5737). */
    private static final String ABSENT = "203.0.113.77";

    private static final String MISTYPED = "203.0.113.78";
    private static final String MISSING = "address-missing";
    private static final int PORT_TAKEN = 4;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();
    private final int tcpPort = Ports.listen();
    private final int udpPort = Ports.listen();
    private final Admin admin = new Admin(Ports.any());
    private Site site;
    private ObjectNode config;
    private Scrimp running;

    @BeforeEach
    void configureOneApplicationOfEachProtocol() throws IOException {
        int application = rig.closing(TestEndpoint.named("web")).port();
        site = new Site(rig, directory);
        config = site.member(admin.port());
        config.put("state-dir", directory.resolve("state").toString());
        var backends = config.putArray("static-backends");
        backends.addObject().put("name", "web").put("port", application).put("listen-port", port);
        backends.addObject()
                .put("name", "raw")
                .put("protocol", "tcp")
                .put("port", application)
                .put("listen-port", tcpPort);
        backends.addObject()
                .put("name", "game")
                .put("protocol", "udp")
                .put("port", application)
                .put("listen-port", udpPort);
    }

    @Test
    @Tag(Part.SLOW)
    void everyPortListensOnlyOnTheListedAddressesBesideAnotherProgram() throws Exception {
        int tlsPort = useHttp3();
        occupy(OTHER, port);
        occupy(OTHER, tlsPort);

        start(FIRST, SECOND, FIRST);

        for (String address : List.of(FIRST, SECOND)) {
            assertThat(List.of(port, tlsPort, tcpPort)).allMatch(open -> accepts(address, open));
            assertThat(List.of(tlsPort, udpPort)).noneMatch(open -> isUdpFree(address, open));
        }
        assertThat(accepts(OTHER, tcpPort)).isFalse();
        assertThat(List.of(tlsPort, udpPort)).allMatch(open -> isUdpFree(OTHER, open));
        assertThat(admin.status().get("listeners").toString())
                .contains(FIRST + ":" + tcpPort + ", " + SECOND + ":" + tcpPort);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void aPortThatIsTakenOnOneAddressLeadsToTheKey() throws Exception {
        occupy(OTHER, port);

        Scrimp refused = launch("lb").run();
        assertThat(refused.awaitExit()).isEqualTo(PORT_TAKEN);
        assertThat(refused.report()).contains("on " + OTHER, "listen-address");
        assertThat(launch("doctor").run().report()).contains("listen-address");

        listenOn(FIRST, ABSENT);
        assertThat(launch("doctor").run().report()).contains(ABSENT).doesNotContain("Port " + tcpPort);
    }

    @Test
    @Tag(Part.SCENARIOS)
    void anAddressOnWhichThePortIsTakenIsBoundOnceItIsFree() throws Exception {
        ServerSocket taken = occupy(SECOND, port);
        start(FIRST, SECOND);
        Waiting.routed(port, HOST, "web");
        assertThat(problems()).contains("port-in-use", SECOND + ":" + port);

        taken.close();

        Waiting.until("the problem ends", () -> !problems().contains("port-in-use"));
        assertThat(accepts(SECOND, port)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"reload", "replace"})
    @Tag(Part.SCENARIOS)
    void changingTheAddressesLosesNoRequestOnAnAddressThatStays(String way) throws Exception {
        start();
        Waiting.routed(port, HOST, "web");
        var fresh = rig.closing(new FreshConnections(HOST, 100, () -> new HttpClientConnection(port)));
        Load kept = rig.closing(new Load(port, HOST, "/", 50, true));

        for (List<String> addresses :
                List.of(List.of(FIRST), List.of(SECOND, FIRST), List.<String>of(), List.of(FIRST, OTHER))) {
            listenOn(addresses.toArray(String[]::new));
            assertThat(change(way)).isEmpty();
            for (String address : List.of(FIRST, SECOND, OTHER)) {
                boolean listed = addresses.isEmpty() || addresses.contains(address);
                assertThat(accepts(address, tcpPort))
                        .as("TCP on %s of %s", address, addresses)
                        .isEqualTo(listed);
                assertThat(isUdpFree(address, udpPort))
                        .as("UDP on %s of %s", address, addresses)
                        .isNotEqualTo(listed);
            }
        }
        fresh.close();
        kept.close();

        assertThat(fresh.failures()).isEmpty();
        assertThat(kept.failures()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"reload", "replace"})
    @Tag(Part.SCENARIOS)
    void http3FollowsAChangeBetweenAllAddressesAndOne(String way) throws Exception {
        int tlsPort = useHttp3();
        start();

        listenOn(FIRST);
        assertThat(change(way)).isEmpty();
        Waiting.until("the other address is free", () -> isUdpFree(OTHER, tlsPort));
        assertThat(isUdpFree(FIRST, tlsPort)).isFalse();

        listenOn();
        assertThat(change(way)).isEmpty();
        assertThat(isUdpFree(OTHER, tlsPort)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"reload", "replace"})
    @Tag(Part.SCENARIOS)
    void aChangeFailsOnlyForANewAddressThatCannotBeBound(String way) throws Exception {
        occupy(OTHER, tcpPort);
        start(FIRST, ABSENT);
        Waiting.until("the address is reported", () -> problems().contains(MISSING));
        assertThat(change(way)).isEmpty();

        listenOn(MISTYPED, ABSENT);
        assertThat(change(way)).contains("listen-address", MISTYPED).doesNotContain(ABSENT);
        listenOn(OTHER);
        assertThat(change(way)).contains(OTHER, "port " + tcpPort);
        listenOn();
        assertThat(change(way)).contains("port " + tcpPort);
        Waiting.routed(port, HOST, "web");

        listenOn(FIRST);
        assertThat(change(way)).isEmpty();
        Waiting.until("the problem ends", () -> !problems().contains(MISSING));
    }

    @ParameterizedTest
    @ValueSource(strings = {"epoll", "nio"})
    @Tag(Part.NETWORK)
    void aLateAddressIsServedWheneverTheMachineHasIt(String transport) throws Exception {
        List<String> late = List.of("10.77.0.50", "fd77::50");
        Fabric fabric = startOnMachine("""
                listen-address: [10.77.0.50, "fd77::50"]
                transport: %s
                """.formatted(transport));
        Waiting.until("it is reported", () -> fabric.api("lb", "/api/v1/status").contains(MISSING));

        Waiting.until("it is not ready", () -> fabric.api("lb", "/readyz").contains("listen-address"));

        for (int round = 0; round < 2; round++) {
            for (String address : late) {
                fabric.output("lb", "ip", "address", "add", address, "dev", "eth0");
                String host = address.contains(":") ? "[" + address + "]" : address;
                Waiting.until(address + " is served", () -> fetch(fabric, host).equals("200"));
            }
            Waiting.until(
                    "the problem ends",
                    () -> !fabric.api("lb", "/api/v1/status").contains(MISSING));
            assertThat(fabric.api("lb", "/readyz")).doesNotContain("listen-address");
            assertThat(fetch(fabric, fabric.address(1))).isEqualTo("000");

            fabric.output("lb", "ip", "address", "del", late.get(0) + "/32", "dev", "eth0");
            fabric.output("lb", "ip", "address", "del", late.get(1) + "/128", "dev", "eth0");
            Waiting.until(
                    "it is reported", () -> fabric.api("lb", "/api/v1/status").contains(MISSING));
        }
    }

    @Test
    @Tag(Part.SCENARIOS)
    void anApplicationMayHaveItsListenPortOnAnotherAddressButNotOnOneOfOurs() throws Exception {
        rig.closing(TestEndpoint.at(
                new InetSocketAddress(OTHER, port), (request, in, out) -> TestEndpoint.reply(out, "beside")));
        var backends = config.putArray("static-backends");
        backends.addObject()
                .put("name", "web")
                .put("address", OTHER + ":" + port)
                .put("domains", HOST);
        backends.addObject()
                .put("name", "loop")
                .put("address", SECOND + ":" + port)
                .put("domains", "loop.test");

        start(FIRST, SECOND);

        Waiting.routed(port, HOST, "beside");
        assertThat(HttpClientConnection.get(port, "loop.test", "/").status()).isEqualTo(503);
    }

    @Test
    @Tag(Part.NETWORK)
    void theVirtualIpIsServedWithoutBeingListed() throws Exception {
        Fabric fabric = startOnMachine("""
                listen-address: 127.0.0.1
                virtual-ip: {address: 10.77.0.50/24, interface: eth0}
                """);

        Waiting.until("the virtual IP is taken", () -> fabric.has("lb", "10.77.0.50"));

        assertThat(fetch(fabric, "10.77.0.50")).isEqualTo("200");
        assertThat(fetch(fabric, fabric.address(1))).isEqualTo("000");
    }

    @Test
    @Tag(Part.NETWORK)
    void dnsAndTheDoctorDoNotCountOnAnAddressThatIsLeftOut() throws Exception {
        Fabric fabric = startOnMachine("""
                listen-address: [127.0.0.1, 10.77.0.50]
                bind-address: 10.77.0.1
                dns: {zone: lb.test, address: "127.0.0.1:53"}
                """);
        fabric.output("lb", "ip", "address", "add", "10.77.0.50/24", "dev", "eth0");

        Scrimp doctor = rig.scrimp("doctor", "-c", directory.resolve("lb.yaml").toString())
                .under(fabric.on("lb"))
                .run();

        assertThat(doctor.report()).contains("web.example.com (10.77.0.1)");
        new Dig(fabric.on("lb"), "127.0.0.1", 53).await("lb.test", "10.77.0.50");
    }

    /** Starts a load balancer with one site on a machine of its own, whose address is 10.77.0.1. */
    private Fabric startOnMachine(String yaml) throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("lb", 1);
        rig.applications(fabric, "lb", "web=3000");
        Path hosts = Files.writeString(directory.resolve("hosts"), "10.77.0.1 web.example.com\n");
        Path file = Files.writeString(directory.resolve("lb.yaml"), yaml + """
                state-dir: %s
                static-backends: [{name: web, port: 3000, domains: web.example.com}]
                """.formatted(directory.resolve("state")));
        rig.scrimp("lb", "-c", file.toString())
                .jvm(Rig.smallJvmWith("-Djdk.net.hosts.file=" + hosts))
                .under(fabric.on("lb"))
                .start()
                .awaitLog("load balancer ready");
        return fabric;
    }

    private static String fetch(Fabric fabric, String host) throws Exception {
        String curl = "curl -gs --noproxy '*' -m 5 -H 'Host: web.example.com' -o /dev/null"
                + " -w '%{http_code}' 'http://" + host + "/' || true";
        return fabric.output("lb", "sh", "-c", curl).strip();
    }

    /** Moves the HTTP application to a port with TLS and HTTP/3, and returns that port. */
    private int useHttp3() throws Exception {
        int tlsPort = Ports.listen();
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        TestCertificateAuthority.root("root").issue(HOST).write(chain, key);
        config.put("tls-chain-location", chain.toString()).put("tls-key-location", key.toString());
        config.put("http3", true);
        ((ObjectNode) config.get("static-backends").get(0)).put("listen-port", tlsPort);
        return tlsPort;
    }

    private void listenOn(String... addresses) {
        config.remove("listen-address");
        for (String address : addresses) {
            config.withArrayProperty("listen-address").add(address);
        }
    }

    private Rig.Launch launch(String command, String... flags) throws IOException {
        var arguments = new ArrayList<>(
                List.of(command, "-c", site.write("lb.json", config).toString()));
        arguments.addAll(List.of(flags));
        return rig.scrimp(arguments.toArray(String[]::new))
                .property(ListenDefaults.HTTP_PORT_PROPERTY, port)
                // Port 443 of this machine is not the test's.
                .environment("SCRIMP_PORT_FALLBACK", String.valueOf(config.has("http3")));
    }

    private void start(String... addresses) throws IOException {
        listenOn(addresses);
        running = launch("lb").start();
        running.awaitLog("load balancer ready");
        admin.awaitStarted(running);
    }

    /** Puts the configuration into force, and returns the complaint, or an empty string on success. */
    private String change(String way) throws Exception {
        if (way.equals("reload")) {
            Scrimp reload = launch("reload").run();
            return reload.awaitExit() == 0 ? "" : reload.report();
        }
        Scrimp next = launch("lb", "--replace").start();
        Waiting.until("one process ends", () -> !next.isAlive() || !running.isAlive());
        if (running.isAlive()) {
            assertThat(next.awaitExit()).isNotZero();
            Waiting.until(
                    "it can be replaced again",
                    () -> logged("is about to replace this one")
                            == logged("did not replace this one") + logged("can be replaced again"));
            return next.report();
        }
        running = next;
        return "";
    }

    private long logged(String words) {
        return running.stderr().stream().filter(line -> line.contains(words)).count();
    }

    private String problems() throws IOException {
        return admin.status().get("problems").toString();
    }

    private ServerSocket occupy(String address, int taken) throws IOException {
        return rig.closing(new ServerSocket(taken, 1, InetAddress.getByName(address)));
    }

    private static boolean accepts(String address, int wanted) {
        try (Socket client = new Socket()) {
            client.connect(new InetSocketAddress(address, wanted), (int) PATIENCE.toMillis());
            return true;
        } catch (ConnectException refused) {
            return false;
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static boolean isUdpFree(String address, int wanted) {
        try {
            new DatagramSocket(new InetSocketAddress(address, wanted)).close();
            return true;
        } catch (BindException taken) {
            return false;
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
