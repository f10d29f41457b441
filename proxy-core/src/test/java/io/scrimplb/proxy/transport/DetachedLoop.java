package io.scrimplb.proxy.transport;

import io.netty.channel.DefaultEventLoop;

/** Creates event loops that never run a task, for tests that need one only as a parameter and use its objects themselves. */
public final class DetachedLoop {
    private DetachedLoop() {}

    public static Loop make() {
        return make(new MemoryBudget(1));
    }

    static Loop make(MemoryBudget budget) {
        return new Loop(0, new DefaultEventLoop(thread -> {}), new KernelPipes(0), budget);
    }

    /** Releases the loop's buffers. */
    public static void close(Loop loop) {
        loop.close();
    }
}
