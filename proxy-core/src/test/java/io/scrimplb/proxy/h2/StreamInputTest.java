package io.scrimplb.proxy.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.transport.DetachedLoop;
import io.scrimplb.proxy.transport.SimulatedLine;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.WindowEstimator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The receive window of a stream on a simulated line, with the buffer memory of {@code limits.memory: 192m}. */
final class StreamInputTest {
    private final Loop loop = DetachedLoop.withBuffers(16 << 20);
    private long clockNanos;
    private long borrowedBytes;
    private final TestConnection connection = new TestConnection(TestConnection.resources(loop)) {
        /** The test flushes nothing. */
        @Override
        public void markDirty() {}

        @Override
        long now() {
            return clockNanos;
        }

        @Override
        long roundTripNanos() {
            return 100 * SimulatedLine.MILLI;
        }

        @Override
        void borrowed(int bytes) {
            borrowedBytes += bytes;
        }
    };
    private final EmbeddedChannel channel = new EmbeddedChannel(connection);
    private StreamInput input;

    private SimulatedLine open(boolean client) throws Http2Exception {
        H2Codec codec = connection.start(true);
        int initialBytes = client ? H2Limits.STREAM_WINDOW_BYTES : StreamInput.ENDPOINT_WINDOW_BYTES;
        codec.receiving().initialWindowSize(initialBytes);
        codec.receiving().incrementWindowSize(codec.connection().connectionStream(), 1 << 30);
        Http2Stream stream = codec.connection().remote().createStream(1, false);
        input = new StreamInput(connection, stream, client, 1);
        return new SimulatedLine(initialBytes, (bytes, nowNanos) -> {
            clockNanos = nowNanos;
            codec.receiving().receiveFlowControlledFrame(stream, Unpooled.wrappedBuffer(new byte[bytes]), 0, false);
            int credit = codec.receiving().windowSize(stream);
            input.received(bytes, 0, false);
            input.consume(bytes);
            return codec.receiving().windowSize(stream) - credit;
        });
    }

    @AfterEach
    void close() {
        connection.codec().close();
        channel.finishAndReleaseAll();
        DetachedLoop.close(loop);
    }

    @ParameterizedTest
    @CsvSource({"true, 20", "true, 100", "true, 200", "false, 20", "false, 100", "false, 200"})
    void uploadsAndResponsesFillALongLine(boolean client, int millis) throws Exception {
        SimulatedLine line = open(client);
        line.run(200, millis, 1 + millis / 100);

        assertThat(line.run(200, millis, 2)).isGreaterThan(0.8);
    }

    @Test
    void aCompleteResponseCountsAgainstTheShareOfItsClientUntilItIsDelivered() throws Exception {
        open(false).run(200, 100, 2);
        int bytes = 1 << 20;
        input.received(bytes, 0, true);
        input.hold(Unpooled.wrappedBuffer(new byte[bytes]));

        input.closeWindow();
        assertThat(borrowedBytes).isEqualTo(bytes - StreamInput.ENDPOINT_WINDOW_BYTES);

        input.take().release();
        assertThat(borrowedBytes).isZero();
    }

    @Test
    void aWindowIntoWhichTheRestFitsDoesNotGrow() throws Exception {
        SimulatedLine line = open(false);
        input.expect(2 * StreamInput.ENDPOINT_WINDOW_BYTES);

        line.run(200, 100, 1);

        assertThat(borrowedBytes).isZero();
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void aClosedOrPausedStreamRepaysItsLoan(boolean closes) throws Exception {
        open(true).run(200, 100, 2);
        assertThat(borrowedBytes).isEqualTo(WindowEstimator.MAX_BYTES - H2Limits.STREAM_WINDOW_BYTES);

        if (closes) {
            input.close();
        } else {
            clockNanos += WindowEstimator.PAUSE_NANOS;
            input.sweepWindow();
        }

        assertThat(borrowedBytes).isZero();
        assertThat(loop.memory().budget().lender().lentBytes()).isZero();
    }
}
