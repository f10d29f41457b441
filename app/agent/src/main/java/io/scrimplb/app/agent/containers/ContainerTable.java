package io.scrimplb.app.agent.containers;

import io.scrimplb.app.agent.catalogue.AgentProblem;
import io.scrimplb.app.agent.config.DockerConfig;
import io.scrimplb.app.agent.containers.ContainerLabels.Labelled;
import io.scrimplb.app.agent.containers.ContainerNetworks.Way;
import io.scrimplb.app.agent.containers.TraefikDefinitions.Definition;
import io.scrimplb.app.agent.containers.TraefikNeighbours.Neighbour;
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
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks Docker or Podman containers and derives applications from them. Performs no I/O and reads no clock. Not
 * thread-safe.
 *
 * <p>Only <em>ready</em> containers become endpoints. A container is ready if it is running, healthy and not stopping.
 * A TCP container must also have accepted a connection. An application without ready containers keeps its routes and
 * filters.
 *
 * <p>The first Compose service or standalone container to define an application is its <em>owner</em>. Other containers
 * may share the traffic if they have the same filters and routes. They may also stand in while the owner is not ready;
 * see {@code mayBeReplacedBy} for the security rules.
 */
final class ContainerTable {
    /** The precision of the time limits below. */
    static final Duration TICK = Duration.ofSeconds(1);

    /**
     * How long to wait for a replacement after an application's last container is deleted, before treating the
     * application as removed.
     */
    static final Duration REPLACEMENT = Duration.ofSeconds(30);

    /**
     * How long to wait for a container to exit after a stop signal. After that, the container is assumed to have
     * ignored the signal.
     */
    static final Duration SIGNAL_IGNORED = Duration.ofMinutes(2);

    /** How long a container may fail to accept connections before a problem is reported. */
    static final Duration SILENT = Duration.ofSeconds(5);

    /** How long a container may take to pass its own health check before a problem is reported. */
    static final Duration SLOW = Duration.ofSeconds(60);

    /**
     * Identifies a port during one run of a container. After a restart, the container has a new start time, so the old
     * and new {@code Port} are not equal.
     */
    record Port(Container container, int number, boolean udp) {}

    /**
     * The applications and problems found among the containers.
     *
     * @param containers maps an application's name to the IDs of the containers to stop when it is idle
     */
    record Result(
            List<ApplicationDefinition> applications, List<Problem> problems, Map<String, List<String>> containers) {
        static final Result NONE = new Result(List.of(), List.of(), Map.of());
    }

    private static final class Entry {
        private Container container;
        private Image image;
        private ContainerLabels labels = ContainerLabels.NONE;

        /**
         * The Traefik middlewares that this container uses and other containers define. If a definition changes, this
         * container's labels must be translated again.
         */
        private Map<String, List<Definition>> shared = Map.of();

        /** This container's Traefik routers, or null if its routes do not come from Traefik's labels. */
        private @Nullable Neighbour routers;

        /** Describes the routes that are withheld until the operator confirms them. */
        private List<String> unconfirmed = List.of();

        /** When the container entered its current state. */
        private Instant since;

        /** When the container received a stop signal, or null if it has not. */
        private @Nullable Instant signalled;

        /** Whether the container has exited or been paused since it was last inspected. */
        private boolean outdated;

        private final Map<Integer, Way> ways = new HashMap<>();

        /** The addresses that were tried without success, keyed by container port. */
        private final Map<Integer, List<Way>> tried = new HashMap<>();

        Entry(Container container, Image image, Instant since) {
            this.image = image;
            this.container = container;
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
         * The Compose service or standalone container whose labels define this application. If several use the same
         * application name, this is normally the one that was seen first. Null until a container with valid labels
         * appears.
         */
        private @Nullable String owner;

        /** When we last saw a container, running or stopped, of the service that defines this application. */
        private Instant ownerSeen = Instant.EPOCH;

        /** Creation time of the container that supplied the {@code latest} labels. */
        private Instant ownerCreated = Instant.EPOCH;

        /**
         * The last time that {@code owner} had a container ready for requests. If it never had one, the time at which
         * the application was discovered.
         */
        private Instant ownerReady;

        /**
         * Whether the service that defines this application had a container ready for requests when we last checked.
         */
        private boolean ownerWasReady;

        /** The container that last served this application while its usual service was down, or null. */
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
         * Returns whether another container may serve this application during an outage. For example, a
         * password-protected site must not fall back to a forgotten old container that has no password. A container
         * created during the outage counts as an intended replacement.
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
         * Returns the service, if any, that has taken over this application with a newer container and different access
         * filters. Such a takeover is permanent, because load balancers then reject containers with the old filters.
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
         * Returns whether the service that owns this application still has a container. Stopped and mislabelled
         * containers count.
         */
        boolean hasContainerOfOwner() {
            return Stream.concat(entries.stream(), candidates.stream().map(Candidate::entry))
                    .anyMatch(entry -> entry.labels.service().equals(owner));
        }
    }

    private final DockerConfig config;
    private final TraefikConfirmation confirmation;
    private final TraefikDefinitions middlewares = new TraefikDefinitions();
    private final Map<String, Entry> entries = new HashMap<>();
    private final Map<String, Known> applications = new TreeMap<>();

    ContainerTable(DockerConfig config, TraefikConfirmation confirmation) {
        this.config = config;
        this.confirmation = confirmation;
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
        boolean isNew = !entries.containsKey(container.id());
        Entry entry = entries.computeIfAbsent(container.id(), id -> new Entry(container, image, now));
        Container before = entry.container;
        entry.container = container;
        entry.outdated = false;
        if (isNew
                || (entry.routers != null && before.state() != container.state())
                || !before.name().equals(container.name())
                || !before.exposed().equals(container.exposed())
                || !before.exposedUdp().equals(container.exposedUdp())
                || !before.labels().equals(container.labels())
                || !entry.image.equals(image)) {
            entry.image = image;
            readLabels(entry);
            if (config.readsTraefik() && middlewares.put(InheritedLabels.own(container, image))) {
                followMiddlewares();
            }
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
        Entry removed = entries.remove(id);
        if (removed != null) {
            followRouters(removed.routers, null);
        }
        if (middlewares.remove(id)) {
            followMiddlewares();
        }
    }

    private void readLabels(Entry entry) {
        entry.shared = config.readsTraefik() ? middlewares.usedBy(entry.container) : Map.of();
        var alone = new TraefikNeighbours(entry.shared, List.of(), Set.of());
        ContainerLabels labels = InheritedLabels.read(entry.container, entry.image, config, alone);
        Neighbour before = entry.routers;
        entry.routers = Neighbour.of(InheritedLabels.own(entry.container, entry.image), labels, config, alone)
                .orElse(null);
        setLabels(entry, entry.routers == null ? labels : readAmongNeighbours(entry, entry.routers));
        followRouters(before, entry.routers);
    }

    private ContainerLabels readAmongNeighbours(Entry entry, Neighbour own) {
        List<Neighbour> neighbours = entries.values().stream()
                .flatMap(other -> Stream.ofNullable(other.routers))
                .filter(other -> other.affects(own))
                .sorted(Comparator.comparing(
                                (Neighbour other) -> other.container().created())
                        .thenComparing(other -> other.container().name()))
                .toList();
        ContainerLabels labels = readAmong(entry, neighbours, Set.of());
        if (!own.valid() || !labels.hasInvalidLabel()) {
            return labels;
        }
        // The neighbours' filters do not fit. Block their prefixes, then restore as many as possible, oldest first.
        List<String> services =
                neighbours.stream().map(Neighbour::service).distinct().toList();
        Set<String> blocked = new HashSet<>(services);
        labels = readAmong(entry, neighbours, blocked);
        if (labels.hasInvalidLabel()) {
            return labels.refused(AgentProblem.CONTAINER_LABEL_UNSUPPORTED.of(
                    QuotedText.printable(entry.container.name()),
                    "it would receive requests that other containers protect, and their prefixes cannot be blocked;"
                            + " simplify the rules of " + QuotedText.line(String.join(", ", services))));
        }
        for (String service : services) {
            blocked.remove(service);
            if (readAmong(entry, neighbours, blocked).hasInvalidLabel()) {
                blocked.add(service);
            }
        }
        return readAmong(entry, neighbours, blocked);
    }

    private ContainerLabels readAmong(Entry entry, List<Neighbour> neighbours, Set<String> blocked) {
        return InheritedLabels.read(
                entry.container, entry.image, config, new TraefikNeighbours(entry.shared, neighbours, blocked));
    }

    /** Updates the containers that are affected by a change to another container's Traefik routers. */
    private void followRouters(@Nullable Neighbour before, @Nullable Neighbour after) {
        for (Entry entry : entries.values()) {
            Neighbour own = entry.routers;
            if (own != null && ((before != null && before.affects(own)) || (after != null && after.affects(own)))) {
                setLabels(entry, readAmongNeighbours(entry, own));
            }
        }
    }

    private void setLabels(Entry entry, ContainerLabels labels) {
        boolean allowed =
                labels.kind() == Translation.Kind.OTHER || config.traefikConfirmed() || confirmation.isGiven();
        entry.unconfirmed = allowed
                ? List.of()
                : labels.applications().stream().map(Labelled::exposure).toList();
        entry.labels = entry.unconfirmed.isEmpty()
                ? labels
                : labels.refused(AgentProblem.CONTAINER_UNCONFIRMED.of(
                        QuotedText.printable(entry.container.name()), String.join(" and ", entry.unconfirmed)));
    }

    private void followMiddlewares() {
        for (Entry entry : entries.values()) {
            if (!entry.shared.isEmpty() && !entry.shared.equals(middlewares.usedBy(entry.container))) {
                readLabels(entry);
            }
        }
    }

    /** Admits the containers that were waiting for the operator's confirmation. */
    void confirmed() {
        entries.values().stream().filter(entry -> !entry.unconfirmed.isEmpty()).forEach(this::readLabels);
    }

    /** Describes the routes that wait for the operator's confirmation, one line for each application. */
    List<String> unconfirmedRoutes() {
        Set<String> lines = new TreeSet<>();
        for (Entry entry : entries.values()) {
            for (String routes : entry.unconfirmed) {
                lines.add(QuotedText.printable(entry.labels.service()) + ": " + routes);
            }
        }
        return List.copyOf(lines);
    }

    /**
     * Returns the {@link #unconfirmedRoutes}, followed by notes on the requests that will not reach the same container
     * as in Traefik. The list is empty if there is nothing to confirm.
     */
    List<String> confirmationLines() {
        List<String> routes = unconfirmedRoutes();
        if (routes.isEmpty()) {
            return routes;
        }
        Stream<String> notes = entries.values().stream()
                .flatMap(this::differencesFromTraefik)
                .distinct()
                .sorted();
        return Stream.concat(routes.stream(), notes).toList();
    }

    private Stream<String> differencesFromTraefik(Entry entry) {
        String service = QuotedText.printable(entry.labels.service());
        if (entry.labels.kind() == Translation.Kind.TRAEFIK && entry.unconfirmed.isEmpty()) {
            return Stream.of("Note: " + service
                    + " is not served, so its requests fail or reach another container; see 'scrimp status'");
        }
        Neighbour own = entry.routers;
        if (own == null) {
            return Stream.empty();
        }
        return entries.values().stream()
                .filter(other -> !other.unconfirmed.isEmpty())
                .flatMap(other -> Stream.ofNullable(other.routers))
                .filter(own::affects)
                .flatMap(other -> own.requestsLostTo(other).stream()
                        .map(pattern -> "Note: Traefik sends all of " + QuotedText.printable(pattern) + " to " + service
                                + ", but paths that continue without a slash can now reach "
                                + QuotedText.printable(other.service())));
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
     * Computes the applications to announce. Call this after each change, again one {@link #TICK} later, and then at
     * every tick while {@link #hasDeadlines} is true.
     *
     * @param connected whether the engine is responding. If it is not, no application is treated as removed
     */
    Result result(Instant now, boolean connected) {
        limitTimersTo(now);
        for (Known known : applications.values()) {
            known.lastSeen = known.entries.isEmpty() && known.candidates.isEmpty() && connected ? known.lastSeen : now;
            known.lastReady = known.endpoints.isEmpty() ? known.lastReady : now;
            known.ownerSeen = known.hasContainerOfOwner() || !connected ? now : known.ownerSeen;
            if (known.ownerWasReady && known.ownerReady.isBefore(now.minus(TICK))) {
                // Update the time at which the service was last known to be ready. We notice any change within a second
                // (TICK), so the service was still ready a second ago.
                known.ownerReady = now.minus(TICK);
            }
            known.ownerWasReady = false;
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

    /**
     * Restarts the timers that began in the future, because the clock has been set back. {@code ownerReady} is not a
     * timer: lowering it could make an old container look like an intended replacement.
     */
    private void limitTimersTo(Instant now) {
        for (Entry entry : entries.values()) {
            entry.since = earlier(entry.since, now);
            entry.signalled = entry.signalled == null ? null : earlier(entry.signalled, now);
        }
        for (Known known : applications.values()) {
            known.lastSeen = earlier(known.lastSeen, now);
            known.lastReady = earlier(known.lastReady, now);
            known.ownerSeen = earlier(known.ownerSeen, now);
        }
    }

    private static Instant earlier(Instant one, Instant other) {
        return one.isBefore(other) ? one : other;
    }

    /** Returns whether the passage of time alone can change the {@link #result} that was computed at {@code now}. */
    boolean hasDeadlines(Instant now) {
        for (Entry entry : entries.values()) {
            if (entry.signalled != null || (!entry.isUp() && now.isBefore(entry.since.plus(SLOW)))) {
                return true;
            }
        }
        for (Known known : applications.values()) {
            if (newestOf(known.owner, known).isEmpty()
                    || (known.endpoints.isEmpty() && now.isBefore(known.lastReady.plus(REPLACEMENT)))) {
                return true;
            }
        }
        return !unreached().isEmpty();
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
     * Decides which candidate containers may serve an application. Each accepted container gets an endpoint once it is
     * ready.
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
            known.ownerWasReady = newest.way().isPresent();
            known.ownerReady = known.ownerWasReady && now.isAfter(known.ownerReady) ? now : known.ownerReady;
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
     * Guesses whether another service's container was filling in for this application before our process started. We
     * assume so if that container has been running longer than the application's own.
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
     * Returns the Compose service or standalone container that should get the application's requests. Normally, this is
     * the one that defines the application. During an outage, another one with the same routes may take over.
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

    /** Returns the newest container of {@code service}, preferring ready containers. */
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
     * Returns the name of the application that a container belongs to. This is normally the name in {@code config}.
     * However, a standalone container joins an existing application of standalone containers if their routes are the
     * same. This lets a container named {@code blog-2} replace one named {@code blog-1}.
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
     * Handles a container with an invalid label. Simply dropping its routes could send their requests to an unrelated
     * application, so the routes are kept but blocked.
     *
     * @return a definition with the routes that the load balancers must block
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
     * Returns a copy of a stopped application without the routes that a running application now serves. A stopped
     * application normally keeps its routes, but must not block a replacement.
     *
     * @param idle an application that has no ready container
     * @return the copy, or empty if it would have no routes left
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
     * Creates an endpoint that carries its container's creation time. Containers of the same application may declare
     * different access filters. Load balancers compare the creation times so that an older container cannot override a
     * newer one.
     */
    private static NamedEndpoint endpoint(String name, Instant created) {
        return NamedEndpoint.of(ContainerLabels.fitting(name, NamedEndpoint.MAX_NAME_CHARS), null)
                .withCreated(created);
    }

    /**
     * Returns a problem if all of an application's containers are stopped. A brief stop is ignored, since it may be a
     * restart. The problem names the newest container.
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
