package io.scrimplb.proxy.behaviour;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.transport.socket.SocketApi;

/** Checks what the machine offers, and skips tests that need more. */
public final class ThisMachine {
    private ThisMachine() {}

    /** Skips a test if the transport is missing. */
    public static void has(Transport wanted) {
        if (wanted == Transport.EPOLL) {
            String missing = SocketApi.EPOLL.missing();
            assumeTrue(missing == null, () -> "no epoll on this machine: " + missing);
        }
    }
}
