package io.scrimplb.membership;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * An endpoint that is more than a port of its backend: it has an address of its own, or is a container.
 *
 * @param name for people, and unique within its application: the address as it was written, or the name of the container. 1 to
 *     {@link #MAX_NAME_CHARS} letters, digits or {@code . _ - : [ ]}
 * @param host an IP address; null for that of the backend. In the configuration it may also be a host name
 * @param network outside this network the address means nothing or another host, as with containers; null if it holds everywhere
 * @param createdMillis when its container was created, in ms since 1970; 0 if it is not a container
 * @param closed whether its application is only a {@linkplain Application#closed placeholder} for routes that must stay closed
 */
public record NamedEndpoint(
        String name,
        @Nullable String host,
        @Nullable AddressRange network,
        @JsonInclude(NON_DEFAULT) long createdMillis,
        @JsonInclude(NON_DEFAULT) boolean closed) {
    public static final int MAX_NAME_CHARS = 100;

    /** Shortens a name that is too long, and keeps it unique. */
    public static NamedEndpoint of(String name, @Nullable String host) {
        String fitting = name.length() <= MAX_NAME_CHARS
                ? name
                : name.substring(0, MAX_NAME_CHARS - 9) + "-" + Integer.toHexString(name.hashCode());
        return new NamedEndpoint(fitting, host, null, 0, false);
    }

    /** The same endpoint at another address. */
    public NamedEndpoint at(@Nullable String otherHost, @Nullable AddressRange otherNetwork) {
        return new NamedEndpoint(name, otherHost, otherNetwork, createdMillis, closed);
    }

    /** The same endpoint as a container that was created at this time. */
    public NamedEndpoint withCreated(Instant created) {
        return new NamedEndpoint(name, host, network, created.toEpochMilli(), closed);
    }

    /** The same endpoint, marked as {@link #closed}. */
    public NamedEndpoint asClosed() {
        return new NamedEndpoint(name, host, network, createdMillis, true);
    }
}
