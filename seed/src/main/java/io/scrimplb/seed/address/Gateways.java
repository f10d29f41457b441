package io.scrimplb.seed.address;

import io.scrimplb.io.IpLiteral;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The gateways of this machine or container. If a container engine relays a published port instead of
 * forwarding its packets, as Docker does for IPv6 clients of an IPv4 network, every client appears to be the gateway.
 * Thread-safe.
 */
public final class Gateways {
    /** Number of private addresses for which the answer is remembered. */
    private static final int MAX_CHECKED = 1024;

    private static final int IPV4_GATEWAY_COLUMN = 2;
    private static final int IPV6_GATEWAY_COLUMN = 4;

    private final Path tables;
    private final Set<InetAddress> gateways = ConcurrentHashMap.newKeySet();
    private final Set<InetAddress> checked = ConcurrentHashMap.newKeySet();

    /** Reads the present gateways of this container or machine. */
    public Gateways() {
        this(Path.of("/proc/net"));
    }

    /** @param tables the directory of the kernel's routing tables */
    Gateways(Path tables) {
        this.tables = tables;
        var unused = read();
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
