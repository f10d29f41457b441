package io.scrimplb.proxy.balance;

/** The finaliser of SplitMix64 (Steele et al., "Fast splittable pseudorandom number generators", OOPSLA 2014). */
public final class SplitMix {
    private SplitMix() {}

    /**
     * Mixes the bits of a value bijectively. Load balancers compare the results with each other, so this function must
     * never change.
     */
    public static long mix(long value) {
        long x = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        x = (x ^ (x >>> 27)) * 0x94d049bb133111ebL;
        return x ^ (x >>> 31);
    }
}
