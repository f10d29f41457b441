package io.scrimplb.membership;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/** The membership of this process in the cluster. Thread-safe. */
public interface Membership extends MessageSender, AutoCloseable {
    /** The current members. */
    ClusterView view();

    /** Whether this member has joined or founded a cluster. Stays true once it is. */
    boolean joined();

    /**
     * Why this member may have missed its cluster: the seeds have not been read, or one of them may lead to a member. Only
     * meaningful while it is alone. Does not block.
     *
     * @return one line for the operator; empty if no seed can lead to a member of this cluster
     */
    Optional<ClusterProblem> whyIsolated();

    /** The members that this one reaches only through a third one. Does not block. */
    default List<BrokenLink> brokenLinks() {
        return List.of();
    }

    /**
     * Runs a task as soon as {@link #joined} is true: at once if it is already, else on a thread of the membership,
     * which the task must not block for long.
     */
    void whenJoined(Runnable task);

    /**
     * Announces the applications of this member to all other load balancers. Returns at once. Applications that break the
     * rules of {@link Application} are left out and reported through {@link MembershipEvents#problemFound}.
     *
     * <p>If the announcement is different but has the revision of the last one, it gets the next revision. If it has a
     * lower revision, it is ignored, because a newer one was faster.
     *
     * <p>A load balancer has to announce once even without applications, because the others wait for it.
     */
    void announce(Announcement announcement);

    /**
     * Tells a backend which of its applications are refused and why. Returns at once. A report may be lost, so it is
     * repeated when the backend announces or connects again.
     *
     * @param backendId the report is dropped unless this is another member in the view
     * @param problems the complete list each time, one line each; empty if there are none. Cut after 20 lines and after
     *     300 characters in a line
     * @throws IllegalStateException on a backend
     */
    void report(String backendId, List<String> problems);

    /**
     * Tells all load balancers how this backend is doing. Returns at once. A change of the load is sent once a second at
     * most, and any other change immediately, but not more often than every quarter of a second. Load balancers that
     * join later get it, too. A load balancer also gets its own condition.
     */
    void condition(BackendCondition condition);

    /** Tells all load balancers, also this member if it is one, what is wrong on this machine. Returns at once. Only a change is sent. */
    void problems(MemberProblems problems);

    /**
     * Answers the {@link DrainRequest} of a backend. Returns at once. The answer may be lost; the backend repeats its
     * request every second.
     *
     * @param backendId may be this member; the answer is dropped if it is not in the view
     * @throws IllegalStateException on a backend
     */
    void progress(String backendId, DrainProgress progress);

    /**
     * Asks a load balancer, which may be this member, what it does with an application. That changes nothing there. Returns at once. The
     * question or the answer may be lost; see {@link MembershipEvents#placed}.
     */
    void inquire(String loadBalancerId, Inquiry inquiry);

    /** Answers {@link MembershipEvents#inquired}. Returns at once. Both lists are cut as those of a {@link #report}. */
    void answer(String memberId, Placement placement);

    /**
     * The address at which this member is connected with another one now, if the seed source names that address. It may differ from
     * {@link Member#address}, for example on a host with IPv4 and IPv6. Other addresses prove less: a relay may be there.
     */
    default Optional<InetAddress> seedAddress(Member other) {
        return Optional.empty();
    }

    /** Empty in a cluster without a secret, where nobody can prove whose tunnel it is. */
    default Optional<TunnelPort> tunnels() {
        return Optional.empty();
    }

    /** Empty in a cluster without a secret. */
    default Optional<TrustPort> trust() {
        return Optional.empty();
    }

    /** The threads that this member needs to stay in the cluster, so that a watchdog can check them. */
    default List<Executor> threads() {
        return List.of();
    }

    /** Counters since the start. */
    MembershipStats stats();

    /** Leaves the cluster; the others notice within milliseconds. Blocks for at most 2 s. Idempotent. */
    @Override
    void close();
}
