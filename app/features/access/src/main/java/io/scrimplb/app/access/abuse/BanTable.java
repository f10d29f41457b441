package io.scrimplb.app.access.abuse;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An immutable index of bans, sorted by network, in which event loops look up their clients. */
final class BanTable {
    static final BanTable EMPTY = new BanTable(List.of());

    private final List<Ban> bans;
    private final int[] ipv4Lengths;
    private final int[] ipv6Lengths;

    BanTable(Collection<Ban> all) {
        bans = all.stream()
                .sorted(Comparator.comparing(Ban::network).thenComparing(Ban::automatic))
                .toList();
        ipv4Lengths = prefixLengths(true);
        ipv6Lengths = prefixLengths(false);
    }

    private int[] prefixLengths(boolean ipv4) {
        return bans.stream()
                .map(Ban::network)
                .filter(network -> Network.isIpv4(network.high(), network.low()) == ipv4)
                .mapToInt(Network::length)
                .distinct()
                .toArray();
    }

    /**
     * Returns when the last ban of an address ends, in epoch seconds, or 0 if there is none. Performs a binary search
     * for each prefix length in use, and allocates nothing for an IPv4 address.
     */
    long bannedUntil(InetAddress address) {
        if (address instanceof Inet4Address ipv4) {
            return bannedUntil(0, Network.low(ipv4));
        }
        Network client = Network.of(address, Network.BITS);
        return bannedUntil(client.high(), client.low());
    }

    private long bannedUntil(long high, long low) {
        long until = 0;
        for (int length : Network.isIpv4(high, low) ? ipv4Lengths : ipv6Lengths) {
            for (int index = firstNotBefore(high, low, length);
                    index < bans.size() && compare(bans.get(index), high, low, length) == 0;
                    index++) {
                until = Math.max(until, bans.get(index).untilSeconds());
            }
        }
        return until;
    }

    private int firstNotBefore(long high, long low, int length) {
        int from = 0;
        int to = bans.size();
        while (from < to) {
            int middle = (from + to) >>> 1;
            if (compare(bans.get(middle), high, low, length) < 0) {
                from = middle + 1;
            } else {
                to = middle;
            }
        }
        return from;
    }

    /** Compares the network of a ban with the first {@code length} bits of an address. */
    private static int compare(Ban ban, long high, long low, int length) {
        Network banned = ban.network();
        return Network.compare(
                banned.high(),
                banned.low(),
                banned.length(),
                high & Network.highMask(length),
                low & Network.lowMask(length),
                length);
    }

    private Stream<Ban> active(long nowSeconds) {
        return bans.stream().filter(ban -> ban.holdsAt(nowSeconds));
    }

    /** Returns the active bans that cover the entire network, widest first. */
    List<Ban> covering(Network network, long nowSeconds) {
        long high = network.high();
        long low = network.low();
        return Arrays.stream(Network.isIpv4(high, low) ? ipv4Lengths : ipv6Lengths)
                .filter(length -> length <= network.length())
                .sorted()
                .boxed()
                .flatMap(length -> bans.subList(firstNotBefore(high, low, length), bans.size()).stream()
                        .takeWhile(ban -> compare(ban, high, low, length) == 0))
                .filter(ban -> ban.holdsAt(nowSeconds))
                .toList();
    }

    /** Returns the number of active automatic bans, or of active operator bans if {@code automatic} is false. */
    int count(boolean automatic, long nowSeconds) {
        return (int)
                active(nowSeconds).filter(ban -> ban.automatic() == automatic).count();
    }

    /** See {@link Bans#page}. */
    List<Ban> page(Optional<Network> after, int networks, long nowSeconds) {
        Set<Network> listed = active(nowSeconds)
                .map(Ban::network)
                .filter(network -> after.isEmpty() || network.compareTo(after.get()) > 0)
                .distinct()
                .limit(networks)
                .collect(Collectors.toSet());
        return active(nowSeconds).filter(ban -> listed.contains(ban.network())).toList();
    }
}
