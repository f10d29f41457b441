package io.scrimplb.app.routing.local;

import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The addresses from which load balancers connect to a backend. Thread-safe. */
public final class LoadBalancerAddresses {

    /**
     * How long a load balancer may keep connecting after it has left the cluster. It may still be serving clients, for
     * example while it drains.
     */
    private static final Duration ABSENT_FOR = Duration.ofMinutes(10);

    private final InstantSource clock;
    private final Map<InetAddress, Instant> absent = new HashMap<>();

    private Set<InetAddress> present = Set.of();

    public LoadBalancerAddresses(InstantSource clock) {
        this.clock = clock;
    }

    /**
     * Returns all known addresses of the other load balancers. These include both advertised addresses and addresses
     * that this member has connected to.
     */
    public static Set<InetAddress> of(Membership cluster) {
        Set<InetAddress> addresses = new HashSet<>();
        for (Member member : cluster.view().loadBalancers()) {
            if (!member.equals(cluster.view().self())) {
                addresses.add(member.address().getAddress());
                cluster.seedAddress(member).ifPresent(addresses::add);
                cluster.tunnels()
                        .ifPresent(port -> addresses.add(port.addressOf(member).getAddress()));
            }
        }
        return addresses;
    }

    /**
     * Sets the addresses of the load balancers that are now in the cluster. If the set is empty, the previous addresses
     * are kept: this backend may merely have lost contact with load balancers that are still sending it requests.
     */
    public synchronized void follow(Set<InetAddress> now) {
        if (!now.isEmpty() && !now.equals(present)) {
            present.forEach(address -> absent.put(address, clock.instant()));
            present = now;
        }
    }

    /**
     * Returns whether to accept a connection as coming from a load balancer.
     *
     * <p>A backend with tunnels refuses all connections to its public addresses. Otherwise, an attacker could register
     * such an address as their own application and reach us through a load balancer.
     *
     * @param from the remote address
     * @param to the local address
     * @param hasTunnels whether this backend has tunnels
     */
    public synchronized boolean admits(InetAddress from, InetAddress to, boolean hasTunnels) {
        if (hasTunnels && !PrivateAddresses.isPrivate(to)) {
            return false;
        }
        absent.values().removeIf(since -> since.plus(ABSENT_FOR).isBefore(clock.instant()));
        if (present.contains(from) || absent.containsKey(from)) {
            return true;
        }
        // A load balancer on this machine may connect from 127.0.0.1 instead of its advertised address. Accept local
        // connections if there is such a load balancer.
        boolean fromThisMachine = from.equals(to) || from.getHostAddress().equals("127.0.0.1");
        return fromThisMachine
                && Stream.concat(present.stream(), absent.keySet().stream())
                        .anyMatch(address -> address.isLoopbackAddress() || HostAddresses.isLocal(address));
    }
}
