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
 * The members and their load, as the master sees them at one moment.
 *
 * @param members that are in the cluster and not suspected
 * @param reports the fresh ones, by id of the member
 * @param offers for each application, the ids of its backends and whether they are fit for requests
 * @param answers the fresh values from Prometheus, by query
 */
record LoadSnapshot(
        List<Member> members,
        Map<String, LoadReport> reports,
        Map<String, Map<String, Boolean>> offers,
        Map<String, Double> answers) {

    /** The load balancers, as the {@link Ledger} names them. */
    Set<String> balancers() {
        return loadBalancers()
                .map(member -> member.name() + "@" + AddressText.of(member.address()))
                .collect(Collectors.toSet());
    }

    private Stream<Member> loadBalancers() {
        return members.stream().filter(member -> member.role() == Role.LOAD_BALANCER);
    }

    /** The members of a group. A load balancer without a report is one, so that missing figures buy nothing. */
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
     * @param number what is missing counts as 0, so that it buys nothing
     * @param complete whether no member's figure is missing
     */
    record Value(double number, boolean complete) {}

    /**
     * The value of a rule; empty if nothing is known.
     *
     * @param serving the members of the group that take clients
     */
    Optional<Value> value(Rule rule, Group group, List<Member> serving) {
        if (rule.metric().isEmpty()) {
            return rule.query().map(answers::get).map(number -> new Value(number, true));
        }
        Metric metric = rule.metric().get();
        // Only the load balancers know the traffic of an application, each its own part.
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
        // A load balancer that does not answer may serve, and may be the busiest.
        long silent = group.application().isPresent()
                ? 0
                : loadBalancers().filter(member -> report(member).isEmpty()).count();
        double number = metric == Metric.P99
                ? DoubleStream.of(known).max().orElseThrow()
                : DoubleStream.of(known).sum() / (serving.size() + silent);
        return Optional.of(new Value(number, known.length == sources.size() + silent));
    }
}
