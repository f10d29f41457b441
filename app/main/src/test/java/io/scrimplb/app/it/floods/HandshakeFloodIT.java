package io.scrimplb.app.it.floods;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Http3Application;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.MemoryMode;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.ResidentMemory;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Trust;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.EnrollmentClient;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.seed.Seed;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stranger at 127.0.0.2 floods a load balancer with {@code 192m}, while an honest client connects from 127.0.0.1. */
@Tag(Part.FLOODS)
class HandshakeFloodIT {
    private static final String HOST = "web.test";
    private static final String VAULT = "vault.test";
    private static final int CONNECTIONS = 1_000;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final TestCertificateAuthority authority = TestCertificateAuthority.root("root");
    private final ClusterSecret secret = ClusterSecret.generate();
    private final int httpsPort = Ports.listen();
    private final int clusterPort = Ports.any();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void visitorsAreServed(boolean jdkTls) throws Exception {
        Scrimp balancer = start(jdkTls);
        SSLContext trust = Trust.in(authority);
        Callable<Boolean> visit = () -> {
            try (HttpClientConnection connection = HttpClientConnection.tls(httpsPort, HOST, trust)) {
                return connection.get(HOST, "/").status() == 200;
            }
        };
        Waiting.until("https is served", visit);

        for (HandshakeFlood flood : HandshakeFlood.values()) {
            endure(balancer, flood, httpsPort, "http/1.1", visit);
        }
    }

    @Test
    void membersCanConnect() throws Exception {
        Scrimp balancer = start(false);
        InetSocketAddress address = new InetSocketAddress("127.0.0.1", clusterPort);
        EnrollmentClient machine = Invitation.create(secret, List.of(new Seed("127.0.0.1", clusterPort, null)))
                .enrollmentClient();
        // Any answer proves a complete handshake with mutual TLS.
        Callable<Boolean> ask = () -> machine.ask(address, new byte[] {'{', '}'}).length > 0;
        Waiting.until("the cluster port answers", ask);

        for (HandshakeFlood flood : HandshakeFlood.values()) {
            // Only an enrollment accepts the certificates of strangers.
            endure(
                    balancer,
                    flood,
                    clusterPort,
                    flood == HandshakeFlood.LONG_SUBJECTS ? EnrollmentClient.PROTOCOL : "scrimp-cluster",
                    ask);
        }
        endure(balancer, HandshakeFlood.SMALL_HELLOS, clusterPort, "scrimp-tunnel", ask);
    }

    private Scrimp start(boolean jdkTls) throws Exception {
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        authority.issue(HOST, VAULT).write(chain, key);
        Path clientCa =
                Files.writeString(directory.resolve("ca.pem"), TestCertificateAuthority.pem(authority.certificate()));
        TestEndpoint endpoint = rig.closing(TestEndpoint.of(new Http3Application()));
        List<String> jvm = new ArrayList<>(List.of(Rig.operatorsJvm(MemoryMode.SHIPPED.prepare(rig))));
        jvm.add("-Dio.netty.handler.ssl.noOpenSsl=" + jdkTls);
        Consumer<ObjectNode> settings = config -> {
            config.put("port", clusterPort).put("cluster-secret", secret.reveal());
            ObjectNode own = config.putObject("load-balancer-config")
                    .put("https-redirect-port", "off")
                    .put("state-dir", directory.resolve("state").toString())
                    .put("tls-chain-location", chain.toString())
                    .put("tls-key-location", key.toString());
            route(own, "web", endpoint);
            route(own, "vault", endpoint)
                    .putArray("filters")
                    .addObject()
                    .putObject("auth")
                    .put("client-ca", clientCa.toString());
        };
        return new Site(rig, directory)
                .balancer(settings, jvm.toArray(String[]::new))
                .process();
    }

    private ObjectNode route(ObjectNode own, String name, TestEndpoint endpoint) {
        return own.withArray("/static-backends")
                .addObject()
                .put("name", name)
                .put("domains", name + ".test")
                .put("listen-port", httpsPort)
                .put("address", "127.0.0.1:" + endpoint.port());
    }

    /** Opens up to 500 hostile connections a second, and starts an honest attempt after every tenth. */
    private void endure(Scrimp balancer, HandshakeFlood flood, int port, String protocol, Callable<Boolean> honest)
            throws Exception {
        List<Socket> sockets = new ArrayList<>();
        List<Future<Boolean>> attempts = new ArrayList<>();
        ExecutorService clients = Executors.newFixedThreadPool(8);
        try (ResidentMemory memory = new ResidentMemory(balancer.pid())) {
            long start = System.nanoTime();
            for (int i = 0; i < CONNECTIONS; i++) {
                LockSupport.parkNanos(start + i * 2_000_000L - System.nanoTime());
                sockets.add(attack(flood, port, protocol));
                if (i % 10 == 0) {
                    attempts.add(clients.submit(honest));
                }
            }
            List<String> failures = failuresOf(attempts);
            Figures.tell(
                    flood + " for " + protocol,
                    failures.size() + " of " + attempts.size() + " failed; " + memory.peaks());
            assertThat(failures).as(flood.name()).hasSizeLessThanOrEqualTo(attempts.size() / 100);
            assertThat(memory.mostAnonymousKiB()).as(flood.name()).isLessThan(MemoryMode.SHIPPED.bytes >> 10);
        } finally {
            clients.shutdownNow();
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    private static List<String> failuresOf(List<Future<Boolean>> attempts) throws InterruptedException {
        List<String> failures = new ArrayList<>();
        for (Future<Boolean> attempt : attempts) {
            try {
                assertThat(attempt.get()).isTrue();
            } catch (ExecutionException e) {
                failures.add(e.getMessage());
            }
        }
        return failures;
    }

    private static Socket attack(HandshakeFlood flood, int port, String protocol) throws Exception {
        Socket socket = new Socket("127.0.0.1", port, InetAddress.getByName("127.0.0.2"), 0);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(Patience.PATIENCE_MILLIS);
        try {
            flood.send(socket, VAULT, protocol);
        } catch (IOException refused) {
            socket.close();
        }
        return socket;
    }
}
