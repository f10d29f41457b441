package io.scrimplb.app.core.process.handover;

import io.scrimplb.proxy.transport.ListenAddress;
import java.util.Optional;
import java.util.Set;

/**
 * The callbacks through which the running process takes part in its own replacement. They may block, and are called one
 * at a time in the order declared here.
 */
public interface ReplaceableProcess {
    /** Returns the reason why the process cannot be replaced now, or empty if it can. May be called on any thread. */
    Optional<String> obstacle();

    /**
     * Returns whether this process is ready for clients. If so, the new process must also become ready before it takes
     * over.
     */
    boolean isReady();

    /**
     * Returns the applications for which requests are queued until a deployment or wake-up finishes.
     *
     * <p>The new process delays the handover until this set is empty. Requests still queued at {@link #release} would
     * never be forwarded.
     */
    Set<String> held();

    /** Returns the sockets and keys for the new process. This process keeps ownership of the descriptors. */
    HandoverState offer();

    /**
     * Called if the handover is abandoned between {@link #offer} and {@link #release}. This process keeps its sockets
     * and continues to serve.
     */
    void keep();

    /** Leaves the cluster and releases the ports and files that cannot be shared, while continuing to serve clients. */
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
