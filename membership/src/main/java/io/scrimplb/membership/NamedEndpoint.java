package io.scrimplb.membership;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Identifies an endpoint that is a container or an explicitly configured address, as opposed to a plain port on the
 * backend's own machine.
 *
 * @param name the container name or configured address, for display. Unique within the application; 1 to {@link
 *     #MAX_NAME_CHARS} letters, digits or {@code . _ - : [ ]}
 * @param host an IP address (or, in the configuration, a host name); null for the backend's address
 * @param network the network to which the address is local, such as a container network; null if the address is valid
 *     everywhere
 * @param createdMillis when the container was created, in epoch milliseconds on the backend's clock; 0 if the endpoint
 *     is not a container
 * @param observedMillis the same moment on the load balancer's clock; 0 if unknown
 * @param wasNew whether the container was announced soon after its creation. If so, {@code observedMillis} is reliable
 * @param closed whether the application is only a {@linkplain Application#closed placeholder} that blocks its routes
 */
public record NamedEndpoint(
        String name,
        @Nullable String host,
        @Nullable AddressRange network,
        @JsonInclude(NON_DEFAULT) long createdMillis,
        @JsonInclude(NON_DEFAULT) long observedMillis,
        @JsonInclude(NON_DEFAULT) boolean wasNew,
        @JsonInclude(NON_DEFAULT) boolean closed) {
    public static final int MAX_NAME_CHARS = 100;

    /**
     * A container's reported age is trusted only up to ten minutes. Over longer periods, the backend's clock may have
     * been changed or paused.
     */
    private static final Duration MAX_NEW_AGE = Duration.ofMinutes(10);

    /** Creates an endpoint. An overlong name is truncated and given a hash suffix to keep it unique. */
    public static NamedEndpoint of(String name, @Nullable String host) {
        String fitting = name.length() <= MAX_NAME_CHARS
                ? name
                : name.substring(0, MAX_NAME_CHARS - 9) + "-" + Integer.toHexString(name.hashCode());
        return new NamedEndpoint(fitting, host, null, 0, 0, false, false);
    }

    /** Returns a copy with the given host and network. */
    public NamedEndpoint at(@Nullable String otherHost, @Nullable AddressRange otherNetwork) {
        return new NamedEndpoint(name, otherHost, otherNetwork, createdMillis, observedMillis, wasNew, closed);
    }

    /** Returns a copy marked as a container with the given creation time. */
    public NamedEndpoint withCreated(Instant created) {
        return new NamedEndpoint(name, host, network, created.toEpochMilli(), 0, false, closed);
    }

    /**
     * Converts the container's creation time from the backend's clock to the load balancer's. Returns a copy with
     * {@link #observedMillis} and {@link #wasNew} filled in.
     *
     * @param sentMillis when the announcement was sent, by the clock of the backend
     * @param receivedMillis when it was received, by the clock of the load balancer
     */
    public NamedEndpoint receivedAt(long sentMillis, long receivedMillis) {
        long ageMillis = sentMillis - createdMillis;
        if (createdMillis <= 0 || ageMillis < 0) {
            return new NamedEndpoint(name, host, network, createdMillis, 0, false, closed);
        }
        // Convert the creation time from the backend's clock to ours. Truncate the offset to whole seconds, so that
        // network jitter does not change the result with every announcement.
        long observed = createdMillis + (receivedMillis - sentMillis) / 1000 * 1000;
        return new NamedEndpoint(
                name, host, network, createdMillis, observed, ageMillis <= MAX_NEW_AGE.toMillis(), closed);
    }

    /** Returns a copy marked as {@link #closed}. */
    public NamedEndpoint asClosed() {
        return new NamedEndpoint(name, host, network, createdMillis, observedMillis, wasNew, true);
    }
}
