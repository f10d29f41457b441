package io.scrimplb.app.fleet.tree;

import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.transport.TrustedNetworks;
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
 * The addresses from which parents connect. One that has left its cluster counts for a while, because it may still serve its last
 * clients. While there is no parent at all, all stay: parents that have lost their cluster keep their routes. Not thread-safe.
 */
public final class ParentAddresses {

    static final Duration KEEP = Duration.ofMinutes(10);

    /** Addresses of parents that have left. The oldest is forgotten first. */
    static final int MAX_GONE = 64;

    private Set<InetAddress> present;

    /** With the time at which each left, the oldest first. */
    private final Map<InetAddress, Instant> gone = new LinkedHashMap<>();

    /** @param before those that an earlier run of this process knew */
    public ParentAddresses(Set<InetAddress> before) {
        present = Set.copyOf(before);
    }

    /**
     * Takes the present view of the parents' cluster. Call it regularly.
     *
     * @param seedAddress as {@link io.scrimplb.membership.Membership#seedAddress}. A parent most likely connects from there
     */
    public void see(ClusterView view, Function<Member, Optional<InetAddress>> seedAddress, Instant now) {
        Set<InetAddress> next = view.members().stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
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
     * Who may connect to the ports for parents, and so name any client address. With {@code auto}, a parent comes through the tunnel if it
     * has a public address or is on this machine, so nobody else at such an address gets in.
     *
     * @param named {@code parents.source-addresses}
     */
    static TrustedNetworks admitted(Set<InetAddress> parents, List<AddressRange> named, TunnelMode tunnel) {
        if (tunnel == TunnelMode.ON) {
            return TrustedNetworks.NONE;
        }
        Stream<InetAddress> direct = parents.stream()
                .filter(parent -> tunnel == TunnelMode.OFF
                        || (PrivateAddresses.isPrivate(parent) && !HostAddresses.isLocal(parent)));
        return TrustedNetworks.parse(Stream.concat(
                        direct.map(InetAddress::getHostAddress), named.stream().map(AddressRange::toString))
                .toList());
    }

    public Set<InetAddress> addresses() {
        Set<InetAddress> all = new HashSet<>(present);
        all.addAll(gone.keySet());
        return all;
    }
}
