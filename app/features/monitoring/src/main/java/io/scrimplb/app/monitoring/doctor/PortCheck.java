package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.routing.control.ListenerStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Lists the ports that firewalls must leave open. Only a client on another machine can test them. */
final class PortCheck {
    private PortCheck() {}

    /** @param clusterPort the port on which other members connect to this member */
    static List<Problem> run(List<ListenerStatus> listeners, int clusterPort) {
        TreeSet<Integer> tcp = new TreeSet<>(List.of(clusterPort));
        TreeSet<Integer> udp = new TreeSet<>();
        for (ListenerStatus listener : listeners) {
            if (listener.bound()
                    && listener.addresses().stream()
                            .anyMatch(address -> !address.getAddress().isLoopbackAddress())) {
                boolean usesUdp = listener.port().udp() || listener.protocol().equals(ListenerStatus.HTTP3);
                (usesUdp ? udp : tcp).add(listener.port().number());
            }
        }
        List<Problem> findings = new ArrayList<>();
        findings.add(DoctorFinding.PORTS_NOT_VERIFIED.of(arg("ports", text(tcp))));
        if (!udp.isEmpty()) {
            findings.add(DoctorFinding.UDP_PORTS_NOT_VERIFIED.of(arg("ports", text(udp))));
        }
        return findings;
    }

    private static String text(TreeSet<Integer> ports) {
        return (ports.size() == 1 ? "port " : "ports ")
                + ports.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
