package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.util.concurrent.CompletableFuture;

/** An application that listens on a Unix socket. Thread-safe. */
public interface UnixEndpoint extends LocalEndpoint {
    /**
     * Starts connecting to the socket. Implementations must use another thread, because the path lookup can block.
     *
     * @param result receives the connected channel, not yet registered with an event loop. The caller fails this future
     *     on timeout, or cancels it. The implementation must then give up and close its channel
     */
    void connect(SocketApi api, CompletableFuture<Channel> result);
}
