package io.scrimplb.membership;

import java.util.List;

/**
 * A listener for cluster events. Its methods are called one at a time and in order on a membership thread, and must not
 * block.
 */
public interface MembershipEvents {
    /** Called when a member joins or leaves, a suspicion begins or ends, or partitions merge. */
    default void viewChanged(ClusterView view) {}

    /**
     * Called when another member's applications, permissions or address have changed. The member is in the view, but
     * its announcement may have been relayed by another load balancer.
     *
     * @param announcement the announcement as the backend sent it, not yet checked against the backend's permissions
     * @param facts the permissions and address taken from the member's connection. In contrast, {@link
     *     Member#address()} is self-reported
     */
    default void announced(Member member, Announcement announcement, MemberFacts facts) {}

    /**
     * Called for a message from another load balancer; see {@link MessageSender}.
     *
     * @param from the sender, an authenticated load balancer in the current view
     */
    default void received(Member from, String topic, String content) {}

    /**
     * Called when a load balancer reports problems with this backend's applications; see {@link Membership#report}.
     *
     * @param loadBalancer the sender, an authenticated load balancer in the current view
     * @param problems the complete list of one-line problems, possibly empty. The same list may be delivered repeatedly
     */
    default void reported(Member loadBalancer, List<String> problems) {}

    /**
     * Called when a backend reports its condition, which a busy backend does about once a second.
     *
     * @param backend a member of the current view, whose announcement may not have arrived yet
     */
    default void conditionChanged(Member backend, BackendCondition condition) {}

    /**
     * Called when a load balancer responds to a {@link DrainRequest} of this backend, not necessarily the latest
     * request.
     *
     * @param loadBalancer the sender, an authenticated load balancer in the current view
     */
    default void progressed(Member loadBalancer, DrainProgress progress) {}

    /**
     * Called when a member in the view, possibly the local member, asks about an application; see {@link
     * Membership#inquire}.
     */
    default void inquired(Member member, Inquiry inquiry) {}

    /** Called with a load balancer's response to {@link Membership#inquire}. */
    default void placed(Placement placement) {}

    /**
     * Called when a member in the view, possibly the local member, reports the problems on its machine. The same report
     * may be delivered repeatedly.
     */
    default void problemsChanged(Member member, MemberProblems problems) {}

    /** Called when a cluster problem appears or changes, so that it can be shown on the status page. */
    default void problemFound(ClusterProblem problem) {}

    /**
     * Called with a reason why this member cannot find its cluster or some of the other members. Each reason is
     * reported once, and applies until the missing members appear in the view.
     */
    default void notFound(ClusterProblem problem) {
        problemFound(problem);
    }
}
