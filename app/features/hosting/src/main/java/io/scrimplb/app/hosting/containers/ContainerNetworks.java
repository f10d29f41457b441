package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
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
 * Finds the addresses at which this process can reach a container's port.
 *
 * @param interfaces maps each local address to its network
 * @param isolated true if the host cannot reach container addresses, as with rootless Docker or Docker Desktop
 * @param tunnels whether this process offers a tunnel. Without a tunnel, remote load balancers can reach only published
 *     ports
 */
record ContainerNetworks(Map<InetAddress, AddressRange> interfaces, boolean isolated, boolean tunnels) {
    private static final InetAddress LOOPBACK = IpLiteral.parse("127.0.0.1").orElseThrow();
    private static final InetAddress LOOPBACK6 = IpLiteral.parse("::1").orElseThrow();
    private static final int ANY_PORT = 0;

    /**
     * A candidate address for reaching a container's port.
     *
     * @param plain true to announce only the port. Load balancers then connect to the backend's IP address
     * @param network the container network that the address belongs to, or null
     * @param forwarded whether this is a published port, as created by {@code docker run -p}
     */
    record NetworkPath(
            InetSocketAddress address,
            boolean plain,
            @Nullable AddressRange network,
            boolean forwarded) {
        /** Returns whether this address leads to a port of a container that has the given network settings. */
        boolean leadsTo(Container.Networking networking, int port, boolean udp) {
            if (!forwarded) {
                return networking.isHost() || networking.addresses().contains(address.getAddress());
            }
            return networking.bindingsOf(port, udp).stream()
                    .anyMatch(bound -> bound.getAddress().isAnyLocalAddress()
                            ? bound.getPort() == address.getPort()
                            : bound.equals(address));
        }

        /** Returns a copy of the definition that leads to this address. */
        Application applyTo(Application definition, NamedEndpoint endpoint) {
            String host = plain ? null : address.getAddress().getHostAddress();
            return definition.at(address.getPort(), endpoint.at(host, network));
        }
    }

    /**
     * Returns the address and network of each local interface. The result changes over time, because the container
     * engine adds an address for each network that it creates.
     */
    static Map<InetAddress, AddressRange> readInterfaces() {
        Map<InetAddress, AddressRange> found = new LinkedHashMap<>();
        try {
            NetworkInterface.networkInterfaces()
                    .flatMap(networkInterface -> networkInterface.getInterfaceAddresses().stream())
                    .filter(address ->
                            !address.getAddress().isLinkLocalAddress() && address.getNetworkPrefixLength() > 0)
                    .forEach(address -> found.put(
                            address.getAddress(),
                            new AddressRange(address.getAddress(), address.getNetworkPrefixLength())));
        } catch (SocketException e) {
            // Continue without the interface list, because published ports do not need it. The list is read again on
            // the next attempt.
            return Map.of();
        }
        return found;
    }

    /**
     * Returns the candidate addresses for a container's port, best first.
     *
     * <p>The container's own address is preferred to a port published on the host. On a published port, the container
     * engine accepts connections even if nothing in the container is listening, which hides failures.
     *
     * @param all all containers known to the container engine
     */
    List<NetworkPath> to(Container container, int port, boolean udp, Collection<Container> all) {
        Optional<Container> holder = new AddressHolders(all).holderFor(container);
        if (holder.isEmpty()) {
            return List.of();
        }
        Container.Networking networking = holder.get().networking();
        Optional<Container.Network> inside = ownNetwork(all);
        // If this process itself runs in a container, the host's ports are not on localhost. They are at the gateway
        // address of the container's network.
        Optional<NetworkPath> gateway =
                inside.flatMap(Container.Network::gateway).flatMap(host -> onLink(host, port));
        if (networking.isHost()) {
            return inside.isPresent()
                    ? gateway.stream().toList()
                    : Stream.concat(Stream.of(LOOPBACK), interfaces.keySet().stream())
                            .distinct()
                            .map(host -> new NetworkPath(new InetSocketAddress(host, port), true, null, false))
                            .toList();
        }
        List<NetworkPath> networkPaths = new ArrayList<>();
        for (Container.Network network : networking.networks()) {
            if (!isolated || inside.isPresent()) {
                onLink(network.address(), port).ifPresent(networkPaths::add);
            }
        }
        for (InetSocketAddress bound : networking.bindingsOf(port, udp)) {
            InetAddress host = bound.getAddress();
            if (!host.isAnyLocalAddress()) {
                if (inside.isEmpty() || !host.isLoopbackAddress()) {
                    networkPaths.add(new NetworkPath(bound, false, null, true));
                }
            } else if (inside.isPresent()) {
                gateway.ifPresent(networkPath -> networkPaths.add(new NetworkPath(
                        new InetSocketAddress(networkPath.address().getAddress(), bound.getPort()),
                        false,
                        networkPath.network(),
                        true)));
            } else {
                InetAddress loopback = host instanceof Inet4Address ? LOOPBACK : LOOPBACK6;
                networkPaths.add(
                        new NetworkPath(new InetSocketAddress(loopback, bound.getPort()), !tunnels, null, true));
            }
        }
        // Without a tunnel, prefer addresses that other machines can reach. Addresses like 127.0.0.1 or Docker's
        // 172.17.0.2 work only on this host.
        List<NetworkPath> everywhere = networkPaths.stream()
                .filter(networkPath -> networkPath.plain()
                        || (networkPath.network() == null
                                && !networkPath.address().getAddress().isLoopbackAddress()))
                .toList();
        return tunnels || everywhere.isEmpty() ? networkPaths : everywhere;
    }

    /** Returns whether there is an address for any port of the container, whether or not it listens there. */
    boolean reaches(Container container, Collection<Container> all) {
        Container.Networking networking =
                new AddressHolders(all).holderFor(container).orElse(container).networking();
        return !to(container, ANY_PORT, false, all).isEmpty()
                || networking.published().keySet().stream()
                        .anyMatch(port -> !to(container, port, false, all).isEmpty())
                || networking.publishedUdp().keySet().stream()
                        .anyMatch(port -> !to(container, port, true, all).isEmpty());
    }

    /**
     * Returns a network of the container in which this process runs, or empty if this process is not in a container.
     * Docker publishes ports through the network whose name comes first. Applications should not join that network,
     * so the last one is chosen.
     */
    Optional<Container.Network> ownNetwork(Collection<Container> all) {
        return all.stream()
                .flatMap(container -> container.networking().networks().stream())
                .filter(this::isOwn)
                .max(Comparator.comparing(
                                (Container.Network network) -> network.gateway().isPresent())
                        .thenComparing(Container.Network::name));
    }

    /** Returns whether this process runs in the given container. */
    boolean isOwn(Container container) {
        return container.networking().networks().stream().anyMatch(this::isOwn);
    }

    private boolean isOwn(Container.Network network) {
        return !network.address().isLoopbackAddress() && interfaces.containsKey(network.address());
    }

    /**
     * Returns a direct route to a container address. Returns empty unless this process is attached to the container's
     * network. Outside that network, the same address could belong to an unrelated machine.
     */
    private Optional<NetworkPath> onLink(InetAddress address, int port) {
        return interfaces.values().stream()
                .filter(network -> network.contains(address))
                .findFirst()
                .map(network -> new NetworkPath(new InetSocketAddress(address, port), false, network, false));
    }
}
