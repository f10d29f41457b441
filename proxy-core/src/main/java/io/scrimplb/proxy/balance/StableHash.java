package io.scrimplb.proxy.balance;

/** Hashes of 64 bits. They are the same in every process, so that all load balancers choose the same endpoint. */
final class StableHash {
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private StableHash() {}

    /** FNV-1a with a final mix, since FNV alone hardly changes the upper bits for short texts. */
    public static long bytes(byte[] bytes, int from, int to) {
        long hash = FNV_OFFSET;
        for (int i = from; i < to; i++) {
            hash = (hash ^ (bytes[i] & 0xff)) * FNV_PRIME;
        }
        return mix(hash);
    }

    /** For texts of ASCII the same as {@link #bytes}. */
    static long text(String text) {
        long hash = FNV_OFFSET;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * FNV_PRIME;
        }
        return mix(hash);
    }

    /** Also changes 0. */
    static long mix(long value) {
        return SplitMix.mix(value + 0x9e3779b97f4a7c15L);
    }
}
