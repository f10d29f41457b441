package io.scrimplb.proxy.behaviour;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Waits until a count has stopped growing. */
final class Plateau {
    /**
     * Limit for the bytes of an upload of 64 MiB that are on the way while nobody reads them. The kernel may let the receive
     * buffer of a client's socket grow to the maximum of tcp_rmem, 32 MiB on some machines, and the send buffer after it to 4
     * MiB.
     */
    static final long UPLOAD_HELD_AT_MOST = 48L << 20;

    private static final Duration STILL = Duration.ofMillis(700);

    private Plateau() {}

    /** The value at which the count has stopped for a while after leaving zero. */
    static long of(AtomicLong count) {
        long[] last = {0, System.nanoTime()};
        await("the count to stand still").until(() -> {
            long now = count.get();
            if (now == 0 || now != last[0]) {
                last[0] = now;
                last[1] = System.nanoTime();
                return false;
            }
            return System.nanoTime() - last[1] > STILL.toNanos();
        });
        return count.get();
    }
}
