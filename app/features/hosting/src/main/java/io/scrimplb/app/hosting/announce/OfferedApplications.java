package io.scrimplb.app.hosting.announce;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.hosting.deploy.Overlay;
import io.scrimplb.app.hosting.deploy.Service;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.config.application.ApplicationTarget;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.routing.WatchedHosts;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.planner.LocalUpstream;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.transport.Prober;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Merges the applications from all sources into the announcement. Every definition is announced, and the load balancers
 * decide between those with the same name or route. Thread-safe.
 */
final class OfferedApplications {
    private static final Logger log = LoggerFactory.getLogger(OfferedApplications.class);

    private final Map<String, ApplicationSource.Contents> sources = new LinkedHashMap<>();
    private final LocalApplications local;
    private final WatchedHosts hosts;
    private final Optional<ContainerWatcher> containers;
    private @Nullable String advertiseAddress;
    private final Problems problems = new Problems();

    /** Maps each application name to the name of its source. Includes applications that could not be announced. */
    private Map<String, String> origins = Map.of();

    private Overlay overlay = Overlay.NONE;
    private Runnable definitionsChanged = () -> {};

    /**
     * The original endpoint definitions, by application name. Deploying an application or putting it to sleep does not
     * change this map.
     */
    private volatile Map<String, List<Application>> defined = Map.of();

    /**
     * All endpoints, keyed by {@link #place}. Some may not be announced, such as the new target of a deploy that has
     * yet to pass its health check.
     */
    private volatile Map<String, Application> endpoints = Map.of();

    /**
     * Placeholders for invalid definitions. Announcing a placeholder makes the load balancers block the
     * definition's routes.
     */
    private List<Application> closed = List.of();

    private Announcement current;

    /**
     * @param sources the source names. Commands, deploys and sleep act on the first source that has an application
     * @param local opens ports for directories and sockets
     */
    OfferedApplications(
            List<String> sources,
            LocalApplications local,
            WatchedHosts hosts,
            Optional<ContainerWatcher> containers,
            @Nullable String advertiseAddress,
            TunnelMode tunnel) {
        sources.forEach(name -> this.sources.put(name, ApplicationSource.Contents.EMPTY));
        this.local = local;
        this.hosts = hosts;
        this.containers = containers;
        this.advertiseAddress = advertiseAddress;
        this.current = new Announcement(1, advertiseAddress, List.of(), false, tunnel);
    }

    synchronized Announcement current() {
        return current;
    }

    /**
     * Returns placeholders for the applications that cannot be served because their definitions are
     * invalid. Announcing these along with {@link #current} tells load balancers to block those applications'
     * routes; see {@link Application#closed}.
     */
    synchronized List<Application> closed() {
        return closed;
    }

    /**
     * Replaces the contents of a source. Each problem is logged only when it first appears.
     *
     * @return whether the announcement has changed
     */
    synchronized boolean update(String source, ApplicationSource.Contents contents) {
        sources.put(source, contents);
        return merge();
    }

    /**
     * Sets the runtime overrides for the application definitions. For example, a deployment may override the port.
     *
     * @return whether the announcement or any unannounced endpoint has changed
     */
    synchronized boolean use(Overlay next) {
        if (next.equals(overlay)) {
            return false;
        }
        overlay = next;
        return merge();
    }

    /**
     * Sets a listener for changes to the definitions.
     *
     * @param listener runs when {@link #defined} has changed; must not block
     */
    synchronized void onDefinitions(Runnable listener) {
        definitionsChanged = listener;
    }

    Map<String, List<Application>> defined() {
        return defined;
    }

    /**
     * Returns all endpoints on this backend, including those that it does not currently announce to load balancers. For
     * example, an endpoint that a deploy has replaced is no longer announced but may still be finishing requests.
     */
    Collection<Application> reachable() {
        return endpoints.values();
    }

    /**
     * Looks up an endpoint's IP address and port, even if it has not been announced to the load balancers. For a
     * directory of static files, the port is the one on which we serve the files.
     */
    Optional<Application> resolved(Application endpoint) {
        return Optional.ofNullable(endpoints.get(place(endpoint)));
    }

    /** Returns the containers that an application names with the key {@code container}. */
    Optional<Service> namedContainers(String application) {
        List<String> names = defined.getOrDefault(application, List.of()).stream()
                .filter(Application::namesContainer)
                .map(Application::endpointName)
                .distinct()
                .sorted()
                .toList();
        return names.isEmpty() ? Optional.empty() : containers.map(watcher -> ContainerService.named(watcher, names));
    }

    private static String place(Application endpoint) {
        return Application.identity(endpoint.name(), ApplicationTarget.of(endpoint));
    }

    /** Returns the name of the source that defines an application. */
    synchronized Optional<String> source(String application) {
        return Optional.ofNullable(origins.get(application));
    }

    /**
     * Starts updating the announcement whenever an endpoint's host name resolves to a new address.
     *
     * @param changed called after each such update
     */
    void followHosts(Runnable changed) {
        hosts.onChange(() -> {
            if (merge()) {
                changed.run();
            }
        });
    }

    /** Waits up to {@code limit} until each host name has been looked up once, and takes over the addresses. */
    void awaitHosts(Duration limit) {
        var unused = TimeLimit.awaitOrElse(hosts.firstLookups().thenApply(done -> true), limit, false);
        merge();
    }

    void close() {
        hosts.close();
    }

    /**
     * Returns the endpoints on which commands, deploys and sleep act, keyed by application name.
     *
     * @param others collects the remaining valid definitions, which are announced as they are
     * @param skipped collects the invalid definitions
     */
    private Map<String, List<Application>> read(
            List<Problem> found, List<Application> others, List<Application> skipped) {
        Map<String, List<Application>> byName = new LinkedHashMap<>();
        origins = new HashMap<>();
        sources.forEach((source, contents) -> {
            contents.problems().forEach(problem -> found.add(ofSource(source, problem)));
            List<Application> idleLast = new ArrayList<>(contents.applications());
            idleLast.sort(Comparator.comparing(OfferedApplications::isIdleContainer));
            for (Application definition : idleLast) {
                String name = definition.name();
                if (definition.isClosed()) {
                    skipped.add(definition);
                } else if (!origins.computeIfAbsent(name, unused -> source).equals(source)) {
                    others.add(definition);
                } else if (isIdleContainer(definition) && byName.containsKey(name)) {
                    // A deploy or a wake-up must not wait for a container that was left behind.
                    if (overlay.admitsIdle(definition)) {
                        others.add(definition);
                    }
                } else {
                    byName.computeIfAbsent(name, unused -> new ArrayList<>()).add(definition);
                }
            }
        });
        return byName;
    }

    /** Returns whether the definition belongs to a container that is stopped, not listening, or recently deleted. */
    static boolean isIdleContainer(Application definition) {
        return definition.isContainer() && !definition.hasPort();
    }

    /** Numbers the endpoints that several sources define, because identities are unique within an announcement. */
    private static List<Application> withDistinctIdentities(List<Application> applications) {
        Map<String, Integer> counts = new HashMap<>();
        List<Application> distinct = new ArrayList<>();
        for (Application application : applications) {
            int count = counts.merge(application.identity(), 1, Integer::sum);
            distinct.add(count == 1 ? application : numbered(application, count));
        }
        return distinct;
    }

    /** Changes only the endpoint's name, because the rest tells a load balancer how long to trust the address. */
    private static Application numbered(Application application, int number) {
        String name = application.endpointName() + "[" + number + "]";
        NamedEndpoint endpoint = application.endpoint();
        return application.at(
                application.applicationPort(),
                endpoint == null ? NamedEndpoint.of(name, null) : endpoint.withName(name));
    }

    private static Problem ofSource(String source, Problem problem) {
        return problem.withSubject(new Subject(source, problem.subject().name()));
    }

    private synchronized boolean merge() {
        List<Problem> found = new ArrayList<>();
        List<Application> skipped = new ArrayList<>();
        List<Application> others = new ArrayList<>();
        Map<String, List<Application>> definitions = read(found, others, skipped);
        Overlay.Result wanted = overlay.apply(definitions);
        wanted.announced().addAll(others);
        List<Application> all = new ArrayList<>(wanted.announced());
        all.addAll(wanted.hidden());

        Set<LocalApplications.Served> targets = new HashSet<>();
        all.forEach(application -> LocalApplications.Served.of(application).ifPresent(targets::add));
        Map<LocalApplications.Served, Integer> ports = local.serve(targets);
        containers.ifPresent(watcher -> watcher.follow(all));
        hosts.follow(all.stream()
                .flatMap(definition -> Stream.ofNullable(definition.host())
                        .map(host -> new HostPort(host, definition.applicationPort())))
                .collect(Collectors.toSet()));
        Map<String, Application> placed = new HashMap<>();
        Map<Application, Application> byDefinition = new IdentityHashMap<>();
        for (Application candidate : all) {
            String source = origins.getOrDefault(candidate.name(), "");
            if (candidate.local().isEmpty() && local.ports().contains(candidate.applicationPort())) {
                // The definition points at an internal port that serves another application. Reject it, or clients
                // could reach that application without passing its filters.
                skipped.add(candidate);
                found.add(ofSource(
                        source,
                        HostingProblem.APPLICATION_PORT_RESERVED.of(
                                arg("application", candidate.name()), arg("port", candidate.applicationPort()))));
            } else {
                Application application = LocalApplications.Served.of(candidate)
                        .map(ports::get)
                        .map(candidate::withPort)
                        .orElse(candidate);
                Application resolved = resolved(application, problem -> found.add(ofSource(source, problem)));
                placed.putIfAbsent(place(candidate), resolved);
                byDefinition.put(candidate, resolved);
            }
        }
        found.sort(Comparator.comparing(Problem::severity));
        found.replaceAll(Problem::withOwnAlert);
        problems.set(found).begun().stream()
                .map(Problem::details)
                .distinct()
                .forEach(message -> log.warn("{}", message));
        List<Application> applications = withDistinctIdentities(wanted.announced().stream()
                .map(byDefinition::get)
                .filter(Objects::nonNull)
                .toList());
        boolean changed = !placed.equals(endpoints);
        endpoints = placed;
        List<Application> nextClosed = IntStream.range(0, skipped.size())
                .mapToObj(i -> skipped.get(i).closed(i))
                .toList();
        if (!applications.equals(current.applications()) || !nextClosed.equals(closed)) {
            changed = true;
            closed = nextClosed;

            current = next(applications, false);
        }
        if (!definitions.equals(defined)) {
            defined = definitions;
            definitionsChanged.run();
        }
        return changed;
    }

    /**
     * Resolves the application's host name or container to an IP address, and reports any problem. If there is no
     * usable address, the application is returned without one, so that its routes stay reserved.
     */
    private Application resolved(Application application, Consumer<Problem> problem) {
        if (application.namesContainer()) {
            if (containers.isPresent()) {
                return containers.get().locate(application);
            }
            problem.accept(HostingProblem.CONTAINERS_NOT_WATCHED.of(
                    arg("container", application.endpointName()), arg("application", application.name())));
            return application.withPort(Application.NO_PORT);
        }
        NamedEndpoint endpoint = application.endpoint();
        String host = application.host();
        if (endpoint == null || host == null) {
            return application;
        }
        WatchedHosts.Resolution resolution = hosts.resolution(new HostPort(host, application.applicationPort()));
        Optional<InetAddress> address = resolution.addresses().stream().findFirst();
        if (resolution.failing()) {
            HostingProblem unknown = ContainerBridges.IS_BRIDGED
                    ? HostingProblem.APPLICATION_HOST_OUTSIDE_NETWORK
                    : HostingProblem.APPLICATION_HOST_UNKNOWN;
            HostingProblem code = address.isPresent() ? HostingProblem.APPLICATION_HOST_STALE : unknown;
            problem.accept(code.of(arg("host", host), arg("application", application.name())));
        }
        Optional<Problem> reserved = address.flatMap(LocalUpstream::addressRefusal);
        reserved.ifPresent(why -> problem.accept(HostingProblem.APPLICATION_ADDRESS_RESERVED.of(
                arg("application", application.name()), arg("reason", why.message()))));
        return address.isEmpty() || reserved.isPresent()
                ? application.at(Application.NO_PORT, endpoint.at(null, null))
                : application.at(
                        application.applicationPort(),
                        endpoint.at(
                                address.get().getHostAddress(),
                                resolution.network().orElse(endpoint.network())));
    }

    /** Chooses an address of a host name at which the application listens, preferably the present one or else IPv4. */
    static List<InetAddress> chooseAddress(List<InetAddress> answer, List<InetAddress> present, int port) {
        List<InetAddress> ordered = answer.stream()
                .sorted(Comparator.comparing((InetAddress address) -> !present.contains(address))
                        .thenComparing(address -> !(address instanceof Inet4Address)))
                .toList();
        return List.of(Prober.choose(ordered, port));
    }

    /**
     * Changes the advertised address of the applications.
     *
     * @param address the new address, or null to use the address that the load balancers observe
     */
    synchronized void move(@Nullable String address) {
        advertiseAddress = address;
        current = next(current.applications(), false);
    }

    /** Returns the announcement to send before leaving the cluster. */
    synchronized Announcement goodbye() {
        return next(current.applications(), true);
    }

    private Announcement next(List<Application> applications, boolean leaving) {
        return new Announcement(current.revision() + 1, advertiseAddress, applications, leaving, current.tunnel());
    }

    List<Problem> problems() {
        return problems.get();
    }
}
