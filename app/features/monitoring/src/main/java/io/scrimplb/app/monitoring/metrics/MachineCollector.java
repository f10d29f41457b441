package io.scrimplb.app.monitoring.metrics;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.HostLoad;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Exports the load that backends report about their machines. The series are rebuilt at each scrape, so those of a
 * backend disappear when it leaves or stops responding. Thread-safe.
 */
public final class MachineCollector implements MultiCollector {
    /** Maximum number of exported machines. Each has six series. */
    static final int MAX_MACHINES = 500;

    private static final String[] LABELS = {"machine", "address"};

    private final Supplier<List<MemberStatus>> members;
    private final Function<String, Optional<HostLoad>> loads;

    private MachineCollector(Supplier<List<MemberStatus>> members, Function<String, Optional<HostLoad>> loads) {
        this.members = members;
        this.loads = loads;
    }

    /** Registers the metrics. {@code loads} returns the latest report of the member with the given ID. */
    public static void register(
            PrometheusMeterRegistry meters,
            Supplier<List<MemberStatus>> members,
            Function<String, Optional<HostLoad>> loads) {
        meters.getPrometheusRegistry().register(new MachineCollector(members, loads));
    }

    @Override
    public MetricSnapshots collect() {
        var cpu = new MetricFamily(
                "scrimp_machine_cpu_used_ratio",
                "CPU utilization of a backend machine across all cores, from 0 to 1.",
                LABELS);
        var cores = new MetricFamily("scrimp_machine_cpu_cores", "CPU cores of a backend machine.", LABELS);
        var used = new MetricFamily(
                "scrimp_machine_memory_used_bytes",
                "Memory in use on a backend machine, excluding caches that can be reclaimed.",
                LABELS);
        var memory = new MetricFamily("scrimp_machine_memory_bytes", "Total memory of a backend machine.", LABELS);
        var received = new MetricFamily(
                "scrimp_machine_network_received_bytes_total",
                "Bytes that a backend machine has received from the network. Linux only.",
                LABELS);
        var sent = new MetricFamily(
                "scrimp_machine_network_sent_bytes_total",
                "Bytes that a backend machine has sent to the network. Linux only.",
                LABELS);
        loadsByLabels().forEach((machine, load) -> {
            String[] labels = machine.toArray(String[]::new);
            cpu.add(load.cpu(), labels);
            cores.add(load.cores(), labels);
            used.add(load.memoryUsedBytes(), labels);
            memory.add(load.memoryBytes(), labels);
            load.network().ifPresent(traffic -> {
                received.add(traffic.receivedBytes(), labels);
                sent.add(traffic.sentBytes(), labels);
            });
        });
        return MetricSnapshots.of(
                cpu.gauge(), cores.gauge(), used.gauge(), memory.gauge(), received.counter(), sent.counter());
    }

    private Map<List<String>, HostLoad> loadsByLabels() {
        List<MemberStatus> responding = new ArrayList<>(members.get());
        responding.removeIf(member -> member.condition() == MemberStatus.Condition.SUSPECTED
                || member.condition() == MemberStatus.Condition.AWAY);
        Map<List<String>, HostLoad> machines = new HashMap<>();
        for (MemberStatus member : responding) {
            HostLoad load = loads.apply(member.id()).orElse(null);
            if (load == null) {
                continue;
            }
            List<String> labels = List.of(member.host(), AddressText.host(member.address()));
            if (machines.containsKey(labels)) {
                machines.merge(labels, load, MachineCollector::later);
            } else if (machines.size() < MAX_MACHINES) {
                machines.put(labels, load);
            }
        }
        return machines;
    }

    /** Chooses between the reports of two processes on one machine. The later report has counted more traffic. */
    private static HostLoad later(HostLoad first, HostLoad second) {
        return sentBytes(second) > sentBytes(first) ? second : first;
    }

    private static long sentBytes(HostLoad load) {
        return load.network().map(HostLoad.Traffic::sentBytes).orElse(0L);
    }
}
