package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.testing.LiveHeap;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import io.scrimplb.testing.TestSize;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Measures heap and time for random announcements of the maximum size, from members with join tokens. */
@Tag(Part.FLOODS)
class HostileAnnouncementsTest {
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private static final int ROUNDS = TestSize.of(10, 40);
    /** Heap of the registry, the spec and its compiled form. */
    private static final long MAX_HEAP_BYTES = 32L << 20;
    /** Processor time until an announcement is in force; about 400 ms on a small machine. */
    private static final long MAX_NANOS = 5_000_000_000L;

    private static final List<Claims> TOKENS = List.of(
            new Claims(List.of("*.example.com"), List.of(new PortRange(1, 65_535))),
            new Claims(List.of("*.example.com", "*.example.org"), List.of(new PortRange(1, 65_535))),
            new Claims(List.of(), List.of(new PortRange(2, 65_535))));

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 20261218})
    void heapAndTimeStayBoundedForAnyAnnouncement(long seed) throws Exception {
        Random random = new Random(seed);
        int port = RefusingAddress.portForLater();
        TestCluster cluster = new TestCluster(List.of(), new ApplicationQuota(MAX_HEAP_BYTES, 2));
        cluster.registry.policy(TestCluster.policy(
                new ClaimPolicy(List.of(), List.of(), port, ApplicationDefaults.BUILT_IN, ListenerTlsPolicy.OFF)));
        cluster.backend("owner", TestCluster.http("shop", "shop.example.com"));
        try (ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults())) {
            proxy.apply(cluster.registry.spec());
            long before = LiveHeap.bytes();
            long slowest = 0;
            for (int round = 0; round < ROUNDS; round++) {
                int member = random.nextInt(9);
                Application[] applications = HostileAnnouncements.applications(random);
                long start = THREADS.getCurrentThreadCpuTime();
                cluster.limited("guest" + member, TOKENS.get(member % TOKENS.size()), applications);
                proxy.apply(cluster.registry.spec());
                slowest = Math.max(slowest, THREADS.getCurrentThreadCpuTime() - start);
            }
            long heap = LiveHeap.bytes() - before;
            System.out.printf(
                    "FIGURE hostile announcements: %d KB of heap, slowest %d ms%n", heap / 1024, slowest / 1_000_000);
            assertThat(heap).isLessThan(MAX_HEAP_BYTES);
            assertThat(slowest).isLessThan(MAX_NANOS);
            assertThat(cluster.routes()).contains(port + " shop.example.com / shop");
            assertThat(cluster.endpoints("shop")).containsExactly("owner");
        }
    }
}
