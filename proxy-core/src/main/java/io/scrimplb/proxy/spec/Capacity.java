package io.scrimplb.proxy.spec;

/** The size of a server that does not report its load. Both values are positive. */
public record Capacity(double cores, long memoryBytes) {
    public Capacity {
        if (!(cores > 0 && memoryBytes > 0)) {
            throw new IllegalArgumentException("a capacity must be positive");
        }
    }
}
