package io.scrimplb.proxy.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.scrimplb.proxy.transport.DetachedLoop;
import io.scrimplb.proxy.transport.SimulatedLine;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.WindowEstimator;
import io.scrimplb.proxy.transport.stream.Http2Frames;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The flow-control frames of a tunnel stream on a simulated line. Both ends of a tunnel use the same code. */
final class TunnelWindowTest {
    private final Loop loop = DetachedLoop.withBuffers(16 << 20);
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final SimulatedLine line = new SimulatedLine(WireStream.INITIAL_WINDOW_BYTES, this::receive);
    private WireStream stream;
    private long clockNanos;

    @BeforeEach
    void open() {
        channel.freezeTime();
        stream = new HubConnection(channel, loop, changed -> {}).add(1);
        StreamChannel reader = new StreamChannel(loop, (created, to) -> null);
        channel.eventLoop().register(reader);
        // A closed channel discards its input without consuming it, so the test decides what counts as read.
        reader.close();
        new TunnelStream(reader, channel.eventLoop()).begin(stream);
        channel.runPendingTasks();
        channel.releaseOutbound();
    }

    @AfterEach
    void close() {
        stream.owner = null;
        channel.finishAndReleaseAll();
        DetachedLoop.close(loop);
    }

    private int receive(int bytes, long nowNanos) {
        channel.advanceTimeBy(nowNanos - clockNanos, TimeUnit.NANOSECONDS);
        clockNanos = nowNanos;
        channel.writeInbound(Http2Frames.begin(Unpooled.buffer(), bytes, Http2FrameTypes.DATA, 0, 1)
                .writeZero(bytes));
        stream.read(bytes, 0);
        return sentCredit(Http2FrameTypes.WINDOW_UPDATE);
    }

    private void receiveCredit(byte type, int bytes) {
        channel.writeInbound(
                Http2Frames.begin(Unpooled.buffer(), Integer.BYTES, type, 0, 1).writeInt(bytes));
    }

    /** Returns the sum of the amounts in the frames of one type that were sent since the last call. */
    private int sentCredit(byte type) {
        channel.runPendingTasks();
        int sum = 0;
        for (ByteBuf frames = channel.readOutbound(); frames != null; frames = channel.readOutbound()) {
            for (int at = 0; at < frames.writerIndex(); at += 9 + frames.getMedium(at)) {
                sum += frames.getByte(at + 3) == type ? frames.getInt(at + 9) : 0;
            }
            frames.release();
        }
        return sum;
    }

    @Test
    void aStreamFillsTheLineBeforeAndAfterItsDelayGrows() throws Exception {
        assertThat(line.run(200, 20, 1)).isGreaterThan(0.8);
        assertThat(line.run(200, 100, 3)).isGreaterThan(0.8);
    }

    @Test
    void theCreditOfAnIdleStreamIsRecalled() throws Exception {
        line.run(200, 100, 1);

        channel.advanceTimeBy(WindowEstimator.PAUSE_NANOS, TimeUnit.NANOSECONDS);
        channel.runScheduledPendingTasks();
        int recalled = sentCredit(TunnelWriter.RECALL_CREDIT);
        receiveCredit(TunnelWriter.RETURN_CREDIT, recalled);

        assertThat(recalled).isGreaterThan(WindowEstimator.MAX_BYTES / 2);
        assertThat(loop.memory().budget().lender().lentBytes()).isZero();
        assertThat(receive(WireStream.INITIAL_WINDOW_BYTES, clockNanos)).isEqualTo(2 * WireStream.INITIAL_WINDOW_BYTES);
    }

    @ParameterizedTest
    @CsvSource({"true, true, false", "true, false, true", "false, true, true"})
    void recalledCreditCannotBeUsedOnceMemoryHasRunOut(boolean recalled, boolean exhausted, boolean staysOpen)
            throws Exception {
        line.run(200, 100, 1);
        channel.advanceTimeBy(recalled ? WindowEstimator.PAUSE_NANOS : 0, TimeUnit.NANOSECONDS);
        stream.sweep();
        stream.owner.connected();
        ByteBuf otherData = Unpooled.directBuffer(exhausted ? 16 << 20 : 1);
        try {
            int bytes = TunnelWriter.MAX_FRAME_BYTES;
            for (int i = 0; i < 3; i++) {
                channel.writeInbound(Http2Frames.begin(Unpooled.buffer(), bytes, Http2FrameTypes.DATA, 0, 1)
                        .writeZero(bytes));
            }
        } finally {
            otherData.release();
        }

        assertThat(stream.connection.streams().containsKey(1)).isEqualTo(staysOpen);
        assertThat(channel.isOpen()).isTrue();
    }

    @Test
    void whileBuffersAreFullATunnelWaitsForTheLoopThatCanFreeThem() {
        stream.owner.connected();
        ByteBuf otherData = Unpooled.directBuffer(17 << 20);
        try {
            channel.pipeline()
                    .fireChannelRead(Http2Frames.begin(Unpooled.buffer(), 1, Http2FrameTypes.DATA, 0, 1)
                            .writeZero(1));
            channel.pipeline().fireChannelReadComplete();
            assertThat(channel.config().isAutoRead()).isFalse();

            channel.runPendingTasks();
            assertThat(channel.config().isAutoRead()).isTrue();
        } finally {
            otherData.release();
        }
    }

    @Test
    void aSenderReturnsOnlyTheCreditBeyondItsInitialWindow() {
        receiveCredit(Http2FrameTypes.WINDOW_UPDATE, 1000);

        receiveCredit(TunnelWriter.RECALL_CREDIT, -1);
        receiveCredit(TunnelWriter.RECALL_CREDIT, Integer.MAX_VALUE);
        receiveCredit(TunnelWriter.RECALL_CREDIT, Integer.MAX_VALUE);

        assertThat(sentCredit(TunnelWriter.RETURN_CREDIT)).isEqualTo(1000);
    }
}
