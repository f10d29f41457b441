package io.scrimplb.testing;

/**
 * How many rounds, requests or bytes a test takes. {@code mvn verify} takes the small size. {@code .ci/full} sets
 * {@code -Dscrimp.test.full=true} to take the full size, which finds rarer bugs.
 *
 * <p>Use it where more makes a fault more likely to show. If a size must exceed a limit, both values must.
 */
public final class TestSize {
    private static final boolean FULL = Boolean.getBoolean("scrimp.test.full");

    private TestSize() {}

    /** The size for this build. The test must be able to fail with both. */
    public static int of(int small, int full) {
        return FULL ? full : small;
    }
}
