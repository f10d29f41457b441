package io.scrimplb.app.fleet.dns;

import io.scrimplb.membership.AddressRange;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Finds the regions that should serve a client address. Immutable.
 *
 * <p>Nested networks are flattened into consecutive ranges. A resolver reuses an answer for the whole network that the
 * response names, so that network must not contain a smaller one that gets a different answer (RFC 7871, 7.2.1).
 */
final class RegionMap {
    /**
     * @param regions the regions of all networks that contain the address, starting with the smallest network
     * @param scopeBits the prefix length of the largest network around the address in which all clients have these regions
     */
    record Match(List<String> regions, int scopeBits) {}

    // Each key is the first address of a range, which ends just before the next key.
    private final NavigableMap<BigInteger, List<String>> ipv4;
    private final NavigableMap<BigInteger, List<String>> ipv6;
    private final boolean empty;

    /** @param networks the region of each client network */
    RegionMap(Map<AddressRange, String> networks) {
        this.ipv4 = flatten(networks, 32);
        this.ipv6 = flatten(networks, 128);
        this.empty = networks.isEmpty();
    }

    boolean isEmpty() {
        return empty;
    }

    /** Looks up an address of 4 or 16 bytes. */
    Match find(byte[] address) {
        NavigableMap<BigInteger, List<String>> ranges = address.length == 4 ? ipv4 : ipv6;
        int bits = address.length * Byte.SIZE;
        BigInteger client = new BigInteger(1, address);
        Map.Entry<BigInteger, List<String>> range = rangeOf(client, ranges);
        BigInteger below = range.getKey().subtract(BigInteger.ONE);
        BigInteger above = ranges.higherKey(client);
        int scopeBits = Math.max(
                below.signum() < 0 ? 0 : separatingPrefix(client, below, bits),
                above == null ? 0 : separatingPrefix(client, above, bits));
        return new Match(range.getValue(), scopeBits);
    }

    /** Returns the length of the shortest prefix in which two addresses differ. */
    private static int separatingPrefix(BigInteger first, BigInteger second, int bits) {
        return bits - first.xor(second).bitLength() + 1;
    }

    private static NavigableMap<BigInteger, List<String>> flatten(Map<AddressRange, String> networks, int bits) {
        NavigableMap<BigInteger, List<String>> ranges = new TreeMap<>(Map.of(BigInteger.ZERO, List.of()));
        List<AddressRange> largestFirst = new ArrayList<>(networks.keySet());
        largestFirst.removeIf(network -> network.network().getAddress().length * Byte.SIZE != bits);
        largestFirst.sort(Comparator.comparingInt(AddressRange::prefixLength));
        // In this order, each network lies within a single existing range, which it splits.
        for (AddressRange network : largestFirst) {
            BigInteger start = new BigInteger(1, network.network().getAddress());
            BigInteger end = start.add(BigInteger.ONE.shiftLeft(bits - network.prefixLength()));
            List<String> enclosing = rangeOf(start, ranges).getValue();
            Stream<String> regions = Stream.concat(Stream.of(networks.get(network)), enclosing.stream());
            ranges.put(start, regions.distinct().toList());
            if (end.bitLength() <= bits) {
                ranges.putIfAbsent(end, enclosing);
            }
        }
        // Merge adjacent ranges that have the same regions, so that resolvers need fewer cache entries.
        List<String> previous = null;
        for (Iterator<List<String>> values = ranges.values().iterator(); values.hasNext(); ) {
            List<String> regions = values.next();
            if (regions.equals(previous)) {
                values.remove();
            }
            previous = regions;
        }
        return ranges;
    }

    private static Map.Entry<BigInteger, List<String>> rangeOf(
            BigInteger address, NavigableMap<BigInteger, List<String>> ranges) {
        return Objects.requireNonNull(ranges.floorEntry(address));
    }
}
