package io.scrimplb.proxy;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The rehearsal of shedding is repeated when a load balancer could not be replaced. */
@Timeout(120)
class WarmUpPortsTest {
    private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

    private static long open() throws IOException {
        try (Stream<Path> descriptors = Files.list(DESCRIPTORS)) {
            return descriptors.count();
        }
    }

    @Test
    void sheddingLeavesNoSocketOpen() throws Exception {
        assumeTrue(Files.isDirectory(DESCRIPTORS));
        // The first one may load libraries.
        rehearse();
        long before = open();
        for (int i = 0; i < 3; i++) {
            rehearse();
        }
        await().atMost(Duration.ofSeconds(30)).until(() -> open() <= before);
    }

    /** Each proxy does it only once. */
    private static void rehearse() throws IOException {
        try (ProxyServer proxy = ProxyServer.create(ProxyOptions.defaults())) {
            proxy.rehearseShedding();
        }
    }
}
