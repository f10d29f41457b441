package io.scrimplb.proxy.transport;

import io.netty.channel.DefaultEventLoop;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import io.scrimplb.proxy.transport.socket.KernelPipes;
import java.util.function.LongSupplier;

/** Creates event loops that never run a task, for tests that need one only as a parameter and use its objects themselves. */
public final class DetachedLoop {
    private DetachedLoop() {}

    public static Loop make() {
        return make(new MemoryBudget(1));
    }

    /** Creates a loop whose connections may buffer the given number of bytes. */
    public static Loop withBuffers(long bytes) {
        return make(new MemoryBudget(1, 1L << 30, bytes, 1L << 30));
    }

    public static Loop make(MemoryBudget budget) {
        return make(budget, System::nanoTime);
    }

    public static Loop withClock(LongSupplier clock) {
        return make(new MemoryBudget(1), clock);
    }

    private static Loop make(MemoryBudget budget, LongSupplier clock) {
        return new Loop(0, new DefaultEventLoop(thread -> {}), new KernelPipes(0), budget, clock);
    }

    /** Releases the loop's buffers. */
    public static void close(Loop loop) {
        loop.close();
    }
}
