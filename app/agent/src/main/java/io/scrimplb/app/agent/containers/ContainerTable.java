package io.scrimplb.app.agent.containers;

import io.scrimplb.app.agent.catalogue.AgentProblem;
import io.scrimplb.app.agent.config.DockerConfig;
import io.scrimplb.app.agent.containers.ContainerLabels.Labelled;
import io.scrimplb.app.agent.containers.ContainerNetworks.Way;
import io.scrimplb.app.agent.containers.engine.Container;
import io.scrimplb.app.agent.containers.engine.Container.State;
import io.scrimplb.app.agent.containers.engine.Image;
import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.NamedEndpoint;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the containers of Docker or Podman and derives applications from them. Performs no I/O and reads no clock. Not
 * thread-safe.
 *
 * <p>A container is <em>ready</em> if it is running and healthy, has accepted a connection (not required for UDP) and
 * has not been told to stop. Ready containers become endpoints. An application without any keeps its routes and
 * filters.
 *
 * <p>A container's <em>service</em> is its Compose service, or else its own name. The service of an application's first
 * container is the application's <em>owner</em>. A container of another service may:
 *
 * <ul>
 * <li>serve alongside the owner, if it has the same filters and routes;
 * <li>take over while the owner has no ready container.
 * </ul>
 *
 * <p>A takeover may remove the application's access protection only if the container was created after the owner was
 * last ready.
 */
final class ContainerTable {
    /**
     * How long to wait for a replacement after an application's last container is deleted, before treating the
     * application as removed.
     */
    static final Duration REPLACEMENT = Duration.ofSeconds(30);

    /** A container that is still running this long after a stop signal is assumed to have ignored the signal. */
    static final Duration SIGNAL_IGNORED = Duration.ofMinutes(2);

    /** How long a container may fail to accept connections before a problem is reported. */
    static final Duration SILENT = Duration.ofSeconds(5);

    /** How long a container may take to pass its own health check before a problem is reported. */
    static final Duration SLOW = Duration.ofSeconds(60);

    /**
     * A port of a container. It includes the container's start time, so the same port after a restart is a different
     * value.
     */
    record Port(Container container, int number, boolean udp) {}

    /**
     * The applications and problems to announce.
     *
     * @param containers the IDs of each application's containers, running or not. They are used to stop and start an
     *     idle application, so if only some have {@code sleep-after}, only those are listed
     */
    record Result(
            List<ApplicationDefinition> applications, List<Problem> problems, Map<String, List<String>> containers) {
        static final Result NONE = new Result(List.of(), List.of(), Map.of());
    }

    private static final class Entry {
        private Container container;
        private Image image;
        private ContainerLabels labels;

        /** When the container entered its current state. */
        private Instant since;

        /** When the container received a stop signal, or null if it has not. */
        private @Nullable Instant signalled;

        /** Whether the container has exited or been paused since it was last inspected. */
        private boolean outdated;

        private final Map<Integer, Way> ways = new HashMap<>();

        /** The addresses that were tried without success, keyed by container port. */
        private final Map<Integer, List<Way>> tried = new HashMap<>();

        Entry(Container container, Image image, ContainerLabels labels, Instant since) {
            this.image = image;
            this.container = container;
            this.labels = labels;
            this.since = since;
        }

        boolean isUp() {
            return container.state() == State.RUNNING && signalled == null && !outdated;
        }

        boolean maySleep() {
            return labels.applications().stream()
                    .anyMatch(one -> one.config().sleep().isPresent());
        }

        void forgetWays() {
            ways.clear();
            tried.clear();
        }
    }

    /** A container whose labels make it a potential endpoint of an application. */
    private record Candidate(Entry entry, Labelled application) {
        /** Returns the container's address, or empty if it is not ready for requests. */
        Optional<Way> way() {
            return Optional.ofNullable(
                            entry.ways.get(application.config().application().applicationPort()))
                    .filter(way -> entry.isUp());
        }

        String service() {
            return entry.labels.service();
        }
    }

    /** An application that has, or recently had, containers. */
    private static final class Known {
        private Labelled latest;
        private boolean joins;

        /**
         * The Compose service or standalone container that this application name belongs to, normally the first one to
         * use it. Null until a container with valid labels does so.
         */
        private @Nullable String owner;

        /** When a container of {@code owner} was last seen, whether running or stopped. */
        private Instant ownerSeen = Instant.EPOCH;

        /** When the container whose labels are stored in {@link #latest} was created. */
        private Instant ownerCreated = Instant.EPOCH;

        /**
         * When a container of {@code owner} was last ready for requests. If none has been, when the application was
         * first seen.
         */
        private Instant ownerReady;

        /**
         * The container that most recently served this application as a substitute for the containers of {@code owner},
         * or null if none has.
         */
        private @Nullable Candidate standIn;

        /** The containers whose labels define this application, oldest first. */
        private List<Candidate> candidates = new ArrayList<>();

        private Instant lastSeen = Instant.EPOCH;
        private Instant lastReady = Instant.EPOCH;
        private List<Entry> entries = new ArrayList<>();
        private List<ApplicationDefinition> endpoints = new ArrayList<>();

        Known(Labelled latest, Instant now) {
            this.latest = latest;
            this.ownerReady = now;
        }

        /**
         * Returns whether the container {@code other} may take this application over from its owner, the Compose
         * service or container that has it now. A forgotten old container must not be able to remove a password or
         * other access filter, so one of these must hold:
         *
         * <ul>
         * <li>The owner has no access filters.
         * <li>{@code other} was created after the owner was last ready, so it is a deliberate replacement.
         * <li>{@code other} has all of the owner's routes and the same filters.
         * <li>{@code other} has all of those routes, has access filters of its own, and is the newer container.
         * </ul>
         */
        boolean mayBeReplacedBy(Candidate other) {
            Instant created = other.entry().container.created();
            Labelled application = other.application();
            boolean protects = application.settings().hasFiltersOf(latest.settings())
                    || (isProtected(application) && created.isAfter(ownerCreated));
            return !isProtected(latest)
                    || created.isAfter(ownerReady)
                    || (protects
                            && covers(
                                    application.config().application(),
                                    latest.config().application()));
        }

        /**
         * Returns the service name of the substitute container, {@code standIn}, if it must keep serving even after the
         * original container recovers.
         *
         * <p>This is so if the substitute is newer and has different access filters. Once load balancers have seen such
         * a container, they send no requests to older ones.
         */
        Optional<String> newerProtection() {
            return Optional.ofNullable(standIn)
                    .filter(other -> other.entry().container.created().isAfter(ownerCreated)
                            && isProtected(other.application())
                            && !other.application().settings().hasFiltersOf(latest.settings()))
                    .map(Candidate::service);
        }

        private static boolean isProtected(Labelled application) {
            return application.settings().filters().stream().anyMatch(ApplicationSettings::outlastsItsApplication);
        }

        /**
         * Returns whether any container of {@code owner} still exists, even one that is stopped or has an invalid
         * label.
         */
        boolean hasContainerOfOwner() {
            return Stream.concat(entries.stream(), candidates.stream().map(Candidate::entry))
                    .anyMatch(entry -> entry.labels.service().equals(owner));
        }
    }

    private final Set<DockerConfig.Labels> kinds;
    private final Map<String, Entry> entries = new HashMap<>();
    private final Map<String, Known> applications = new TreeMap<>();

    ContainerTable(Set<DockerConfig.Labels> kinds) {
        this.kinds = kinds;
    }

    /**
     * Returns the cached description of a container's image, or empty if the image has not been inspected successfully.
     */
    Optional<Image> imageOf(Container container) {
        return Optional.ofNullable(entries.get(container.id()))
                .filter(entry -> entry.container.image().equals(container.image()) && !entry.labels.isEmpty())
                .map(entry -> entry.image)
                .filter(image -> image.failure().isEmpty());
    }

    /** Returns the IDs of the containers that are not served because their images could not be inspected. */
    List<String> withUnknownImages() {
        return entries.values().stream()
                .filter(entry -> entry.image.failure().isPresent())
                .map(entry -> entry.container.id())
                .toList();
    }

    /** Stores the latest state that the engine has reported for a container. */
    void put(Container container, Image image, Instant now) {
        Entry entry = entries.computeIfAbsent(
                container.id(), id -> new Entry(container, image, InheritedLabels.read(container, image, kinds), now));
        Container before = entry.container;
        entry.container = container;
        entry.outdated = false;
        if (!before.name().equals(container.name())
                || !before.exposed().equals(container.exposed())
                || !before.exposedUdp().equals(container.exposedUdp())
                || !before.labels().equals(container.labels())
                || !entry.image.equals(image)) {
            entry.image = image;
            entry.labels = InheritedLabels.read(container, image, kinds);
        }
        boolean sameRun = before.started().equals(container.started());
        if (!sameRun || before.state() != container.state()) {
            entry.since = now;
        }
        if (!sameRun || container.state() == State.STOPPED) {
            entry.signalled = null;
        }
        // Forget the container's addresses if it has restarted, stopped, left a network or changed its published ports.
        // Joining another network leaves them valid.
        if (!sameRun
                || container.state() == State.STOPPED
                || !container
                        .networking()
                        .networks()
                        .containsAll(before.networking().networks())
                || !container
                        .networking()
                        .published()
                        .equals(before.networking().published())
                || !container
                        .networking()
                        .publishedUdp()
                        .equals(before.networking().publishedUdp())) {
            entry.forgetWays();
        }
    }

    void remove(String id) {
        entries.remove(id);
    }

    /**
     * Records that a container has received a signal. The engine still reports the container as running at this point.
     */
    void signalled(String id, int signal, Instant now) {
        Entry entry = entries.get(id);
        if (entry != null && entry.container.endsBy(signal)) {
            entry.signalled = now;
        }
    }

    /** Records that a container has exited or was paused. It receives no requests until the next {@link #put}. */
    void interrupted(String id) {
        Entry entry = entries.get(id);
        if (entry != null) {
            entry.outdated = true;
            entry.signalled = null;
            entry.forgetWays();
        }
    }

    List<Container> containers() {
        return entries.values().stream().map(entry -> entry.container).toList();
    }

    /** Returns the container ports for which no reachable address is known yet. */
    Set<Port> unreached() {
        Set<Port> ports = new HashSet<>();
        for (Entry entry : entries.values()) {
            entry.labels.applications().stream()
                    .map(one -> new Port(
                            entry.container,
                            one.config().application().applicationPort(),
                            !one.config().application().protocol().usesTcp()))
                    .filter(port -> entry.isUp() && !entry.ways.containsKey(port.number()))
                    .forEach(ports::add);
        }
        return ports;
    }

    /**
     * Records the result of probing a port's candidate addresses. The result is ignored if the container has changed in
     * the meantime.
     *
     * @param found the address that responded, or empty if none did
     */
    void searched(Port port, List<Way> tried, Optional<Way> found) {
        Entry entry = entries.get(port.container().id());
        if (entry != null && entry.isUp() && entry.container.equals(port.container())) {
            entry.tried.put(port.number(), tried);
            found.ifPresent(way -> entry.ways.put(port.number(), way));
        }
    }

    /**
     * Computes the applications to announce. Call this after each change and about once per second.
     *
     * @param connected whether the engine is responding. If it is not, no application is treated as removed
     */
    Result result(Instant now, boolean connected) {
        for (Known known : applications.values()) {
            known.lastSeen = known.entries.isEmpty() && known.candidates.isEmpty() && connected ? known.lastSeen : now;
            known.lastReady = known.endpoints.isEmpty() ? known.lastReady : now;
            known.ownerSeen = known.hasContainerOfOwner() || !connected ? now : known.ownerSeen;
            known.candidates = new ArrayList<>();
            known.entries = new ArrayList<>();
            known.endpoints = new ArrayList<>();
        }
        List<Problem> problems = new ArrayList<>();
        List<Entry> oldestFirst = new ArrayList<>(entries.values());
        oldestFirst.sort(Comparator.comparing((Entry entry) -> entry.container.created())
                .thenComparing(entry -> entry.container.name()));
        for (Entry entry : oldestFirst) {
            if (entry.signalled != null && !now.isBefore(entry.signalled.plus(SIGNAL_IGNORED))) {
                entry.signalled = null;
                entry.forgetWays();
            }
            problems.addAll(entry.labels.problems());
            for (Labelled application : entry.labels.applications()) {
                String name = add(entry, application, now);
                trouble(entry, name, application.config(), now).ifPresent(problems::add);
            }
        }
        List<ApplicationDefinition> announced = new ArrayList<>();
        applications.forEach((name, known) -> admit(name, known, now, problems));
        oldestFirst.stream()
                .filter(entry -> !entry.labels.problems().isEmpty())
                .forEach(entry -> entry.labels.closed().forEach(routes -> announced.add(close(entry, routes))));
        applications
                .values()
                .removeIf(known -> known.entries.isEmpty()
                        && known.candidates.isEmpty()
                        && !now.isBefore(known.lastSeen.plus(REPLACEMENT)));
        Map<String, List<String>> containers = new HashMap<>();
        applications.forEach((name, known) -> {
            announced.addAll(known.endpoints);
            if (known.endpoints.isEmpty()) {
                unclaimed(withoutEndpoint(name, known, now)).ifPresent(announced::add);
            }
            boolean sleeps = known.entries.stream().anyMatch(Entry::maySleep);
            if (known.endpoints.isEmpty() && !sleeps) {
                stopped(name, known, now).ifPresent(problems::add);
            }
            containers.put(
                    name,
                    known.entries.stream()
                            .filter(entry -> entry.labels.problems().isEmpty() && entry.maySleep() == sleeps)
                            .map(entry -> entry.container.id())
                            .distinct()
                            .toList());
        });
        return new Result(announced, problems.stream().distinct().toList(), containers);
    }

    /** Registers a container as a potential endpoint of an application, and returns the application's name. */
    private String add(Entry entry, Labelled application, Instant now) {
        String name = nameFor(entry, application.config());
        Known known = applications.computeIfAbsent(name, unknown -> new Known(application, now));
        if (known.owner == null || entry.labels.service().equals(known.owner)) {
            known.owner = entry.labels.service();
            known.joins = entry.labels.joins();
        }
        known.candidates.add(new Candidate(entry, application));
        return name;
    }

    /**
     * Decides which of the containers labelled for an application may serve it, and creates an endpoint for each
     * accepted container that is ready.
     */
    private static void admit(String name, Known known, Instant now, List<Problem> problems) {
        if (known.candidates.isEmpty()) {
            return;
        }
        if (newestOf(known.owner, known).isEmpty() && !now.isBefore(known.ownerSeen.plus(REPLACEMENT))) {
            known.candidates.stream()
                    .filter(known::mayBeReplacedBy)
                    .findFirst()
                    .ifPresent(heir -> known.owner = heir.service());
        }
        newestOf(known.owner, known).ifPresent(newest -> {
            known.latest = newest.application();
            known.ownerCreated = newest.entry().container.created();
            known.ownerReady = newest.way().isPresent() ? now : known.ownerReady;
        });
        if (known.standIn == null) {
            known.standIn = earlierStandIn(known).orElse(null);
        }
        String serving = servingService(known);
        if (!Objects.equals(serving, known.owner)) {
            known.standIn = newestOf(serving, known).orElse(null);
        }
        Labelled inForce = newestOf(serving, known).map(Candidate::application).orElse(known.latest);
        for (Candidate candidate : known.candidates) {
            Labelled application = candidate.application();
            boolean sameFilters = application.settings().hasFiltersOf(inForce.settings());
            if (candidate.service().equals(serving)
                    || (sameFilters
                            && application
                                    .config()
                                    .application()
                                    .hasRoutesOf(inForce.config().application()))) {
                known.entries.add(candidate.entry());
                // Insert at the front, so that the newest container ends up first. An application takes its settings
                // from its first endpoint.
                candidate.way().ifPresent(way -> known.endpoints.add(0, endpoint(name, candidate, way)));
            } else if (candidate.entry().isUp()) {
                boolean tooOld = !known.mayBeReplacedBy(candidate)
                        || (candidate.service().equals(known.owner)
                                && known.newerProtection().isPresent());
                AgentProblem code = tooOld ? AgentProblem.CONTAINER_OUTDATED : AgentProblem.CONTAINER_CONFLICT;
                problems.add(code.of(
                        QuotedText.printable(candidate.entry().container.name()),
                        name,
                        QuotedText.printable(String.valueOf(serving)),
                        sameFilters ? "domains or paths" : "filters"));
            }
        }
    }

    /**
     * Guesses whether a substitute container was serving the application before this process started. A container is a
     * likely substitute if it is ready, does not belong to {@code known.owner}, and has been running for longer than
     * the owner's container. Returns the newest such container.
     */
    private static Optional<Candidate> earlierStandIn(Known known) {
        return newestOf(known.owner, known)
                .flatMap(owner -> known.candidates.stream()
                        .filter(other -> !other.service().equals(known.owner)
                                && other.way().isPresent())
                        .filter(other -> other.entry()
                                .container
                                .started()
                                .isBefore(owner.entry().container.started()))
                        .reduce((older, newer) -> newer));
    }

    /**
     * Returns the Compose service or standalone container that should get the application's requests. This is normally
     * {@code known.owner}.
     *
     * <p>While the owner has no ready container, another service that has all its routes may substitute for it, unless
     * the application is configured to stop when idle. The substitute gives way when the owner recovers, unless it has
     * {@linkplain Known#newerProtection newer access filters}.
     */
    private static @Nullable String servingService(Known known) {
        ApplicationDefinition wanted = known.latest.config();
        List<String> ready = known.candidates.stream()
                .filter(candidate -> candidate.way().isPresent())
                .filter(candidate -> candidate.service().equals(known.owner)
                        || (covers(candidate.application().config().application(), wanted.application())
                                && known.mayBeReplacedBy(candidate)))
                .map(Candidate::service)
                .toList();
        Optional<String> newer = known.newerProtection().filter(ready::contains);
        if (newer.isPresent()) {
            return newer.get();
        }
        return ready.isEmpty() || ready.contains(known.owner) || wanted.sleep().isPresent()
                ? known.owner
                : ready.get(0);
    }

    private static boolean covers(Application one, Application other) {
        return Objects.equals(one.listenPort(), other.listenPort())
                && one.domains().containsAll(other.domains())
                && one.paths().containsAll(other.paths());
    }

    /**
     * Returns the newest ready container of {@code service} in the application {@code known}. If none is ready, returns
     * the newest one regardless.
     */
    private static Optional<Candidate> newestOf(@Nullable String service, Known known) {
        return known.candidates.stream()
                .filter(candidate -> candidate.service().equals(service))
                .reduce((older, newer) -> older.way().isPresent() && newer.way().isEmpty() ? older : newer);
    }

    private static ApplicationDefinition endpoint(String name, Candidate candidate, Way way) {
        String host = way.plain() ? null : way.address().getAddress().getHostAddress();
        Container container = candidate.entry().container;
        NamedEndpoint endpoint = endpoint(container.name(), container.created()).at(host, way.network());
        return candidate.application().config().withName(name).at(way.address().getPort(), endpoint);
    }

    /**
     * Returns the name of the application that a container belongs to. A container started with {@code docker run} is
     * matched to an existing application by its routes, because a replacement usually has a new name, such as {@code
     * blog-2} after {@code blog-1}.
     */
    private String nameFor(Entry entry, ApplicationDefinition config) {
        return applications.entrySet().stream()
                .filter(other -> entry.labels.joins()
                        && other.getValue().joins
                        && other.getValue().latest.config().application().hasRoutesOf(config.application()))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(config.name());
    }

    /**
     * Handles a container with an invalid label. The container still exists, so its application is not treated as
     * removed.
     *
     * @return a definition with the application's name and the container's routes. The load balancers must block
     *     requests on these routes
     */
    private ApplicationDefinition close(Entry entry, ApplicationDefinition routes) {
        String name = nameFor(entry, routes);
        Known known = applications.get(name);
        if (known != null) {
            known.entries.add(entry);
        }
        return routes.withName(name);
    }

    /**
     * Removes from {@code idle} the routes that running containers of other applications now serve, so that a stopped
     * application does not block them. Returns empty if no routes remain.
     *
     * @param idle an application that has no ready container
     */
    private Optional<ApplicationDefinition> unclaimed(ApplicationDefinition idle) {
        Application left = idle.application();
        for (Application other : applications.values().stream()
                .flatMap(known -> known.endpoints.stream().limit(1))
                .map(ApplicationDefinition::application)
                .toList()) {
            if (!Objects.equals(other.listenPort(), left.listenPort())
                    || other.protocol().usesTcp() != left.protocol().usesTcp()
                    || other.domains().isEmpty() != left.domains().isEmpty()) {
                continue;
            }
            List<String> domains = without(left.domains(), other.domains());
            List<String> paths = without(left.paths(), other.paths());
            if (domains.isEmpty() && paths.isEmpty()) {
                return Optional.empty();
            } else if (domains.isEmpty()) {
                left = left.withPaths(paths);
            } else if (paths.isEmpty()) {
                left = left.withDomains(domains);
            }
        }
        return Optional.of(idle.withApplication(left));
    }

    private static List<String> without(List<String> all, List<String> taken) {
        return all.stream().filter(one -> !taken.contains(one)).toList();
    }

    private static ApplicationDefinition withoutEndpoint(String name, Known known, Instant now) {
        boolean replaced = now.isBefore(known.lastReady.plus(REPLACEMENT));
        return (replaced ? known.latest.replaced() : known.latest.config())
                .withName(name)
                .at(Application.NO_PORT, endpoint(name, known.ownerCreated));
    }

    /**
     * Creates an endpoint that includes the container's creation time. Load balancers compare these times, so that an
     * older container cannot override the access protection configured on a newer container.
     */
    private static NamedEndpoint endpoint(String name, Instant created) {
        return NamedEndpoint.of(ContainerLabels.fitting(name, NamedEndpoint.MAX_NAME_CHARS), null)
                .withCreated(created);
    }

    /**
     * Returns a problem if all of an application's containers have been stopped for too long to be merely restarting.
     * The problem names the newest container.
     */
    private static Optional<Problem> stopped(String name, Known known, Instant now) {
        Entry newest = null;
        for (Entry entry : known.entries) {
            if (entry.container.state() != State.STOPPED || now.isBefore(entry.since.plus(SILENT))) {
                return Optional.empty();
            }
            newest = entry;
        }
        return newest == null
                ? Optional.empty()
                : Optional.of(AgentProblem.CONTAINER_STOPPED.of(QuotedText.printable(newest.container.name()), name));
    }

    private static Optional<Problem> trouble(Entry entry, String name, ApplicationDefinition definition, Instant now) {
        String container = QuotedText.printable(entry.container.name());
        int port = definition.application().applicationPort();
        boolean tcp = definition.application().protocol().usesTcp();
        State state = entry.container.state();
        boolean late = !now.isBefore(entry.since.plus(SLOW));
        List<Way> tried = entry.isUp() && !entry.ways.containsKey(port) ? entry.tried.get(port) : null;
        if (state == State.UNHEALTHY || (state == State.STARTING && late)) {
            AgentProblem code =
                    state == State.UNHEALTHY ? AgentProblem.CONTAINER_UNHEALTHY : AgentProblem.CONTAINER_STILL_STARTING;
            return Optional.of(code.of(container, name));
        }
        if (tried != null && tried.isEmpty()) {
            return Optional.of(AgentProblem.CONTAINER_UNREACHABLE.of(container, name, port + (tcp ? "" : "/udp")));
        }
        return tried == null || now.isBefore(entry.since.plus(SILENT))
                ? Optional.empty()
                : Optional.of(AgentProblem.CONTAINER_PORT_CLOSED.of(
                        container,
                        name,
                        tried.stream().map(way -> AddressText.of(way.address())).collect(Collectors.joining(" or ")),
                        port));
    }
}
