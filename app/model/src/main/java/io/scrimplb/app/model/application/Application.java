package io.scrimplb.app.model.application;

import io.scrimplb.membership.BackendCondition;
import io.scrimplb.proxy.spec.ClientListSpec;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One endpoint of an application, wherever it was defined. Records with the same name are different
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
 * @param local the directory or Unix socket that this process serves. It is never announced
 * @param sleep how this process stops the application when it is idle. It is never announced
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

        ApplicationOptions options,
        @Nullable Branch branch,
        @Nullable NamedEndpoint endpoint,
        Origin origin,
        Optional<LocalTarget> local,
        Optional<SleepConfig> sleep) {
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
                Origin.UNKNOWN,
                Optional.empty(),
                Optional.empty());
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
                origin,
                Optional.empty(),
                Optional.empty());
    }

    /** Returns whether this is a placeholder that only reserves routes and serves no requests; see {@link #closed}. */
    public boolean isClosed() {
        return endpoint != null && endpoint.closed();
    }

    /** Returns whether this is a running container that has not passed its own {@code HEALTHCHECK}. */
    public boolean isUnhealthy() {
        return endpoint != null && endpoint.unhealthy();
    }

    /** Returns whether this is a container that has just started, and does not accept connections yet. */
    public boolean isStarting() {
        return endpoint != null && endpoint.starting();
    }

    /** Returns whether the application is defined by container labels. */
    public boolean isContainer() {
        return origin.kind() == Origin.Kind.CONTAINER;
    }

    /** Returns whether the definition has the key {@code container}. */
    public boolean namesContainer() {
        return endpoint != null && endpoint.container();
    }

    /** Returns whether the address comes from a container engine, which may later give it to another container. */
    public boolean hasContainerAddress() {
        return isContainer() || namesContainer();
    }

    /** Returns whether the endpoint's address is on a container network of its machine. */
    public boolean isOnContainerNetwork() {
        return endpoint != null && endpoint.network() != null;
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
        return with(copy -> copy.name = name);
    }

    public Application withDomains(List<String> domains) {
        return with(copy -> copy.domains = domains);
    }

    public Application withPaths(List<String> paths) {
        return with(copy -> copy.paths = paths);
    }

    public Application withListenPort(@Nullable Integer listenPort) {
        return with(copy -> copy.listenPort = listenPort);
    }

    public Application withPort(int applicationPort) {
        return with(copy -> copy.applicationPort = applicationPort);
    }

    public Application withProtocol(ApplicationProtocol protocol) {
        return with(copy -> copy.protocol = protocol);
    }

    public Application withVersion(@Nullable String version) {
        return with(copy -> copy.version = version);
    }

    public Application withWeight(int weight) {
        return with(copy -> copy.weight = weight);
    }

    public Application withOptions(ApplicationOptions options) {
        return with(copy -> copy.options = options);
    }

    public Application withBranch(@Nullable Branch branch) {
        return with(copy -> copy.branch = branch);
    }

    public Application withOrigin(Origin origin) {
        return with(copy -> copy.origin = origin);
    }

    /** Returns a copy that tells the load balancers which protection the operator has ended. */
    public Application withEnding(Ending ending) {
        return withOrigin(origin.withEndings(List.of(ending)));
    }

    public Application withSleep(Optional<SleepConfig> sleep) {
        return with(copy -> copy.sleep = sleep);
    }

    public Application withSettings(SettingsLayer settings) {
        return withOptions(options.withSettings(settings));
    }

    /** Returns a copy whose {@linkplain ApplicationOptions#instance instance} also changes with the given mark. */
    public Application asInstance(String mark) {
        return withOptions(options.withInstance(options.instance().isEmpty() ? mark : options.instance() + '/' + mark));
    }

    /** Returns a copy that reaches the same target at the given port and named endpoint. */
    public Application at(int port, @Nullable NamedEndpoint other) {
        return withPort(port).with(copy -> copy.endpoint = other);
    }

    /** Returns a copy in which the given port replaces the current address, directory or socket. */
    public Application withTarget(int port, @Nullable NamedEndpoint other) {
        return at(port, other).withOptions(options.withContent(null)).withoutLocal();
    }

    /** Returns a copy that is served from the given directory or Unix socket instead of its current address. */
    public Application withTarget(LocalTarget target) {
        return at(NO_PORT, null)
                .withOptions(options.withContent(target.content()))
                .with(copy -> copy.local = Optional.of(target));
    }

    /** Returns a copy that is no longer served by this process, but still names its content. */
    public Application withoutLocal() {
        return with(copy -> copy.local = Optional.empty());
    }

    /** Returns the paths of the files that the application's own {@code allow} and {@code deny} filters name. */
    public List<String> listFiles() {
        return ClientListSpec.files(options.settings().filters());
    }

    /** Returns whether both have the same routes but different targets, so that they may share a name. */
    public boolean isAnotherEndpointOf(Application other) {
        boolean samePlace = applicationPort == other.applicationPort
                && local.equals(other.local)
                && Objects.equals(endpoint, other.endpoint);
        return !samePlace && hasRoutesOf(other);
    }

    /** Returns whether the lists are equal apart from their origins, which change whenever a file is saved. */
    public static boolean haveSameContent(List<Application> first, List<Application> second) {
        return withoutOrigins(first).equals(withoutOrigins(second));
    }

    private static List<Application> withoutOrigins(List<Application> applications) {
        return applications.stream()
                .map(application -> application.withOrigin(Origin.UNKNOWN))
                .toList();
    }

    private Application with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new Application(
                copy.name,
                copy.domains,
                copy.paths,
                copy.listenPort,
                copy.applicationPort,
                copy.protocol,
                copy.version,
                copy.weight,
                copy.options,
                copy.branch,
                copy.endpoint,
                copy.origin,
                copy.local,
                copy.sleep);
    }

    /** The components of this record while one of them is being replaced. */
    private final class Copy {
        private String name = name();
        private List<String> domains = domains();
        private List<String> paths = paths();
        private @Nullable Integer listenPort = listenPort();
        private int applicationPort = applicationPort();
        private ApplicationProtocol protocol = protocol();
        private @Nullable String version = version();
        private int weight = weight();
        private ApplicationOptions options = options();
        private @Nullable Branch branch = branch();
        private @Nullable NamedEndpoint endpoint = endpoint();
        private Origin origin = origin();
        private Optional<LocalTarget> local = local();
        private Optional<SleepConfig> sleep = sleep();
    }
}
