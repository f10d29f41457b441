package io.scrimplb.proxy.spec;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Puts an application into maintenance mode, in which requests receive a 503.
 *
 * @param message one sentence for the end user; empty for the default message
 * @param until when maintenance ends automatically; empty for no end time
 * @param allowed the CIDR ranges or single addresses that may still use the application
 */
public record MaintenanceSpec(String message, Optional<Instant> until, List<String> allowed) implements FilterSpec {
    public MaintenanceSpec {
        allowed = List.copyOf(allowed);
    }
}
