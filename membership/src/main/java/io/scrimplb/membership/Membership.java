package io.scrimplb.membership;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/** The membership of this process in the cluster. Thread-safe. */
public interface Membership extends MessageSender, AutoCloseable {
    /** Returns the current view of the cluster. */
    ClusterView view();

    /** Returns whether this member has joined or created a cluster. Once true, the result never changes. */
    boolean joined();

    /**
     * Explains why this member, which sees no others, may be cut off from its cluster rather than really alone. For
     * example, a seed address does not answer, or the seeds have not been read yet. The result is meaningless while
     * other members are in the view. Does not block.
     *
     * @return a one-line message for the operator, or empty if no seed can belong to another member of this cluster
     */
    Optional<ClusterProblem> whyIsolated();

    /** Returns the members that are reachable only through a third member. Does not block. */
    default List<BrokenLink> brokenLinks() {
        return List.of();
    }

    /**
     * Runs a task once {@link #joined} is true. If it already is, the task runs immediately. Otherwise it runs on a
     * membership thread and must not block for long.
     */
    void whenJoined(Runnable task);

    /**
     * Announces this member's applications to all other load balancers, without blocking. Applications that violate the
     * constraints of {@link Application} are omitted and reported through {@link MembershipEvents#problemFound}.
     *
     * <p>A changed announcement that reuses the previous revision is given the next revision. An announcement with a
     * lower revision is ignored as outdated.
     *
     * <p>A load balancer must announce once even if it has no applications, because its peers wait for the
     * announcement.
     */
    void announce(Announcement announcement);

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
     * Sends this backend's load, health and drain state to all current and future load balancers, including this member
     * if it is one. Does not block. Load changes are sent at most once a second. Other changes are sent immediately, up
     * to four times a second.
     */
    void condition(BackendCondition condition);

    /**
     * Reports this machine's problems to all load balancers, including this member if it is one. Only changes are sent.
     * Does not block.
     */
    void problems(MemberProblems problems);

    /**
     * Responds to a backend's {@link DrainRequest}, without blocking. The response may be lost; the backend repeats its
     * request every second.
     *
     * @param backendId the recipient, which may be this member; the response is dropped if it is not in the view
     * @throws IllegalStateException if called on a backend
     */
    void progress(String backendId, DrainProgress progress);

    /**
     * Asks a load balancer, possibly this member, how it handles an application. Does not block. The response arrives
     * through {@link MembershipEvents#placed}, but either message may be lost.
     */
    void inquire(String loadBalancerId, Inquiry inquiry);

    /**
     * Responds to {@link MembershipEvents#inquired}, without blocking. The lists in the response are truncated as in a
     * {@link #report}.
     */
    void answer(String memberId, Placement placement);

    /**
     * Returns the seed address through which this member is connected to {@code other}. It may differ from {@link
     * Member#address}, for example on a dual-stack host.
     *
     * <p>Returns empty if the connection's remote address is not a seed. Such an address might belong to a relay rather
     * than to {@code other}.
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

    /** Returns the cluster port's credential operations, or empty in a cluster without a secret. */
    default Optional<TrustPort> trust() {
        return Optional.empty();
    }

    /** Returns the threads that this member needs to stay in the cluster, for a watchdog to monitor. */
    default List<Executor> threads() {
        return List.of();
    }

    /** Returns the counters accumulated since startup. */
    MembershipStats stats();

    /** Leaves the cluster; the others notice within milliseconds. Blocks for at most 2 s. Idempotent. */
    @Override
    void close();
}
