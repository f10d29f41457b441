package io.scrimplb.app.agent.containers;

import io.scrimplb.app.agent.containers.engine.Container;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.seed.io.IpLiteral;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Knows the ways from this process to a port of a container.
 *
 * @param interfaces the addresses of this process, each with its network
 * @param isolated whether the networks of the engine are hidden from its host, as with a rootless engine and Docker Desktop. The host may
 *     then have other networks with the same addresses
 * @param tunnels whether this process has tunnels. Without them, a load balancer on another machine reaches only published ports
 */
record ContainerNetworks(Map<InetAddress, AddressRange> interfaces, boolean isolated, boolean tunnels) {
    private static final InetAddress LOOPBACK = IpLiteral.parse("127.0.0.1").orElseThrow();
    private static final InetAddress LOOPBACK6 = IpLiteral.parse("::1").orElseThrow();
    private static final String SHARED = "container:";

    /**
     * One way.
     *
     * @param plain whether it is announced as a port of the backend, without an address
     * @param network as in {@link NamedEndpoint}
     * @param forwarded whether it is a published port
     */
    record Way(
            InetSocketAddress address,
            boolean plain,
            @Nullable AddressRange network,
            boolean forwarded) {}

    /** The addresses that this process has now. An engine adds one with each network. */
    static Map<InetAddress, AddressRange> readInterfaces() {
        Map<InetAddress, AddressRange> found = new LinkedHashMap<>();
        try {
            NetworkInterface.networkInterfaces()
                    .flatMap(one -> one.getInterfaceAddresses().stream())
                    .filter(one -> !one.getAddress().isLinkLocalAddress() && one.getNetworkPrefixLength() > 0)
                    .forEach(one -> found.put(
                            one.getAddress(), new AddressRange(one.getAddress(), one.getNetworkPrefixLength())));
        } catch (SocketException e) {
            // Published ports work without them, and the next attempt reads them again.
            return Map.of();
        }
        return found;
    }

    /**
     * The ways in the order of preference. The container's own address is better than a published port, whose forwarder accepts
     * connections that the container refuses.
     *
     * @param all the containers of the engine
     */
    List<Way> to(Container container, int port, boolean udp, Collection<Container> all) {
        Container.Networking networking = networking(container, all);
        Optional<Container.Network> inside = ownNetwork(all);
        // What leads to the ports of the engine's host, if this process is in a container.
        Optional<Way> gateway = inside.flatMap(Container.Network::gateway).flatMap(host -> onLink(host, port));
        if (networking.mode().equals("host")) {
            return inside.isPresent()
                    ? gateway.stream().toList()
                    : Stream.concat(Stream.of(LOOPBACK), interfaces.keySet().stream())
                            .distinct()
                            .map(host -> new Way(new InetSocketAddress(host, port), true, null, false))
                            .toList();
        }
        List<Way> ways = new ArrayList<>();
        for (Container.Network network : networking.networks()) {
            if (!isolated || inside.isPresent()) {
                onLink(network.address(), port).ifPresent(ways::add);
            }
        }
        for (InetSocketAddress bound :
                (udp ? networking.publishedUdp() : networking.published()).getOrDefault(port, List.of())) {
            InetAddress host = bound.getAddress();
            if (!host.isAnyLocalAddress()) {
                if (inside.isEmpty() || !host.isLoopbackAddress()) {
                    ways.add(new Way(bound, false, null, true));
                }
            } else if (inside.isPresent()) {
                gateway.ifPresent(way -> ways.add(new Way(
                        new InetSocketAddress(way.address().getAddress(), bound.getPort()),
                        false,
                        way.network(),
                        true)));
            } else {
                InetAddress loopback = host instanceof Inet4Address ? LOOPBACK : LOOPBACK6;
                ways.add(new Way(new InetSocketAddress(loopback, bound.getPort()), !tunnels, null, true));
            }
        }
        // Without tunnels, an address that every load balancer reaches is the only way, if there is one.
        List<Way> everywhere = ways.stream()
                .filter(way -> way.plain()
                        || (way.network() == null && !way.address().getAddress().isLoopbackAddress()))
                .toList();
        return tunnels || everywhere.isEmpty() ? ways : everywhere;
    }

    /** That of another container if it shares its network, as in a pod. */
    private static Container.Networking networking(Container container, Collection<Container> all) {
        String mode = container.networking().mode();
        String owner = mode.startsWith(SHARED) ? mode.substring(SHARED.length()) : null;
        return all.stream()
                .filter(other -> other.id().equals(owner) || other.name().equals(owner))
                .findFirst()
                .orElse(container)
                .networking();
    }

    /** A network of the container in which this process runs; empty on the host. */
    private Optional<Container.Network> ownNetwork(Collection<Container> all) {
        return all.stream()
                .flatMap(container -> container.networking().networks().stream())
                .filter(network -> !network.address().isLoopbackAddress() && interfaces.containsKey(network.address()))
                .min(Comparator.comparing(network -> network.gateway().isEmpty()));
    }

    /** Empty unless this process is in the network of the address. By any other route, the address would be that of a stranger. */
    private Optional<Way> onLink(InetAddress address, int port) {
        return interfaces.values().stream()
                .filter(network -> network.contains(address))
                .findFirst()
                .map(network -> new Way(new InetSocketAddress(address, port), false, network, false));
    }
}
