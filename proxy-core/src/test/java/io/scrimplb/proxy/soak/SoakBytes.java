package io.scrimplb.proxy.soak;

import java.util.SplittableRandom;

/** Bodies are sections of one array of noise. Nothing has to be generated or stored for them, and a misplaced byte shows. */
final class SoakBytes {
    /** Size of the largest body. */
    static final int MOST = 1 << 20;

    /** Bodies start at offsets below this. */
    static final int OFFSETS = 4096;

    private static final byte[] NOISE = new byte[MOST + OFFSETS];

    static {
        new SplittableRandom(20_26).nextBytes(NOISE);
    }

    private SoakBytes() {}

    static byte[] noise() {
        return NOISE;
    }
}
