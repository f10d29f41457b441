package io.scrimplb.membership;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * An endpoint that is more than a port of its backend: it has an address of its own, or is a container.
 *
 * @param name for people, and unique within its application: the address as it was written, or the name of the container. 1 to
 *     {@link #MAX_NAME_CHARS} letters, digits or {@code . _ - : [ ]}
 * @param host an IP address; null for that of the backend. In the configuration it may also be a host name
 * @param network outside this network the address means nothing or another host, as with containers; null if it holds everywhere
 * @param createdMillis when its container was created, in ms since 1970 by the clock of its backend; 0 if it is not a container
 * @param observedMillis the same moment by the clock of the load balancer that received the announcement; 0 if it is not known
 * @param wasNew whether the container had been created only shortly before it was announced, so that {@code observedMillis} is reliable
 * @param closed whether its application is only a {@linkplain Application#closed placeholder} for routes that must stay closed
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
     * The age up to which a container counts as new. The age of an older container may be wrong, because the clock of its machine may have
     * been set in the meantime, or may have stood still while the machine was switched off.
     */
    private static final Duration MAX_NEW_AGE = Duration.ofMinutes(10);

    /** Shortens a name that is too long, and keeps it unique. */
    public static NamedEndpoint of(String name, @Nullable String host) {
        String fitting = name.length() <= MAX_NAME_CHARS
                ? name
                : name.substring(0, MAX_NAME_CHARS - 9) + "-" + Integer.toHexString(name.hashCode());
        return new NamedEndpoint(fitting, host, null, 0, 0, false, false);
    }

    /** The same endpoint at another address. */
    public NamedEndpoint at(@Nullable String otherHost, @Nullable AddressRange otherNetwork) {
        return new NamedEndpoint(name, otherHost, otherNetwork, createdMillis, observedMillis, wasNew, closed);
    }

    /** The same endpoint as a container that was created at this time. */
    public NamedEndpoint withCreated(Instant created) {
        return new NamedEndpoint(name, host, network, created.toEpochMilli(), 0, false, closed);
    }

    /**
     * Returns a copy in which {@link #observedMillis} and {@link #wasNew} are derived from the age of the container.
     *
     * @param sentMillis when the announcement was sent, by the clock of the backend
     * @param receivedMillis when it was received, by the clock of the load balancer
     */
    public NamedEndpoint receivedAt(long sentMillis, long receivedMillis) {
        long ageMillis = sentMillis - createdMillis;
        if (createdMillis <= 0 || ageMillis < 0) {
            return new NamedEndpoint(name, host, network, createdMillis, 0, false, closed);
        }
        // The difference is cut to whole seconds, so that a repeated announcement usually gives an equal endpoint.
        long observed = createdMillis + (receivedMillis - sentMillis) / 1000 * 1000;
        return new NamedEndpoint(
                name, host, network, createdMillis, observed, ageMillis <= MAX_NEW_AGE.toMillis(), closed);
    }

    /** The same endpoint, marked as {@link #closed}. */
    public NamedEndpoint asClosed() {
        return new NamedEndpoint(name, host, network, createdMillis, observedMillis, wasNew, true);
    }
}
