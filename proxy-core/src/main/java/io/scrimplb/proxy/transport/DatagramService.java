package io.scrimplb.proxy.transport;

import java.util.List;

/**
 * Serves the datagrams of one UDP port. Except for {@link #attach}, one thread at a time calls it, which is no event loop and may be
 * blocked.
 */
public interface DatagramService {
    /** The event loops that serve the port. Each local address gets a socket on each of them. */
    List<Loop> loops();

    /**
     * Sets the options and adds the handlers of a socket, on its event loop and before it is read. The handlers get
     * {@link io.netty.channel.socket.DatagramPacket}s, and answer through the same socket.
     */
    void attach(DatagramSockets.Socket socket);

    /**
     * Another process is about to read the port, which this one has stopped to do. May be called again, if that process fails.
     *
     * @return what it needs to go on. The descriptors still belong to this process
     */
    DatagramState handOver();

    /**
     * This process is about to read the port.
     *
     * @param before from {@link #handOver} of the process that did so until now; its descriptors belong to this service. It is
     *     {@link DatagramState#NONE} if that process has died, or if it was this one and the other has failed
     */
    void takeOver(DatagramState before);

    /**
     * Takes no further clients, and ends what is in progress as the protocol allows.
     *
     * @param closeSockets to be run once, on any thread, when nothing has to be sent any more
     */
    void close(Runnable closeSockets);
}
