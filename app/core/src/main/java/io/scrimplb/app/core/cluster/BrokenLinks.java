package io.scrimplb.app.core.cluster;

import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.BrokenLink;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.Role;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Reports a problem for each member that the local member can reach only through a third member. Thread-safe. */
public final class BrokenLinks implements Supplier<List<Problem>> {
    private final Supplier<Optional<Membership>> membership;
    private final Problems problems = new Problems();

    /**
     * Creates the problem source.
     *
     * @param membership supplies the membership, or empty before it has started
     */
    public BrokenLinks(Supplier<Optional<Membership>> membership) {
        this.membership = membership;
    }

    @Override
    public List<Problem> get() {
        membership
                .get()
                .ifPresent(cluster -> problems.set(cluster.brokenLinks().stream()
                        .filter(BrokenLink::confirmed)
                        .map(link -> problem(cluster.view().self(), link.member()))
                        .sorted(Comparator.comparing(Problem::message))
                        .toList()));
        return problems.get();
    }

    private static Problem problem(Member self, Member other) {
        CoreProblem code =
                self.role() == other.role() ? CoreProblem.BALANCER_LINK_BROKEN : CoreProblem.BACKEND_LINK_BROKEN;
        return code.of(describe(self), describe(other));
    }

    private static String describe(Member member) {
        return (member.role() == Role.LOAD_BALANCER ? "load balancer " : "backend ") + member.name() + " at "
                + AddressText.of(member.address());
    }
}
