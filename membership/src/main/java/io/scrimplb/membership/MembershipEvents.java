package io.scrimplb.membership;

import java.util.List;

/**
 * A listener for cluster events. Its methods are called one at a time and in order on a membership thread, and must not
 * block.
 */
public interface MembershipEvents {
    /**
     * Called when a member joins or leaves, or when partitions merge. Also called when the set of unresponsive members
     * changes.
     */
    default void viewChanged(ClusterView view) {}

    /**
     * Called when another member's applications, permissions or address have changed. The member is in the current
     * cluster view.
     *
     * @param announcement the member's applications, possibly relayed by a load balancer. They have not been checked
     *     against the member's permissions
     * @param facts the member's verified permissions and source address. By contrast, {@link Member#address()} is
     *     unverified
     */
    default void documentChanged(Member member, MemberDocument announcement, MemberFacts facts) {}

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
     * Called when a backend reports its load, health and drain state. A busy backend reports about once a second.
     *
     * @param backend a current cluster member. Its applications may not be known yet
     */
    default void conditionChanged(Member backend, BackendCondition condition) {}

    /**
     * Called when a load balancer responds to this backend's {@link DrainRequest}. The response may be for an outdated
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
     * Called when this member cannot find its cluster, or can find only part of it. Each problem is reported once, and
     * remains valid until the missing members have joined the view.
     */
    default void notFound(ClusterProblem problem) {
        problemFound(problem);
    }
}
