package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.monitoring.doctor.PeerProbe.Observation;
import io.scrimplb.app.monitoring.doctor.PeerProbe.PeerResult;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.registry.ListenPort;
import io.scrimplb.proxy.transport.Prober.Result;
import java.net.InetAddress;
import java.net.UnknownHostException;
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
 * Checks whether the other load balancers reach the ports of this one. They also tell their time and version, so this
 * checks those, too.
 *
 * @param others how to ask them
 * @param version of this program
 */
record PortCheck(PeerProbe others, String version) {
    private static final String PORTS = "ports";
    private static final String CLOCK = "clock";
    private static final String VERSIONS = "versions";

    /** Certificates, tokens and the history of changes bear such a difference. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

    /** @param clusterPort port at which the others reach this member */
    List<Diagnosis> run(List<ListenerStatus> listeners, int clusterPort, Http3Check http3) {
        TreeSet<Integer> ports = new TreeSet<>();
        TreeSet<Integer> udp = new TreeSet<>();
        for (ListenerStatus listener : listeners) {
            if (listener.bound()
                    && !isLocal(listener.address())
                    && !listener.protocol().equals(ListenerStatus.HTTP3)) {
                ListenPort port = ListenPort.parse(listener.name());
                (port.udp() ? udp : ports).add(port.number());
            }
        }
        ports.add(clusterPort);
        List<PeerResult> peerResults = others.probe(
                Stream.concat(ports.stream(), http3.questions().stream()).toList());
        List<Diagnosis> findings = new ArrayList<>();
        if (!udp.isEmpty()) {
            findings.add(
                    Diagnosis.unknown(
                            PORTS,
                            "UDP " + text(udp)
                                    + " open here; allow UDP in the firewall of this machine and of its network, and try a real client"));
        }
        if (peerResults.isEmpty()) {
            findings.add(Diagnosis.unknown(
                    PORTS,
                    text(ports)
                            + " open here; only another load balancer could tell whether a firewall is in between"));
            findings.add(Diagnosis.unknown(CLOCK, "there is no other load balancer to compare the time with"));
        }
        for (PeerResult peer : peerResults) {
            Optional<Observation> observation = peer.observation();
            if (observation.isEmpty()) {
                findings.add(Diagnosis.unknown(
                        PORTS, peer.name() + " did not say which ports it reaches: it does not answer"));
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
            String other, Map<Integer, Result> results, TreeSet<Integer> asked, int clusterPort, List<Diagnosis> to) {
        Map<Result, TreeSet<Integer>> closed = new EnumMap<>(Result.class);
        results.forEach((port, result) -> {
            if (result != Result.LISTENING && asked.contains(port)) {
                closed.computeIfAbsent(result, key -> new TreeSet<>()).add(port);
            }
        });
        if (closed.isEmpty()) {
            to.add(Diagnosis.ok(
                    PORTS, text(asked) + " open, and " + other + " reaches " + (asked.size() == 1 ? "it" : "them")));
        }
        closed.forEach((result, ports) -> to.add(Diagnosis.fault(
                PORTS,
                other + " cannot reach " + (ports.size() == 1 ? "port " : "ports ") + list(ports)
                        + (ports.contains(clusterPort) ? " (" + clusterPort + " is the cluster's)" : "")
                        + " of this machine, although " + (ports.size() == 1 ? "it is" : "they are") + " open here: "
                        + (result == Result.TIMED_OUT ? "nothing answers. " : "the connection is rejected. ")
                        + "Allow TCP to " + (ports.size() == 1 ? "this port" : "these ports")
                        + " in the firewall of this machine and of its network")));
    }

    private static void clock(String other, Duration ahead, List<Diagnosis> to) {
        Duration distance = ahead.abs();
        to.add(
                distance.compareTo(CLOCK_TOLERANCE) < 0
                        ? Diagnosis.ok(CLOCK, "the same time as on " + other)
                        : Diagnosis.fault(
                                CLOCK,
                                "the clock of " + other + " is " + distance.toSeconds() + " s "
                                        + (ahead.isNegative() ? "behind" : "ahead of")
                                        + " the one of this machine, so certificates, tokens and changes of the"
                                        + " configuration may count too early or too late: turn on NTP on both"
                                        + " (timedatectl set-ntp true)"));
    }

    private void version(String other, String its, List<Diagnosis> to) {
        to.add(
                its.equals(version)
                        ? Diagnosis.ok(VERSIONS, other + " has the same version, " + version)
                        : Diagnosis.warning(
                                VERSIONS,
                                other + " has version " + its + " and this load balancer " + version
                                        + ": update the older one"));
    }

    private static String text(TreeSet<Integer> ports) {
        return (ports.size() == 1 ? "port " : "ports ") + list(ports) + (ports.size() == 1 ? " is" : " are");
    }

    private static String list(TreeSet<Integer> ports) {
        return ports.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    /** Whether a listener is only for this machine. Its address has no host name, so nothing is looked up. */
    private static boolean isLocal(String address) {
        try {
            return InetAddress.getByName(address.substring(0, address.lastIndexOf(':')))
                    .isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
