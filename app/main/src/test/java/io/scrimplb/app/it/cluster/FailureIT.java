package io.scrimplb.app.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.CpuWait;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Backend processes that die, hang or leave while their applications, which live in this JVM, go on answering. */
@Tag(Part.TIMING)
class FailureIT {
    private static final Duration KILLED = Duration.ofSeconds(3);
    private static final Duration HUNG = Duration.ofSeconds(10);

    /** The waits of many threads may add up to more than the time that has passed. So at most this is forgiven, and no more than the limit itself. */
    private static final Duration MOST_CPU_WAIT = Duration.ofSeconds(5);

    private static final int KILLS = TestSize.of(1, 3);
    private static final int REQUESTS_PER_SECOND = TestSize.of(200, 500);

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void aKilledBackendIsOutOfTheTableWithinThreeSeconds() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer();
        TestEndpoint staying = rig.closing(TestEndpoint.named("staying"));
        TestEndpoint dying = rig.closing(TestEndpoint.named("dying"));
        int port = Ports.listen();
        site.embeddedBackend("web", staying.port(), "web.test", port);
        List<String> survivor = List.of("127.0.0.1:" + staying.port());
        List<Duration> unused = new ArrayList<>();
        List<Duration> gone = new ArrayList<>();
        for (int i = 0; i < KILLS; i++) {
            Scrimp backend = site.backend("web", dying.port(), "web.test", port);
            awaitEndpoints(balancer, 2);
            CpuWait wait = CpuWait.fromNowOn(balancer.process());
            backend.kill();
            long start = System.nanoTime();
            Waiting.timed("the killed one is not used", () -> used(balancer).equals(survivor));
            unused.add(Figures.since(start));
            Waiting.timed(
                    "the killed one is out of the table",
                    () -> endpoints(balancer).equals(survivor));
            Duration out = Figures.since(start);
            gone.add(out);
            assertThat(out).isLessThanOrEqualTo(extended(KILLED, wait));
        }
        Figures.tell("kill -9 to not used", unused);
        Figures.tell("kill -9 to out of the table", gone);
        assertThat(HttpClientConnection.get(port, "web.test", "/").body()).isEqualTo("staying");
    }

    @Test
    void aHungBackendIsLeftOutWithinTenSecondsAndIsBackWhenItGoesOn() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer();
        TestEndpoint steady = rig.closing(TestEndpoint.named("steady"));
        TestEndpoint hanging = rig.closing(TestEndpoint.named("hanging"));
        int port = Ports.listen();
        site.embeddedBackend("web", steady.port(), "web.test", port);
        Scrimp backend = site.backend("web", hanging.port(), "web.test", port);
        awaitEndpoints(balancer, 2);

        CpuWait wait = CpuWait.fromNowOn(balancer.process());
        backend.signal("STOP");
        List<String> survivor = List.of("127.0.0.1:" + steady.port());
        Duration out =
                Waiting.timed("the hung one is not used", () -> used(balancer).equals(survivor));
        Duration limit = extended(HUNG, wait);
        for (int i = 0; i < 4; i++) {
            assertThat(HttpClientConnection.get(port, "web.test", "/").body()).isEqualTo("steady");
        }
        // Long enough for it to be voted out, so that it has to come back as a newcomer does.
        Waiting.until(
                "the hung one is out of the table", () -> endpoints(balancer).equals(survivor));
        backend.signal("CONT");
        Duration back = awaitEndpoints(balancer, 2);

        Figures.tell("SIGSTOP to not used", out);
        Figures.tell("SIGCONT to used again", back);
        assertThat(out).isLessThanOrEqualTo(limit);
    }

    @Test
    void aCleanEndFailsNoRequestOfASteadyLoad() throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer();
        TestEndpoint staying = rig.closing(TestEndpoint.named("staying"));
        TestEndpoint leaving = rig.closing(TestEndpoint.named("leaving"));
        int port = Ports.listen();
        site.embeddedBackend("web", staying.port(), "web.test", port);
        Scrimp backend = site.backend("web", leaving.port(), "web.test", port);
        awaitEndpoints(balancer, 2);

        Load load = rig.closing(new Load(port, "web.test", REQUESTS_PER_SECOND));
        Waiting.until("the load runs", () -> load.answered() > 2 * REQUESTS_PER_SECOND);
        assertThat(leaving.requests()).isGreaterThan(REQUESTS_PER_SECOND / 2);

        CpuWait wait = CpuWait.fromNowOn(backend, balancer.process());
        backend.term();
        Duration out = Waiting.timed("the leaving one is out of the table", () -> {
            wait.look();
            return endpoints(balancer).equals(List.of("127.0.0.1:" + staying.port()));
        });
        Duration limit = extended(KILLED, wait);
        long last = leaving.requests();
        long mark = load.answered();
        assertThat(backend.awaitExit()).isZero();
        Waiting.until("the load goes on", () -> load.answered() > mark + REQUESTS_PER_SECOND);
        load.close();

        Figures.tell("TERM of a backend to out of the table", out);
        Figures.tell(
                "requests under that load",
                load.answered() + " at " + load.rate() + "/s, failed: "
                        + load.failures().size());
        assertThat(load.failures()).isEmpty();
        assertThat(out).isLessThanOrEqualTo(limit);
        // What was on its way when the table was read may still arrive.
        assertThat(leaving.requests() - last).as("requests after it left").isLessThanOrEqualTo(10);
    }

    /** The limit, and the time for which the machine has held the processes up. */
    private static Duration extended(Duration limit, CpuWait wait) {
        Duration waited = wait.soFar();
        Figures.tell("waits for a processor meanwhile", waited);
        return limit.plus(Collections.min(List.of(waited, limit, MOST_CPU_WAIT)));
    }

    private static Duration awaitEndpoints(Site.Balancer balancer, int count) {
        return Waiting.until(count + " endpoints are used", () -> used(balancer).size() == count);
    }

    private static List<String> used(Site.Balancer balancer) throws Exception {
        return balancer.admin().usedEndpoints("web");
    }

    private static List<String> endpoints(Site.Balancer balancer) throws Exception {
        return balancer.admin().endpoints("web");
    }
}
