package io.scrimplb.proxy.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.scrimplb.proxy.transport.DetachedLoop;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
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

    private final Loop loop = DetachedLoop.make();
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
        connection = new HubConnection(channel, loop, changed -> {});
        channel.runPendingTasks();
        channel.releaseOutbound();
        send(Http2FrameTypes.SETTINGS, 0, 0, 0xf5, 0xc0, 0, 0, 0, 0);
        assertThat(connection.isReady()).isTrue();
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
        DetachedLoop.close(loop);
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

        assertThat(connection.streams()).isEmpty();
        assertThat(answers()).doesNotContain(Http2FrameTypes.RST_STREAM);
    }

    @ParameterizedTest
    @CsvSource({Http2FrameTypes.PING + ", 8", Http2FrameTypes.SETTINGS + ", 0"})
    void itMayAskAsOftenAsItNeedsButNotWithoutEnd(int type, int bytes) {
        for (int i = 0; i < 2 * HubConnection.MAX_CONTROL_FRAMES; i++) {
            send(type, 0, 0, new int[bytes]);
            connection.tick();
        }
        assertThat(channel.isOpen()).isTrue();

        for (int i = 0; i <= HubConnection.MAX_CONTROL_FRAMES; i++) {
            send(type, 0, 0, new int[bytes]);
        }
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void framesOfAStreamThatWasResetGetNoAnswer() {
        connection.abort(connection.add(3));
        assertThat(answers()).containsOnlyOnce(Http2FrameTypes.RST_STREAM);

        send(Http2FrameTypes.DATA, 0, 3, 'x');

        assertThat(answers()).isEmpty();
        assertThat(channel.isOpen()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0, true", "1, false"})
    void itCannotSendBeyondTheWindowOfAStream(int excess, boolean staysOpen) {
        connection.add(3);

        send(Http2FrameTypes.DATA, 0, 3, new int[WireStream.INITIAL_WINDOW_BYTES - 1]);
        send(Http2FrameTypes.DATA, 0, 3, new int[1 + excess]);

        assertThat(channel.isOpen()).isEqualTo(staysOpen);
    }

    @ParameterizedTest
    @CsvSource({
        Http2FrameTypes.DATA + ", 0, " + (TunnelWriter.MAX_FRAME_BYTES + 1),
        Http2FrameTypes.DATA + ", " + Http2Flags.PADDED + ", 1",
        Http2FrameTypes.HEADERS + ", 0, 0",
        Http2FrameTypes.HEADERS + ", " + Http2Flags.END_HEADERS + ", " + (TunnelReader.MAX_CONTROL_BYTES + 1),
        Http2FrameTypes.PUSH_PROMISE + ", " + Http2Flags.END_HEADERS + ", 4",
        Http2FrameTypes.RST_STREAM + ", 0, 3"
    })
    void aFrameThatNoTunnelUsesEndsTheConnection(int type, int flags, int bytes) {
        send(type, flags, 3, new int[bytes]);

        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void itCannotSendEmptyFramesWithoutEnd() {
        for (int i = 0; i <= TunnelReader.MAX_EMPTY_FRAMES; i++) {
            assertThat(channel.isOpen()).isTrue();
            send(Http2FrameTypes.DATA, 0, 3);
        }

        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void dataOfClosedStreamsDoesNotUseUpTheWindowOfTheConnection() {
        ByteBuf frame = Unpooled.wrappedBuffer(new byte[FRAME_HEAD_BYTES + TunnelWriter.MAX_FRAME_BYTES])
                .setMedium(0, TunnelWriter.MAX_FRAME_BYTES)
                .setInt(5, 3);

        for (int i = 0; i < TunnelConnection.CONNECTION_WINDOW_BYTES / TunnelWriter.MAX_FRAME_BYTES; i++) {
            channel.writeInbound(frame.retainedDuplicate());
        }

        assertThat(answers())
                .filteredOn(type -> type == Http2FrameTypes.WINDOW_UPDATE)
                .hasSize(2);
    }

    @Test
    void framesMayComeByteByByte() {
        byte[] data = {0, 0, 2, Http2FrameTypes.DATA, 0, 0, 0, 0, 3, 'a', 'b'};
        byte[] ping = {0, 0, 8, Http2FrameTypes.PING, 0, 0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8};
        answers();

        for (byte[] frame : List.of(data, ping, data, ping)) {
            for (byte one : frame) {
                channel.writeInbound(Unpooled.wrappedBuffer(new byte[] {one}));
            }
        }

        assertThat(answers()).containsExactly(Http2FrameTypes.PING, Http2FrameTypes.PING);
    }

    @Test
    void resetsThatItDoesNotReadAreLimited() {
        output.stalled = true;
        int resetBytes = FRAME_HEAD_BYTES + Integer.BYTES;
        int allowed = TunnelWriter.MAX_WAITING_CONTROL_BYTES / resetBytes;

        int resets = 0;
        for (; channel.isOpen() && resets < 2 * allowed; resets++) {
            connection.abort(connection.add(3));
            channel.runPendingTasks();
        }

        assertThat(resets).isBetween(allowed, 2 * allowed - 1);
    }

    @Test
    void wideWindowsDoNotMoveTheBytesOfStreamsIntoAConnectionThatItDoesNotRead() {
        output.stalled = true;
        WireStream stream = connection.add(3);
        send(Http2FrameTypes.WINDOW_UPDATE, 0, 0, 1, 0, 0, 0);
        send(Http2FrameTypes.WINDOW_UPDATE, 0, 3, 1, 0, 0, 0);

        stream.send(List.of(Unpooled.wrappedBuffer(new byte[1 << 20])));
        channel.runPendingTasks();

        assertThat(LingeringClose.pendingBytes(channel)).isBetween(1L, 256 * 1024L);
        assertThat(stream.hasUnsentBytes()).isTrue();
    }

    @Test
    void aRetiredConnectionStaysUntilTheLastBytesOfItsStreamsHaveLeft() {
        output.stalled = true;
        WireStream upload = connection.add(3);
        upload.send(List.of(Unpooled.wrappedBuffer(new byte[60_000])));
        channel.runPendingTasks();
        upload.endOutput();
        upload.endInput();
        connection.retire();

        connection.tick();
        channel.runPendingTasks();
        assertThat(channel.isOpen()).isTrue();

        output.stalled = false;
        channel.flush();
        assertThat(answers()).contains(Http2FrameTypes.DATA);
        connection.tick();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void aShortMessageOvertakesALongOne() {
        WireStream download = connection.add(3);
        WireStream request = connection.add(5);
        send(Http2FrameTypes.WINDOW_UPDATE, 0, 0, 1, 0, 0, 0);
        send(Http2FrameTypes.WINDOW_UPDATE, 0, 3, 1, 0, 0, 0);
        answers();

        download.send(List.of(Unpooled.wrappedBuffer(new byte[1 << 20])));
        request.send(List.of(Unpooled.wrappedBuffer(new byte[1])));

        output.stalled = true;
        channel.runPendingTasks();

        assertThat(request.hasUnsentBytes()).isFalse();
        assertThat(download.hasUnsentBytes()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"false, 125, true", "true, 119, true", "true, 125, false"})
    void itCannotTalkForMoreThanTwoMinutesWithoutReading(boolean stalled, int seconds, boolean staysOpen) {
        output.stalled = stalled;

        for (int i = 0; i < seconds * 1_000 / TunnelConnection.TICK_MILLIS; i++) {
            send(Http2FrameTypes.WINDOW_UPDATE, 0, 0, 0, 0, 0, 1);
            connection.tick();
            channel.runPendingTasks();
        }

        assertThat(channel.isOpen()).isEqualTo(staysOpen);
    }
}
