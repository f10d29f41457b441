package io.scrimplb.membership;

import java.util.List;

/**
 * Events of the cluster. Called one at a time and in order, on a thread of the membership, which an implementation must
 * not block.
 */
public interface MembershipEvents {
    /** The view changed: a member joined or left, a suspicion began or ended, or partitions merged. */
    default void viewChanged(ClusterView view) {}

    /**
     * The announcement of another member in the current view, or what its connection proves, has changed. The announcement
     * comes from the backend itself or from another load balancer.
     *
     * @param announcement as the backend sent it; may exceed the claims
     * @param facts what its connection proves. {@link Member#address()} is only what it says itself
     */
    default void announced(Member member, Announcement announcement, MemberFacts facts) {}

    /**
     * Another load balancer sent a message; see {@link MessageSender}.
     *
     * @param from member of the current view, whose connection proved that it is a load balancer
     */
    default void received(Member from, String topic, String content) {}

    /**
     * A load balancer reported problems of this backend's applications; see {@link Membership#report}.
     *
     * @param loadBalancer member of the current view, whose connection proved that it is a load balancer
     * @param problems the complete list, one line each; empty if there are none. May be repeated without a change
     */
    default void reported(Member loadBalancer, List<String> problems) {}

    /**
     * A backend told this load balancer how it is doing. Called about every second for a busy backend.
     *
     * @param backend member of the current view. Its announcement may come later
     */
    default void conditionChanged(Member backend, BackendCondition condition) {}

    /**
     * A load balancer answered a {@link DrainRequest} of this backend; maybe not the last one.
     *
     * @param loadBalancer member of the current view, whose connection proved that it is a load balancer
     */
    default void progressed(Member loadBalancer, DrainProgress progress) {}

    /** A member of the current view, maybe this one, asks this load balancer about an application; see {@link Membership#inquire}. */
    default void inquired(Member member, Inquiry inquiry) {}

    /** A load balancer has answered {@link Membership#inquire}. */
    default void placed(Placement placement) {}

    /** A member of the current view, maybe this one, has told this load balancer what is wrong on its machine. May be repeated. */
    default void problemsChanged(Member member, MemberProblems problems) {}

    /** A problem for the status page; reported once for each change. */
    default void problemFound(ClusterProblem problem) {}

    /**
     * Why this member finds no cluster or misses other members; reported once for each cause. Ends when the
     * view contains the members that it was looking for.
     */
    default void notFound(ClusterProblem problem) {
        problemFound(problem);
    }
}
