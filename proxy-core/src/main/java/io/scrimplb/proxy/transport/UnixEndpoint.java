package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.scrimplb.proxy.spec.LocalEndpoint;
import java.util.concurrent.CompletableFuture;

/** An application that listens on a Unix socket. Thread-safe. */
public interface UnixEndpoint extends LocalEndpoint {
    /**
     * Starts to connect. The kernel looks up the socket's path on the disk, so the work must be done on another thread.
     *
     * @param result receives a connected channel that has not been registered with an event loop. The caller fails this
     *     future when its timeout expires; the endpoint must then give up and close any channel that it has opened
     */
    void connect(SocketApi api, CompletableFuture<Channel> result);
}
