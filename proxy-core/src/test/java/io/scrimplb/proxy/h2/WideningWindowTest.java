package io.scrimplb.proxy.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.transport.DetachedLoop;
import io.scrimplb.proxy.transport.Loop;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class WideningWindowTest {
    private static final int FRAME_BYTES = 16 * 1024;
    private static final boolean WAITS = true;
    private static final long MUCH = Long.MAX_VALUE;

    private final Loop loop = DetachedLoop.make();
    private final H2Resources h2 = TestConnection.resources(loop);
    private final TestConnection connection = new TestConnection(h2) {
        /** The test flushes nothing. */
        @Override
        public void dirty() {}
    };

    private final EmbeddedChannel channel = new EmbeddedChannel(connection);
    private H2Codec codec;

    @BeforeEach
    void open() throws Http2Exception {
        codec = connection.start(true);
    }

    @AfterEach
    void close() {
        codec.close();
        channel.finishAndReleaseAll();
        DetachedLoop.close(loop);
    }

    private Http2Stream stream(int id) throws Http2Exception {
        return codec.connection().remote().createStream(id, false);
    }

    /** Change of a window since the start. */
    private int growth(Http2Stream of) {
        return codec.receiving().initialWindowSize(of) - codec.receiving().initialWindowSize();
    }

    private int connectionGrowth() {
        return growth(codec.connection().connectionStream());
    }

    private static void receive(WideningWindow window, int bytes, boolean waits) {
        for (int left = bytes; left > 0; left -= FRAME_BYTES) {
            window.received(FRAME_BYTES, waits, MUCH);
        }
    }

    @Test
    void theWindowOfAClientGrowsWhileNothingWaitsAndShrinksToItsFirstSizeWhileDataWaits() throws Http2Exception {
        Http2Stream stream = stream(1);
        WideningWindow window = new WideningWindow(connection, stream, true);
        int most = WideningWindow.MAX_BYTES - H2Limits.STREAM_WINDOW_BYTES;

        receive(window, 2 * WideningWindow.MAX_BYTES, !WAITS);
        assertThat(growth(stream)).isEqualTo(most);
        assertThat(connectionGrowth()).isEqualTo(most);

        receive(window, FRAME_BYTES, WAITS);
        assertThat(growth(stream)).isEqualTo(most - FRAME_BYTES);

        receive(window, 2 * WideningWindow.MAX_BYTES, WAITS);
        assertThat(growth(stream)).isZero();
        assertThat(connectionGrowth()).isZero();
    }

    @Test
    void theWindowOfAnEndpointKeepsTheUsualSizeWhileDataWaits() throws Http2Exception {
        Http2Stream stream = stream(1);
        WideningWindow window = new WideningWindow(connection, stream, false);

        receive(window, WideningWindow.MAX_BYTES, !WAITS);
        receive(window, 2 * WideningWindow.MAX_BYTES, WAITS);

        assertThat(growth(stream)).isEqualTo(WideningWindow.USUAL_BYTES - WideningWindow.ENDPOINT_BYTES);
        assertThat(connectionGrowth()).isZero();
    }

    @Test
    void aWindowIntoWhichTheRestFitsDoesNotGrow() throws Http2Exception {
        Http2Stream stream = stream(1);

        new WideningWindow(connection, stream, true).received(FRAME_BYTES, !WAITS, H2Limits.STREAM_WINDOW_BYTES);

        assertThat(growth(stream)).isZero();
    }

    @Test
    void aClosedStreamReturnsWhatItHasBorrowed() throws Http2Exception {
        int lendable = h2.lend(Integer.MAX_VALUE, false);
        h2.takeBack(lendable);
        WideningWindow window = new WideningWindow(connection, stream(1), true);
        receive(window, WideningWindow.MAX_BYTES, !WAITS);

        window.close();
        window.close();

        assertThat(connectionGrowth()).isZero();
        assertThat(h2.lend(Integer.MAX_VALUE, false)).isEqualTo(lendable);
    }

    @Test
    void memoryInWhichDataWaitsIsNotLentAgain() {
        int lendable = h2.lend(Integer.MAX_VALUE, false);
        h2.takeBack(lendable);
        h2.hold(lendable);

        assertThat(h2.lend(1, false)).isZero();
    }

    @Test
    void largeWindowsLeaveHalfOfTheMemoryToSmallOnes() throws Http2Exception {
        int lendable = h2.lend(Integer.MAX_VALUE, false);
        h2.takeBack(lendable);

        assertThat(h2.lend(Integer.MAX_VALUE, true)).isBetween(lendable / 2 - 1, lendable / 2 + 1);
        assertThat(h2.lend(1, true)).isZero();
        assertThat(h2.lend(Integer.MAX_VALUE, false)).isBetween(lendable / 2 - 1, lendable / 2 + 1);
    }
}
