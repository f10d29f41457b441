package io.scrimplb.membership.transport;

import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.util.concurrent.TimeUnit;

/** Ends the network of a member without a goodbye, like a killed process. */
public final class Crash {
    private Crash() {}

    /** When this returns, all connections are closed, and no new ones are opened. */
    public static void of(MemberNetwork network) throws InterruptedException {
        SingleThreadEventExecutor loop = (SingleThreadEventExecutor) network.loop();
        // Netty closes the sockets in the next round of the loop. If the loop is running tasks just now, there is such
        // a
        // round only with a quiet period and a hook.
        loop.submit(() -> loop.addShutdownHook(() -> {})).sync();
        loop.shutdownGracefully(1, 1, TimeUnit.NANOSECONDS).await();
    }
}
