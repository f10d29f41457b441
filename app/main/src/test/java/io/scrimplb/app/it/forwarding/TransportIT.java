package io.scrimplb.app.it.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How sockets are served, as the jar does it: the libraries it brings, and what it does without them. */
@Tag(Part.SCENARIOS)
class TransportIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Path config(Site site, TestEndpoint origin, int port, String transport) throws Exception {
        ObjectNode config = site.member(Ports.any());
        ObjectNode own = config.withObject("/load-balancer-config");
        own.put("transport", transport);
        ObjectNode web = own.withArray("static-backends").addObject();
        web.put("name", "web").put("listen-port", port);
        web.putArray("address").add("127.0.0.1:" + origin.port());
        web.putArray("domains").add("web.test");
        return site.write(transport + origin.port() + ".json", config);
    }

    private static List<String> fallbacks(Scrimp lb) {
        return lb.stderr().stream()
                .filter(line -> line.contains("is used instead"))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "epoll", "nio"})
    void everyTransportServesWithoutAFallback(String transport) throws Exception {
        Site site = new Site(rig, directory);
        TestEndpoint origin = rig.closing(TestEndpoint.named("web"));
        int port = Ports.listen();

        Scrimp lb = rig.scrimp("lb", "-c", config(site, origin, port, transport).toString())
                .start();

        Waiting.routed(port, "web.test", "web");
        assertThat(fallbacks(lb)).isEmpty();
    }

    @Test
    void withoutTheLibrariesTheJdksOwnIsUsedAndOneLineSaysWhy() throws Exception {
        Site site = new Site(rig, directory);
        TestEndpoint origin = rig.closing(TestEndpoint.named("web"));
        int port = Ports.listen();

        Scrimp lb = rig.scrimp("lb", "-c", config(site, origin, port, "epoll").toString())
                .jvm(Rig.smallJvmWith("-Dio.netty.transport.noNative=true"))
                .start();

        Waiting.routed(port, "web.test", "web");
        lb.awaitLog("is used instead");
        assertThat(fallbacks(lb)).hasSize(1);
        assertThat(fallbacks(lb).get(0)).contains("epoll cannot be used: ").contains("NIO is used instead");
    }

    @Test
    void aSecondLoadBalancerDoesNotShareThePortsOfTheFirst() throws Exception {
        Site site = new Site(rig, directory);
        TestEndpoint first = rig.closing(TestEndpoint.named("first"));
        TestEndpoint second = rig.closing(TestEndpoint.named("second"));
        int port = Ports.listen();
        rig.scrimp("lb", "-c", config(site, first, port, "epoll").toString()).start();
        Waiting.routed(port, "web.test", "first");

        Scrimp other = rig.scrimp(
                        "lb", "-c", config(site, second, port, "epoll").toString())
                .start();

        other.awaitLog(
                line -> line.contains(":" + port + " is taken by another program"), "that port " + port + " is taken");
        for (int i = 0; i < 20; i++) {
            assertThat(HttpClientConnection.get(port, "web.test", "/").body()).isEqualTo("first");
        }
    }
}
