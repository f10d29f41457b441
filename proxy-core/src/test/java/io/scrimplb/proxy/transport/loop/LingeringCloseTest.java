package io.scrimplb.proxy.transport.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.proxy.transport.DetachedLoop;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Deadlines tell a slow reader from a stalled one by {@link LingeringClose#pendingMark}. */
final class LingeringCloseTest {
    /** A channel whose socket accepts nothing by itself. */
    private final EmbeddedChannel full = new EmbeddedChannel() {
        @Override
        protected void doWrite(ChannelOutboundBuffer waiting) {}
    };

    @AfterEach
    void close() {
        full.finishAndReleaseAll();
    }

    private void write() {
        full.writeAndFlush(Unpooled.wrappedBuffer(new byte[1000]));
    }

    @Test
    void bytesThatOnlyJoinTheQueueAreNoProgress() {
        write();
        long before = LingeringClose.pendingMark(full);

        write();

        assertThat(LingeringClose.pendingMark(full)).isEqualTo(before);
    }

    @Test
    void aSteadyReaderMovesAlthoughTheSameAmountWaitsAgain() {
        write();
        write();
        long before = LingeringClose.pendingMark(full);

        full.unsafe().outboundBuffer().remove();
        write();

        assertThat(LingeringClose.pendingMark(full)).isNotEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource({"0, 60", "600, 600"})
    void aClientThatDoesNotReadTheEndHasItsIdleTimeOrItsPause(int pauseSeconds, int expectedSeconds) {
        Loop loop = DetachedLoop.withClock(() -> 0);
        write();
        LingeringClose.start(
                loop,
                full,
                true,
                TimeUnit.SECONDS.toNanos(60),
                waited -> waited <= TimeUnit.SECONDS.toNanos(pauseSeconds));
        long limit = TimeUnit.SECONDS.toNanos(expectedSeconds);

        loop.forEachSweepable(closing -> closing.sweep(0));
        loop.forEachSweepable(closing -> closing.sweep(limit));
        assertThat(full.isOpen()).isTrue();
        loop.forEachSweepable(closing -> closing.sweep(limit + 1));
        assertThat(full.isOpen()).isFalse();

        DetachedLoop.close(loop);
    }
}
