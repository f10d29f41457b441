package io.scrimplb.app.hosting.announce;

import static io.scrimplb.app.routing.registry.TestCluster.reachedAt;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

final class ApplicationProbeTest {
    /** Attempts are recorded where they are made, because the listening application never sees a probe. */
    private final List<InetSocketAddress> attempts = new ArrayList<>();

    private Map<InetSocketAddress, Prober.Result> connect(List<InetSocketAddress> addresses, Duration limit) {
        attempts.addAll(addresses);
        return Prober.probeAll(addresses, PATIENCE);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void anApplicationThatRetreatsToLoopbackIsFollowed() throws IOException {
        int port = RefusingAddress.portForLater();
        Application blog = reachedAt(port, "blog");
        InetSocketAddress outer = new InetSocketAddress("127.0.0.5", port);
        InetSocketAddress loopback = new InetSocketAddress("127.0.0.1", port);
        Map<Application, InetSocketAddress> located = new HashMap<>();
        ManualWorker worker = new ManualWorker();
        try (ApplicationProbe probe = new ApplicationProbe(
                        asked -> List.of(outer, loopback), located::putAll, this::connect, worker);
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
    void aChangeProbesOnlyNewAndSilentApplications() {
        Application blog = reachedAt(1, "blog");
        Application silent = reachedAt(2, "silent");
        Application shop = reachedAt(3, "shop");
        List<Integer> ports = new ArrayList<>();
        ManualWorker worker = new ManualWorker();
        try (ApplicationProbe probe = new ApplicationProbe(
                asked -> List.of(new InetSocketAddress("127.0.0.1", asked.applicationPort())),
                located -> {},
                (addresses, limit) -> {
                    int port = addresses.get(0).getPort();
                    ports.add(port);
                    return Map.of(addresses.get(0), port == 2 ? Prober.Result.REFUSED : Prober.Result.LISTENING);
                },
                worker)) {
            probe.check(List.of(blog, silent), false);
            probe.check(List.of(blog, silent, shop), false);
            probe.check(List.of(blog, shop), false);
            worker.runDue();

            assertThat(ports).containsExactly(1, 2, 2, 3);
        }
    }

    @Test
    void anApplicationThatStartsLaterIsFoundWhereItListensWithOneConnectionAttempt() throws IOException {
        int port = RefusingAddress.portForLater();
        Application blog = reachedAt(port, "blog");
        InetSocketAddress outer = new InetSocketAddress("127.0.0.5", port);
        InetSocketAddress loopback = new InetSocketAddress("127.0.0.1", port);
        Map<Application, InetSocketAddress> located = new HashMap<>();
        ManualWorker worker = new ManualWorker();
        try (ApplicationProbe probe = new ApplicationProbe(
                        asked -> List.of(outer, loopback), located::putAll, this::connect, worker);
                ServerSocketChannel application = ServerSocketChannel.open()) {
            probe.check(List.of(blog), false);
            worker.runDue();
            application.bind(loopback);
            attempts.clear();

            worker.advance(Duration.ofSeconds(1));

            assertThat(located).containsExactly(Map.entry(blog, loopback));
            worker.advance(Duration.ofMinutes(1));
            assertThat(attempts).containsExactly(outer, loopback);
        }
    }
}
