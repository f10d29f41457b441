package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.CapturedLog;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RefusalLogTest {
    @Test
    void manyRefusalsAreLoggedInOneLinePerMinute() throws Exception {
        InetAddress stranger = InetAddress.getByName("203.0.113.7");
        RefusalLog log = new RefusalLog();

        List<String> lines = lines(() -> {
            log.log(0);
            for (int i = 0; i < 1_000; i++) {
                log.refused(stranger, "the peer does not use the cluster protocol");
            }
            log.refused(null, "too many at a time");
            log.log(0);
            log.refused(stranger, "again");
            log.log(0);
            log.log(TimeUnit.SECONDS.toNanos(59));
        });

        assertThat(lines)
                .singleElement()
                .asString()
                .contains("refused 1001 connections", "203.0.113.7", "the peer does not use the cluster protocol");
        assertThat(log.count()).isEqualTo(1_002);
        assertThat(lines(() -> log.log(TimeUnit.SECONDS.toNanos(60))))
                .singleElement()
                .asString()
                .contains("refused a connection", "again");
    }

    @Test
    void singleRefusalIsLoggedAsOne() throws Exception {
        RefusalLog log = new RefusalLog();
        List<String> lines = lines(() -> {
            log.refused(null, "too many at a time");
            log.log(0);
        });
        assertThat(lines)
                .singleElement()
                .asString()
                .contains("refused a connection", "an unknown address", "too many at a time");
    }

    private static List<String> lines(Runnable work) {
        try (CapturedLog log = new CapturedLog()) {
            work.run();
            return log.lines("RefusalLog");
        }
    }
}
