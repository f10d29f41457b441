package io.scrimplb.app.model.application;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.proxy.spec.Capacity;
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
 * @param closed whether the application is only a {@linkplain Application#closed placeholder} that blocks its routes
 * @param container whether the name comes from the key {@code container}, so that the engine supplies the address
 * @param unhealthy whether the container runs, but has not passed its own {@code HEALTHCHECK}
 * @param starting whether the container has just started, and does not accept connections yet
 * @param capacity the size of a server that has no backend to report its load; null if unknown
 */
public record NamedEndpoint(
        String name,
        @Nullable String host,
        @Nullable AddressRange network,

        @JsonInclude(NON_DEFAULT) boolean closed,
        @JsonInclude(NON_DEFAULT) boolean container,
        @JsonInclude(NON_DEFAULT) boolean unhealthy,
        @JsonInclude(NON_DEFAULT) boolean starting,
        @Nullable Capacity capacity) {
    public static final int MAX_NAME_CHARS = 100;

    /** Creates an endpoint. An overlong name is truncated and given a hash suffix to keep it unique. */
    public static NamedEndpoint of(String name, @Nullable String host) {
        String fitting = name.length() <= MAX_NAME_CHARS
                ? name
                : name.substring(0, MAX_NAME_CHARS - 9) + "-" + Integer.toHexString(name.hashCode());
        return new NamedEndpoint(fitting, host, null, false, false, false, false, null);
    }

    /** Creates an endpoint for a container whose address is not known yet. */
    public static NamedEndpoint ofContainer(String name) {
        return new NamedEndpoint(name, null, null, false, true, false, false, null);
    }

    /** Returns a copy with the given host and network. */
    public NamedEndpoint at(@Nullable String otherHost, @Nullable AddressRange otherNetwork) {
        return new NamedEndpoint(name, otherHost, otherNetwork, closed, container, unhealthy, starting, capacity);
    }

    /** Returns a copy marked as {@link #closed}. */
    public NamedEndpoint asClosed() {
        return new NamedEndpoint(name, host, network, true, container, unhealthy, starting, capacity);
    }

    /** Returns a copy with another name, which is shortened as in {@link #of}. */
    public NamedEndpoint withName(String otherName) {
        return new NamedEndpoint(
                of(otherName, host).name(), host, network, closed, container, unhealthy, starting, capacity);
    }

    public NamedEndpoint withUnhealthy(boolean fails) {
        return new NamedEndpoint(name, host, network, closed, container, fails, starting, capacity);
    }

    public NamedEndpoint withStarting(boolean starts) {
        return new NamedEndpoint(name, host, network, closed, container, unhealthy, starts, capacity);
    }

    public NamedEndpoint withCapacity(@Nullable Capacity size) {
        return new NamedEndpoint(name, host, network, closed, container, unhealthy, starting, size);
    }
}
