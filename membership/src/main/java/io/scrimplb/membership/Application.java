package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One endpoint of an application, as announced to the load balancers. Records with the same name are different
 * endpoints or versions of one application.
 *
 * <p>If {@code endpoint} is set and the port is {@link #NO_PORT}, the endpoint has no address at the moment, for
 * example because its container is stopped. The application keeps its routes and filters, and requests wait.
 *
 * @param name 1 to 64 letters, digits or {@code . _ -}
 * @param domains lower-case host names, which may be wildcards such as {@code *.example.com}; empty to match any host
 * @param paths one or more path prefixes, each starting with {@code /}
 * @param listenPort the port that the load balancer should open, 1 to 65535, or null to let it choose
 * @param applicationPort the application's port, 1 to 65535, or {@link #NO_PORT}
 * @param protocol the protocol between the load balancer and the application
 * @param version 1 to 64 printable characters, or null if not specified
 * @param weight the share of requests relative to other endpoints, 0 to 1000
 * @param options additional settings for connections to the application
 * @param branch null if a backend announces the application. In a tree of load balancers, a child uses it to summarize
 *     its own endpoints for its parents
 * @param endpoint the name and address of a container or other host; null for a plain port on the backend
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
        @Nullable NamedEndpoint endpoint,
        Origin origin) {
    /**
     * The port value of an application that does not listen anywhere, such as one whose requests the load balancer
     * answers itself.
     */
    public static final int NO_PORT = 0;

    /**
     * A special endpoint name, meaning that the backend has stopped the application on purpose, for example because it
     * was idle. As soon as a load balancer sees this name, it starts queueing the application's requests.
     */
    public static final String STOPPED = "[stopped]";

    /** The weight of an application that does not set one. */
    public static final int DEFAULT_WEIGHT = 100;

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
                null,
                Origin.UNKNOWN);
    }

    /** Returns whether the application listens on a port. */
    public boolean hasPort() {
        return applicationPort != NO_PORT;
    }

    /** Returns whether this is the placeholder for a {@link #STOPPED} application. */
    public boolean isStopped() {
        return endpointName().equals(STOPPED);
    }

    /**
     * Returns a placeholder that reserves this application's routes. If the routes have no real endpoint, requests get
     * a 503. Without the placeholder, a request for {@code /admin} could fall through to the application at {@code /}.
     *
     * @param number makes the placeholder's {@link #identity} unique within an announcement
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
                NamedEndpoint.of("[closed]" + number, null).asClosed(),
                origin);
    }

    /** Returns whether this is a placeholder that only reserves routes and serves no requests; see {@link #closed}. */
    public boolean isClosed() {
        return endpoint != null && endpoint.closed();
    }

    /** Returns whether the application is defined by container labels. */
    public boolean isContainer() {
        return origin.kind() == Origin.Kind.CONTAINER || (endpoint != null && endpoint.createdMillis() != 0);
    }

    /** Returns whether both applications have the same listen port, protocol, domains and paths. */
    public boolean hasRoutesOf(Application other) {
        return Objects.equals(listenPort, other.listenPort)
                && protocol == other.protocol
                && Set.copyOf(domains).equals(Set.copyOf(other.domains))
                && Set.copyOf(paths).equals(Set.copyOf(other.paths));
    }

    /** Returns the endpoint's own address, or null if it uses the backend's address. */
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

    /** Returns the name that distinguishes this endpoint within its application. It defaults to the port number. */
    public String endpointName() {
        return endpoint == null ? Integer.toString(applicationPort) : endpoint.name();
    }

    /**
     * Returns the key, such as {@code blog/8081}, that identifies this endpoint in an announcement and in a {@link
     * BackendCondition}.
     */
    public String identity() {
        return identity(name, endpointName());
    }

    /** Builds an {@link #identity()} from an application name and an endpoint name. */
    public static String identity(String application, String endpointName) {
        return application + '/' + endpointName;
    }

    /** Extracts the application name from an {@link #identity()}. A string without a slash is returned unchanged. */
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
                endpoint,
                origin);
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
                endpoint,
                origin);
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
                endpoint,
                origin);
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
                endpoint,
                origin);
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
                endpoint,
                origin);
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
                endpoint,
                origin);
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
                endpoint,
                origin);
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
                endpoint,
                origin);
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
                endpoint,
                origin);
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
                endpoint,
                origin);
    }

    /** Returns a copy with the given application port and named endpoint. */
    public Application at(int port, @Nullable NamedEndpoint other) {
        return new Application(
                name, domains, paths, listenPort, port, protocol, version, weight, options, branch, other, origin);
    }

    public Application withOrigin(Origin origin) {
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
                endpoint,
                origin);
    }
}
