package io.scrimplb.app.monitoring.doctor;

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

    private static final String PORTS = "ports";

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
    List<Diagnosis> run(List<PeerResult> others) {
        List<Diagnosis> findings = new ArrayList<>();
        ports.forEach((port, connections) -> {
            String name = "UDP port " + port + " (HTTP/3)";
            String cure = "UDP to this port in the firewall of this machine and of its network";
            int before = findings.size();
            for (PeerResult other : others) {
                other.observation()
                        .map(seen -> seen.ports().get(PeerProbe.quic(port)))
                        .ifPresent(result -> findings.add(
                                result == Result.LISTENING
                                        ? Diagnosis.ok(PORTS, name + " is open, and " + other.name() + " reaches it")
                                        : Diagnosis.warning(
                                                PORTS,
                                                other.name() + " cannot reach " + name
                                                        + " of this machine, although it is open here, so clients may have to use TCP. Allow "
                                                        + cure)));
            }
            if (connections > 0) {
                findings.add(Diagnosis.ok(
                        PORTS, name + " is open, and clients from the Internet have reached it since the start"));
            } else if (findings.size() == before) {
                findings.add(Diagnosis.unknown(
                        PORTS,
                        name + " is open here, but no client from the Internet has reached it since the start."
                                + " If that stays so after browsers have visited, allow " + cure));
            }
        });
        return findings;
    }
}
