package io.scrimplb.seed.address;

import io.scrimplb.io.IpLiteral;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.nio.channels.DatagramChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The IP addresses of this machine. Reads the interfaces on every call, which takes well under a millisecond. */
public final class HostAddresses {
    /**
     * A dummy remote address, from a range reserved for documentation. Connecting a UDP socket to this address sends no
     * packet, but reveals the source address of this host's default route.
     */
    private static final String FAR_IPV4 = "192.0.2.1";

    private static final String FAR_IPV6 = "2001:db8::1";
    private static final int DISCARD_PORT = 9;
    private static final int IFA_F_DEPRECATED = 0x20;
    /** Interfaces that container engines and hypervisors create for their guests. */
    private static final List<String> VIRTUAL_PREFIXES =
            List.of("docker", "br-", "veth", "virbr", "cni", "flannel", "podman");

    private HostAddresses() {}

    /** Returns whether a network interface currently has this address. Returns true if that cannot be determined. */
    public static boolean has(InetAddress address) {
        try {
            return NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return true;
        }
    }

    /**
     * Returns whether a socket can be bound to the address now. Unlike {@link #has}, this is false for an IPv6 address
     * that is still being checked for duplicates, and true for an address that is only routed to this machine.
     */
    public static boolean canBind(InetAddress address) {
        try (ServerSocket probe = new ServerSocket()) {
            probe.bind(new InetSocketAddress(address, 0));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns whether the address belongs to this machine. Returns false if that cannot be determined. */
    public static boolean isLocal(InetAddress address) {
        try {
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            return false;
        }
    }

    /**
     * Returns whether other hosts could reach this host at the address. Loopback, link-local and virtual bridge
     * addresses are excluded.
     */
    public static boolean isForOthers(InetAddress address) {
        if (!publishable(address)) {
            return false;
        }
        try {
            NetworkInterface found = NetworkInterface.getByInetAddress(address);
            return found != null && !isVirtual(found.getName());
        } catch (SocketException e) {
            return false;
        }
    }

    /** Returns whether this is the source address of the IPv4 or IPv6 default route. */
    public static boolean isDefault(InetAddress address) {
        return Stream.of(StandardProtocolFamily.INET, StandardProtocolFamily.INET6)
                .anyMatch(family -> defaultRoute(family).filter(address::equals).isPresent());
    }

    /** Returns whether the address is on the same interface as the source address of a default route. */
    public static boolean isOnDefaultInterface(InetAddress address) {
        String device = interfaceOf(address);
        return !device.isEmpty()
                && Stream.of(StandardProtocolFamily.INET, StandardProtocolFamily.INET6)
                        .flatMap(family -> defaultRoute(family).stream())
                        .anyMatch(source -> interfaceOf(source).equals(device));
    }

    /**
     * Returns the addresses at which other hosts could reach this one, among those that the resolver {@code ipv4},
     * {@code ipv6} or {@code interface:NAME} chooses from. Returns an empty list for other resolvers.
     */
    public static List<InetAddress> candidatesOf(String resolver) {
        return all().stream()
                .filter(address -> switch (resolver) {
                    case "ipv4" -> address instanceof Inet4Address && isForOthers(address);
                    case "ipv6" -> address instanceof Inet6Address && isForOthers(address);
                    default -> publishable(address) && resolver.equals("interface:" + interfaceOf(address));
                })
                .toList();
    }

    private static String interfaceOf(InetAddress address) {
        try {
            NetworkInterface found = NetworkInterface.getByInetAddress(address);
            return found == null ? "" : found.getName();
        } catch (SocketException e) {
            return "";
        }
    }

    static InetAddress auto() throws AddressException {
        return defaultRoute(StandardProtocolFamily.INET)
                .or(() -> defaultRoute(StandardProtocolFamily.INET6).filter(HostAddresses::publishable))
                .or(() -> first(all(), HostAddresses::publishable))
                .orElseGet(InetAddress::getLoopbackAddress);
    }

    static InetAddress ipv4() throws AddressException {
        return defaultRoute(StandardProtocolFamily.INET)
                .or(() -> first(all(), address -> address instanceof Inet4Address && publishable(address)))
                .orElseThrow(() -> new AddressException(
                        "resolver ipv4: this machine has no IPv4 address except loopback; set the resolver to"
                                + " 'ipv6' or 'static:ADDR'"));
    }

    static InetAddress ipv6() throws AddressException {
        Optional<InetAddress> routed =
                defaultRoute(StandardProtocolFamily.INET6).filter(HostAddresses::globalIpv6);
        return routed.or(() -> bestIpv6(all()))
                .orElseThrow(() -> new AddressException(
                        "resolver ipv6: this machine has no global or unique local IPv6 address; set"
                                + " the resolver to 'ipv4' or 'static:ADDR'"));
    }

    static InetAddress ofInterface(String name) throws AddressException {
        try {
            NetworkInterface found = NetworkInterface.getByName(name);
            if (found == null) {
                throw new AddressException("resolver interface:" + name + ": there is no such interface; use one of "
                        + String.join(", ", names()));
            }
            List<InetAddress> addresses = addressesOf(found, deprecatedIpv6());
            return first(addresses, address -> address instanceof Inet4Address)
                    .or(() -> bestIpv6(addresses))
                    .or(() -> first(addresses, address -> !address.isLinkLocalAddress()))
                    .orElseThrow(() -> new AddressException(
                            "resolver interface:" + name + ": the interface has no address at the moment"));
        } catch (SocketException e) {
            throw new AddressException("resolver interface:" + name + ": " + e.getMessage(), e);
        }
    }

    /** Returns the source address of the default route for the address family, if there is one. */
    static Optional<InetAddress> defaultRoute(StandardProtocolFamily family) {
        String far = family == StandardProtocolFamily.INET ? FAR_IPV4 : FAR_IPV6;
        return IpLiteral.parse(far).flatMap(HostAddresses::sourceFor);
    }

    /** Returns the address from which this host sends to {@code other}, unless that is loopback. Sends no packet. */
    public static Optional<InetAddress> sourceFor(InetAddress other) {
        var family = other instanceof Inet4Address ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6;
        try (DatagramChannel channel = DatagramChannel.open(family)) {
            channel.connect(new InetSocketAddress(other, DISCARD_PORT));
            return channel.getLocalAddress() instanceof InetSocketAddress local
                            && !local.getAddress().isAnyLocalAddress()
                            && !local.getAddress().isLoopbackAddress()
                    ? Optional.of(withoutScope(local.getAddress()))
                    : Optional.empty();
        } catch (IOException | UnsupportedOperationException e) {
            return Optional.empty();
        }
    }

    /** Returns the addresses of all interfaces that are up, in kernel order but with virtual interfaces last. */
    public static List<InetAddress> all() {
        Map<String, List<InetAddress>> byInterface = new LinkedHashMap<>();
        Set<String> deprecated = deprecatedIpv6();
        try {
            for (NetworkInterface device : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                if (isUp(device)) {
                    byInterface.put(device.getName(), addressesOf(device, deprecated));
                }
            }
        } catch (SocketException e) {
            // Callers handle an empty list.
        }
        return virtualLast(byInterface);
    }

    private static boolean isUp(NetworkInterface networkInterface) {
        try {
            return networkInterface.isUp();
        } catch (SocketException e) {
            // The interface may belong to a container that has just stopped. Skip it and continue with the others.
            return false;
        }
    }

    static List<InetAddress> virtualLast(Map<String, List<InetAddress>> byInterface) {
        return byInterface.entrySet().stream()
                .sorted(Comparator.comparing(entry -> isVirtual(entry.getKey())))
                .flatMap(entry -> entry.getValue().stream())
                .toList();
    }

    /**
     * Returns whether the interface is for containers or virtual machines, such as {@code docker0}. Its address, such
     * as 172.17.0.1, exists on many hosts and is unreachable from outside.
     */
    static boolean isVirtual(String interfaceName) {
        return VIRTUAL_PREFIXES.stream().anyMatch(interfaceName::startsWith);
    }

    static Optional<InetAddress> bestIpv6(List<InetAddress> addresses) {
        return first(addresses, HostAddresses::globalIpv6)
                .or(() -> first(addresses, address -> address instanceof Inet6Address && publishable(address)));
    }

    static Optional<InetAddress> first(List<InetAddress> addresses, Predicate<InetAddress> wanted) {
        return addresses.stream().filter(wanted).findFirst();
    }

    private static boolean globalIpv6(InetAddress address) {
        return address instanceof Inet6Address && publishable(address) && !PrivateAddresses.isPrivate(address);
    }

    /** Returns false for loopback, link-local, wildcard and multicast addresses, which other hosts cannot use. */
    static boolean publishable(InetAddress address) {
        return !address.isLoopbackAddress()
                && !address.isLinkLocalAddress()
                && !address.isAnyLocalAddress()
                && !address.isMulticastAddress();
    }

    private static List<InetAddress> addressesOf(NetworkInterface networkInterface, Set<String> deprecated) {
        List<InetAddress> listed = networkInterface
                .inetAddresses()
                .map(HostAddresses::withoutScope)
                .toList();
        return ownFirst(listed, deprecated);
    }

    /**
     * Sorts an interface's addresses so that permanent ones come before virtual IPs.
     *
     * <p>For IPv4, the oldest address goes first, because virtual IPs are usually added later. For IPv6, virtual IPs
     * are recognized by their "deprecated" flag.
     *
     * @param listed the addresses as Java lists them, newest first
     * @param deprecated the deprecated IPv6 addresses, as 32 hex digits each
     */
    static List<InetAddress> ownFirst(List<InetAddress> listed, Set<String> deprecated) {
        Deque<InetAddress> ipv4 = new ArrayDeque<>();
        listed.stream().filter(Inet4Address.class::isInstance).forEach(ipv4::push);
        Iterator<InetAddress> ipv6 = listed.stream()
                .filter(Inet6Address.class::isInstance)
                .sorted(Comparator.comparing(
                        address -> deprecated.contains(HexFormat.of().formatHex(address.getAddress()))))
                .iterator();
        return listed.stream()
                .map(address -> address instanceof Inet4Address ? ipv4.pop() : ipv6.next())
                .toList();
    }

    /** Returns the deprecated IPv6 addresses, or an empty set on systems other than Linux. */
    private static Set<String> deprecatedIpv6() {
        Set<String> deprecated = new HashSet<>();
        try {
            for (String line : Files.readAllLines(Path.of("/proc/net/if_inet6"))) {
                String[] columns = line.split(" +", -1);
                if (columns.length > 4 && (Integer.parseInt(columns[4], 16) & IFA_F_DEPRECATED) != 0) {
                    deprecated.add(columns[0]);
                }
            }
        } catch (IOException | NumberFormatException e) {
            // The file exists only on Linux. Doing without it is harmless, because it affects only the order in which
            // addresses are listed.
        }
        return deprecated;
    }

    private static List<String> names() throws SocketException {
        return Collections.list(NetworkInterface.getNetworkInterfaces()).stream()
                .map(NetworkInterface::getName)
                .sorted()
                .toList();
    }

    /**
     * Removes an IPv6 scope such as {@code %eth0}, which is meaningless on other machines. A link-local address is
     * returned unchanged, because it is unusable without its scope.
     */
    private static InetAddress withoutScope(InetAddress address) {
        if (address.isLinkLocalAddress()) {
            return address;
        }
        return IpLiteral.fromBytes(address.getAddress());
    }
}
