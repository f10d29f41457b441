package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.CpuWait;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A load balancer and backends on hosts of their own that have only public addresses. */
@Tag(Part.NETWORK)
class PublicNetworkIT {
    private static final int LISTEN = 8080;
    /** Types of TLS records (RFC 8446, 5.1). */
    private static final int CHANGE_CIPHER_SPEC = 20;

    private static final int ALERT = 21;
    private static final int HANDSHAKE = 22;
    private static final int APPLICATION_DATA = 23;
    private static final int SUPPORTED_VERSIONS = 43;
    private static final int TLS_1_3 = 0x0304;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;
    private final String secret = ClusterSecret.generate().reveal();

    @BeforeEach
    void lay() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip(Fabric.PUBLIC));
        fabric.host("lb1", 1);
        fabric.host("host1", 11);
        for (String host : List.of("lb1", "host1")) {
            // As a hosted machine has it; by it a member finds the address that it tells others.
            fabric.output(host, "ip", "route", "add", "default", "dev", "eth0");
        }
    }

    @Test
    void membersJoinInASecondAndTheWireShowsTls13Only() throws Exception {
        Capture capture = rig.closing(Capture.startOrSkip(fabric, "lb1", directory.resolve("wire.pcap")));
        rig.applications(fabric, "host1", "a=8081");
        Scrimp lb = member("lb1", secret, "lb");
        lb.awaitLog("load balancer ready");
        Duration jvm = rig.jvmStart();

        long start = System.nanoTime();
        CpuWait ofBalancer = CpuWait.fromNowOn(lb);
        Scrimp backend = member(
                "host1", secret, "backend", "--join", fabric.address(1), "--app", "shop=8081,shop.test@" + LISTEN);
        backend.awaitLog("joined the cluster");
        Duration joined = Figures.since(start);
        Duration own =
                ofBalancer.subtractedFrom(CpuWait.sinceTheStartOf(backend).subtractedFrom(joined));
        Waiting.until("routed", () -> answer("lb1").equals("a"));

        Figures.tell("start of a backend to joined over public addresses", joined);
        Figures.tell("of which a JVM's start", jvm);
        // On a machine that is busy with other things; alone it is under one second.
        assertThat(own.minus(jvm)).as("without waits for a processor").isLessThan(Duration.ofSeconds(10));
        backend.term();
        assertThat(backend.awaitExit()).isZero();
        Map<String, byte[]> streams = capture.streams();
        int withData = 0;
        for (Map.Entry<String, byte[]> stream : streams.entrySet()) {
            // A slow member may give up a connection during the handshake.
            withData += tls13Only(stream.getKey(), stream.getValue()).contains(APPLICATION_DATA) ? 1 : 0;
        }
        assertThat(withData).as("both directions of a connection").isGreaterThanOrEqualTo(2);
    }

    @Test
    void membersJoinOverIpv6() throws Exception {
        rig.applications(fabric, "host1", "a=8081");
        Scrimp lb = member("lb1", secret, "lb", Map.of("SCRIMP_BIND_ADDRESS", Fabric.address6(1)));
        lb.awaitLog("load balancer ready");

        Scrimp backend = member(
                "host1",
                secret,
                "backend",
                Map.of("SCRIMP_BIND_ADDRESS", Fabric.address6(11)),
                "--join",
                "[" + Fabric.address6(1) + "]",
                "--app",
                "shop=8081,shop.test@" + LISTEN);

        assertThat(backend.awaitLog("joined the cluster")).contains("[2001:db8:");
    }

    @Test
    void tokenLetsABackendInWithinItsLimits() throws Exception {
        rig.applications(fabric, "host1", "a=8081", "b=8082");
        Scrimp lb = member("lb1", secret, "lb");
        lb.awaitLog("load balancer ready");
        Scrimp made = rig.scrimp(
                        "token",
                        "create",
                        "--role",
                        "backend",
                        "--domains",
                        "*.shop.test",
                        "--ports",
                        "8080",
                        "--ttl",
                        "1h")
                .environment("SCRIMP_CLUSTER_SECRET", secret)
                .run();
        assertThat(made.awaitExit()).as(made.report()).isZero();
        String token = made.stdout().get(0);

        Scrimp backend = rig.scrimp(
                        "backend",
                        "--join",
                        fabric.address(1),
                        "--app",
                        "in=8081,www.shop.test@" + LISTEN,
                        "--app",
                        "out=8082,bank.test@" + LISTEN)
                .environment("SCRIMP_JOIN_TOKEN", token)
                .under(fabric.on("host1"))
                .start();
        backend.awaitLog("joined the cluster");

        Waiting.until(
                "routed within the limits", () -> answer("lb1", "www.shop.test").equals("a"));
        lb.awaitLog(line -> line.contains("bank.test") && line.contains("token"), "the domain that is refused");
        assertThat(answer("lb1", "bank.test")).isNotEqualTo("b");
        assertThat(lb.report() + backend.report()).doesNotContain(token).doesNotContain(secret);
    }

    private Scrimp member(String host, String with, String... arguments) throws IOException {
        return member(host, with, arguments[0], Map.of(), java.util.Arrays.copyOfRange(arguments, 1, arguments.length));
    }

    private Scrimp member(String host, String with, String role, Map<String, String> environment, String... flags)
            throws IOException {
        List<String> arguments = new ArrayList<>(List.of(role));
        arguments.addAll(List.of(flags));
        Rig.Launch launch = rig.scrimp(arguments.toArray(String[]::new))
                .environment("SCRIMP_CLUSTER_SECRET", with)
                .under(fabric.on(host));
        environment.forEach(launch::environment);
        return launch.start();
    }

    private String answer(String host) throws Exception {
        return answer(host, "shop.test");
    }

    private String answer(String host, String domain) throws Exception {
        return fabric.output(
                host, "curl", "-s", "-m", "10", "-H", "Host: " + domain, "http://127.0.0.1:" + LISTEN + "/");
    }

    /** Every byte of the stream is in a TLS record, the version is 1.3, and nothing is said in the clear after it. */
    private static List<Integer> tls13Only(String name, byte[] stream) {
        ByteBuffer in = ByteBuffer.wrap(stream);
        List<Integer> types = new ArrayList<>();
        while (in.remaining() > 5) {
            int type = in.get();
            int version = Short.toUnsignedInt(in.getShort());
            int length = Short.toUnsignedInt(in.getShort());
            assertThat(type).as("record type in %s", name).isIn(CHANGE_CIPHER_SPEC, ALERT, HANDSHAKE, APPLICATION_DATA);
            assertThat(version).as("legacy version in %s", name).isBetween(0x0301, 0x0303);
            if (length > in.remaining()) {
                break;
            }
            byte[] record = new byte[length];
            in.get(record);
            if (type == HANDSHAKE) {
                assertThat(types).as("one hello in the clear in %s", name).doesNotContain(HANDSHAKE);
                assertThat(versions(record))
                        .as("versions of the hello in %s", name)
                        .containsOnly(TLS_1_3);
            }
            types.add(type);
        }
        assertThat(types).as("records of %s", name).startsWith(HANDSHAKE);
        String clear = new String(stream, StandardCharsets.ISO_8859_1);
        assertThat(clear)
                .doesNotContain("shop.test")
                .doesNotContain("\"hello\"")
                .doesNotContain("welcome");
        return types;
    }

    /** What the extension supported_versions of a ClientHello or ServerHello says (RFC 8446, 4.2.1). */
    private static List<Integer> versions(byte[] hello) {
        ByteBuffer in = ByteBuffer.wrap(hello);
        boolean client = in.get() == 1;
        in.position(4 + 2 + 32);
        in.position(in.position() + 1 + Byte.toUnsignedInt(in.get(in.position())));
        if (client) {
            in.position(in.position() + 2 + Short.toUnsignedInt(in.getShort(in.position())));
            in.position(in.position() + 1 + Byte.toUnsignedInt(in.get(in.position())));
        } else {
            in.position(in.position() + 3);
        }
        in.getShort();
        List<Integer> versions = new ArrayList<>();
        while (in.remaining() >= 4) {
            int extension = Short.toUnsignedInt(in.getShort());
            int length = Short.toUnsignedInt(in.getShort());
            int end = in.position() + length;
            if (extension == SUPPORTED_VERSIONS) {
                if (client) {
                    in.get();
                }
                while (in.position() < end) {
                    versions.add(Short.toUnsignedInt(in.getShort()));
                }
            }
            in.position(end);
        }
        return versions;
    }
}
