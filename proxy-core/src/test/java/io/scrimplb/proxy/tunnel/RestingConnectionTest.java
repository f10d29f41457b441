package io.scrimplb.proxy.tunnel;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.scrimplb.proxy.transport.DetachedLoop;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The pings on a connection without streams. */
final class RestingConnectionTest {
    private static final String SLOT = "f5c000000000";
    private static final String PING = "0000000000000000";

    private final Loop loop = DetachedLoop.make();
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private HubConnection connection;

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
        DetachedLoop.close(loop);
    }

    @Test
    void aBackendThatPingsNowAndThenGetsNoPingsAndKeepsItsConnection() {
        open();

        for (int i = 0; i < 2 * HubConnection.MAX_CONTROL_FRAMES; i++) {
            assertThat(writesIn(25, true)).isZero();
            send(Http2FrameTypes.PING, 0, PING);
            channel.releaseOutbound();
        }

        assertThat(connection.isUnresponsive()).isFalse();
        assertThat(channel.isOpen()).isTrue();
    }

    @Test
    void pingsThatComeInPairsDoNotAddUpOverManyRests() {
        open();

        for (int i = 0; i < 2 * HubConnection.MAX_CONTROL_FRAMES; i++) {
            writesIn(25, true);
            send(Http2FrameTypes.PING, 0, PING);
            send(Http2FrameTypes.PING, 0, PING);
        }

        assertThat(channel.isOpen()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"2, true", "3, false"})
    void aBackendMayPingTwiceASecond(int perSecond, boolean staysOpen) {
        open();

        for (int second = 0; second < 2 * HubConnection.MAX_CONTROL_FRAMES && channel.isOpen(); second++) {
            writesIn(1, true);
            for (int i = 0; i < perSecond && channel.isOpen(); i++) {
                send(Http2FrameTypes.PING, 0, PING);
            }
            channel.releaseOutbound();
        }

        assertThat(channel.isOpen()).isEqualTo(staysOpen);
    }

    @Test
    void aConnectionWithAStreamGetsAPingEverySecond() {
        open();
        connection.add(1);

        assertThat(writesIn(20, true)).isEqualTo(20);
    }

    @Test
    void aStreamEndsTheRest() {
        open();
        writesIn(5, true);

        connection.add(1);

        assertThat(writesIn(3, false)).isPositive();
        assertThat(connection.isUnresponsive()).isTrue();
    }

    @Test
    void aStreamOnAConnectionThatBrokeDuringItsRestBlamesTheTunnelAndNotTheEndpoint() {
        open();
        writesIn(5, true);
        TunnelStream stream = new TunnelStream(null, channel.eventLoop());
        stream.begin(connection.add(1));

        writesIn(3, false);
        assertThat(stream.hasBegunAtOnce()).isFalse();

        send(Http2FrameTypes.PING, 1, PING);
        assertThat(stream.hasBegunAtOnce()).isTrue();
        stream.leave();
    }

    @Test
    void aConnectionThatBreaksDuringItsRestIsClosedWithinAMinute() {
        open();

        writesIn(60, false);

        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void aBackendNoticesWithinSixSecondsThatItsFirstConnectionHasBroken() {
        try (EventLoops loops = EventLoops.single(SocketApi.NIO)) {
            channel.freezeTime();
            var first = new SpokeConnection(channel, 0, loops, NEVER, () -> null, to -> null, stream -> true, () -> {});
            channel.writeInbound(Http2CodecUtil.connectionPrefaceBuf());
            send(Http2FrameTypes.SETTINGS, 0, "");
            writesIn(10, true);
            assertThat(first.isGood()).isTrue();

            writesIn(6, false);

            assertThat(first.isUnresponsive()).isTrue();
        }
    }

    @Test
    void aSilentBackendIsSuspectedWithinThreeSecondsAndCutAfterFifteen() {
        open();
        connection.add(1);

        writesIn(2, false);
        assertThat(connection.isUnresponsive()).isFalse();
        writesIn(1, false);
        assertThat(connection.isUnresponsive()).isTrue();
        writesIn(11, false);
        assertThat(channel.isOpen()).isTrue();
        writesIn(1, false);
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void theLoadBalancerPingsARestingConnectionAfter35Seconds() {
        open();

        assertThat(writesIn(35, true)).isZero();
        assertThat(writesIn(1, true)).isOne();
    }

    /** Some routers drop a connection after 30 seconds of silence. */
    @ParameterizedTest
    @CsvSource({"0, 3", "1, 25"})
    void aBackendPingsItsRestingConnections(int slot, int seconds) {
        try (EventLoops loops = EventLoops.single(SocketApi.NIO)) {
            channel.freezeTime();
            var unused =
                    new SpokeConnection(channel, slot, loops, NEVER, () -> null, to -> null, stream -> true, () -> {});
            channel.writeInbound(Http2CodecUtil.connectionPrefaceBuf());
            send(Http2FrameTypes.SETTINGS, 0, "");
            send(Http2FrameTypes.PING, 1, PING);
            channel.releaseOutbound();

            assertThat(writesIn(seconds, true)).isZero();
            assertThat(writesIn(1, true)).isOne();
        }
    }

    private void open() {
        channel.freezeTime();
        connection = new HubConnection(channel, loop, changed -> {});
        send(Http2FrameTypes.SETTINGS, 0, SLOT);
        channel.releaseOutbound();
    }

    /** Lets time pass, and counts the ticks at which the load balancer has written. */
    private int writesIn(int seconds, boolean answers) {
        int writes = 0;
        for (long millis = 0; millis < seconds * 1_000L; millis += TunnelConnection.TICK_MILLIS) {
            channel.advanceTimeBy(TunnelConnection.TICK_MILLIS, TimeUnit.MILLISECONDS);
            channel.runPendingTasks();
            channel.runPendingTasks();
            if (channel.releaseOutbound()) {
                writes++;
                if (answers) {
                    send(Http2FrameTypes.PING, 1, PING);
                }
            }
        }
        return writes;
    }

    private void send(int type, int flags, String hex) {
        byte[] payload = HexFormat.of().parseHex(hex);
        ByteBuf frame = Unpooled.buffer()
                .writeMedium(payload.length)
                .writeByte(type)
                .writeByte(flags)
                .writeInt(0);
        channel.writeInbound(frame.writeBytes(payload));
        channel.runPendingTasks();
    }
}
