package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.monitoring.doctor.PeerProbe.Observation;
import io.scrimplb.app.monitoring.doctor.PeerProbe.PeerResult;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.registry.ListenPort;
import io.scrimplb.proxy.transport.Prober.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks whether the other load balancers can reach this load balancer's ports, and compares their clocks and versions.
 *
 * @param others queries the other load balancers
 * @param version the version of this program
 */
record PortCheck(PeerProbe others, String version) {

    /** The clock skew that certificates, tokens and the change history can tolerate. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

    /** @param clusterPort the port on which other members connect to this member */
    List<Problem> run(List<ListenerStatus> listeners, int clusterPort, Http3Check http3) {
        TreeSet<Integer> ports = new TreeSet<>();
        TreeSet<Integer> udp = new TreeSet<>();
        for (ListenerStatus listener : listeners) {
            if (listener.bound()
                    && !listener.address().getAddress().isLoopbackAddress()
                    && !listener.protocol().equals(ListenerStatus.HTTP3)) {
                ListenPort port = listener.port();
                (port.udp() ? udp : ports).add(port.number());
            }
        }
        ports.add(clusterPort);
        List<PeerResult> peerResults = others.probe(
                Stream.concat(ports.stream(), http3.questions().stream()).toList());
        List<Problem> findings = new ArrayList<>();
        if (!udp.isEmpty()) {
            findings.add(DoctorFinding.UDP_PORTS_NOT_VERIFIED.of(text(udp)));
        }
        if (peerResults.isEmpty()) {
            findings.add(DoctorFinding.PORTS_NOT_VERIFIED.of(text(ports)));
            findings.add(DoctorFinding.CLOCK_NOT_VERIFIED.of());
        }
        for (PeerResult peer : peerResults) {
            Optional<Observation> observation = peer.observation();
            if (observation.isEmpty()) {
                findings.add(DoctorFinding.PEER_NOT_RESPONDING.of(peer.name()));
            } else {
                reached(peer.name(), observation.get().ports(), ports, clusterPort, findings);
                clock(peer.name(), observation.get().ahead(), findings);
                version(peer.name(), observation.get().version(), findings);
            }
        }
        findings.addAll(http3.run(peerResults));
        return findings;
    }

    private static void reached(
            String other, Map<Integer, Result> results, TreeSet<Integer> asked, int clusterPort, List<Problem> to) {
        Map<Result, TreeSet<Integer>> closed = new EnumMap<>(Result.class);
        results.forEach((port, result) -> {
            if (result != Result.LISTENING && asked.contains(port)) {
                closed.computeIfAbsent(result, key -> new TreeSet<>()).add(port);
            }
        });
        if (closed.isEmpty()) {
            to.add(DoctorFinding.PORTS_REACHABLE.of(other, text(asked)));
        }
        closed.forEach((result, ports) -> {
            DoctorFinding code =
                    result == Result.TIMED_OUT ? DoctorFinding.PORTS_FILTERED : DoctorFinding.PORTS_REJECTED;
            to.add(code.of(
                    other,
                    text(ports) + (ports.contains(clusterPort) ? " (" + clusterPort + " is the cluster port)" : "")));
        });
    }

    private static void clock(String other, Duration ahead, List<Problem> to) {
        Duration distance = ahead.abs();
        to.add(
                distance.compareTo(CLOCK_TOLERANCE) < 0
                        ? DoctorFinding.CLOCKS_AGREE.of(other)
                        : DoctorFinding.CLOCKS_DIFFER.of(
                                other, distance.toSeconds(), ahead.isNegative() ? "behind" : "ahead of"));
    }

    private void version(String other, String its, List<Problem> to) {
        to.add(
                its.equals(version)
                        ? DoctorFinding.VERSIONS_AGREE.of(other, version)
                        : DoctorFinding.VERSIONS_DIFFER.of(other, its, version));
    }

    private static String text(TreeSet<Integer> ports) {
        return (ports.size() == 1 ? "port " : "ports ")
                + ports.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
