package io.scrimplb.proxy.spec;

import java.util.Optional;

/**
 * The resources that a running request uses on its endpoint's machine.
 *
 * @param path the path prefix to which this cost applies; empty for all paths
 * @param header a header that the request must have; empty for any request
 * @param cores the number of CPU cores, not negative
 * @param memoryBytes the memory, not negative
 */
public record RequestCost(Optional<String> path, Optional<String> header, double cores, long memoryBytes) {
    /** The cost assumed when none is configured for a request: a tenth of a CPU core and 8 MiB of memory. */
    public static final RequestCost DEFAULT = new RequestCost(Optional.empty(), Optional.empty(), 0.1, 8L << 20);
}
