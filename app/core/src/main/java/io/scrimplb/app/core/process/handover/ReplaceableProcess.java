package io.scrimplb.app.core.process.handover;

import io.scrimplb.proxy.transport.ListenAddress;
import java.util.Optional;
import java.util.Set;

/**
 * Callbacks that run in the old process while a new process takes over. They are called one at a time, in declaration
 * order, and may block.
 */
public interface ReplaceableProcess {
    /** Returns the reason why the process cannot be replaced now, or empty if it can. May be called on any thread. */
    Optional<String> obstacle();

    /**
     * Returns whether this process is ready for clients. A ready process is replaced only once its successor is ready
     * too.
     */
    boolean isReady();

    /**
     * Returns the applications that are being deployed or woken up and have requests waiting.
     *
     * <p>The new process delays the handover until this set is empty, because the waiting requests could not be
     * forwarded after {@link #release}.
     */
    Set<String> held();

    /** Returns the sockets and keys for the new process. This process keeps ownership of the descriptors. */
    HandoverState offer();

    /**
     * Called if the handover is abandoned between {@link #offer} and {@link #release}. This process keeps its sockets
     * and continues to serve.
     */
    void keep();

    /** Leaves the cluster and releases exclusively held ports and files. The process continues to serve clients. */
    void release();

    /**
     * Called when the new process is ready. This process stops reading from its UDP ports, so that the new one can take
     * over their flows. A later {@link #resume} undoes that.
     *
     * @param served the addresses whose sockets the new process now uses
     * @return the UDP state; this process keeps ownership of its descriptors
     */
    DatagramHandover handOver(Set<ListenAddress> served);

    /**
     * Called when the new process has taken over. This process exits once its last clients have disconnected.
     *
     * @param served the addresses whose sockets the new process now uses
     */
    void replaced(Set<ListenAddress> served);

    /** Called if the new process fails after {@link #release}. Reacquires everything that was released. */
    void resume();
}
