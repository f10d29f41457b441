package io.scrimplb.proxy.endpoint;

import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One address at which an application can be reached. Endpoints are immutable and belong to a routing snapshot. Health
 * and load are kept in an {@link EndpointState}, which carries over to the next snapshot if the endpoint's key stays
 * the same.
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
     * Creates an endpoint.
     *
     * @param version the application version; may be empty
     * @param child null unless the endpoint is a child load balancer
     * @param name a name such as a container name, needed if one member runs several endpoints of the application; may
     *     be empty
     * @param content the directory or Unix socket behind the endpoint; empty for an ordinary port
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

    /**
     * Returns the endpoint's name, which may be empty. Names tell endpoints apart when one cluster member runs several
     * for the same application.
     */
    public String name() {
        return name;
    }

    public InetSocketAddress address() {
        return key.address();
    }

    /**
     * Returns whether this endpoint is part of Scrimp and may serve another path than requested, such as {@code
     * /index.html} for {@code /}. If so, the proxy can ask for the final path in order to apply access rules; see
     * {@link LocalContent#QUERY}.
     *
     * <p>Never ask any other endpoint. An ordinary application mistakes the question for a real request, which has not
     * passed the access checks.
     */
    public boolean mayChangePath() {
        return content.isPresent() && content.get().mayChangePath();
    }

    /** Returns whether both endpoints lead to the same port, directory or Unix socket on the same host. */
    public boolean isSameProgramAs(Endpoint other) {
        return server().equals(other.server());
    }

    public EndpointSpec.Server server() {
        return EndpointSpec.Server.of(address(), content);
    }

    /** Returns the endpoint's relative share of the requests. An endpoint with weight 0 receives no new clients. */
    public int weight() {
        return weight;
    }

    /** Returns the application version, or an empty string if there is none. */
    public String version() {
        return version;
    }

    /** Returns whether this endpoint is a child load balancer, one level down in a tree. */
    public boolean isChild() {
        return child != null;
    }

    /** Returns the number of endpoints behind a child load balancer, or 1 for an ordinary endpoint. */
    public int size() {
        return child == null ? 1 : child.endpoints();
    }

    public EndpointState state() {
        return state;
    }

    /**
     * Returns whether the endpoint has no known problem, such as a failed health check. An endpoint with a problem gets
     * requests only as a last resort.
     */
    public boolean fit() {
        return state.health().fit();
    }

    /**
     * Returns a label for log messages, normally the address. A tunnelled endpoint has only a synthetic address, so it
     * is labelled with its member's name instead.
     */
    public String shown() {
        LocalEndpoint local = state.local();
        if (local != null) {
            return local.label();
        }
        return TunnelAddress.is(address().getAddress())
                ? key.member()
                        + (name.isEmpty()
                                        || name.equals(
                                                Integer.toString(address().getPort()))
                                ? ":" + address().getPort()
                                : " " + name)
                : label(address());
    }

    /**
     * Formats an address for display, such as {@code 10.0.0.3:8081} or {@code [fd00::3]:8081}. An unresolved address is
     * shown by host name.
     */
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
