package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.transport.port.ListenAddress;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.seed.address.HostAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.DatagramChannel;
import java.nio.channels.NetworkChannel;
import java.nio.channels.SocketChannel;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The addresses on which a configuration serves clients. The proxy binds them whether or not the machine has them, so
 * an address that appears late needs only to be reported. A change of the configuration is different: a process that
 * works must not give way to a mistyped address. Thread-safe.
 */
public final class ListenAddresses {
    private final List<InetAddress> listed;

    /** The virtual IPs, which serve clients without being listed, and are absent while another machine holds them. */
    private final List<InetAddress> virtual;

    public ListenAddresses(LoadBalancerConfig config) {
        this.listed = config.listenAddresses();
        this.virtual = config.sections(RoutingHints.class).stream()
                .flatMap(hints -> hints.virtualAddresses().stream())
                .toList();
    }

    /** Returns the addresses to bind, which is only {@code fallback} unless {@code listen-address} is set. */
    public List<InetAddress> orElse(InetAddress fallback) {
        return listed.isEmpty()
                ? List.of(fallback)
                : Stream.concat(listed.stream(), virtual.stream()).distinct().toList();
    }

    /** Returns whether this machine has an address, but serves no clients on it. */
    public boolean leavesOut(InetAddress address) {
        return !listed.isEmpty()
                && !listed.contains(address)
                && !virtual.contains(address)
                && HostAddresses.canBind(address);
    }

    /** Returns where other machines' clients reach this load balancer, which is at {@code usual} unless that is left out. */
    public List<InetAddress> reachableAt(InetAddress usual) {
        return leavesOut(usual) ? present() : List.of(usual);
    }

    /** Returns the listed addresses that the machine has now, except loopback. */
    public List<InetAddress> present() {
        return listed.stream()
                .filter(address -> !address.isLoopbackAddress() && HostAddresses.canBind(address))
                .toList();
    }

    /** Returns a problem for each listed address that the machine does not have now. */
    public List<Problem> missing() {
        return listed.stream()
                .filter(address -> !virtual.contains(address) && !HostAddresses.canBind(address))
                .map(IpLiteral::toText)
                .map(address -> PlatformProblem.ADDRESS_MISSING.about(
                        address,
                        arg("error", "listen-address " + address + " is not an address of this machine"),
                        arg("consequence", "no clients are served there")))
                .toList();
    }

    /** Returns whether no client can connect, given the result of {@link #missing}. */
    boolean areAllMissing(List<Problem> missing) {
        return !listed.isEmpty() && virtual.isEmpty() && missing.size() == listed.size();
    }

    /**
     * Returns why a running load balancer cannot change to these addresses, or empty if it can.
     *
     * @param fallback the address to bind unless {@code listen-address} is set
     * @param before the addresses that the running load balancer uses or waits for. They are never an obstacle
     * @param open its sockets
     */
    public Optional<Problem> obstacleToChange(
            InetAddress fallback, Collection<InetAddress> before, Collection<ListenAddress> open) {
        return orElse(fallback).stream()
                .filter(address -> !before.contains(address))
                .flatMap(address -> whyUnusable(address, open)
                        .map(reason -> RoutingProblem.LISTEN_ADDRESS_UNUSABLE.about(
                                address.isAnyLocalAddress() ? "all addresses" : IpLiteral.toText(address),
                                arg("reason", reason)))
                        .stream())
                .findFirst();
    }

    private Optional<String> whyUnusable(InetAddress address, Collection<ListenAddress> open) {
        if (!HostAddresses.canBind(address)) {
            return virtual.contains(address)
                    ? Optional.empty()
                    : Optional.of("this machine does not have that address");
        }
        for (ListenAddress socket : open) {
            int port = socket.address().getPort();
            var wanted = new ListenAddress(new InetSocketAddress(address, port), socket.udp());
            // No other program can have a port that we hold on all addresses.
            if (open.stream().noneMatch(own -> own.equals(wanted) || (own.isWildcard() && own.overlaps(wanted)))) {
                try {
                    probe(wanted);
                } catch (IOException e) {
                    return Optional.of((socket.udp() ? "UDP port " : "port ")
                            + port
                            + (ConnectFailures.isPortInUse(e)
                                    ? " is in use by another program"
                                    : " cannot be bound (" + e.getMessage() + ")"));
                }
            }
        }
        return Optional.empty();
    }

    /** Binds an address briefly, as the proxy would. The sockets that we have on single addresses keep their clients. */
    private static void probe(ListenAddress wanted) throws IOException {
        try (NetworkChannel probe = wanted.udp() ? DatagramChannel.open() : SocketChannel.open()) {
            probe.setOption(StandardSocketOptions.SO_REUSEADDR, !wanted.udp());
            if (wanted.isWildcard() && probe.supportedOptions().contains(StandardSocketOptions.SO_REUSEPORT)) {
                probe.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            }
            probe.bind(wanted.address());
        }
    }
}
