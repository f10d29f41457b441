package io.scrimplb.proxy.transport;

import io.netty.util.NetUtil;
import io.scrimplb.proxy.transport.socket.ConnectFailures.NoSourceAddressException;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the address from which a {@linkplain Dial#forStranger stranger's} traffic reaches a server on this machine.
 * Many servers trust loopback, and some trust private networks too, so a public address is the best. Thread-safe.
 */
final class SourceAddresses {
    /** Listing the interfaces takes a few milliseconds on a machine with many containers. */
    private static final long LISTING_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long REPORT_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** Addresses for documentation (RFC 5737, RFC 3849), to which only a default route leads. Nothing is sent there. */
    private static final List<String> FAR_AWAY = List.of("198.51.100.1", "2001:db8::1");

    private static final int DISCARD_PORT = 9;

    private record Listing(List<InetAddress> addresses, long nanos) {}

    private record Refusal(InetSocketAddress endpoint, long nanos) {}

    private final Supplier<List<InetAddress>> machine;
    private final LongSupplier clock;
    private volatile @Nullable Listing listing;
    private volatile @Nullable Refusal refusal;

    SourceAddresses() {
        this(SourceAddresses::ofThisMachine, System::nanoTime);
    }

    /** @param machine lists the machine's addresses except loopback, beginning with those of its default routes */
    SourceAddresses(Supplier<List<InetAddress>> machine, LongSupplier clock) {
        this.machine = machine;
        this.clock = clock;
    }

    /**
     * Returns the local address to bind, or null to leave the choice to the system.
     *
     * @throws NoSourceAddressException if the endpoint would see loopback, although other machines can reach this one
     */
    @Nullable
    InetSocketAddress choose(InetSocketAddress endpoint) throws NoSourceAddressException {
        InetAddress host = endpoint.getAddress();
        if (host == null || !isOwn(host)) {
            return null;
        }
        List<InetAddress> own = addresses();
        Optional<InetAddress> best = best(own, host);
        if (best.isEmpty() && host.isLoopbackAddress() && !own.isEmpty()) {
            refusal = new Refusal(endpoint, clock.getAsLong());
            throw new NoSourceAddressException();
        }
        return best.map(address -> new InetSocketAddress(address, 0)).orElse(null);
    }

    boolean isOwn(InetAddress host) {
        return host.isLoopbackAddress() || addresses().contains(host);
    }

    /** Returns the endpoint that was last refused, if that was recently and the machine still lacks an address for it. */
    Optional<InetSocketAddress> refused() {
        return Optional.ofNullable(refusal)
                .filter(last -> clock.getAsLong() - last.nanos() < REPORT_NANOS)
                .map(Refusal::endpoint)
                .filter(endpoint -> best(addresses(), endpoint.getAddress()).isEmpty());
    }

    /** Called when a chosen address did not work, because the machine may have lost it. */
    void forget() {
        listing = null;
    }

    private List<InetAddress> addresses() {
        Listing last = listing;
        long now = clock.getAsLong();
        // An empty list permits loopback, so it must never be out of date.
        if (last == null || last.addresses().isEmpty() || now - last.nanos() >= LISTING_NANOS) {
            last = new Listing(machine.get(), now);
            listing = last;
        }
        return last.addresses();
    }

    /** A link-local address of IPv6 works only on its own interface. */
    private static Optional<InetAddress> best(List<InetAddress> own, InetAddress host) {
        return own.stream()
                .filter(address -> host instanceof Inet4Address
                        ? address instanceof Inet4Address
                        : address instanceof Inet6Address && !address.isLinkLocalAddress())
                .min(Comparator.comparing(SourceAddresses::isPrivate));
    }

    /** Includes 100.64.0.0/10, which VPNs use, and fc00::/7. */
    private static boolean isPrivate(InetAddress address) {
        byte[] bytes = address.getAddress();
        boolean reserved = address instanceof Inet4Address
                ? bytes[0] == 100 && (bytes[1] & 0xc0) == 64
                : (bytes[0] & 0xfe) == 0xfc;
        return reserved || address.isSiteLocalAddress() || address.isLinkLocalAddress();
    }

    /** The address of a default route comes before that of a bridge for containers, and before a virtual IP. */
    private static List<InetAddress> ofThisMachine() {
        List<InetAddress> own = new ArrayList<>();
        try {
            for (NetworkInterface device : Collections.list(NetworkInterface.getNetworkInterfaces())) {
                if (isUp(device)) {
                    device.inetAddresses().forEach(own::add);
                }
            }
        } catch (SocketException e) {
            // The addresses are unknown, which is not the same as having none. Nothing can be bound to this one.
            own.add(NetUtil.createInetAddressFromIpAddressString("fe80::"));
        }
        own.removeIf(SourceAddresses::isInternal);
        if (own.isEmpty()) {
            // This result is never cached, so it should be cheap.
            return List.of();
        }
        Stream<InetAddress> routed = FAR_AWAY.stream().flatMap(far -> sourceTowards(far).stream());
        return Stream.concat(routed.filter(source -> !isInternal(source)), own.stream())
                .toList();
    }

    private static boolean isInternal(InetAddress address) {
        return address.isLoopbackAddress() || address.isAnyLocalAddress();
    }

    private static boolean isUp(NetworkInterface device) {
        try {
            return device.isUp();
        } catch (SocketException justRemoved) {
            return false;
        }
    }

    private static Optional<InetAddress> sourceTowards(String far) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(NetUtil.createInetAddressFromIpAddressString(far), DISCARD_PORT));
            return Optional.of(socket.getLocalAddress());
        } catch (IOException noRoute) {
            return Optional.empty();
        }
    }
}
