package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.fleet.config.OrchestratorConfig.Group;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Metric;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Rule;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/**
 * What the master orchestrator knows about the cluster's load when it makes a scaling decision.
 *
 * @param members the cluster's members, except those suspected of having failed
 * @param reports recent load reports, keyed by member ID
 * @param offers for each application, the IDs of its backends and whether they can serve requests
 * @param answers recent Prometheus results, keyed by query
 */
record LoadSnapshot(
        List<Member> members,
        Map<String, LoadReport> reports,
        Map<String, Map<String, Boolean>> offers,
        Map<String, Double> answers) {
    /** Returns the reachable load balancers as {@code name@address}, which is how the {@link Ledger} lists them. */
    Set<String> balancers() {
        return loadBalancers()
                .map(member -> member.name() + "@" + AddressText.of(member.address()))
                .collect(Collectors.toSet());
    }

    private Stream<Member> loadBalancers() {
        return members.stream().filter(member -> member.role() == Role.LOAD_BALANCER);
    }

    /**
     * Returns the members of a scaling group: an application's hosts, or the load balancers that serve clients. A load
     * balancer with no load report still counts, to avoid ordering a needless replacement.
     */
    List<Member> membersOf(Group group) {
        if (group.application().isPresent()) {
            return members.stream()
                    .filter(member -> offersOf(group).containsKey(member.id()))
                    .toList();
        }
        return loadBalancers()
                .filter(member -> report(member).map(LoadReport::capacity).orElse(true))
                .toList();
    }

    boolean isReady(Member member, Group group) {
        return group.application().isPresent()
                ? offersOf(group).getOrDefault(member.id(), false)
                : report(member).map(LoadReport::ready).orElse(false);
    }

    private Map<String, Boolean> offersOf(Group group) {
        return offers.getOrDefault(group.application().orElseThrow(), Map.of());
    }

    private Optional<LoadReport> report(Member member) {
        return Optional.ofNullable(reports.get(member.id()));
    }

    /**
     * A measurement for a whole group of machines, such as their average CPU usage.
     *
     * @param number the value. A member that has not reported counts as idle, so that missing data cannot make the
     *     group scale up
     * @param complete whether all members have reported a measurement
     */
    record Value(double number, boolean complete) {}

    /**
     * Returns the measurement to compare with the thresholds of {@code rule}, such as the group's average CPU usage.
     * Returns empty if there is no data.
     *
     * @param serving the group's members that are serving clients
     */
    Optional<Value> value(Rule rule, Group group, List<Member> serving) {
        if (rule.metric().isEmpty()) {
            return rule.query().map(answers::get).map(number -> new Value(number, true));
        }
        Metric metric = rule.metric().get();
        // For an application's traffic metrics, combine the reports of all load balancers, since each sees only part of
        // the traffic. CPU and memory figures come from the application's own machines.
        boolean parts = group.application().isPresent() && metric != Metric.CPU && metric != Metric.MEMORY;
        String key = LoadReport.key(parts ? group.application().orElseThrow() : "", metric);
        List<Member> sources = parts ? loadBalancers().toList() : serving;
        double[] known = sources.stream()
                .flatMap(member -> report(member).map(report -> report.figures().get(key)).stream())
                .mapToDouble(Double::doubleValue)
                .toArray();
        if (known.length == 0 || serving.isEmpty()) {
            return Optional.empty();
        }
        // A load balancer that has not reported could be busy, so any missing report makes the result incomplete.
        long silent = group.application().isPresent()
                ? 0
                : loadBalancers().filter(member -> report(member).isEmpty()).count();
        double number = metric == Metric.P99
                ? DoubleStream.of(known).max().orElseThrow()
                : DoubleStream.of(known).sum() / (serving.size() + silent);
        return Optional.of(new Value(number, known.length == sources.size() + silent));
    }
}
