package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.fleet.DnsFeature;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Dig;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Knot;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.roles.balancer.Readiness;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Load balancers in this process, with dig, dnsperf and Knot. */
@Tag(Part.PROGRAMS)
class DnsIT {
    private static final String ZONE = "lb.example.com";
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final List<Integer> clusterPorts = new ArrayList<>();

    @Test
    void clientsGetTheLoadBalancersThatWork() throws Exception {
        int port = Ports.any();
        Dig dig = new Dig(port);
        LoadBalancer server = start("server", """
            "dns": {"zone": "%s", "address": "127.0.0.1:%d", "ttl": "1s", "hand-out": false, "rate-limit": 0,
                    "records": [{"name": "%1$s", "type": "CAA", "value": "0 issue \\"letsencrypt.org\\""},
                                {"name": "%1$s", "type": "MX", "value": "10 mail.example.com."},
                                {"name": "%1$s", "type": "TXT", "value": "v=spf1 mx -all"},
                                {"name": "_acme-challenge.%1$s", "type": "CNAME", "value": "acme.example.com"}]}
            """.formatted(ZONE, port));
        LoadBalancer plain = start("plain", "");
        LoadBalancer second = start("second", "\"dns\": {\"public-addresses\": [\"192.0.2.2\", \"2001:db8::2\"]}");
        dig.await(ZONE, "127.0.0.1", "192.0.2.2");

        Waiting.until("by TCP", () -> dig.ask("+tcp", "+short", ZONE, "AAAA").equals("2001:db8::2"));
        assertThat(dig.ask(ZONE)).contains("status: NOERROR", "flags: qr aa rd;", "udp: 1232", ZONE + ". 1 IN A ");
        assertThat(dig.ask(ZONE, "NS")).contains("IN NS ns." + ZONE);
        assertThat(dig.ask("nothing." + ZONE)).contains("status: NXDOMAIN", "IN SOA ns." + ZONE);
        assertThat(dig.ask("+short", ZONE, "CAA", ZONE, "MX", ZONE, "TXT", "_acme-challenge." + ZONE, "TXT"))
                .isEqualTo("0 issue \"letsencrypt.org\" 10 mail.example.com. \"v=spf1 mx -all\" acme.example.com.");
        assertThat(dig.ask("example.org")).contains("status: REFUSED");
        assertThat(dig.ask("+edns=1", "+noednsneg", ZONE)).contains("status: BADVERS");
        sendRubbish(port);
        dnsperf(port);
        assertThat(admin(server).get("/metrics").body())
                .contains("scrimp_dns_queries_total{result=\"answered\"}", "scrimp_dns_addresses ");

        // From a load balancer without the key dns, as an orchestrator would.
        Waiting.until("known", () -> !idOf(second, plain).isEmpty());
        String id = idOf(second, plain);
        plain.feature(DnsFeature.class).orElseThrow().leaveOut(id, Duration.ofMinutes(5));
        Figures.tell("a load balancer is left out of DNS", dig.await(ZONE, "127.0.0.1"));
        plain.feature(DnsFeature.class).orElseThrow().leaveOut(id, Duration.ZERO);
        dig.await(ZONE, "127.0.0.1", "192.0.2.2");

        second.close();
        dig.await(ZONE, "127.0.0.1");
    }

    /** Resolvers have the address of a load balancer that was ready a moment ago, too. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLoadBalancerThatStopsLeavesTheAnswersAndTheVirtualIpBeforeItClosesItsPorts(boolean stillReady)
            throws Exception {
        int port = Ports.any();
        Dig dig = new Dig(port);
        Path calls = directory.resolve("calls");
        int ownPort = Ports.any();
        LoadBalancer leaving = start("leaving", virtualIp("leaving", calls) + """
            , "dns": {"zone": "%s", "address": "127.0.0.1:%d", "max-stop-wait": "0s"}
            """.formatted(ZONE, ownPort));
        Waiting.until("taken", () -> Files.readString(calls).contains("leaving take 192.0.2.100"));
        start("staying", virtualIp("staying", calls) + """
            , "dns": {"zone": "%s", "address": "127.0.0.1:%d", "ttl": "1h", "max-stop-wait": "10m",
                      "public-addresses": "192.0.2.1"}
            """.formatted(ZONE, port));
        dig.await(ZONE, "127.0.0.1", "192.0.2.1");
        // Shows that it has heard how long the other one wants it to wait.
        new Dig(ownPort).await(ZONE, "127.0.0.1", "192.0.2.1");
        int listener = leaving.listeners().values().iterator().next().getPort();
        if (!stillReady) {
            leaving.feature(Readiness.class).orElseThrow().leave();
            new Dig(ownPort).await(ZONE, "192.0.2.1");
        }

        CompletableFuture<Boolean> drained = new CompletableFuture<>();
        Thread stop = new Thread(() -> drained.complete(leaving.drain()));
        stop.start();
        try {
            dig.await(ZONE, "192.0.2.1");
            Waiting.until("moved", () -> Files.readString(calls).contains("staying take 192.0.2.100"));
            Waiting.until("released", () -> Files.readString(calls).contains("leaving release 192.0.2.100"));
            Waiting.until("it waits or has stopped", () -> waitsForResolvers(stop) || drained.isDone());

            assertThat(HttpClientConnection.get(listener, "any.test", "/").body())
                    .isNotEmpty();
            assertThat(drained).isNotDone();
        } finally {
            // Instead of ten minutes.
            stop.interrupt();
            stop.join();
        }
    }

    private static boolean waitsForResolvers(Thread thread) {
        return Stream.of(thread.getStackTrace())
                .map(StackTraceElement::getMethodName)
                .toList()
                .containsAll(List.of("awaitResolvers", "sleep"));
    }

    @Test
    void recordsAtKnotFollowTheLoadBalancersAndAWrongKeyOrNameIsAProblem() throws Exception {
        Knot knot = new Knot("127.0.0.1", Ports.any());
        Dig dig = knot.start(rig, List.of(), directory);
        String sound = knot.update(Knot.SECRET);

        // One after the other, because only the oldest one without a problem writes.
        LoadBalancer wrong = start("wrong", update(ZONE, knot.update("d3Jvbmc="), "\"192.0.2.3\""));
        awaitProblem(wrong, "BADSIG; check the key");
        assertThat(admin(wrong).status().toString()).doesNotContain("d3Jvbmc=");
        awaitProblem(start("alias", update("alias.example.com", sound, "\"192.0.2.3\"")), "has a CNAME or NS record");

        LoadBalancer first = start("first", update(ZONE, sound, "\"192.0.2.1\""));
        start("second", update(ZONE, sound, "[\"192.0.2.2\", \"2001:db8::2\"]"));
        dig.await(ZONE, "192.0.2.1", "192.0.2.2", "192.0.2.3");
        Waiting.until("IPv6", () -> dig.addresses(ZONE, "AAAA").equals(Set.of("2001:db8::2")));

        first.close();
        Figures.tell("Knot loses the load balancer that wrote its records", dig.await(ZONE, "192.0.2.2", "192.0.2.3"));
        assertThat(dig.ask("+short", ZONE, "TXT")).isEqualTo("\"kept\"");
    }

    @Test
    void aHookThatFailsIsAProblemAndAnotherLoadBalancerTakesTheAddress() throws Exception {
        Path calls = directory.resolve("calls");
        LoadBalancer broken =
                start("broken", "\"virtual-ip\": {\"address\": \"192.0.2.100\", \"hook\": \"/bin/false\"}");
        awaitProblem(broken, "192.0.2.100 cannot be assigned here");

        start("sound", virtualIp("sound", calls));

        Waiting.until("taken", () -> Files.readString(calls).contains("sound take 192.0.2.100"));
    }

    @Test
    void aPortThatIsInUseEndsTheStart() throws Exception {
        try (DatagramSocket other = new DatagramSocket(0, LOOPBACK)) {
            String address = "127.0.0.1:" + other.getLocalPort();

            assertThatThrownBy(() -> start("late", "\"dns\": {\"zone\": \"a.test\", \"address\": \"" + address + "\"}"))
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("dns.address " + address + " cannot be bound");
        }
    }

    @Test
    void anotherProgramThatSharesThePortIsAProblemUntilItExits() throws Exception {
        int port = Ports.listen();
        LoadBalancer balancer =
                start("shared", "\"dns\": {\"zone\": \"a.test\", \"address\": \"127.0.0.1:" + port + "\"}");
        String script = """
                from socket import *
                with open("/proc/self/comm", "w") as name:
                    name.write("java")
                server = socket(AF_INET, SOCK_DGRAM)
                server.setsockopt(SOL_SOCKET, SO_REUSEPORT, 1)
                server.bind(("127.0.0.1", %d))
                input()
                """.formatted(port);
        Process other = new ProcessBuilder("python3", "-c", script).start();
        try {
            awaitProblem(balancer, "(process " + other.pid() + ")");
        } finally {
            other.destroy();
        }
        Waiting.until(
                "the problem ends", () -> !admin(balancer).status().toString().contains("also listens on"));
    }

    @Test
    void aMissingHookEndsTheStart() {
        assertThatThrownBy(() -> start("late", "\"virtual-ip\": {\"address\": \"192.0.2.100\", \"hook\": \"/none\"}"))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("virtual-ip: the hook /none is missing");
    }

    @Test
    void theJarLeavesTheLookUpOfNamesToTheJdk() throws Exception {
        try (ZipFile jar = new ZipFile(Rig.jar().toFile())) {
            assertThat(jar.stream().map(ZipEntry::getName))
                    .noneMatch(name -> name.matches("META-INF/services/(java|sun)\\.net\\.spi\\..*"));
        }
    }

    private String virtualIp(String name, Path calls) throws Exception {
        Path hook = Files.writeString(
                directory.resolve(name + ".sh"), "#!/bin/sh\necho " + name + " \"$@\" >> " + calls + "\n");
        assertThat(hook.toFile().setExecutable(true)).isTrue();
        return "\"virtual-ip\": {\"address\": \"192.0.2.100\", \"hook\": \"" + hook + "\"}";
    }

    private static String update(String name, String update, String addresses) {
        return "\"dns\": {\"zone\": \"%s\", \"public-addresses\": %s, %s}".formatted(name, addresses, update);
    }

    private static void awaitProblem(LoadBalancer balancer, String text) {
        Waiting.until(
                text, () -> admin(balancer).status().path("problems").toString().contains(text));
    }

    private static void sendRubbish(int port) throws Exception {
        Random random = new Random(22);
        try (DatagramSocket socket = new DatagramSocket()) {
            for (int size : new int[] {0, 1, 11, 12, 13, 40, 512, 1_232, 1_233, 9_000, 60_000}) {
                byte[] bytes = new byte[size];
                random.nextBytes(bytes);
                socket.send(new DatagramPacket(bytes, size, LOOPBACK, port));
            }
        }
    }

    private void dnsperf(int port) throws Exception {
        Path queries = Files.writeString(directory.resolve("queries"), ZONE + " A\nnothing." + ZONE + " A\n");
        for (String mode : List.of("udp", "tcp")) {
            String options = "-s 127.0.0.1 -p " + port + " -m " + mode + " -n 500 -q 10 -t 30 -d " + queries;
            Scrimp run = rig.installed("dnsperf", "dnsperf", directory, Map.of(), options.split(" "));
            assertThat(run.awaitExit()).isZero();
            assertThat(String.join("\n", run.stdout())).contains("NOERROR 500 (50.00%), NXDOMAIN 500 (50.00%)");
        }
    }

    private static Admin admin(LoadBalancer balancer) {
        return new Admin(balancer.adminAddress().orElseThrow().getPort());
    }

    private static String idOf(LoadBalancer wanted, LoadBalancer asked) {
        return asked.status().registry().members().stream()
                .filter(member ->
                        member.address().getPort() == wanted.clusterAddress().getPort())
                .findFirst()
                .orElseThrow()
                .id();
    }

    /** Starts a load balancer that joins the earlier ones. @param keys of its load-balancer-config */
    private LoadBalancer start(String name, String keys) throws Exception {
        clusterPorts.add(Ports.any());
        Path file = Files.writeString(directory.resolve(name + ".json"), """
            {"bind-address": "127.0.0.1", "port": %d, "admin-address": "127.0.0.1:0",
             "open-cluster": true, "provider": "manual", "provider-config": {"addresses": ["127.0.0.1:%d"]},
             "load-balancer-config": {"state-dir": "%s" %s}}
            """.formatted(
                        clusterPorts.get(clusterPorts.size() - 1),
                        clusterPorts.get(0),
                        directory.resolve(name),
                        keys.isEmpty() ? "" : ", " + keys));
        return rig.closing(LoadBalancer.start(
                Site.load(file, Role.LOAD_BALANCER), new ListenDefaults(LOOPBACK, Ports.listen(), Ports.listen())));
    }
}
