package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.scrimplb.proxy.spec.LocalEndpoint;
import java.util.concurrent.CompletableFuture;

/** An application that listens on a Unix socket. Thread-safe. */
public interface UnixEndpoint extends LocalEndpoint {
    /**
     * Starts connecting to the socket. Looking up its path can block on disk I/O, so implementations must not connect
     * on the calling thread.
     *
     * @param result to be completed with a connected channel that is not yet registered with an event loop. On a
     *     timeout, the caller completes this future exceptionally; the implementation must then give up and close any
     *     channel that it has opened
     */
    void connect(SocketApi api, CompletableFuture<Channel> result);
}
