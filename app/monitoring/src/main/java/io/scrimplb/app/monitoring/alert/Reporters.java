package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * An immutable snapshot of which cluster members are online. An offline member stops reporting its problems, and alerts
 * must not mistake this silence for recovery.
 *
 * @param backends maps each backend's handle to a name such as "the backend web1"
 * @param present the names of the online members
 */
record Reporters(Map<String, String> backends, Set<String> present) {
    static Reporters of(PeerView view, List<MemberStatus> members) {
        Map<String, String> backends = new HashMap<>();
        Set<String> present = new HashSet<>();
        view.all().stream().filter(one -> view.isAlive(one.id())).forEach(one -> present.add(name(one)));
        for (MemberStatus member : members) {
            if (member.role() == Role.BACKEND) {
                String name = "the backend " + member.host();
                backends.put(member.handle(), name);
                if (member.condition() == MemberStatus.Condition.CONFIRMED) {
                    present.add(name);
                }
            }
        }
        return new Reporters(backends, present);
    }

    static String name(Member balancer) {
        return "the load balancer " + balancer.name() + " at " + AddressText.of(balancer.address());
    }

    /** Returns the name of the backend that reported a problem, or an empty string if no backend did. */
    String backend(Problem problem) {
        return backends.getOrDefault(problem.reporter(), "");
    }

    boolean isAway(TrackedProblem tracked) {
        return !tracked.problem().reporter().isEmpty()
                && !present.contains(tracked.problem().reporter());
    }
}
