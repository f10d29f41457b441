package io.scrimplb.app.it.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The presets of {@code trusted-proxies}, with a load balancer in this process. */
@Tag(Part.SCENARIOS)
class TrustedProxiesIT {
    private static final String FRIEND = "203.0.113.5";
    private static final String EDGE = "173.245.48.1";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int port;

    /** The test plays a private proxy between Cloudflare and the load balancer, because it cannot have an address of Cloudflare. */
    @Test
    void allowRateLimitsAndTheLogSeeTheClientBehindCloudflare() throws Exception {
        start("\"cloudflare\", \"private\", \"192.0.2.0/24\"");

        assertThat(status(FRIEND + ", " + EDGE)).isEqualTo(200);
        assertThat(status(FRIEND + ", 2606:4700::1, 192.0.2.1"))
                .as("the same client")
                .isEqualTo(429);
        assertThat(status("203.0.113.6, " + EDGE)).as("another client").isEqualTo(200);
        assertThat(status("203.0.113.7, 198.51.100.1, " + EDGE))
                .as("a client that forges")
                .isEqualTo(403);
        assertThat(status("203.0.113.7, 2a06:98c0:3600::103, " + EDGE))
                .as("a Worker that forges")
                .isEqualTo(403);
        assertThat(status("203.0.113.7, 100.64.0.1"))
                .as("a neighbour behind the provider's NAT")
                .isEqualTo(403);

        Waiting.until("logged", () -> logged().size() == 6);
        assertThat(logged()).contains(FRIEND, "203.0.113.6", "198.51.100.1").doesNotContain(EDGE, "203.0.113.7");
    }

    @Test
    void aClientThatGoesAroundCloudflareCannotNameAnotherAddress() throws Exception {
        start("\"cloudflare\"");

        assertThat(status(FRIEND + ", " + EDGE)).isEqualTo(403);

        Waiting.until("logged", () -> logged().equals(List.of("127.0.0.1")));
    }

    private void start(String proxies) throws Exception {
        LocalHttp application = rig.closing(new LocalHttp(exchange -> LocalHttp.text(exchange, 200, "hello")));
        port = Ports.listen();
        Path file = Files.writeString(directory.resolve("lb.json"), """
                {"bind-address": "127.0.0.1", "port": 0, "admin-address": "off",
                 "load-balancer-config": {"state-dir": "%s", "trusted-proxies": [%s],
                   "access-log": {"format": "json", "target": "%s"},
                   "static-backends": [{"name": "web", "address": "%s", "listen-port": %d,
                     "filters": [{"allow": "203.0.113.0/24"}], "rate-limit": {"requests": 1, "per": "1h"}}]}}
                """.formatted(
                        directory.resolve("state"),
                        proxies,
                        directory.resolve("log"),
                        URI.create(application.url()).getAuthority(),
                        port));
        LoadBalancer balancer = rig.closing(LoadBalancer.start(
                Site.load(file, Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), Ports.listen(), Ports.listen())));
        Waiting.until(
                "listening",
                () -> balancer.listeners().values().stream().anyMatch(address -> address.getPort() == port));
    }

    private int status(String forwardedFor) throws IOException {
        // The headers follow the value of Host.
        String headers = "a.test\r\nX-Forwarded-For: " + forwardedFor
                + "\r\nCF-Connecting-IP: 203.0.113.7\r\nX-Real-IP: 203.0.113.7";
        return HttpClientConnection.get(port, headers, "/").status();
    }

    private List<String> logged() throws IOException {
        List<String> clients = new ArrayList<>();
        for (String line : Files.readAllLines(directory.resolve("log"))) {
            clients.add(new ObjectMapper().readTree(line).path("client_ip").asText());
        }
        return clients;
    }
}
