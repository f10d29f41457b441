package io.scrimplb.app.core.cluster;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.BrokenLink;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.Role;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Lists a problem for each member that this one reaches only through a third member. Thread-safe. */
public final class BrokenLinks implements Supplier<List<Problem>> {
    private final Supplier<Optional<Membership>> membership;
    private final Problems problems = new Problems();

    /** @param membership empty before the start */
    public BrokenLinks(Supplier<Optional<Membership>> membership) {
        this.membership = membership;
    }

    @Override
    public List<Problem> get() {
        membership
                .get()
                .ifPresent(cluster -> problems.set(
                        "link",
                        cluster.brokenLinks().stream()
                                .filter(BrokenLink::confirmed)
                                .map(link -> message(cluster.view().self(), link.member()))
                                .sorted()
                                .toList()));
        return problems.get();
    }

    private static String message(Member self, Member other) {
        return "the link between " + describe(self) + " and " + describe(other)
                + " is broken, so another member passes their cluster messages on"
                + (self.role() == other.role() ? "" : ", but no requests")
                + ": check the firewalls and routes between these addresses, in both directions";
    }

    private static String describe(Member member) {
        return (member.role() == Role.LOAD_BALANCER ? "load balancer " : "backend ") + member.name() + " at "
                + AddressText.of(member.address());
    }
}
