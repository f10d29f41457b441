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

    /** A load balancer that has left the cluster may still have clients: it drains, or only its link to the cluster is broken. */
    private static final Duration ABSENT_FOR = Duration.ofMinutes(10);

    private final InstantSource clock;
    private final Map<InetAddress, Instant> absent = new HashMap<>();

    private Set<InetAddress> present = Set.of();

    public LoadBalancerAddresses(InstantSource clock) {
        this.clock = clock;
    }

    /** The addresses that the other load balancers advertise, and those at which this member has reached them. */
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

    /** Takes those that are in the cluster now. If there are none, the last ones stay: they go on without the cluster. */
    public synchronized void follow(Set<InetAddress> now) {
        if (!now.isEmpty() && !now.equals(present)) {
            present.forEach(address -> absent.put(address, clock.instant()));
            present = now;
        }
    }

    /**
     * Whether a connection may be that of a load balancer.
     *
     * @param hasTunnels whether this backend has tunnels. Load balancers then connect only to its private addresses. At a public one, they
     *     would act for somebody else who has announced the port
     */
    public synchronized boolean admits(InetAddress from, InetAddress to, boolean hasTunnels) {
        if (hasTunnels && !PrivateAddresses.isPrivate(to)) {
            return false;
        }
        absent.values().removeIf(since -> since.plus(ABSENT_FOR).isBefore(clock.instant()));
        if (present.contains(from) || absent.containsKey(from)) {
            return true;
        }
        // One on this machine connects from the address that it connects to, and on loopback from 127.0.0.1.
        boolean fromThisMachine = from.equals(to) || from.getHostAddress().equals("127.0.0.1");
        return fromThisMachine
                && Stream.concat(present.stream(), absent.keySet().stream())
                        .anyMatch(address -> address.isLoopbackAddress() || HostAddresses.isLocal(address));
    }
}
