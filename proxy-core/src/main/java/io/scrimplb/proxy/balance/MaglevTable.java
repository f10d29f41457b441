package io.scrimplb.proxy.balance;

import java.util.Arrays;
import java.util.List;

/**
 * An immutable consistent-hashing table that distributes hashes evenly over numbered owners. Most hashes keep their
 * owner when the set of owners changes (Eisenbud et al., "Maglev: A Fast and Reliable Software Network Load Balancer",
 * NSDI 2016, section 3.4).
 *
 * <p>Each owner has its own permutation of the slots. The owners take turns claiming the first free slot in their
 * permutation, and get turns in proportion to their weights.
 */
final class MaglevTable {
    /** The default table size from the paper. With up to 655 owners, their shares differ by at most 1%. */
    static final int SLOTS = 65_537;

    /** Up to this many owners, an owner index fits in a byte, which halves the size of the table. */
    private static final int SMALL = 256;

    private final int slots;
    private final byte[] small;
    private final char[] large;

    /**
     * Builds the table, which takes a few milliseconds.
     *
     * @param names the unique owner names; their order affects the table
     * @param weights the owners' weights, which must be positive
     * @param slots a prime greater than the number of owners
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
                own(next[i], i);
                free--;
            }
        }
    }

    private void own(int slot, int owner) {
        if (small.length > 0) {
            small[slot] = (byte) owner;
        } else {
            large[slot] = (char) owner;
        }
    }

    /** Returns the index of the owner of a hash. */
    int owner(long hash) {
        return ownerOfSlot((int) Long.remainderUnsigned(hash, slots));
    }

    int ownerOfSlot(int slot) {
        return small.length > 0 ? small[slot] & 0xff : large[slot];
    }
}
