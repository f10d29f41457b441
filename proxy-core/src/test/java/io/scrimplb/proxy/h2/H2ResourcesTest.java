package io.scrimplb.proxy.h2;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class H2ResourcesTest {
    /** Counts its flushes and whether it was aborted. Can fail in each flush. */
    private static final class Counting extends TestConnection {
        final CountDownLatch flushed = new CountDownLatch(4);
        final CountDownLatch aborted = new CountDownLatch(1);
        private final boolean failing;

        Counting(H2Resources h2, boolean failing) {
            super(h2);
            this.failing = failing;
        }

        @Override
        void flushTurn() {
            flushed.countDown();
            if (failing) {
                throw new OutOfMemoryError("as if");
            }
        }

        @Override
        public void abort() {
            aborted.countDown();
        }
    }

    @Test
    void aConnectionForWhichThereIsNoMemoryEndsAndTheOthersGoOn() throws Exception {
        try (EventLoops loops = EventLoops.start(List.of(SocketApi.NIO), 1)) {
            Loop loop = loops.loops().get(0);
            H2Resources h2 = TestConnection.resources(loop);
            Counting failing = new Counting(h2, true);
            Counting other = new Counting(h2, false);
            loop.executor().execute(() -> {
                h2.scheduleFlush(failing);
                h2.scheduleFlush(other);
            });
            assertThat(failing.aborted.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                    .isTrue();
            for (int turn = 0; turn < 3; turn++) {
                loop.executor().submit(() -> h2.scheduleFlush(other)).await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
            }

            assertThat(other.flushed.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                    .isTrue();
            assertThat(failing.flushed.getCount())
                    .as("of four flushes, one came")
                    .isEqualTo(3);
        }
    }
}
