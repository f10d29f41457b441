package io.scrimplb.app.access.abuse;

import io.scrimplb.app.core.peers.TableStorage;
import io.scrimplb.proxy.balance.SplitMix;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An immutable table of all bans, including expired bans that have not been discarded yet. The table is split into
 * shards, and a change copies and saves only the affected shards.
 *
 * <p>An operator's bans are assigned to shards by address hash. Automatic bans for failed logins have a separate shard,
 * so an attacker cannot evict the operator's bans by triggering automatic ones.
 */
final class BanTable {
    static final int OPERATOR_SHARDS = 16;
    static final int SHARDS = OPERATOR_SHARDS + 1;
    static final BanTable EMPTY =
            new BanTable(Collections.nCopies(SHARDS, BanShard.EMPTY).toArray(new BanShard[0]));

    private static final int AUTOMATIC = OPERATOR_SHARDS;

    /**
     * The interval at which old entries are discarded. It is aligned to the wall clock, so that all load balancers
     * discard the same entries together and their tables stay identical.
     */
    static final long FORGET_STEP_SECONDS = 600;

    private final BanShard[] shards;
    private final int[] ipv4Lengths;
    private final int[] ipv6Lengths;

    private BanTable(BanShard[] shards) {
        this.shards = shards;
        BitSet lengths = new BitSet();
        for (BanShard shard : shards) {
            shard.addLengthsTo(lengths);
        }
        this.ipv4Lengths = lengths.stream()
                .filter(bit -> bit > Network.BITS)
                .map(bit -> bit - Network.BITS)
                .toArray();
        this.ipv6Lengths = lengths.stream().filter(bit -> bit <= Network.BITS).toArray();
    }

    static int shardOf(long high, long low) {
        return (int) SplitMix.mix(SplitMix.mix(high) + low) & OPERATOR_SHARDS - 1;
    }

    private static int shardOf(Network network, boolean automatic) {
        return automatic ? AUTOMATIC : shardOf(network.high(), network.low());
    }

    List<TableStorage.Shard<Ban>> shards() {
        return List.of(shards);
    }

    BanShard shard(int index) {
        return shards[index];
    }

    /** Returns the number of entries, including expired entries. */
    int size() {
        return Arrays.stream(shards).mapToInt(BanShard::size).sum();
    }

    long heapBytes() {
        return Arrays.stream(shards).mapToLong(BanShard::heapBytes).sum();
    }

    /**
     * Returns whether an address is banned. Performs two binary searches for each prefix length in use, and allocates
     * nothing except the JDK's copy of an IPv6 address.
     */
    boolean bans(InetAddress address, long nowSeconds) {
        if (address instanceof Inet4Address ipv4) {
            return bans(0, Network.low(ipv4), nowSeconds);
        }
        byte[] bytes = address.getAddress();
        long high = 0;
        long low = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            high = high << Byte.SIZE | bytes[i] & 0xff;
            low = low << Byte.SIZE | bytes[Long.BYTES + i] & 0xff;
        }
        return bans(high, low, nowSeconds);
    }

    private boolean bans(long high, long low, long nowSeconds) {
        for (int length : Network.isIpv4(high, low) ? ipv4Lengths : ipv6Lengths) {
            long first = high & Network.highMask(length);
            long second = low & Network.lowMask(length);
            if (holds(shards[shardOf(first, second)], first, second, length, nowSeconds)
                    || holds(shards[AUTOMATIC], first, second, length, nowSeconds)) {
                return true;
            }
        }
        return false;
    }

    private static boolean holds(BanShard shard, long high, long low, int length, long nowSeconds) {
        int found = shard.search(high, low, length);
        return found >= 0 && shard.holds(found, nowSeconds);
    }

    /** Returns the entry for exactly this network, even if it has expired. */
    Optional<Ban> find(Network network, boolean automatic) {
        BanShard shard = shards[shardOf(network, automatic)];
        int found = shard.search(network);
        return found < 0 ? Optional.empty() : Optional.of(shard.get(found));
    }

    /** Returns the active bans that cover the entire network, widest first. */
    List<Ban> covering(Network network, long nowSeconds) {
        return Arrays.stream(Network.isIpv4(network.high(), network.low()) ? ipv4Lengths : ipv6Lengths)
                .filter(length -> length <= network.length())
                .mapToObj(length -> new Network(network.high(), network.low(), length))
                .flatMap(wider -> Stream.concat(find(wider, false).stream(), find(wider, true).stream()))
                .filter(ban -> ban.holdsAt(nowSeconds))
                .toList();
    }

    /** Returns the number of active automatic bans, or of active operator bans if {@code automatic} is false. */
    int count(boolean automatic, long nowSeconds) {
        int count = 0;
        for (int index = automatic ? AUTOMATIC : 0; index < (automatic ? SHARDS : OPERATOR_SHARDS); index++) {
            for (int i = 0; i < shards[index].size(); i++) {
                count += shards[index].holds(i, nowSeconds) ? 1 : 0;
            }
        }
        return count;
    }

    /**
     * Returns one page of active bans, sorted by network. A network may appear twice, with an automatic ban and an
     * operator ban.
     *
     * @param after the network after which the page starts
     * @param networks the maximum number of networks on the page
     */
    List<Ban> page(Optional<Network> after, int networks, long nowSeconds) {
        TreeMap<Network, List<Ban>> page = new TreeMap<>();
        for (BanShard shard : shards) {
            for (int i = shard.indexAfter(after); networks > 0 && i < shard.size(); i++) {
                if (shard.holds(i, nowSeconds)) {
                    Ban ban = shard.get(i);
                    if (page.size() == networks && ban.network().compareTo(page.lastKey()) > 0) {
                        break;
                    }
                    page.computeIfAbsent(ban.network(), first -> new ArrayList<>(1))
                            .add(ban);
                    if (page.size() > networks) {
                        page.pollLastEntry();
                    }
                }
            }
        }
        return page.values().stream().flatMap(List::stream).toList();
    }

    /** Returns a table with the changes merged in. Unchanged shard instances are reused. */
    BanTable merge(List<Ban> changes, long nowSeconds) {
        BanShard[] next = shards.clone();
        changes.stream()
                .collect(Collectors.groupingBy(ban -> shardOf(ban.network(), ban.automatic())))
                .forEach((index, part) -> next[index] = merge(shards[index], part, nowSeconds));
        return new BanTable(next);
    }

    /** Returns a table without the entries whose retention period has ended. */
    BanTable pruned(long nowSeconds) {
        return new BanTable(Arrays.stream(shards)
                .map(shard -> merge(shard, List.of(), nowSeconds))
                .toArray(BanShard[]::new));
    }

    private static BanShard merge(BanShard shard, List<Ban> changes, long nowSeconds) {
        return shard.merge(changes, nowSeconds, nowSeconds - nowSeconds % FORGET_STEP_SECONDS);
    }
}
