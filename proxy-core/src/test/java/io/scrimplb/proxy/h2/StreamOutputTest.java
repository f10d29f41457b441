package io.scrimplb.proxy.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Settings;
import io.scrimplb.proxy.transport.DetachedLoop;
import io.scrimplb.proxy.transport.loop.Loop;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Data that waits holds no more memory than is counted. */
final class StreamOutputTest {
    private static final int READ_BUFFER_BYTES = 64 * 1024;
    private static final int PART_BYTES = 1_000;

    private final Loop loop = DetachedLoop.make();
    private final TestConnection connection = new TestConnection(TestConnection.resources(loop)) {
        /** The test flushes nothing. */
        @Override
        public void markDirty() {}

        @Override
        public void dataWritten(int streamId, int bytes) {
            (streamId == 1 ? first : second).written(bytes);
        }
    };

    private final EmbeddedChannel channel = new EmbeddedChannel(connection);
    private H2Codec codec;
    private StreamOutput first;
    private StreamOutput second;

    @BeforeEach
    void open() throws Http2Exception {
        codec = connection.start(true);
        codec.encoder().remoteSettings(new Http2Settings().initialWindowSize(4 * READ_BUFFER_BYTES));
        first = new StreamOutput(connection, codec.connection().remote().createStream(1, true));
        second = new StreamOutput(connection, codec.connection().remote().createStream(3, true));
    }

    @AfterEach
    void close() {
        codec.close();
        channel.finishAndReleaseAll();
        DetachedLoop.close(loop);
    }

    @Test
    void aPartThatLeavesBitByBitMovesButHoldsItsMemoryToTheEnd() throws Http2Exception {
        int size = Http2CodecUtil.DEFAULT_WINDOW_SIZE + 2;
        first.writeData(Unpooled.buffer().writeZero(size), true);
        channel.flush();

        widenByOneByte();
        assertThat(first.queuedBytes()).isOne();
        assertThat(first.heldBytes()).isEqualTo(size);

        widenByOneByte();
        assertThat(first.heldBytes()).isZero();
    }

    private void widenByOneByte() throws Http2Exception {
        codec.connection()
                .remote()
                .flowController()
                .incrementWindowSize(codec.connection().connectionStream(), 1);
        codec.sendPending();
    }

    @Test
    void aPartThatAnotherStreamOvertakesDoesNotHoldTheBufferThatItWasReadInto() throws Http2Exception {
        first.writeData(Unpooled.buffer().writeZero(Http2CodecUtil.DEFAULT_WINDOW_SIZE + PART_BYTES), true);
        ByteBuf read = Unpooled.directBuffer(READ_BUFFER_BYTES).writeZero(READ_BUFFER_BYTES);
        // A WINDOW_UPDATE for the connection came, and the waiting data of the first stream has not been sent yet.
        codec.connection()
                .remote()
                .flowController()
                .incrementWindowSize(codec.connection().connectionStream(), PART_BYTES);

        second.writeData(read.readRetainedSlice(PART_BYTES), true);

        assertThat(second.isSent()).isFalse();
        assertThat(read.refCnt()).isEqualTo(1);
        read.release();
    }
}
