package io.scrimplb.app.core.process;

import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.seed.address.PrivateAddresses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * The gateways of the container in which this process runs. If the engine relays a published port instead of
 * forwarding its packets, as Docker does for IPv6 clients of an IPv4 network, every client appears to be the gateway.
 * Thread-safe.
 */
public final class ContainerGateways {
    /** Whether the image runs in a network of its own, and not in the host's. Its entry script finds that out. */
    public static final boolean IS_BRIDGED = Boolean.getBoolean("scrimp.bridged");

    /** The bridges that Docker and Podman create on a host. */
    private static final Pattern BRIDGE = Pattern.compile("docker.*|br-[0-9a-f]{12}|(cni-)?podman.*");

    /** Number of private addresses for which the answer is remembered. */
    private static final int MAX_CHECKED = 1024;

    private static final int IPV4_GATEWAY_COLUMN = 2;
    private static final int IPV6_GATEWAY_COLUMN = 4;

    private final Path tables;
    private final Set<InetAddress> gateways = ConcurrentHashMap.newKeySet();
    private final Set<InetAddress> checked = ConcurrentHashMap.newKeySet();

    /** @param tables the directory of the kernel's routing tables, normally {@code /proc/net} */
    public ContainerGateways(Path tables) {
        this.tables = tables;
        var unused = read();
    }

    /** Returns the container network that this process shares with an address, if any. Reads the network interfaces. */
    public static Optional<AddressRange> networkOf(InetAddress address) {
        try {
            return NetworkInterface.networkInterfaces()
                    .filter(link -> IS_BRIDGED || BRIDGE.matcher(link.getName()).matches())
                    .flatMap(link -> link.getInterfaceAddresses().stream())
                    .filter(own -> own.getNetworkPrefixLength() > 0
                            && !own.getAddress().equals(address))
                    .map(own -> new AddressRange(own.getAddress(), own.getNetworkPrefixLength()))
                    .filter(network -> network.contains(address))
                    .findFirst();
        } catch (SocketException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns whether the address is a gateway, or may be one. Attaching the container to another network can change its
     * gateway, so the tables are read again for each new private address. They are in memory, so that does not block.
     */
    public boolean contains(InetAddress peer) {
        if (PrivateAddresses.isPrivate(peer) && !checked.contains(peer)) {
            if (!read()) {
                return true;
            }
            if (checked.size() >= MAX_CHECKED) {
                checked.clear();
            }
            checked.add(peer);
        }
        return gateways.contains(peer);
    }

    /** Returns false if the tables cannot be read, for example because the process has too many open files. */
    private boolean read() {
        try {
            for (String hex : column("route", IPV4_GATEWAY_COLUMN)) {
                ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.nativeOrder());
                gateways.add(IpLiteral.fromBytes(
                        bytes.putInt(HexFormat.fromHexDigits(hex)).array()));
            }
            for (String hex : column("ipv6_route", IPV6_GATEWAY_COLUMN)) {
                gateways.add(IpLiteral.fromBytes(HexFormat.of().parseHex(hex)));
            }
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private List<String> column(String table, int index) throws IOException {
        Path file = tables.resolve(table);
        if (Files.notExists(file)) {
            return List.of();
        }
        return Files.readAllLines(file).stream()
                .map(line -> line.split("\\s+", -1)[index])
                .filter(text -> text.chars().allMatch(HexFormat::isHexDigit))
                .toList();
    }
}
