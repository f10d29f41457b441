package io.scrimplb.proxy.spec;

import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An application's overrides for the endpoint timeouts described in {@link TimeoutSpec}. An empty value means that the
 * proxy's timeout applies.
 */
public record EndpointTimeouts(
        Optional<Duration> connect, Optional<Duration> firstByte, Optional<Duration> tunnelIdle) {
    public static final EndpointTimeouts NONE =
            new EndpointTimeouts(Optional.empty(), Optional.empty(), Optional.empty());

    /** @throws IllegalArgumentException if a timeout is not positive */
    public EndpointTimeouts {
        if (Stream.of(connect, firstByte, tunnelIdle)
                .flatMap(Optional::stream)
                .anyMatch(timeout -> timeout.isNegative() || timeout.isZero())) {
            throw new IllegalArgumentException("a timeout must be positive");
        }
    }
}
