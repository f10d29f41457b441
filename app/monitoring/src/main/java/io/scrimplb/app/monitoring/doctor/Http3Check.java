package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.monitoring.doctor.PeerProbe.PeerResult;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.transport.Prober.Result;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Checks whether clients can reach the HTTP/3 UDP ports. A blocked port would otherwise go unnoticed, because browsers
 * fall back to TCP.
 *
 * @param ports the bound ports, each with the number of connections received from public addresses
 */
record Http3Check(SortedMap<Integer, Long> ports) {

    /** Collects the proxy's HTTP/3 ports, except ports bound to loopback. */
    static Http3Check of(ProxyEngine proxy) {
        SortedMap<Integer, Long> ports = new TreeMap<>();
        Map<String, InetSocketAddress> bound = proxy.boundListeners();
        for (ListenerCounters listener : proxy.traffic().listeners()) {
            InetSocketAddress address = bound.get(listener.listener() + "/http3");
            if (address != null && !address.getAddress().isLoopbackAddress()) {
                ports.put(address.getPort(), listener.publicQuicConnections());
            }
        }
        return new Http3Check(ports);
    }

    /** Returns the ports for the other load balancers to probe. */
    List<Integer> questions() {
        return ports.keySet().stream().map(PeerProbe::quic).toList();
    }

    /** @param others the probe results from the other load balancers, if there are any */
    List<Problem> run(List<PeerResult> others) {
        List<Problem> findings = new ArrayList<>();
        ports.forEach((port, connections) -> {
            int before = findings.size();
            for (PeerResult other : others) {
                other.observation()
                        .map(seen -> seen.ports().get(PeerProbe.quic(port)))
                        .ifPresent(result -> findings.add(
                                result == Result.LISTENING
                                        ? DoctorFinding.HTTP3_REACHABLE.of(port, other.name())
                                        : DoctorFinding.HTTP3_BLOCKED.of(other.name(), port)));
            }
            if (connections > 0) {
                findings.add(DoctorFinding.HTTP3_IN_USE.of(port));
            } else if (findings.size() == before) {
                findings.add(DoctorFinding.HTTP3_NOT_VERIFIED.of(port));
            }
        });
        return findings;
    }
}
