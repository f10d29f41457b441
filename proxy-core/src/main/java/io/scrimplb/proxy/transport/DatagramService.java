package io.scrimplb.proxy.transport;

import java.util.List;

/**
 * Serves the datagrams of one UDP port. Methods other than {@link #attach} are called by one thread at a time, outside
 * the event loops, and may block.
 */
public interface DatagramService {
    /** The event loops that serve the port. Each local address gets a socket on each of them. */
    List<Loop> loops();

    /**
     * Configures a socket and adds its handlers. Called on the socket's event loop before the first read. The handlers
     * receive {@link io.netty.channel.socket.DatagramPacket}s, and reply through the same socket.
     */
    void attach(DatagramSockets.Socket socket);

    /**
     * Exports the port's state after this process has stopped reading and before another process starts. May be called
     * again if that process fails.
     *
     * @return the state needed to resume; its descriptors are still owned by this process
     */
    DatagramState handOver();

    /**
     * Imports the port's state from the previous process, before this process starts reading. This service takes
     * ownership of the file descriptors in the state.
     *
     * @param before the result of the previous process's {@link #handOver}. It is {@link DatagramState#NONE} if that
     *     process has died, or if this process is resuming after a failed handover
     */
    void takeOver(DatagramState before);

    /**
     * Stops accepting clients and finishes work in progress as the protocol allows.
     *
     * @param closeSockets must be run once, on any thread, when nothing remains to be sent
     */
    void close(Runnable closeSockets);
}
