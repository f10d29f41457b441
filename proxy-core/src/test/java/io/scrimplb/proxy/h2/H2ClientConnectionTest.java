package io.scrimplb.proxy.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.tls.CertificateTable;
import io.scrimplb.proxy.transport.DetachedLoop;
import io.scrimplb.proxy.transport.loop.Loop;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class H2ClientConnectionTest {
    /** Then each loop's share of the memory is next to nothing. */
    private static final int MANY_LOOPS = Integer.MAX_VALUE;

    private static final int MORE_THAN_FAIR = H2Limits.FAIR_BYTES + 1;

    private final Loop loop = DetachedLoop.make();
    private H2ClientConnection connection;
    private EmbeddedChannel channel;

    @BeforeEach
    void open() {
        Snapshot snapshot = new Snapshot(
                1,
                Map.of(),
                Map.of(),
                Map.of(),
                CertificateTable.EMPTY,
                LimitSpec.defaults(),
                TimeoutSpec.defaults(),
                ProxyTrust.NONE);
        ProxyContext context = new ProxyContext(() -> snapshot, AccessLog.OFF, 1, Duration.ZERO);
        connection = H2ClientConnection.priorKnowledge(
                new H2Resources(new Exchange.Pool(loop, context), MANY_LOOPS),
                new ListenerHandle("web", 0, new ListenerCounters("web", 1)));
        channel = new EmbeddedChannel(connection);
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
        DetachedLoop.close(loop);
    }

    private boolean isRead() {
        return channel.config().isAutoRead();
    }

    @Test
    void aClientWhoseUploadsWaitIsNotReadWhileMemoryIsShort() {
        connection.holdInput(H2Limits.FAIR_BYTES);
        assertThat(isRead()).as("with a fair share").isTrue();

        connection.holdInput(1);
        assertThat(isRead()).as("with more").isFalse();

        connection.holdInput(-MORE_THAN_FAIR);
        assertThat(isRead()).as("when endpoints have taken it").isTrue();
    }

    /** Its WINDOW_UPDATE frames let the responses go on. */
    @Test
    void aClientForWhichResponsesWaitIsStillRead() {
        connection.hold(MORE_THAN_FAIR);

        assertThat(connection.h2().full()).isTrue();
        assertThat(isRead()).isTrue();
    }

    @Test
    void aDownloadMovesAlthoughTheSameAmountWaitsAgain() {
        connection.hold(1000);
        long before = connection.progressMark();
        connection.hold(1000);
        assertThat(connection.progressMark()).as("nothing has left").isEqualTo(before);

        connection.hold(-1000);

        assertThat(connection.heldBytes()).isEqualTo(1000);
        assertThat(connection.progressMark()).isGreaterThan(before);
    }
}
