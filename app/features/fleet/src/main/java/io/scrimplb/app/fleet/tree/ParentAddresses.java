package io.scrimplb.app.fleet.tree;

import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The allow list of IP addresses for parent load balancers. Not thread-safe. <p>When a parent leaves the cluster, its
 * address stays allowed for ten minutes to let requests finish. If we see no parents at all, we suspect our own network
 * and keep every address.
 */
public final class ParentAddresses {

    static final Duration KEEP = Duration.ofMinutes(10);

    /**
     * Maximum number of addresses remembered for parent load balancers that have left the cluster. The oldest is
     * forgotten first.
     */
    static final int MAX_GONE = 64;

    private Set<InetAddress> present;

    /** The addresses of parent load balancers that have left the cluster, with their departure times, oldest first. */
    private final Map<InetAddress, Instant> gone = new LinkedHashMap<>();

    /** @param before the addresses saved by an earlier run of this process */
    public ParentAddresses(Set<InetAddress> before) {
        present = Set.copyOf(before);
    }

    /**
     * Updates the addresses from which the parent load balancers may connect. Call this regularly.
     *
     * @param view the current members of the parents' cluster
     * @param seedAddress returns a parent's likely source address, which may differ from the advertised address; see
     *     {@link io.scrimplb.membership.Membership#seedAddress}
     */
    public void update(ClusterView view, Function<Member, Optional<InetAddress>> seedAddress, Instant now) {
        Set<InetAddress> next = view.loadBalancers().stream()
                .flatMap(member -> Stream.concat(
                        Stream.ofNullable(member.address().getAddress()), seedAddress.apply(member).stream()))
                .collect(Collectors.toSet());
        if (next.isEmpty()) {
            return;
        }
        present.forEach(address -> gone.put(address, now));
        present = next;
        gone.keySet().removeAll(next);
        gone.values().removeIf(since -> since.plus(KEEP).isBefore(now));
        gone.keySet().stream()
                .limit(Math.max(0, gone.size() - MAX_GONE))
                .toList()
                .forEach(gone::remove);
    }

    /**
     * Returns the networks from which parent load balancers may connect without a tunnel. These connections are trusted
     * to report the real client's address. In "auto" mode, only parents on other machines with private addresses
     * qualify.
     *
     * @param named additional networks from {@code parents.source-addresses}
     */
    static NetworkSet admitted(Set<InetAddress> parents, List<AddressRange> named, TunnelMode tunnel) {
        if (tunnel == TunnelMode.ON) {
            return NetworkSet.NONE;
        }
        Stream<InetAddress> direct = parents.stream()
                .filter(parent -> tunnel == TunnelMode.OFF
                        || (PrivateAddresses.isPrivate(parent) && !HostAddresses.isLocal(parent)));
        return NetworkSet.parse(Stream.concat(
                        direct.map(InetAddress::getHostAddress), named.stream().map(AddressRange::toString))
                .toList());
    }

    public Set<InetAddress> addresses() {
        Set<InetAddress> all = new HashSet<>(present);
        all.addAll(gone.keySet());
        return all;
    }
}
