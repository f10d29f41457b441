package io.scrimplb.app.it.deploys;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Applications are stopped, updated and started again under load, some of it slow, and no request fails. */
@Tag(Part.SCENARIOS)
class ServerUpdateIT {
    private static final int REQUESTS_PER_SECOND = 100;
    private static final Duration SLOW = Duration.ofSeconds(2);
    private static final String HOST = "web.test";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final CountDownLatch never = new CountDownLatch(1);
    private int port;

    /**
     * A backend and the application beside it.
     *
     * @param busy requests that the application works on
     */
    private record Server(Scrimp backend, int adminPort, TestEndpoint application, AtomicInteger busy) {}

    @Test
    void applicationsAreStoppedAfterADrainWithoutALostRequest() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer();
        port = Ports.listen();
        Server first = server(site, "first");
        Server second = server(site, "second");
        Waiting.until(
                "both are used", () -> balancer.admin().usedEndpoints("web").size() == 2);
        Load quick = rig.closing(new Load(port, HOST, REQUESTS_PER_SECOND));
        Load slow = rig.closing(new Load(port, HOST, "/slow", 5));
        Waiting.until("slow requests are answered", () -> slow.answered() > 5);

        long start = System.nanoTime();
        drain(first, "web", "--wait");
        Figures.tell("scrimp drain --wait with requests of 2 s in flight", Figures.since(start));
        assertThat(first.busy()).as("requests that would be cut").hasValue(0);
        long served = first.application().requests();
        long mark = quick.answered();
        Waiting.until("the load goes on", () -> quick.answered() > mark + REQUESTS_PER_SECOND / 2);
        assertThat(first.application().requests()).as("requests while drained").isEqualTo(served);
        first.application().close();
        TestEndpoint updated =
                rig.closing(application("updated", first.application().port(), first.busy()));
        drain(first, "--undo");
        Waiting.until("the updated one is used", () -> updated.requests() > 10);

        start = System.nanoTime();
        second.backend().term();
        assertThat(second.backend().awaitExit()).isZero();
        assertThat(second.busy()).as("requests that would be cut").hasValue(0);
        second.application().close();
        Figures.tell("TERM of a backend to its exit with requests of 2 s in flight", Figures.since(start));
        long rest = slow.answered();
        Waiting.until("slow requests go on", () -> slow.answered() > rest + 3);

        quick.close();
        slow.close();
        Figures.tell("requests during both", quick.answered() + slow.answered() + "");
        assertThat(quick.failures()).isEmpty();
        assertThat(slow.failures()).isEmpty();
    }

    private Server server(Site site, String name) throws IOException {
        int adminPort = Ports.any();
        Path file = site.backendFile(config -> config.put("admin-address", "127.0.0.1:" + adminPort));
        AtomicInteger busy = new AtomicInteger();
        // Not any free port: while the application is updated, an outgoing connection could take it.
        TestEndpoint application = rig.closing(application(name, Ports.any(), busy));
        Scrimp backend = rig.scrimp(
                        "backend",
                        "-c",
                        file.toString(),
                        "--app",
                        "web=" + application.port() + "," + HOST + "@" + port)
                .start();
        return new Server(backend, adminPort, application, busy);
    }

    private TestEndpoint application(String name, int at, AtomicInteger busy) throws IOException {
        return TestEndpoint.at(new InetSocketAddress(InetAddress.getLoopbackAddress(), at), (request, in, out) -> {
            busy.incrementAndGet();
            if (request.target().equals("/slow")) {
                assertThat(never.await(SLOW.toMillis(), TimeUnit.MILLISECONDS)).isFalse();
            }
            busy.decrementAndGet();
            TestEndpoint.reply(out, name);
        });
    }

    private void drain(Server server, String... flags) throws Exception {
        String[] command = new String[flags.length + 3];
        command[0] = "drain";
        command[1] = "--admin-address";
        command[2] = "127.0.0.1:" + server.adminPort();
        System.arraycopy(flags, 0, command, 3, flags.length);
        Scrimp process = rig.scrimp(command).run();
        assertThat(process.awaitExit()).as(process.report()).isZero();
    }
}
