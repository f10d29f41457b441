package io.scrimplb.proxy.transport.port;

import io.scrimplb.proxy.transport.loop.Loop;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Serves the datagrams of one UDP port. Methods other than {@link #attach} are called by one thread at a time, outside
 * the event loops, and may block.
 */
public interface DatagramService {
    /** Returns the event loops that serve the port. Every loop gets one socket per local address. */
    List<Loop> loops();

    /**
     * Configures a socket and adds its handlers. Called on the socket's event loop before the first read. The handlers
     * receive {@link io.netty.channel.socket.DatagramPacket}s, and reply through the same socket.
     */
    void attach(DatagramSockets.Socket socket);

    /**
     * Begins to finish the work that cannot be handed over, and accepts no more of it until {@link #takeOver}. The port
     * is still being read.
     *
     * @return completes when no such work is left
     */
    default CompletableFuture<Void> prepareHandOver() {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Exports the port's state for a handover to a new process. Called while neither process is reading from the port.
     * May be called again after a failed handover.
     *
     * @return the state that the new process needs. This process still owns the file descriptors in the state
     */
    DatagramState handOver();

    /**
     * Imports the port's state from the previous process, and takes ownership of its file descriptors. Called before
     * reading starts, and again after a failed handover.
     *
     * @param before the result of the previous process's {@link #handOver}, or {@link DatagramState#NONE} if there is
     *     nothing to import
     */
    void takeOver(DatagramState before);

    /**
     * Stops accepting clients and finishes work in progress as the protocol allows.
     *
     * @param closeSockets must be run once, on any thread, when nothing remains to be sent
     */
    void close(Runnable closeSockets);
}
