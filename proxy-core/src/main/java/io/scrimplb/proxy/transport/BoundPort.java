package io.scrimplb.proxy.transport;

import java.net.InetSocketAddress;
import java.util.List;

/** The sockets of one TCP or UDP port. One thread at a time, which must be no event loop. */
public interface BoundPort {
    /** The address that is bound; the port is never 0. */
    InetSocketAddress address();

    /** The file descriptors, to pass them to another process. Only for epoll. */
    List<Integer> descriptors();

    /** Sets whether another process has the same sockets, and serves the clients that this one leaves. */
    void share(boolean with);

    boolean shared();

    /** Serves clients from now on, first those that wait. */
    void accept();

    /**
     * Refuses new connections from now on.
     *
     * @return whether the caller should give handshakes that have begun a moment before it closes the port
     */
    boolean refuseNew();

    /** Takes no further clients, and closes the sockets. Blocks. */
    void close();
}
