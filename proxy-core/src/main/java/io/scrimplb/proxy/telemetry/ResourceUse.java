package io.scrimplb.proxy.telemetry;

/**
 * The size of an endpoint's server, and how much of it the policy {@code drf} estimates to be in use.
 *
 * @param cpu the share of the cores, from 0. It exceeds 1 if the requests in flight need more than there is
 * @param memory the share of the memory, likewise
 */
public record ResourceUse(double cpu, double cores, double memory, long memoryBytes) {
    /** Returns the share of the resource that is used most. */
    public double dominantShare() {
        return Math.max(cpu, memory);
    }
}
