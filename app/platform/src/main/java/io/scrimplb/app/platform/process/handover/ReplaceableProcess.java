package io.scrimplb.app.platform.process.handover;

import io.scrimplb.proxy.transport.port.ListenAddress;
import java.util.Optional;
import java.util.Set;

/**
 * Callbacks that run in the old process while a new process takes over. The methods are declared in the order of the
 * handover's steps. They are called one at a time and may block.
 */
public interface ReplaceableProcess extends Successor {
    /** Returns the reason why the process cannot be replaced now, or empty if it can. May be called on any thread. */
    Optional<String> obstacle();

    /**
     * Returns whether this process is ready for clients. If so, the new process must also become ready before it may
     * take over.
     */
    boolean isReady();

    /** Returns whether shutdown has been requested. */
    boolean isStopping();

    /**
     * Returns the applications whose requests are queued during a deploy or startup. Replacing this process is delayed
     * so that it can still forward those requests.
     */
    Set<String> held();

    /** Returns the sockets and keys for the new process. This process keeps ownership of the descriptors. */
    HandoverState offer();

    /**
     * Called if the handover is abandoned between {@link #offer} and {@link #release}. This process keeps its sockets
     * and continues to serve.
     */
    void keep();

    /**
     * Makes way for the new process by leaving the cluster and releasing the ports and files that only one process can
     * hold at a time. This process keeps its client-facing sockets and continues to serve on them.
     */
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
