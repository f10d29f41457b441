package io.scrimplb.app.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Many clients that read nothing, and a load balancer with as little memory as the container image gives it. */
@Timeout(Rig.TEST_SECONDS)
class StalledClientsIT {
    private static final long MEMORY = 128L << 20;

    /** Twice as many as used up all buffers. */
    private static final int MANY = 500;

    private static final int LARGE = 40 << 20;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final List<Socket> stalled = new ArrayList<>();

    @Test
    void aPoliteClientIsServedWhileManyReadNothing() throws Exception {
        TestEndpoint origin = rig.closing(TestEndpoint.of((request, in, out) -> answer(request.target(), out)));
        rig.closing((AutoCloseable) this::closeAll);
        int port = Ports.listen();
        Site.Balancer balancer = new Site(rig, directory)
                .balancer(
                        config -> {
                            ObjectNode settings = config.putObject("load-balancer-config");
                            settings.putObject("limits").put("connections-per-client", 2 * MANY);
                            ArrayNode backends = settings.putArray("static-backends");
                            backends.addObject()
                                    .put("name", "web")
                                    .put("listen-port", port)
                                    .putArray("addresses")
                                    .add("127.0.0.1:" + origin.port());
                        },
                        Rig.operatorsJvm(Role.LOAD_BALANCER, OptionalLong.of(MEMORY)));
        for (int i = 0; i < MANY; i++) {
            stall(port);
            if (i % 10 == 0) {
                assertThat(HttpClientConnection.get(port, "web.test", "/").body())
                        .as("with %d stalled clients", i + 1)
                        .isEqualTo("served");
            }
        }
        Figures.tell(
                "buffers with " + MANY + " stalled clients",
                balancer.admin()
                        .get("/metrics")
                        .body()
                        .lines()
                        .filter(line -> line.startsWith("scrimp_stalled_connections_closed_total ")
                                || line.startsWith("scrimp_buffer"))
                        .toList()
                        .toString());
    }

    private static void answer(String target, OutputStream out) throws IOException {
        if (!target.equals("/large")) {
            TestEndpoint.reply(out, "served");
            return;
        }
        out.write(("HTTP/1.1 200 OK\r\nContent-Length: " + LARGE + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
        byte[] part = new byte[64 * 1024];
        for (int sent = 0; sent < LARGE; sent += part.length) {
            out.write(part);
        }
    }

    /** Asks for a large response and reads nothing. */
    private void stall(int port) throws IOException {
        Socket client = new Socket();
        stalled.add(client);
        client.setReceiveBufferSize(4 * 1024);
        client.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 5_000);
        client.getOutputStream()
                .write("GET /large HTTP/1.1\r\nHost: web.test\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    }

    private void closeAll() throws IOException {
        for (Socket client : stalled) {
            client.close();
        }
    }
}
