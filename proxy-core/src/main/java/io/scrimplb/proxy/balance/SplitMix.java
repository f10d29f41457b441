package io.scrimplb.proxy.balance;

/** The finaliser of SplitMix64 (Steele et al., "Fast splittable pseudorandom number generators", OOPSLA 2014). */
public final class SplitMix {
    private SplitMix() {}

    /** Spreads each bit over all bits, one to one. Load balancers compare the results, so they must never change. */
    public static long mix(long value) {
        long x = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        x = (x ^ (x >>> 27)) * 0x94d049bb133111ebL;
        return x ^ (x >>> 31);
    }
}
