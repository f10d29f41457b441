package io.scrimplb.proxy.filter;

import java.util.SplittableRandom;

/** SipHash-1-3 (Aumasson and Bernstein, 2012). Its secret key keeps attackers from finding collisions. Immutable. */
final class SecretHash {
    private static final long BYTES = 8;

    private final long key0;
    private final long key1;

    SecretHash(SplittableRandom random) {
        this(random.nextLong(), random.nextLong());
    }

    SecretHash(long key0, long key1) {
        this.key0 = key0;
        this.key1 = key1;
    }

    /**
     * Hashes a range of bytes.
     *
     * @param salt an additional value that is hashed before the bytes
     */
    long of(byte[] b, int start, int end, long salt) {
        State state = new State(key0, key1);
        state.mix(salt);
        long word = 0;
        for (int i = start; i < end; i++) {
            word |= (b[i] & 0xffL) << ((i - start) % BYTES * 8);
            if ((i - start) % BYTES == BYTES - 1) {
                state.mix(word);
                word = 0;
            }
        }
        state.mix(word | (long) (end - start) << 56);
        return state.end();
    }

    private static final class State {
        private long v0;
        private long v1;
        private long v2;
        private long v3;

        State(long key0, long key1) {
            v0 = key0 ^ 0x736f6d6570736575L;
            v1 = key1 ^ 0x646f72616e646f6dL;
            v2 = key0 ^ 0x6c7967656e657261L;
            v3 = key1 ^ 0x7465646279746573L;
        }

        void mix(long word) {
            v3 ^= word;
            round();
            v0 ^= word;
        }

        long end() {
            v2 ^= 0xff;
            round();
            round();
            round();
            return v0 ^ v1 ^ v2 ^ v3;
        }

        private void round() {
            v0 += v1;
            v1 = Long.rotateLeft(v1, 13) ^ v0;
            v0 = Long.rotateLeft(v0, 32);
            v2 += v3;
            v3 = Long.rotateLeft(v3, 16) ^ v2;
            v0 += v3;
            v3 = Long.rotateLeft(v3, 21) ^ v0;
            v2 += v1;
            v1 = Long.rotateLeft(v1, 17) ^ v2;
            v2 = Long.rotateLeft(v2, 32);
        }
    }
}
