package io.scrimplb.app.agent.announce;

import io.scrimplb.app.agent.catalogue.AgentProblem;
import io.scrimplb.app.agent.config.DockerConfig;
import io.scrimplb.app.agent.deploy.Overlay;
import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.config.ApplicationTarget;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.registry.LocalUpstream;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.NamedEndpoint;
import io.scrimplb.membership.TunnelMode;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Merges the applications from all sources into the announcement. If two sources define the same name, the first source
 * wins, except that an application file overrides an {@code --app} flag. Thread-safe.
 */
final class OfferedApplications {
    private static final Logger log = LoggerFactory.getLogger(OfferedApplications.class);

    private final Map<String, ApplicationSource.Contents> sources = new LinkedHashMap<>();
    private final LocalApplications local;
    private final WatchedHosts hosts;
    private @Nullable String advertiseAddress;
    private final Problems problems = new Problems();

    private Predicate<String> isFlag = application -> false;
    /** Maps each application name to the name of its source. Includes applications that could not be announced. */
    private Map<String, String> origins = Map.of();

    private Overlay overlay = Overlay.NONE;
    private Runnable definitionsChanged = () -> {};

    /**
     * The original endpoint definitions, by application name. Deploying an application or putting it to sleep does not
     * change this map.
     */
    private volatile Map<String, List<ApplicationDefinition>> defined = Map.of();

    /**
     * All endpoints, keyed by {@link #place}. Some may not be announced, such as the new target of a deploy that has
     * yet to pass its health check.
     */
    private volatile Map<String, Application> endpoints = Map.of();

    /**
     * Placeholders for invalid or conflicting definitions. Announcing a placeholder makes the load balancers block the
     * definition's routes.
     */
    private List<Application> closed = List.of();

    private boolean complete = true;
    private Announcement current;

    /**
     * @param sources the source names, in order of precedence
     * @param local opens ports for directories and sockets
     */
    OfferedApplications(
            List<String> sources,
            LocalApplications local,
            WatchedHosts hosts,
            @Nullable String advertiseAddress,
            TunnelMode tunnel) {
        sources.forEach(name -> this.sources.put(name, ApplicationSource.Contents.EMPTY));
        this.local = local;
        this.hosts = hosts;
        this.advertiseAddress = advertiseAddress;
        this.current = new Announcement(1, advertiseAddress, List.of(), false, tunnel);
    }

    synchronized Announcement current() {
        return current;
    }

    /**
     * Returns placeholders for the applications that cannot be served because their definitions are invalid or
     * conflicting. Announcing these along with {@link #current} tells load balancers to block those applications'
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
     * Specifies which applications come from the {@code --app} flag. An application file may override them.
     *
     * @param names returns true for the name of such an application
     */
    synchronized void flags(Predicate<String> names) {
        isFlag = names;
    }

    /**
     * Sets a listener for changes to the definitions.
     *
     * @param listener runs when {@link #defined} has changed; must not block
     */
    synchronized void onDefinitions(Runnable listener) {
        definitionsChanged = listener;
    }

    Map<String, List<ApplicationDefinition>> defined() {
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
    Optional<Application> resolved(ApplicationDefinition endpoint) {
        return Optional.ofNullable(endpoints.get(place(endpoint)));
    }

    private static String place(ApplicationDefinition endpoint) {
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

    void close() {
        hosts.close();
    }

    /**
     * Returns the endpoints defined by all sources, keyed by application name.
     *
     * @param skipped collects the definitions that cannot be used
     */
    private Map<String, List<ApplicationDefinition>> read(List<Problem> found, List<ApplicationDefinition> skipped) {
        List<ApplicationDefinition> all = new ArrayList<>();
        Map<String, String> unreadable = new HashMap<>();
        origins = new HashMap<>();
        sources.getOrDefault(Subject.APPLICATION_FILE, ApplicationSource.Contents.EMPTY).applications().stream()
                .filter(definition -> !definition.application().isClosed())
                .map(ApplicationDefinition::name)
                .filter(isFlag)
                .forEach(name -> origins.put(name, Subject.APPLICATION_FILE));
        sources.forEach((name, present) -> {
            for (Problem problem : present.problems()) {
                found.add(ofSource(name, problem));
            }
            for (ApplicationDefinition application : present.applications()) {
                if (application.application().isClosed()) {
                    skipped.add(application);
                    if (!name.equals(DockerConfig.NAME)) {
                        unreadable.putIfAbsent(application.name(), name);
                    }
                    continue;
                }
                if (name.equals(DockerConfig.NAME) && unreadable.containsKey(application.name())) {
                    // Even an invalid application file reserves its name. A typo must not let a container take over the
                    // application.
                    origins.putIfAbsent(application.name(), unreadable.get(application.name()));
                }
                String first = origins.computeIfAbsent(application.name(), unused -> name);
                if (first.equals(name)) {
                    all.add(application);
                } else if (first.equals(Subject.APPLICATION_FILE) && isFlag.test(application.name()) && isFirst(name)) {
                    // Both a file and an --app flag define this application, and the file wins. Warn, because deleting
                    // the file later reactivates the flag, which may lack the file's password.
                    found.add(AgentProblem.APPLICATION_FLAG_OVERRIDDEN.of(application.name()));
                } else {
                    skipped.add(application);
                    found.add(ofSource(
                            name,
                            AgentProblem.APPLICATION_NAME_TAKEN.of(
                                    application.name(), displayName(name), displayName(first))));
                }
            }
        });
        return all.stream()
                .collect(Collectors.groupingBy(ApplicationDefinition::name, LinkedHashMap::new, Collectors.toList()));
    }

    private boolean isFirst(String source) {
        return sources.keySet().iterator().next().equals(source);
    }

    private static Problem ofSource(String source, Problem problem) {
        return problem.withSubject(new Subject(source, problem.subject().name()));
    }

    private static String displayName(String source) {
        return source.equals(Subject.APPLICATION_FILE) ? "apps.d" : source;
    }

    private synchronized boolean merge() {
        List<Problem> found = new ArrayList<>();
        List<ApplicationDefinition> skipped = new ArrayList<>();
        Map<String, List<ApplicationDefinition>> definitions = read(found, skipped);
        Overlay.Result wanted = overlay.apply(definitions);
        List<ApplicationDefinition> all = new ArrayList<>(wanted.announced());
        all.addAll(wanted.hidden());

        Set<LocalApplications.Served> targets = new HashSet<>();
        all.forEach(one -> served(one).ifPresent(targets::add));
        Map<LocalApplications.Served, Integer> ports = local.serve(targets);
        hosts.follow(all.stream()
                .flatMap(definition -> Stream.ofNullable(
                                definition.application().host())
                        .map(host -> new HostPort(host, definition.application().applicationPort())))
                .collect(Collectors.toSet()));
        Map<String, Application> placed = new HashMap<>();
        for (ApplicationDefinition one : all) {
            String source = origins.getOrDefault(one.name(), "");
            if (one.local().isEmpty()
                    && local.ports().contains(one.application().applicationPort())) {
                // The definition points at an internal port that serves another application. Reject it, or clients
                // could reach that application without passing its filters.
                skipped.add(one);
                found.add(ofSource(
                        source,
                        AgentProblem.APPLICATION_PORT_RESERVED.of(
                                one.name(), one.application().applicationPort())));
            } else {
                Application application = served(one)
                        .map(ports::get)
                        .map(one.application()::withPort)
                        .orElse(one.application());
                placed.putIfAbsent(place(one), resolved(application, problem -> found.add(ofSource(source, problem))));
            }
        }
        found.sort(Comparator.comparing(Problem::severity));
        found.replaceAll(Problem::withOwnAlert);
        problems.set(found).begun().stream()
                .map(Problem::details)
                .distinct()
                .forEach(message -> log.warn("{}", message));
        List<Application> applications = wanted.announced().stream()
                .map(one -> placed.get(place(one)))
                .filter(Objects::nonNull)
                .toList();
        boolean changed = !placed.equals(endpoints);
        endpoints = placed;
        List<Application> nextClosed = IntStream.range(0, skipped.size())
                .mapToObj(i -> skipped.get(i).application().closed(i))
                .toList();
        if (!applications.equals(current.applications()) || !nextClosed.equals(closed)) {
            changed = true;
            closed = nextClosed;
            complete = applications.size() == wanted.announced().size();
            current = next(applications, false);
        }
        if (!definitions.equals(defined)) {
            defined = definitions;
            definitionsChanged.run();
        }
        return changed;
    }

    private static Optional<LocalApplications.Served> served(ApplicationDefinition application) {
        return application.local().map(target -> new LocalApplications.Served(application.name(), target));
    }

    /**
     * Resolves the host name of the application's server to an IP address, and reports any problem. If there is no
     * usable address, the application is returned without one, so that its routes stay reserved.
     */
    private Application resolved(Application application, Consumer<Problem> problem) {
        NamedEndpoint endpoint = application.endpoint();
        String host = application.host();
        if (endpoint == null || host == null) {
            return application;
        }
        var target = new HostPort(host, application.applicationPort());
        Optional<InetAddress> address = hosts.address(target);
        if (hosts.isUnknown(target)) {
            AgentProblem code =
                    address.isPresent() ? AgentProblem.APPLICATION_HOST_STALE : AgentProblem.APPLICATION_HOST_UNKNOWN;
            problem.accept(code.of(host, application.name()));
        }
        Optional<Problem> reserved = address.flatMap(LocalUpstream::addressRefusal);
        reserved.ifPresent(
                why -> problem.accept(AgentProblem.APPLICATION_ADDRESS_RESERVED.of(application.name(), why.message())));
        return address.isEmpty() || reserved.isPresent()
                ? application.at(Application.NO_PORT, endpoint.at(null, null))
                : application.at(
                        application.applicationPort(), endpoint.at(address.get().getHostAddress(), endpoint.network()));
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
        return new Announcement(
                current.revision() + 1, advertiseAddress, applications, leaving, current.tunnel(), complete);
    }

    List<Problem> problems() {
        return problems.get();
    }
}
