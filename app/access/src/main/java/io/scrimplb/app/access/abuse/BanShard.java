package io.scrimplb.app.access.abuse;

import io.scrimplb.app.core.peers.TableStorage;
import java.util.ArrayList;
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
     * Maximum number of entries in a shard, including ended bans. A full shard typically takes 320 kB of memory and 540
     * kB on disk.
     */
    static final int MAX_ENTRIES = 10_000;

    static final BanShard EMPTY = new BanShard(List.of());

    /** The packed entries, each {@link Ban#SHORT_WORDS} words long. */
    private final long[] words;

    /**
     * Overflow storage for bans that are too long for their slot in {@code words}. For each element, {@code
     * extraOwners} holds the index of the ban that it belongs to, in ascending order.
     */
    private final long[] extraWords;

    private final int[] extraOwners;
    private final long digest;

    /**
     * The prefix lengths that occur in this shard. An address lookup needs to try only these lengths. IPv4 lengths are
     * offset by 128 to keep them apart from IPv6 lengths.
     */
    private final BitSet lengths = new BitSet();

    /** @param bans one record per network, in sorted order */
    private BanShard(List<Ban> bans) {
        long[] all = Ban.pack(bans);
        this.words = new long[bans.size() * Ban.SHORT_WORDS];
        long[] extras = new long[all.length - words.length];
        int[] owners = new int[extras.length];
        int count = 0;
        for (int i = 0; i < bans.size(); i++) {
            long[] packed = bans.get(i).pack();
            System.arraycopy(packed, 0, words, i * Ban.SHORT_WORDS, Ban.SHORT_WORDS);
            lengths.set(Ban.length(packed, 0) + (Network.isIpv4(packed[0], packed[1]) ? Network.BITS : 0));
            if (packed.length > Ban.WORDS || Ban.lifted(packed, 0) != 0) {
                for (int word = Ban.SHORT_WORDS; word < packed.length; word++) {
                    extras[count] = packed[word];
                    owners[count++] = i;
                }
            }
        }
        this.extraWords = Arrays.copyOf(extras, count);
        this.extraOwners = Arrays.copyOf(owners, count);
        this.digest = Ban.digest(all);
    }

    int size() {
        return words.length / Ban.SHORT_WORDS;
    }

    long heapBytes() {
        return (long) words.length * Long.BYTES + (long) extraWords.length * (Integer.BYTES + Long.BYTES);
    }

    private List<Ban> all() {
        List<Ban> bans = new ArrayList<>(size());
        for (int i = 0; i < size(); i++) {
            bans.add(get(i));
        }
        return bans;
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
        int from = Math.max(0, Arrays.binarySearch(extraOwners, index));
        int to = from;
        while (from > 0 && extraOwners[from - 1] == index) {
            from--;
        }
        while (to < extraOwners.length && extraOwners[to] == index) {
            to++;
        }
        long[] packed = new long[Math.max(Ban.WORDS, Ban.SHORT_WORDS + to - from)];
        System.arraycopy(words, index * Ban.SHORT_WORDS, packed, 0, Ban.SHORT_WORDS);
        System.arraycopy(extraWords, from, packed, Ban.SHORT_WORDS, to - from);
        return Ban.unpack(packed).get(0);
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
     * Returns a copy with the changes merged in, or this shard if nothing changes. If there are too many entries,
     * inactive bans are evicted before active ones, oldest first.
     *
     * @param forgetSeconds an entry is dropped if its retention deadline, {@code Ban.keepSeconds}, is at or before this
     *     time
     */
    BanShard merge(List<Ban> changes, long nowSeconds, long forgetSeconds) {
        List<Ban> before = all();
        List<Ban> merged = new ArrayList<>(before);
        Map<Network, Ban> added = new TreeMap<>();
        for (Ban ban : changes) {
            int found = search(ban.network());
            if (found < 0) {
                added.merge(ban.network(), ban, Ban::merge);
            } else {
                merged.set(found, ban.merge(merged.get(found)));
            }
        }
        merged.addAll(added.values());
        merged.removeIf(ban -> ban.keepSeconds() <= forgetSeconds);
        if (merged.size() > MAX_ENTRIES) {
            merged.sort(Comparator.comparing((Ban ban) -> ban.holdsAt(nowSeconds))
                    .thenComparingLong(Ban::stampMillis)
                    .thenComparing(Ban::network));
            merged.subList(0, merged.size() - MAX_ENTRIES).clear();
        }
        merged.sort(Comparator.comparing(Ban::network));
        return merged.equals(before) ? this : new BanShard(merged);
    }

    /** See {@link Ban#encode}. */
    String encode() {
        return Ban.encode(Ban.pack(all()));
    }
}
