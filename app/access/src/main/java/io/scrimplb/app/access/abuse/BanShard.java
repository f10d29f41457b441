package io.scrimplb.app.access.abuse;

import io.scrimplb.app.core.peers.TableStorage;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One partition of the ban table, sorted by network and packed into a single array. Immutable. */
final class BanShard implements TableStorage.Shard<Ban> {
    /**
     * Maximum number of entries in a shard, including bans that have ended. A full shard takes 320 kB of memory, or up
     * to 440 kB after unbans, and 540 kB in a file.
     */
    static final int MAX_ENTRIES = 10_000;

    static final BanShard EMPTY = new BanShard(new long[0]);

    /** The packed entries, each {@link Ban#SHORT_WORDS} words long. */
    private final long[] words;

    /**
     * The indexes, in ascending order, of the few entries whose network was unbanned and later banned again. The
     * parallel array {@code liftedMillis} holds the time of each unban.
     */
    private final int[] afterUnban;

    private final long[] liftedMillis;
    private final long digest;

    /**
     * One bit for each network prefix length that occurs in this shard, so that address lookups can skip all other
     * lengths. To keep IPv4 apart from IPv6, {@link Network#BITS} is added to the IPv4 lengths.
     */
    private final BitSet lengths = new BitSet();

    /** @param packed entries in the format of {@link Ban#pack} */
    private BanShard(long[] packed) {
        int size = packed.length / Ban.WORDS;
        this.words = new long[size * Ban.SHORT_WORDS];
        for (int i = 0; i < size; i++) {
            System.arraycopy(packed, i * Ban.WORDS, words, i * Ban.SHORT_WORDS, Ban.SHORT_WORDS);
            boolean ipv4 = Network.isIpv4(packed[i * Ban.WORDS], packed[i * Ban.WORDS + 1]);
            lengths.set(Ban.length(words, i * Ban.SHORT_WORDS) + (ipv4 ? Network.BITS : 0));
        }
        int[] lifted = new int[size];
        int count = 0;
        for (int i = 0; i < size; i++) {
            if (Ban.lifted(packed, i * Ban.WORDS) != 0) {
                lifted[count++] = i;
            }
        }
        this.afterUnban = Arrays.copyOf(lifted, count);
        this.liftedMillis = new long[count];
        for (int i = 0; i < count; i++) {
            liftedMillis[i] = Ban.lifted(packed, afterUnban[i] * Ban.WORDS);
        }
        this.digest = Ban.digest(packed);
    }

    int size() {
        return words.length / Ban.SHORT_WORDS;
    }

    long heapBytes() {
        return (long) words.length * Long.BYTES + (long) afterUnban.length * (Integer.BYTES + Long.BYTES);
    }

    /**
     * Returns the entries from {@code from} (inclusive) to {@code to} (exclusive) in the format of {@link Ban#pack}.
     */
    private long[] packed(int from, int to) {
        long[] packed = new long[Math.max(0, to - from) * Ban.WORDS];
        for (int i = from; i < to; i++) {
            int at = (i - from) * Ban.WORDS;
            System.arraycopy(words, i * Ban.SHORT_WORDS, packed, at, Ban.SHORT_WORDS);
            int found = Arrays.binarySearch(afterUnban, i);
            packed[at + Ban.SHORT_WORDS] = found < 0 ? 0 : liftedMillis[found];
        }
        return packed;
    }

    @Override
    public long digest() {
        return digest;
    }

    @Override
    public Stream<Ban> entriesAfter(String key) {
        int first = key.isEmpty() ? 0 : indexAfter(Optional.of(Network.fromSortKey(key)));
        return IntStream.range(first, size()).mapToObj(this::get);
    }

    void addLengthsTo(BitSet all) {
        all.or(lengths);
    }

    Ban get(int index) {
        return Ban.unpack(packed(index, index + 1), 0);
    }

    boolean holds(int index, long nowSeconds) {
        return Ban.until(words, index * Ban.SHORT_WORDS) > nowSeconds;
    }

    /**
     * Searches for a network without allocating. The result has the same meaning as for {@link Arrays#binarySearch}.
     */
    int search(long high, long low, int length) {
        int from = 0;
        int to = size() - 1;
        while (from <= to) {
            int middle = (from + to) >>> 1;
            int at = middle * Ban.SHORT_WORDS;
            int order = Network.compare(words[at], words[at + 1], Ban.length(words, at), high, low, length);
            if (order == 0) {
                return middle;
            } else if (order < 0) {
                from = middle + 1;
            } else {
                to = middle - 1;
            }
        }
        return -from - 1;
    }

    int search(Network network) {
        return search(network.high(), network.low(), network.length());
    }

    /** Returns the index of the first entry after {@code network}, or 0 if no network is given. */
    int indexAfter(Optional<Network> network) {
        return network.map(one -> Math.abs(search(one) + 1)).orElse(0);
    }

    /**
     * Returns a shard with the changes merged in, or this instance if nothing changes. If the shard overflows, the
     * oldest expired bans are evicted first.
     *
     * @param forgetSeconds a cutoff time; bans whose {@code keepSeconds} is at or before it are dropped
     */
    BanShard merge(List<Ban> changes, long nowSeconds, long forgetSeconds) {
        Map<Network, Ban> sorted = new TreeMap<>();
        changes.forEach(ban -> sorted.merge(ban.network(), ban, Ban::merge));
        long[] before = packed(0, size());
        long[] merged = new long[before.length + sorted.size() * Ban.WORDS];
        int size = 0;
        int next = 0;
        for (Ban ban : sorted.values()) {
            int found = search(ban.network());
            int place = found < 0 ? -found - 1 : found;
            size = copy(before, next, place, merged, size, forgetSeconds);
            next = found < 0 ? place : place + 1;
            Ban decided = found < 0 ? ban : ban.merge(get(found));
            if (decided.keepSeconds() > forgetSeconds) {
                decided.pack(merged, size++);
            }
        }
        size = copy(before, next, size(), merged, size, forgetSeconds);
        if (size > MAX_ENTRIES) {
            merged = trim(merged, size, nowSeconds);
        } else if (size * Ban.WORDS < merged.length) {
            merged = Arrays.copyOf(merged, size * Ban.WORDS);
        }
        return Arrays.equals(merged, before) ? this : new BanShard(merged);
    }

    /**
     * Appends a range of packed bans from {@code source} to {@code target}, skipping those that need not be kept beyond
     * {@code forgetSeconds}. Returns the new number of bans in {@code target}.
     */
    private static int copy(long[] source, int from, int to, long[] target, int targetSize, long forgetSeconds) {
        int size = targetSize;
        for (int i = from; i < to; i++) {
            if (Ban.keep(source, i * Ban.WORDS) > forgetSeconds) {
                System.arraycopy(source, i * Ban.WORDS, target, size++ * Ban.WORDS, Ban.WORDS);
            }
        }
        return size;
    }

    private static long[] trim(long[] all, int size, long nowSeconds) {
        return Ban.pack(IntStream.range(0, size)
                .mapToObj(i -> Ban.unpack(all, i))
                .sorted(Comparator.comparing((Ban ban) -> ban.holdsAt(nowSeconds))
                        .thenComparingLong(Ban::stampMillis))
                .skip(size - MAX_ENTRIES)
                .sorted(Comparator.comparing(Ban::network))
                .toList());
    }

    /** See {@link Ban#encode}. */
    String encode() {
        return Ban.encode(packed(0, size()));
    }
}
