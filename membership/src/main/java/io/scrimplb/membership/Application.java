package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One endpoint of an application at a backend. Several with the same name are the endpoints and versions of one application.
 *
 * @param name 1 to 64 letters, digits or {@code . _ -}. A load balancer announces the applications of its tenants with their
 *     qualified names, such as {@code blog@blog.example.com}
 * @param domains host names in lower case; {@code *.example.com} is allowed. Empty for any host
 * @param paths path prefixes, each starting with {@code /}; at least one
 * @param listenPort port that the load balancer should open, 1 to 65535; null if the load balancer may choose
 * @param applicationPort port of the application, 1 to 65535, or {@link #NO_PORT}
 * @param protocol how the load balancer talks to the application
 * @param version any text of 1 to 64 printable characters; null if not given
 * @param weight share of the requests relative to other endpoints, 0 to 1000
 * @param options further settings for connections to the application
 * @param branch what is behind it if a load balancer announces it to its parents; null if a backend does
 * @param endpoint null for a plain port of the backend. With {@link #NO_PORT}, the endpoint has no address at the moment, such as a
 *     container that is stopped. The application then keeps its routes and filters, and requests wait
 */
public record Application(
        String name,
        List<String> domains,
        List<String> paths,
        @Nullable Integer listenPort,
        int applicationPort,
        ApplicationProtocol protocol,
        @Nullable String version,
        int weight,

        @JsonUnwrapped ApplicationOptions options,
        @Nullable Branch branch,
        @Nullable NamedEndpoint endpoint) {
    /** The port of an application whose requests the load balancer answers itself, as its settings say. */
    public static final int NO_PORT = 0;

    /**
     * The name of the endpoint that stands for an application while its backend has stopped it on purpose. Load balancers hold its
     * requests, also before they know the backend's condition.
     */
    public static final String STOPPED = "[stopped]";

    /** Stands for the domains of a {@linkplain #closed closed} application that cannot be read. RFC 6761 reserves this name. */
    public static final String UNKNOWN_DOMAIN = "unknown.invalid";

    private static final int DEFAULT_WEIGHT = 100;

    public Application {
        domains = List.copyOf(domains);
        paths = List.copyOf(paths);
    }

    /** Returns an HTTP application for all hosts and paths, with the default weight and without a port. */
    public static Application named(String name) {
        return new Application(
                name,
                List.of(),
                List.of("/"),
                null,
                NO_PORT,
                ApplicationProtocol.HTTP,
                null,
                DEFAULT_WEIGHT,
                ApplicationOptions.NONE,
                null,
                null);
    }

    /** Whether it listens somewhere. */
    public boolean hasPort() {
        return applicationPort != NO_PORT;
    }

    /** Whether it only stands for an application that is {@link #STOPPED}. */
    public boolean isStopped() {
        return endpointName().equals(STOPPED);
    }

    /**
     * Returns a placeholder with only the name and the routes, which load balancers keep closed while nobody serves them. A backend
     * announces a placeholder for each definition that it cannot use. A child announces one to its parents for each protected application.
     *
     * @param number makes its {@link #identity} unique in an announcement
     */
    public Application closed(int number) {
        return new Application(
                name,
                domains,
                paths,
                listenPort,
                NO_PORT,
                protocol,
                null,
                0,
                ApplicationOptions.NONE,
                branch,
                NamedEndpoint.of("[closed]" + number, null).asClosed());
    }

    /** Whether it was made by {@link #closed}, and so offers nothing. */
    public boolean isClosed() {
        return endpoint != null && endpoint.closed();
    }

    /** Whether it comes from the labels of a container. */
    public boolean isContainer() {
        return endpoint != null && endpoint.createdMillis() != 0;
    }

    /** Whether clients reach both applications in the same way: at the same port, domains and paths, and with the same protocol. */
    public boolean hasRoutesOf(Application other) {
        return Objects.equals(listenPort, other.listenPort)
                && protocol == other.protocol
                && Set.copyOf(domains).equals(Set.copyOf(other.domains))
                && Set.copyOf(paths).equals(Set.copyOf(other.paths));
    }

    /** Its own address; null for that of the backend. */
    public @Nullable String host() {
        return endpoint == null ? null : endpoint.host();
    }

    /**
     * Returns a copy whose endpoint has the given IP address. The endpoint's {@linkplain NamedEndpoint#network network} is dropped, because it
     * described only the former address.
     */
    public Application withHost(String host) {
        return at(applicationPort, endpoint == null ? NamedEndpoint.of(endpointName(), host) : endpoint.at(host, null));
    }

    /** What tells it from the other endpoints of its application: its name, or else its port. */
    public String endpointName() {
        return endpoint == null ? Integer.toString(applicationPort) : endpoint.name();
    }

    /** What is unique in an announcement, and names this endpoint in a {@link BackendCondition}, such as {@code blog/8081}. */
    public String identity() {
        return identity(name, endpointName());
    }

    /** As {@link #identity()}. */
    public static String identity(String application, String endpointName) {
        return application + '/' + endpointName;
    }

    /** The name of the application in an {@link #identity()}. A plain name stays as it is. */
    public static String nameIn(String identity) {
        int slash = identity.indexOf('/');
        return slash < 0 ? identity : identity.substring(0, slash);
    }

    public Application withName(String name) {
        return new Application(
                name,
                domains,
                paths,
                listenPort,
                applicationPort,
                protocol,
                version,
                weight,
                options,
                branch,
                endpoint);
    }

    public Application withDomains(List<String> domains) {
        return new Application(
                name,
                domains,
                paths,
                listenPort,
                applicationPort,
                protocol,
                version,
                weight,
                options,
                branch,
                endpoint);
    }

    public Application withPaths(List<String> paths) {
        return new Application(
                name,
                domains,
                paths,
                listenPort,
                applicationPort,
                protocol,
                version,
                weight,
                options,
                branch,
                endpoint);
    }

    public Application withListenPort(@Nullable Integer listenPort) {
        return new Application(
                name,
                domains,
                paths,
                listenPort,
                applicationPort,
                protocol,
                version,
                weight,
                options,
                branch,
                endpoint);
    }

    public Application withPort(int applicationPort) {
        return new Application(
                name,
                domains,
                paths,
                listenPort,
                applicationPort,
                protocol,
                version,
                weight,
                options,
                branch,
                endpoint);
    }

    public Application withProtocol(ApplicationProtocol protocol) {
        return new Application(
                name,
                domains,
                paths,
                listenPort,
                applicationPort,
                protocol,
                version,
                weight,
                options,
                branch,
                endpoint);
    }

    public Application withVersion(@Nullable String version) {
        return new Application(
                name,
                domains,
                paths,
                listenPort,
                applicationPort,
                protocol,
                version,
                weight,
                options,
                branch,
                endpoint);
    }

    public Application withWeight(int weight) {
        return new Application(
                name,
                domains,
                paths,
                listenPort,
                applicationPort,
                protocol,
                version,
                weight,
                options,
                branch,
                endpoint);
    }

    public Application withOptions(ApplicationOptions options) {
        return new Application(
                name,
                domains,
                paths,
                listenPort,
                applicationPort,
                protocol,
                version,
                weight,
                options,
                branch,
                endpoint);
    }

    public Application withBranch(@Nullable Branch branch) {
        return new Application(
                name,
                domains,
                paths,
                listenPort,
                applicationPort,
                protocol,
                version,
                weight,
                options,
                branch,
                endpoint);
    }

    /** Returns a copy with another port and endpoint. */
    public Application at(int port, @Nullable NamedEndpoint other) {
        return new Application(
                name, domains, paths, listenPort, port, protocol, version, weight, options, branch, other);
    }
}
