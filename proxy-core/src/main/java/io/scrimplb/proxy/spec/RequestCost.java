package io.scrimplb.proxy.spec;

import java.util.Optional;

/**
 * The CPU and memory that an endpoint needs while it processes one request.
 *
 * @param path restricts this cost to requests under a path prefix; empty for all paths
 * @param header restricts this cost to requests with this header; empty for all requests
 * @param cores the number of CPU cores, not negative
 * @param memoryBytes the memory, not negative
 */
public record RequestCost(Optional<String> path, Optional<String> header, double cores, long memoryBytes) {
    /** The cost assumed when none is configured for a request: a tenth of a CPU core and 8 MiB of memory. */
    public static final RequestCost DEFAULT = new RequestCost(Optional.empty(), Optional.empty(), 0.1, 8L << 20);
}
