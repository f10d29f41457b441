package io.scrimplb.proxy.balance;

import java.util.Arrays;
import java.util.List;

/**
 * An immutable table that maps hashes to endpoints. Most mappings stay the same when endpoints are added or removed.
 * See Eisenbud et al., "Maglev: A Fast and Reliable Software Network Load Balancer", NSDI 2016, section 3.4.
 *
 * <p>To fill the table, the endpoints take turns claiming a free slot and become its <em>owner</em>. Each endpoint
 * searches the slots in a different order. Endpoints with a higher weight get more turns.
 */
final class MaglevTable {
    /**
     * The default table size from the Maglev paper. It is large enough to divide the slots among 655 endpoints with at
     * most 1% imbalance.
     */
    static final int SLOTS = 65_537;

    /** The maximum number of endpoints for a table with one-byte slots. More endpoints require two bytes per slot. */
    private static final int SMALL = 256;

    private final int slots;
    private final byte[] small;
    private final char[] large;

    /**
     * Builds the table, which takes a few milliseconds.
     *
     * @param names a unique name for each endpoint; their order affects the table
     * @param weights the weight of each endpoint, which must be positive
     * @param slots the table size, which must be a prime greater than the number of endpoints
     */
    MaglevTable(List<String> names, int[] weights, int slots) {
        this.slots = slots;
        boolean fits = names.size() <= SMALL;
        this.small = new byte[fits ? slots : 0];
        this.large = new char[fits ? 0 : slots];
        if (!names.isEmpty()) {
            fill(names, weights);
        }
    }

    private void fill(List<String> names, int[] weights) {
        int owners = names.size();
        int[] next = new int[owners];
        int[] skip = new int[owners];
        for (int i = 0; i < owners; i++) {
            long hash = StableHash.text(names.get(i));
            next[i] = (int) Long.remainderUnsigned(hash, slots);
            skip[i] = (int) Long.remainderUnsigned(StableHash.mix(hash), slots - 1) + 1;
        }
        int heaviest = Arrays.stream(weights).max().orElse(1);
        int[] credit = new int[owners];
        boolean[] taken = new boolean[slots];
        int free = slots;
        while (free > 0) {
            for (int i = 0; i < owners && free > 0; i++) {
                credit[i] += weights[i];
                if (credit[i] < heaviest) {
                    continue;
                }
                credit[i] -= heaviest;
                while (taken[next[i]]) {
                    next[i] = (next[i] + skip[i]) % slots;
                }
                taken[next[i]] = true;
                assign(next[i], i);
                free--;
            }
        }
    }

    private void assign(int slot, int owner) {
        if (small.length > 0) {
            small[slot] = (byte) owner;
        } else {
            large[slot] = (char) owner;
        }
    }

    /** Returns the index of the endpoint to which {@code hash} maps. */
    int owner(long hash) {
        return ownerOfSlot((int) Long.remainderUnsigned(hash, slots));
    }

    int ownerOfSlot(int slot) {
        return small.length > 0 ? small[slot] & 0xff : large[slot];
    }
}
