package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.core.process.Problem;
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
 * Checks whether clients reach the UDP ports of HTTP/3. Nobody notices a closed one otherwise, because browsers go on by TCP.
 *
 * @param ports the bound ones, each with the number of connections that it got from public addresses
 */
record Http3Check(SortedMap<Integer, Long> ports) {

    /** Leaves out ports that are only for this machine. */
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

    /** What to ask the other load balancers. */
    List<Integer> questions() {
        return ports.keySet().stream().map(PeerProbe::quic).toList();
    }

    /** @param others their answers; empty if there is no other load balancer */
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
