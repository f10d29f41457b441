package io.scrimplb.app.it.forwarding;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Dig;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.FreshConnections;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Knot;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.ResidentMemory;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.SessionHost;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** UDP with the jar and real programs. */
class UdpIT {
    private static final long MEMORY_BYTES = 128 << 20;

    /** A report of iperf3 for an interval in which datagrams have arrived: the lost ones and all. */
    private static final Pattern ARRIVED = Pattern.compile(" ms +(\\d+)/([1-9]\\d*) ");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;

    /** Both ends of {@code iperf3 -u}. The server connects its sockets to the first senders, and so ignores another source port. */
    private record Iperf(Scrimp server, Scrimp client) {
        void awaitMore() {
            for (Scrimp end : List.of(server, client)) {
                int before = reports(end).size();
                Waiting.until(
                        "datagrams arrive in ten further intervals",
                        () -> reports(end).size() >= before + 10);
            }
        }

        private static List<Matcher> reports(Scrimp end) {
            return end.stdout().stream()
                    .map(ARRIVED::matcher)
                    .filter(Matcher::find)
                    .toList();
        }

        private long sum(int group) {
            return Stream.of(server, client)
                    .flatMap(end -> reports(end).stream())
                    .mapToLong(report -> Long.parseLong(report.group(group)))
                    .sum();
        }

        @Override
        public String toString() {
            return sum(1) + " of " + sum(2) + " datagrams lost";
        }
    }

    @Test
    @Tag(Part.PROGRAMS)
    void digAndIperfWorkDirectlyAndFromBehindNatWhileRoutesChangeAndTheProcessIsReplaced() throws Exception {
        Rig.find("iperf3", "iperf3");
        Rig.find("nft", "nftables");
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.server("lb", 1);
        fabric.server("server", 2);
        fabric.server("client", 20);
        fabric.host("router", 9);
        fabric.behindNat("home", "router");
        new Knot(fabric.address(2), 5353)
                .start(rig, fabric.on("server"), Files.createDirectory(directory.resolve("server")));
        new Knot("127.0.0.1", 5353).start(rig, fabric.on("home"), Files.createDirectory(directory.resolve("home")));

        String secret = ClusterSecret.generate().reveal();
        Path file = Files.writeString(directory.resolve("lb.yaml"), config(fabric.address(2) + ":5201"));
        Scrimp old = loadBalancer(secret, "lb", "-c", file.toString());
        rig.scrimp(
                        "backend",
                        "--join",
                        fabric.address(1),
                        "--tunnel",
                        "--app",
                        "home-dns=5353/udp@8153",
                        "--app",
                        "home-iperf=5201/udp@8301",
                        "--app",
                        "home-iperf-tcp=5201/tcp@8301")
                .environment("SCRIMP_CLUSTER_SECRET", secret)
                .under(fabric.on("home"))
                .start();
        digGetsAnswers();
        List<Iperf> flows = List.of(iperf("server", 8201), iperf("home", 8301));
        flows.forEach(Iperf::awaitMore);

        // A flow that chose anew could end up at the second endpoint.
        Site.replace(file, config(fabric.address(20) + ":5201, " + fabric.address(2) + ":5201"));
        old.signal("HUP");
        Waiting.until(
                "the routes have changed",
                () -> fabric.api("lb", "/api/v1/status").contains(fabric.address(20) + ":5201"));
        flows.forEach(Iperf::awaitMore);

        loadBalancer(secret, "lb", "--replace", "-c", file.toString());
        old.awaitLog("draining");
        flows.forEach(Iperf::awaitMore);
        digGetsAnswers();
        Figures.tell("iperf3, directly and through a tunnel", flows.toString());

        // The old process waits only for their connections by TCP.
        flows.forEach(flow -> flow.client().term());
        assertThat(old.awaitExit()).isZero();
    }

    private String config(String iperfEndpoints) {
        return """
                load-balancer-config:
                  timeouts: {drain: 10m, connect: 20s}
                  static-backends:
                    - {name: dns, protocol: udp, listen-port: 8053, address: ["%1$s:5353"]}
                    - {name: iperf, protocol: udp, listen-port: 8201, address: [%2$s]}
                    - {name: iperf-tcp, protocol: tcp, listen-port: 8201, address: ["%1$s:5201"]}
                """.formatted(fabric.address(2), iperfEndpoints);
    }

    private Scrimp loadBalancer(String secret, String... arguments) throws IOException {
        Scrimp started = rig.scrimp(arguments)
                .environment("SCRIMP_CLUSTER_SECRET", secret)
                .environment("STATE_DIRECTORY", directory.resolve("state").toString())
                .under(fabric.on("lb"))
                .start();
        started.awaitLog("load balancer ready");
        return started;
    }

    private void digGetsAnswers() {
        for (int port : new int[] {8053, 8153}) {
            new Dig(fabric.on("client"), fabric.address(1), port).await("lb.example.com", "192.0.2.99");
        }
    }

    private Iperf iperf(String host, int port) throws IOException {
        Scrimp server = iperf3(host, "-s");
        server.awaitStdout(line -> line.contains("listening"), "that it listens");
        return new Iperf(
                server,
                iperf3(
                        "client",
                        "-c",
                        fabric.address(1),
                        "-p",
                        "" + port,
                        "-u",
                        "--bidir",
                        "-b",
                        "1M",
                        "-l",
                        "1200",
                        "-t",
                        "" + NEVER.toSeconds()));
    }

    private Scrimp iperf3(String host, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(fabric.on(host));
        command.addAll(List.of("iperf3", "--forceflush", "-i", "0.1"));
        command.addAll(List.of(arguments));
        return rig.installed("env", "coreutils", directory, Map.of(), command.toArray(String[]::new));
    }

    @Test
    @Tag(Part.FLOODS)
    void aFloodOfFlowsStaysWithinTheMemoryLimitAndHarmsNeitherAFlowInUseNorClientsByTcp() throws Exception {
        int port = Ports.listen();
        InetSocketAddress udp = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        AtomicInteger arrived = new AtomicInteger();
        DatagramSocket application = rig.closing(new DatagramSocket(0, InetAddress.getLoopbackAddress()));
        inBackground(() -> tellSourcePorts(application, arrived));
        TestEndpoint web =
                rig.closing(TestEndpoint.of((request, in, out) -> SessionHost.answer("hello", request, in, out)));
        Site.Balancer balancer = new Site(rig, directory)
                .balancer(
                        config -> {
                            config.put("port", Ports.any());
                            ObjectNode own = config.putObject("load-balancer-config")
                                    .put("state-dir", directory.resolve("state").toString());
                            own.putObject("limits").put("memory", "128m");
                            ArrayNode all = own.putArray("static-backends");
                            all.addObject()
                                    .put("name", "web")
                                    .put("domains", "web.test")
                                    .put("listen-port", port)
                                    .put("address", "127.0.0.1:" + web.port());
                            all.addObject()
                                    .put("name", "game")
                                    .put("protocol", "udp")
                                    .put("listen-port", port)
                                    .put("address", "127.0.0.1:" + application.getLocalPort());
                        },
                        Rig.operatorsJvm(Role.LOAD_BALANCER, OptionalLong.of(MEMORY_BYTES)));
        Waiting.routed(port, "web.test", "hello");
        ResidentMemory memory =
                rig.closing(new ResidentMemory(balancer.process().pid()));
        DatagramSocket inUse = rig.closing(new DatagramSocket());
        String source = sourcePort(inUse, udp);
        FreshConnections honest =
                rig.closing(new FreshConnections("web.test", 50, () -> new HttpClientConnection(port)));

        AtomicBoolean ending = new AtomicBoolean();
        rig.closing(() -> ending.set(true));
        inBackground(() -> flood(udp, ending));
        // The port has room for about a thousand.
        for (int step = 1; step <= TestSize.of(10, 15); step++) {
            int datagrams = step * 2_000;
            int answers = step * 10;
            Waiting.until(
                    "the flood goes on",
                    () -> sourcePort(inUse, udp).equals(source)
                            && arrived.get() >= datagrams
                            && honest.answered() >= answers);
        }
        assertThat(sourcePort(rig.closing(new DatagramSocket()), udp))
                .as("a new client")
                .isNotEqualTo(source);
        ending.set(true);
        honest.close();

        Figures.tell("after " + arrived + " datagrams of a flood", memory.peaks() + "; by TCP " + honest);
        assertThat(honest.failures()).hasSizeLessThanOrEqualTo((int) honest.answered() / 100);
        assertThat(memory.mostAnonymousKiB()).isLessThanOrEqualTo(MEMORY_BYTES / 1024);
        assertThat(balancer.process().stderr())
                .noneMatch(line -> line.contains("OutOf") || line.contains("is exhausted"));
        memory.close();

        // With a full table, and so with many sockets to pass.
        rig.scrimp("lb", "--replace", "-c", balancer.file().toString()).start();
        assertThat(balancer.process().awaitExit()).isZero();
        assertThat(sourcePort(inUse, udp)).isEqualTo(source);
    }

    private static void inBackground(Callable<?> work) {
        Thread thread = new Thread(new FutureTask<>(work), "udp-test");
        thread.setDaemon(true);
        thread.start();
    }

    /** Answers with the question and its sender's port, until the socket is closed. */
    private static Object tellSourcePorts(DatagramSocket socket, AtomicInteger arrived) throws IOException {
        socket.setReceiveBufferSize(4 << 20);
        while (true) {
            DatagramPacket question = new DatagramPacket(new byte[Long.BYTES], Long.BYTES);
            socket.receive(question);
            arrived.incrementAndGet();
            byte[] answer = ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                    .put(question.getData())
                    .putInt(question.getPort())
                    .array();
            socket.send(new DatagramPacket(answer, answer.length, question.getSocketAddress()));
        }
    }

    /** The port that the application sees for a client now. */
    private static String sourcePort(DatagramSocket client, InetSocketAddress to) throws IOException {
        long question = System.nanoTime();
        ByteBuffer answer = ByteBuffer.allocate(Long.BYTES + Integer.BYTES);
        client.setSoTimeout(200);
        Waiting.until("an answer comes", () -> {
            client.send(new DatagramPacket(
                    ByteBuffer.allocate(Long.BYTES).putLong(question).array(), Long.BYTES, to));
            try {
                do {
                    client.receive(new DatagramPacket(answer.array(), answer.capacity()));
                } while (answer.getLong(0) != question);
                return true;
            } catch (SocketTimeoutException lost) {
                return false;
            }
        });
        return "port " + answer.getInt(Long.BYTES);
    }

    /** Up to 10,000 senders a second. Each sends twice, and reads nothing. */
    private static Object flood(InetSocketAddress to, AtomicBoolean ending) throws IOException {
        DatagramPacket datagram = new DatagramPacket(new byte[1_400], 1_400, to);
        int senders = 0;
        while (!ending.get()) {
            try (DatagramSocket forged =
                    new DatagramSocket(new InetSocketAddress("127.0.51." + (1 + senders % 250), 0))) {
                forged.send(datagram);
                forged.send(datagram);
            }
            if (++senders % 50 == 0) {
                LockSupport.parkNanos(5_000_000);
            }
        }
        return senders;
    }
}
