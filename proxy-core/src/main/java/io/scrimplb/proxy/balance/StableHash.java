package io.scrimplb.proxy.balance;

/** Computes 64-bit hashes that are identical in every process, so that all load balancers select the same endpoint. */
final class StableHash {
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private StableHash() {}

    /** Computes FNV-1a followed by a mixing step, because FNV alone barely changes the upper bits for short input. */
    public static long bytes(byte[] bytes, int from, int to) {
        long hash = FNV_OFFSET;
        for (int i = from; i < to; i++) {
            hash = (hash ^ (bytes[i] & 0xff)) * FNV_PRIME;
        }
        return mix(hash);
    }

    /** Hashes a string. For ASCII text, the result equals that of {@link #bytes}. */
    static long text(String text) {
        long hash = FNV_OFFSET;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * FNV_PRIME;
        }
        return mix(hash);
    }

    /** Mixes the bits of a value. The added constant prevents 0 from mapping to itself. */
    static long mix(long value) {
        return SplitMix.mix(value + 0x9e3779b97f4a7c15L);
    }
}
