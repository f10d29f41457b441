package io.scrimplb.proxy;

import io.scrimplb.proxy.transport.loop.Loop;

/** Makes a proxy check its timeouts now, instead of within the next quarter of a second. */
public final class Sweeps {
    private Sweeps() {}

    /** Returns when every event loop has made the check. */
    public static void run(ProxyEngine proxy) {
        for (Loop loop : proxy.loops()) {
            Runnable sweep = () -> {
                long now = loop.tick();
                loop.forEachSweepable(sweepable -> sweepable.sweep(now));
            };
            loop.executor().submit(sweep).syncUninterruptibly();
        }
    }
}
