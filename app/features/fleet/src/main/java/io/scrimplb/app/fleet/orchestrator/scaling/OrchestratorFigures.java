package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.metrics.Metrics.Descriptor;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A snapshot of an orchestrator's metrics.
 *
 * @param term the master's term number, which increases with each new master. 0 on other orchestrators, and before
 *     scaling starts
 * @param groups the machine counts by group name. Filled in only on the master
 * @param decisions the number of scaling decisions of each kind, such as {@code machine-ordered}
 */
public record OrchestratorFigures(
        boolean master, long term, Map<String, Machines> groups, Map<String, Long> decisions) {
    private static final Descriptor ORCHESTRATOR_MASTER =
            new Descriptor("scrimp_orchestrator_master", "1 on the master, 0 on the other orchestrators.");
    private static final Descriptor ORCHESTRATOR_TERM = new Descriptor(
            "scrimp_orchestrator_term",
            "Term number that is passed to scaling commands and webhooks. It increases whenever"
                    + " another orchestrator takes over as master. All orchestrators except the master report"
                    + " 0.");
    private static final Descriptor ORCHESTRATOR_DECISIONS = new Descriptor(
            "scrimp_orchestrator_decisions_total",
            "Scaling decisions made by this orchestrator while it was the master.");
    private static final Descriptor MACHINES_WANTED = new Descriptor(
            "scrimp_orchestrator_machines_wanted",
            "Target number of machines in a group after the next scaling step, between 'min' and"
                    + " 'max'. Reported only by the master.");
    private static final Descriptor MACHINES_PRESENT = new Descriptor(
            "scrimp_orchestrator_machines_present",
            "Number of a group's machines in the cluster, excluding those being removed. Reported only by the master.");

    /**
     * The desired and the actual size of a group of machines.
     *
     * @param present the actual size, excluding machines that are being removed
     */
    public record Machines(int wanted, int present) {}

    /**
     * The kinds of scaling decision. Their counters are registered at startup, because Prometheus must see the value 0
     * to detect the first increase.
     */
    private static final List<String> DECISIONS = List.of(
            "machine-ordered",
            "machine-joined",
            "machine-draining",
            "machine-removed",
            "machine-lost",
            "machine-failed",
            "scaling-limited",
            "scaling-dry-run");

    /**
     * Registers the orchestrator's metrics. Only the master exports machine counts, so that a sum over the cluster
     * counts each machine once.
     */
    public static void register(Metrics metrics, Supplier<OrchestratorFigures> source) {
        metrics.addGauge(ORCHESTRATOR_MASTER, () -> source.get().master() ? 1 : 0);
        metrics.addGauge(ORCHESTRATOR_TERM, () -> source.get().term());
        metrics.addGauges(MACHINES_WANTED, "group", () -> source.get().byGroup(Machines::wanted));
        metrics.addGauges(MACHINES_PRESENT, "group", () -> source.get().byGroup(Machines::present));
        DECISIONS.forEach(kind -> metrics.addCounter(
                ORCHESTRATOR_DECISIONS, () -> source.get().decisions().getOrDefault(kind, 0L), "event", kind));
    }

    private Map<String, Integer> byGroup(Function<Machines, Integer> count) {
        return groups.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, group -> count.apply(group.getValue())));
    }
}
