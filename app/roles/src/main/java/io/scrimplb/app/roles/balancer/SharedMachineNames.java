package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MembershipEvents;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Warns when several machines have one name, because guards know a machine only by its name. Thread-safe.
 *
 * <p>Machines are told apart by two addresses: the one that a member reports, and the one from which it connects. NAT can
 * make either of them equal for two machines.
 */
final class SharedMachineNames implements MembershipEvents {
    private static final InetAddress THIS_HOST = InetAddress.getLoopbackAddress();
    private static final int MAX_NAME_CHARS = 64;
    private static final int MAX_LISTED_ADDRESSES = 5;

    private final Supplier<Set<InetAddress>> interfaces;

    /** The address from which each member connects, by member ID, if it is known. */
    private final Map<String, InetAddress> origins = new HashMap<>();

    private List<Member> responding = List.of();

    /** @param interfaces supplies the addresses of this host */
    SharedMachineNames(Supplier<Set<InetAddress>> interfaces) {
        this.interfaces = interfaces;
    }

    @Override
    public synchronized void viewChanged(ClusterView view) {
        origins.keySet().removeIf(id -> view.member(id).isEmpty());
        origins.put(view.self().id(), THIS_HOST);
        responding = view.members().stream()
                .filter(member -> !view.suspected().contains(member.id()))
                .toList();
    }

    @Override
    public synchronized void documentChanged(Member member, MemberDocument announcement, MemberFacts facts) {
        facts.address()
                .map(origin -> origin.isLoopbackAddress() || interfaces.get().contains(origin) ? THIS_HOST : origin)
                .ifPresent(origin -> origins.put(member.id(), origin));
    }

    synchronized List<Problem> problems() {
        Map<String, List<Member>> byName = responding.stream()
                .collect(Collectors.groupingBy(
                        member -> UntrustedText.identifier(member.name(), MAX_NAME_CHARS),
                        TreeMap::new,
                        Collectors.toList()));
        List<Problem> problems = new ArrayList<>();
        byName.forEach((name, namesakes) -> {
            List<String> addresses = namesakes.stream()
                    .filter(member -> namesakes.stream().anyMatch(other -> areOnDifferentMachines(member, other)))
                    .map(this::describeAddress)
                    .distinct()
                    .sorted()
                    .toList();
            if (!addresses.isEmpty()) {
                problems.add(RoutingProblem.MACHINE_NAME_SHARED.about(
                        name, arg("addresses", Problem.listed(addresses, MAX_LISTED_ADDRESSES))));
            }
        });
        return problems;
    }

    /**
     * Two runs of one process agree in both addresses. A load balancer and a backend on one machine may use different
     * interfaces, so they must differ in both.
     */
    private boolean areOnDifferentMachines(Member first, Member second) {
        boolean reportsDiffer = !AddressText.host(first.address()).equals(AddressText.host(second.address()));
        boolean originsDiffer = connectsFromOutside(first, second) && connectsFromOutside(second, first);
        return first.role() == second.role() ? reportsDiffer || originsDiffer : reportsDiffer && originsDiffer;
    }

    /** Returns whether a member is known to connect from an address that is not one of the other's. */
    private boolean connectsFromOutside(Member member, Member other) {
        InetAddress origin = origins.get(member.id());
        return origin != null
                && !origin.equals(origins.get(other.id()))
                && (origin.equals(THIS_HOST) || !origin.equals(other.address().getAddress()));
    }

    private String describeAddress(Member member) {
        String reported = AddressText.host(member.address());
        InetAddress origin = origins.getOrDefault(member.id(), THIS_HOST);
        return origin.equals(THIS_HOST) || origin.equals(member.address().getAddress())
                ? reported
                : reported + " (via " + origin.getHostAddress() + ")";
    }
}
