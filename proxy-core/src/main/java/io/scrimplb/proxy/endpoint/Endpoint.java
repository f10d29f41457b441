package io.scrimplb.proxy.endpoint;

import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One address of an application, in one snapshot. Immutable except for its {@link EndpointState}, which the endpoints with the same
 * key in all snapshots share.
 */
public final class Endpoint {
    private final EndpointKey key;
    private final int weight;
    private final EndpointState state;
    private final String version;
    private final String name;
    private final @Nullable ChildSpec child;
    private final Optional<LocalContent> content;

    /**
     * @param version of the application there; empty if it has none
     * @param child what is behind it if it is another load balancer; null for an application
     * @param name by which its member tells it from its other endpoints of the upstream; may be empty
     * @param content the directory or Unix socket behind it; empty for an application that listens on the port itself
     */
    public Endpoint(
            EndpointKey key,
            int weight,
            EndpointState state,
            String version,
            @Nullable ChildSpec child,
            String name,
            Optional<LocalContent> content) {
        this.name = name;
        this.content = content;
        this.child = child;
        this.version = version;
        this.key = key;
        this.weight = weight;
        this.state = state;
    }

    public EndpointKey key() {
        return key;
    }

    /** By which its member tells it from its other endpoints of the upstream; may be empty. */
    public String name() {
        return name;
    }

    public InetSocketAddress address() {
        return key.address();
    }

    /**
     * Whether the endpoint may answer a request from another path, as a file server with a fallback or a child with a rewrite does. Only
     * such an endpoint may be sent a {@link LocalContent#QUESTION} about where a request would end up. An ordinary application does not
     * know that header, and would carry out the request before its protection has been checked.
     */
    public boolean mayChangePath() {
        return content.isPresent() && content.get().mayChangePath();
    }

    /** Whether both are on the same host, and have the same port, directory or Unix socket there. */
    public boolean isSameProgramAs(Endpoint other) {
        InetAddress host = address().getAddress();
        InetAddress otherHost = other.address().getAddress();
        if (!host.equals(otherHost) && !(host.isLoopbackAddress() && otherHost.isLoopbackAddress())) {
            return false;
        }
        return content.isPresent() && other.content.isPresent()
                ? content.get().id().equals(other.content.get().id())
                : address().getPort() == other.address().getPort();
    }

    /** Share of the requests in proportion to the other endpoints; 0 if it takes no new clients. */
    public int weight() {
        return weight;
    }

    /** Version of the application there; empty if it has none. */
    public String version() {
        return version;
    }

    /** Whether it is another load balancer, one level down in a tree. */
    public boolean isChild() {
        return child != null;
    }

    /** Number of endpoints that it stands for: 1, or those behind a child. */
    public int size() {
        return child == null ? 1 : child.endpoints();
    }

    public EndpointState state() {
        return state;
    }

    /** Whether nothing speaks against the endpoint. Balancers use the others only if there is no such endpoint. */
    public boolean fit() {
        return state.health().fit();
    }

    /** For the log: its address, or its member and its name if it is behind a tunnel, where the address is an invented one. */
    public String shown() {
        return TunnelAddress.is(address().getAddress())
                ? key.member()
                        + (name.isEmpty()
                                        || name.equals(
                                                Integer.toString(address().getPort()))
                                ? ":" + address().getPort()
                                : " " + name)
                : label(address());
    }

    /** An address as users write it: {@code 10.0.0.3:8081}, {@code [fd00::3]:8081}, or the host name if it is not resolved. */
    public static String label(InetSocketAddress address) {
        String host = address.getAddress() == null
                ? address.getHostString()
                : address.getAddress().getHostAddress();
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + address.getPort();
    }

    @Override
    public String toString() {
        return key.member() + "@" + label(key.address());
    }
}
