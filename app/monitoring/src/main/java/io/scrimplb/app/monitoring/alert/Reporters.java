package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Records which cluster members are online. When a member stops reporting a problem, this shows whether the problem was
 * solved or the member just went offline. Immutable.
 *
 * <p>Members are identified by names such as "the backend web1". A tenant's backend gets a new name when it restarts;
 * all other members keep theirs.
 *
 * @param backends maps each backend's handle to its name
 * @param present the names of the online members
 */
record Reporters(Map<String, String> backends, Set<String> present) {
    static Reporters of(PeerView view, List<MemberStatus> members) {
        Map<String, String> backends = new HashMap<>();
        Set<String> present = new HashSet<>();
        view.all().stream().filter(one -> view.isAlive(one.id())).forEach(one -> present.add(name(one)));
        for (MemberStatus member : members) {
            if (member.role() == Role.BACKEND) {
                Claims claims = member.claims();
                // Identify the operator's backends by host name, but tenants' backends by their handle. A backend
                // reports its own host name, so a tenant could use it to pose as another machine.
                String name =
                        "the backend " + (claims != null && claims.isOperator() ? member.host() : member.handle());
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
