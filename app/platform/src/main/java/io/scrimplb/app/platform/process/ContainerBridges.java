package io.scrimplb.app.platform.process;

import io.scrimplb.membership.AddressRange;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** What this process can tell about the networks of a container engine. */
public final class ContainerBridges {
    /** Whether the image runs in a network of its own, and not in the host's. Its entry script finds that out. */
    public static final boolean IS_BRIDGED = Boolean.getBoolean("scrimp.bridged");

    /** The bridges that Docker and Podman create on a host. */
    private static final Pattern BRIDGE = Pattern.compile("docker.*|br-[0-9a-f]{12}|(cni-)?podman.*");

    private ContainerBridges() {}

    /** Returns the container network that this process shares with an address, if any. Reads the network interfaces. */
    public static Optional<AddressRange> networkOf(InetAddress address) {
        return ownAddresses().stream()
                .filter(own -> !own.getAddress().equals(address))
                .map(ContainerBridges::rangeOf)
                .filter(network -> network.contains(address))
                .findFirst();
    }

    /** Returns the container networks to which this process is attached. Reads the network interfaces. */
    public static List<AddressRange> networks() {
        return ownAddresses().stream().map(ContainerBridges::rangeOf).toList();
    }

    private static AddressRange rangeOf(InterfaceAddress own) {
        return new AddressRange(own.getAddress(), own.getNetworkPrefixLength());
    }

    private static List<InterfaceAddress> ownAddresses() {
        try {
            return NetworkInterface.networkInterfaces()
                    .filter(link -> IS_BRIDGED || BRIDGE.matcher(link.getName()).matches())
                    .flatMap(link -> link.getInterfaceAddresses().stream())
                    .filter(own -> own.getNetworkPrefixLength() > 0)
                    .toList();
        } catch (SocketException e) {
            throw new UncheckedIOException(e);
        }
    }
}
