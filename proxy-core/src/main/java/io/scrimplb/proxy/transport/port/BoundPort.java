package io.scrimplb.proxy.transport.port;

import java.net.InetSocketAddress;
import java.util.List;

/** The sockets of one TCP or UDP port. Methods must not be called concurrently or on an event loop. */
public interface BoundPort {
    /** The address that is bound; the port is never 0. */
    InetSocketAddress address();

    /** Returns the file descriptors for handover to another process. Requires epoll. */
    List<Integer> descriptors();

    /**
     * Sets whether another process also has these sockets open, as during a handover. The other process then serves any
     * clients that this process does not accept.
     */
    void share(boolean with);

    boolean shared();

    /** Starts serving clients, including those already waiting. */
    void accept();

    /**
     * Starts refusing new connections, in preparation for closing the port.
     *
     * @return true if TCP handshakes may still be in progress, in which case the caller should wait briefly before
     *     closing
     */
    boolean refuseNew();

    /** Takes no further clients, and closes the sockets. Blocks. */
    void close();
}
