package io.scrimplb.app.core.process.handover;

import io.scrimplb.proxy.transport.ListenAddress;
import java.util.Optional;
import java.util.Set;

/** The running process, as a new one replaces it. The methods may block. Called by one thread at a time, in this order. */
public interface ReplaceableProcess {
    /** Why it cannot be replaced now; empty if it can. Any thread. */
    Optional<String> obstacle();

    /** Whether clients can be sent here. If so, the new process has to get ready too before it may replace this one. */
    boolean isReady();

    /** Names of the applications that are being deployed or woken. After {@link #release}, nobody would let their requests go on. */
    Set<String> held();

    /** The sockets and keys for the new process. The descriptors still belong to this process. */
    HandoverState offer();

    /** The new process has ended after {@link #offer} and before {@link #release}. */
    void keep();

    /** Leaves the cluster and frees the ports and files that only one process can have. Goes on serving clients. */
    void release();

    /**
     * The new process is ready. This one stops reading UDP ports, until {@link #resume} if it comes to that.
     *
     * @param served addresses at which the new process listens with the same sockets
     * @return its descriptors still belong to this process
     */
    DatagramHandover handOver(Set<ListenAddress> served);

    /**
     * The new process has taken over. This one ends when its last clients have left.
     *
     * @param served addresses at which the new process listens with the same sockets
     */
    void replaced(Set<ListenAddress> served);

    /** The new process has failed after {@link #release}. This one takes back everything that it has freed. */
    void resume();
}
