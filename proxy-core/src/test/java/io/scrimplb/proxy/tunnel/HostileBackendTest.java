package io.scrimplb.proxy.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Frames with which a backend could fill the memory of a load balancer. It never confirms the load balancer's settings. */
final class HostileBackendTest {
    private static final int FRAME_HEAD_BYTES = 9;

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final StalledOutput output = new StalledOutput();
    private HubConnection connection;

    /** Keeps back what is written, as a backend that does not read. */
    private static final class StalledOutput extends ChannelOutboundHandlerAdapter {
        boolean stalled;

        @Override
        public void flush(ChannelHandlerContext ctx) {
            if (!stalled) {
                ctx.flush();
            }
        }
    }

    @BeforeEach
    void open() {
        channel.freezeTime();
        channel.pipeline().addLast(output);
        connection = new HubConnection(channel, new StreamWindow.Budget(0), changed -> {});
        channel.runPendingTasks();
        channel.releaseOutbound();
        send(Http2FrameTypes.SETTINGS, 0, 0, 0xf5, 0xc0, 0, 0, 0, 0);
        assertThat(connection.isReady()).isTrue();
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private void send(int type, int flags, int stream, int... payload) {
        ByteBuf frame = Unpooled.buffer()
                .writeMedium(payload.length)
                .writeByte(type)
                .writeByte(flags)
                .writeInt(stream);
        for (int one : payload) {
            frame.writeByte(one);
        }
        if (channel.isOpen()) {
            channel.writeInbound(frame);
        }
    }

    /** The types of the frames that were sent since the last call. */
    private List<Byte> answers() {
        channel.runPendingTasks();
        ByteBuf all = Unpooled.buffer();
        for (ByteBuf next = channel.readOutbound(); next != null; next = channel.readOutbound()) {
            all.writeBytes(next);
            next.release();
        }
        List<Byte> types = new ArrayList<>();
        for (int at = 0; at < all.writerIndex(); at += FRAME_HEAD_BYTES + all.getUnsignedMedium(at)) {
            types.add(all.getByte(at + 3));
        }
        return types;
    }

    @Test
    void itCannotOpenStreams() {
        send(Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, 2, 0x88);

        assertThat(connection.codec.connection().stream(2)).isNull();
        assertThat(answers()).doesNotContain(Http2FrameTypes.RST_STREAM);
    }

    @ParameterizedTest
    @CsvSource({Http2FrameTypes.PING + ", 8", Http2FrameTypes.SETTINGS + ", 0"})
    void itMayAskAsOftenAsItNeedsButNotWithoutEnd(int type, int bytes) {
        for (int i = 0; i < 2 * HubConnection.MAX_QUESTIONS; i++) {
            send(type, 0, 0, new int[bytes]);
            connection.tick();
        }
        assertThat(channel.isOpen()).isTrue();

        for (int i = 0; i <= HubConnection.MAX_QUESTIONS; i++) {
            send(type, 0, 0, new int[bytes]);
        }
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void framesOfAStreamThatWasResetGetNoAnswer() {
        connection.writeHead(3, new DefaultHttp2Headers().method("CONNECT"), false);
        connection.abort(connection.codec.connection().stream(3));
        assertThat(answers()).containsOnlyOnce(Http2FrameTypes.RST_STREAM);

        send(Http2FrameTypes.DATA, 0, 3, 'x');

        assertThat(answers()).isEmpty();
        assertThat(channel.isOpen()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, false"})
    void itCannotTalkForEverWithoutReading(boolean stalled, boolean staysOpen) {
        output.stalled = stalled;

        for (int i = 0; i < TunnelConnection.UNREAD_TICKS + 10; i++) {
            send(Http2FrameTypes.WINDOW_UPDATE, 0, 0, 0, 0, 0, 1);
            connection.tick();
            channel.runPendingTasks();
        }

        assertThat(channel.isOpen()).isEqualTo(staysOpen);
    }
}
