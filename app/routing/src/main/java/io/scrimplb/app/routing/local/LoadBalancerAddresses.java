package io.scrimplb.app.routing.local;

import io.scrimplb.membership.Member;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.Role;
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
     * How long a load balancer is still admitted after leaving the cluster. It may still have clients because it is
     * draining, or because only its cluster link is broken.
     */
    private static final Duration ABSENT_FOR = Duration.ofMinutes(10);

    private final InstantSource clock;
    private final Map<InetAddress, Instant> absent = new HashMap<>();

    private Set<InetAddress> present = Set.of();

    public LoadBalancerAddresses(InstantSource clock) {
        this.clock = clock;
    }

    /**
     * Returns the addresses that the other load balancers advertise and the addresses at which this member has reached
     * them.
     */
    public static Set<InetAddress> of(Membership cluster) {
        Set<InetAddress> addresses = new HashSet<>();
        for (Member member : cluster.view().members()) {
            if (member.role() == Role.LOAD_BALANCER
                    && !member.equals(cluster.view().self())) {
                addresses.add(member.address().getAddress());
                cluster.seedAddress(member).ifPresent(addresses::add);
                cluster.tunnels()
                        .ifPresent(port -> addresses.add(port.addressOf(member).getAddress()));
            }
        }
        return addresses;
    }

    /**
     * Sets the addresses of the load balancers currently in the cluster. If there are none, the previous addresses are
     * kept, because those load balancers may still forward requests while cut off from the cluster.
     */
    public synchronized void follow(Set<InetAddress> now) {
        if (!now.isEmpty() && !now.equals(present)) {
            present.forEach(address -> absent.put(address, clock.instant()));
            present = now;
        }
    }

    /**
     * Returns whether a connection from the address {@code from} to the local address {@code to} should be accepted as
     * coming from a load balancer.
     *
     * <p>A backend with tunnels rejects all connections to its public addresses, because its own traffic never arrives
     * there. Such a connection could mean that another member has announced this backend's port as its own.
     *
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
        // Also admit connections from this machine if a load balancer runs here. Their source address is either
        // 127.0.0.1 or the same as their destination address.
        boolean fromThisMachine = from.equals(to) || from.getHostAddress().equals("127.0.0.1");
        return fromThisMachine
                && Stream.concat(present.stream(), absent.keySet().stream())
                        .anyMatch(address -> address.isLoopbackAddress() || HostAddresses.isLocal(address));
    }
}
