package io.scrimplb.membership;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/** The membership of this process in the cluster. Thread-safe. */
public interface Membership extends MessageSender, AutoCloseable {
    /** Returns the current view of the cluster. */
    ClusterView view();

    /**
     * Returns whether this member has joined or created a cluster, so that {@link #view} lists its members. Once true,
     * the result never changes.
     */
    boolean joined();

    /**
     * Explains why this member is alone in its cluster view, for example because a seed address does not answer. Call
     * this only while the view has no other members. Does not block.
     *
     * @return a one-line explanation for the operator, or empty if nothing is wrong because the seed list shows that
     *     this is the only member
     */
    Optional<ClusterProblem> whyIsolated();

    /**
     * Runs a task as soon as this member is in a cluster. If the member has already joined, the task runs immediately.
     * Otherwise the task runs on a membership thread and must not block for long.
     */
    void runWhenJoined(Runnable task);

    /**
     * Announces this member's applications to the load balancers. Does not block.
     *
     * <p>An announcement with an outdated revision number is ignored. If the caller reuses the last number for
     * different content, the number is incremented automatically.
     *
     * <p>Load balancers wait for each other's announcements. Each must therefore call this at least once, even if it
     * has no applications.
     */
    void announce(MemberDocument announcement);

    /**
     * Tells a backend which of its applications were rejected and why, without blocking. A report may be lost, so it is
     * resent when the backend announces or reconnects.
     *
     * @param backendId the recipient; the report is dropped unless this is another member in the view
     * @param problems the complete list of one-line problems, possibly empty. It is truncated to 20 lines of 500
     *     characters
     * @throws IllegalStateException if called on a backend
     */
    void report(String backendId, List<String> problems);

    /**
     * Reports this member's load, health and drain state to all load balancers, including those that join later. A load
     * balancer that calls this for its own applications also receives its own report. Does not block.
     *
     * <p>Reports are limited to four per second, or to one per second if only the load has changed.
     */
    void reportCondition(BackendCondition condition);

    /**
     * Reports this machine's problems to all load balancers. A load balancer also receives its own report. Only changes
     * are sent. Does not block.
     */
    void reportProblems(MemberProblems problems);

    /**
     * Responds to a backend's {@link DrainRequest}, without blocking. The response may be lost; the backend repeats its
     * request every second.
     *
     * @param backendId the recipient, which may be this member; the response is dropped if it is not in the view
     * @throws IllegalStateException if called on a backend
     */
    void reportProgress(String backendId, DrainProgress progress);

    /**
     * Asks a load balancer about an application. A load balancer may also ask itself. Does not block. The response
     * arrives through {@link MembershipEvents#placed}. Delivery is not guaranteed in either direction.
     */
    void inquire(String loadBalancerId, Inquiry inquiry);

    /**
     * Answers an inquiry received through {@link MembershipEvents#inquired}. Long lists in the answer are truncated.
     * Does not block.
     */
    void answer(String memberId, Placement placement);

    /**
     * Returns the address from the seed list at which {@code other} was reached, or empty if it was not reached at a
     * seed address. The result can differ from {@link Member#address}, for example on a dual-stack host.
     */
    default Optional<InetAddress> seedAddress(Member other) {
        return Optional.empty();
    }

    /**
     * Returns the cluster port's tunnel support. It is empty in a cluster without a secret, where tunnels cannot be
     * authenticated.
     */
    default Optional<TunnelPort> tunnels() {
        return Optional.empty();
    }

    /** Returns the interface for managing credentials on the cluster port, or empty if the cluster has no secret. */
    default Optional<TrustPort> trust() {
        return Optional.empty();
    }

    /** Returns the threads that keep this member in the cluster, so that a watchdog can monitor them. */
    default List<Executor> threads() {
        return List.of();
    }

    /**
     * Moves the cluster port to another local address, and logs an error if that fails. The port number, the advertised
     * address and open connections stay. Blocks briefly.
     *
     * @throws IllegalStateException if the cluster has no secret
     */
    default void listenOn(InetAddress address) {
        throw new IllegalStateException("the cluster has no secret");
    }

    /** Returns the counters accumulated since startup. */
    MembershipStats stats();

    /** Leaves the cluster; the others notice within milliseconds. Blocks for at most 2 s. Idempotent. */
    @Override
    void close();
}
