package io.scrimplb.app.agent.announce;

import static io.scrimplb.app.routing.registry.TestCluster.reachedAt;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.process.ManualWorker;
import io.scrimplb.membership.Application;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

final class ApplicationProbeTest {
    @Test
    @EnabledOnOs(OS.LINUX)
    void anApplicationThatRetreatsToLoopbackIsFollowed() throws IOException {
        int port = RefusingAddress.portForLater();
        Application blog = reachedAt(port, "blog");
        InetSocketAddress outer = new InetSocketAddress("127.0.0.5", port);
        InetSocketAddress loopback = new InetSocketAddress("127.0.0.1", port);
        Map<Application, InetSocketAddress> located = new HashMap<>();
        ManualWorker worker = new ManualWorker();
        try (ApplicationProbe probe = new ApplicationProbe(asked -> List.of(outer, loopback), located::putAll, worker);
                ServerSocketChannel second = ServerSocketChannel.open()) {
            try (ServerSocketChannel first = ServerSocketChannel.open()) {
                first.bind(outer);
                probe.check(List.of(blog), true);
                worker.advance(Duration.ofSeconds(3));
                assertThat(located).containsEntry(blog, outer);
            }
            second.bind(loopback);
            worker.advance(Duration.ofSeconds(3));

            assertThat(located).containsEntry(blog, loopback);
        }
    }

    @Test
    void anApplicationThatStartsLaterIsFoundWhereItListensAndThenLeftAlone() throws IOException {
        int port = RefusingAddress.portForLater();
        Application blog = reachedAt(port, "blog");
        AtomicInteger lookups = new AtomicInteger();
        InetSocketAddress loopback = new InetSocketAddress("127.0.0.1", port);
        Map<Application, InetSocketAddress> located = new HashMap<>();
        ManualWorker worker = new ManualWorker();
        try (ApplicationProbe probe = new ApplicationProbe(
                        asked -> {
                            lookups.incrementAndGet();
                            return List.of(new InetSocketAddress("127.0.0.5", port), loopback);
                        },
                        located::putAll,
                        worker);
                ServerSocketChannel application = ServerSocketChannel.open()) {
            probe.check(List.of(blog), false);
            worker.runDue();
            application.bind(loopback);

            worker.advance(Duration.ofSeconds(1));

            assertThat(located).containsExactly(Map.entry(blog, loopback));
            lookups.set(0);
            worker.advance(Duration.ofMinutes(1));
            assertThat(lookups).hasValue(0);
        }
    }
}
