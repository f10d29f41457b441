package io.scrimplb.membership.transport;

import java.util.concurrent.TimeUnit;

/** Ends the network of a member without a goodbye, like a killed process. */
public final class Crash {
    private Crash() {}

    /** When this returns, all connections are closed, and no new ones are opened. */
    public static void of(MemberNetwork network) throws InterruptedException {
        network.loop().parent().shutdownGracefully(0, 0, TimeUnit.MILLISECONDS).await();
    }
}
