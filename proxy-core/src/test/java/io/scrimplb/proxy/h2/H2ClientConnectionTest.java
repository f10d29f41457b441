package io.scrimplb.proxy.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.partners.H2Frame;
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
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class H2ClientConnectionTest {
    /** Then each loop's share of the memory is next to nothing. */
    private static final int MANY_LOOPS = Integer.MAX_VALUE;

    private static final int MORE_THAN_FAIR = H2Limits.FAIR_BYTES + 1;

    private long nowNanos;
    private boolean clientReads = true;
    private final Loop loop = DetachedLoop.withClock(() -> nowNanos);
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
        channel = new EmbeddedChannel() {
            @Override
            protected void doWrite(ChannelOutboundBuffer waiting) throws Exception {
                if (clientReads) {
                    super.doWrite(waiting);
                }
            }
        };
        channel.pipeline().addLast(connection);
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

    /** Its PING frames and requests would pile up answers. */
    @Test
    void aClientThatLeavesMuchOutputUnreadIsNotRead() {
        channel.write(Unpooled.wrappedBuffer(new byte[128 * 1024]));
        connection.holdInput(0);
        assertThat(isRead()).as("with ordinary buffering").isTrue();

        channel.write(Unpooled.wrappedBuffer(new byte[256 * 1024]));
        connection.holdInput(0);
        assertThat(isRead()).as("with more").isFalse();

        channel.flush();
        assertThat(isRead()).as("when it has taken the output").isTrue();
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

    private void sweepAt(long nanos) {
        nowNanos = nanos;
        loop.tick();
        loop.forEachSweepable(sweepable -> sweepable.sweep(nanos));
    }

    /** With little output, the connection first reaches its idle timeout, and then waits for its GOAWAY to be read. */
    @ParameterizedTest
    @CsvSource({"1000000, 1", "1000, 2"})
    void aClientThatDoesNotReadIsCutAfterItsIdleTime(int waitingBytes, int minutes) {
        channel.writeInbound(
                Unpooled.copiedBuffer(Preface.BYTES, H2Frame.settings().bytes()).skipBytes(Preface.HEAD_BYTES));
        connection.readDeferred();
        clientReads = false;
        channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[waitingBytes]));
        sweepAt(0);

        long step = TimeUnit.SECONDS.toNanos(1);
        while (channel.isOpen() && nowNanos < 200 * step) {
            sweepAt(nowNanos + step);
        }

        assertThat(nowNanos / step).isBetween(60L * minutes, 60L * minutes + 3);
    }
}
