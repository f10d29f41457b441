package io.scrimplb.app.it.floods;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Load;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Announcements cannot fill the heap of a load balancer with the packaged options for 128m. {@code -Dscrimp.hostile.seconds=20} makes the
 * loads last longer.
 */
@Tag(Part.FLOODS)
class AnnouncementMemoryIT {
    private static final Duration TIME = Duration.ofSeconds(Long.getLong("scrimp.hostile.seconds", 1));
    private static final int SENDERS = 16;

    @RegisterExtension
    final Rig rig = new Rig();

    private Site site;
    private Site.Balancer balancer;
    private TestEndpoint origin;
    private Load honest;
    private int port;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        port = Ports.listen();
        origin = rig.closing(TestEndpoint.named("served"));
        site = new Site(rig, directory);
        balancer = site.balancer(config -> {}, Rig.operatorsJvm(Role.LOAD_BALANCER, OptionalLong.of(128 << 20)));
        announce("honest", "");
        Waiting.routed(port, "honest.test", "served");
        honest = rig.closing(new Load(port, "honest.test", 100));
    }

    private HttpResponse<String> announce(String name, String filters) throws Exception {
        return put(
                "announcements/" + name + "?lease=10m",
                "{\"port\":%d,\"listen-port\":%d,\"domains\":\"%s.test\",\"filters\":[%s]}"
                        .formatted(origin.port(), port, name, filters));
    }

    private HttpResponse<String> put(String path, String body) throws Exception {
        return Operator.send(HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + balancer.admin().port() + "/api/v1/" + path))
                .timeout(PATIENCE)
                .PUT(HttpRequest.BodyPublishers.ofString(body))
                .build());
    }

    /** Runs numbered steps in parallel, and repeats them until the time is over. */
    private void flood(int steps, ThrowingConsumer<Integer> step) throws Exception {
        long start = System.nanoTime();
        AtomicInteger next = new AtomicInteger();
        Callable<Object> sender = Executors.callable(() -> {
            for (int i = next.getAndIncrement();
                    i < steps || Figures.since(start).compareTo(TIME) < 0;
                    i = next.getAndIncrement()) {
                step.accept(i % steps);
            }
        });
        ExecutorService senders = Executors.newFixedThreadPool(SENDERS);
        rig.closing((AutoCloseable) senders::shutdownNow);
        for (Future<Object> done : senders.invokeAll(Collections.nCopies(SENDERS, sender))) {
            done.get();
        }
    }

    private void assertUnharmed() throws Exception {
        for (String page : List.of("/metrics", "/api/v1/status", "/api/v1/applications", "/api/v1/routes")) {
            assertThat(balancer.admin().get(page).status()).as(page).isEqualTo(200);
        }
        honest.close();
        Figures.tell(
                "beside announcements",
                honest.answered() + " answered, " + honest.failures().size() + " failed");
        assertThat(honest.answered()).isPositive();
        assertThat(honest.failures()).isEmpty();
        assertThat(balancer.process().stderr()).noneMatch(line -> line.contains("OutOfMemoryError"));
    }

    @Test
    void tensOfThousandsOfEmptyFiltersAreRefused() throws Exception {
        String filters = "{},".repeat(85_000) + "{}";
        assertThat(announce("large", filters).body()).contains("too many");
        assertThat(announce("parsed", "{},".repeat(32) + "{}").body()).contains("more than 32");

        flood(SENDERS * 3, i -> {
            switch (i % 3) {
                case 0 -> announce("large", filters);
                case 1 -> put("config/applications/large", "{\"filters\":[" + filters + "]}");
                default -> announce("parsed", "{},".repeat(2_000) + "{}");
            }
        });

        assertUnharmed();
    }
}
