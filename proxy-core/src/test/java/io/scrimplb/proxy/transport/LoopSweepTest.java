package io.scrimplb.proxy.transport;

import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class LoopSweepTest {
    /** Counts its sweeps. Can fail in each of them. */
    private static final class Counting implements Sweepable {
        final AtomicInteger sweeps = new AtomicInteger();
        private final boolean failing;
        private int index = NOT_SWEPT;

        Counting(boolean failing) {
            this.failing = failing;
        }

        @Override
        public void sweep(long nowNanos) {
            sweeps.incrementAndGet();
            if (failing) {
                throw new IllegalStateException("as if");
            }
        }

        @Override
        public void drain() {}

        @Override
        public void abort() {}

        @Override
        public int sweepIndex() {
            return index;
        }

        @Override
        public void sweepIndex(int at) {
            index = at;
        }
    }

    @Test
    void anErrorInOneDeadlineEndsNoOther() {
        Counting failing = new Counting(true);
        Counting other = new Counting(false);
        try (EventLoops loops = EventLoops.start(List.of(SocketApi.NIO), 1)) {
            Loop loop = loops.loops().get(0);
            loop.executor().execute(() -> {
                loop.addToSweep(other);
                loop.addToSweep(failing);
            });

            await().until(() -> other.sweeps.get() >= 3 && failing.sweeps.get() >= 3);
        }
    }
}
