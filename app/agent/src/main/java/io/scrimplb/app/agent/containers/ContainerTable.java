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
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.model.schema.QuotedText;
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
 * The containers of an engine, and the applications that follow from them. A container is an endpoint while it runs, is healthy, has
 * accepted a connection unless it uses UDP, and has not been asked to end. An application without such a container keeps its routes and filters.
 *
 * <p>An application belongs to the service of its first container. Containers of other services join it only with the same filters and
 * routes, or stand in while none of its own is ready. One that was already waiting cannot end a protection in that way. Has no I/O and no clock. Not thread-safe.
 */
final class ContainerTable {
    /** So long after its last container was deleted, an application counts as being replaced. Then it counts as removed. */
    static final Duration REPLACEMENT = Duration.ofSeconds(30);

    /** A container that still runs so long after a signal has ignored it. */
    static final Duration SIGNAL_IGNORED = Duration.ofMinutes(2);

    /** A container that accepts no connection for so long is a problem. */
    static final Duration SILENT = Duration.ofSeconds(5);

    /** The same for one whose own health check has not passed yet. */
    static final Duration SLOW = Duration.ofSeconds(60);

    /** A port of one run of a container. */
    record Port(Container container, int number, boolean udp) {}

    /**
     * What to announce.
     *
     * @param containers the ids of those that belong to each application, whether they run or not. If some may sleep, only those
     */
    record Result(
            List<ApplicationDefinition> applications, List<Problem> problems, Map<String, List<String>> containers) {
        static final Result NONE = new Result(List.of(), List.of(), Map.of());
    }

    private static final class Entry {
        private Container container;
        private Image image;
        private ContainerLabels labels;

        /** When it got its present state. */
        private Instant since;

        /** When it was asked to end; null if it was not. */
        private @Nullable Instant signalled;

        /** Whether an event has made what is known of it outdated. */
        private boolean outdated;

        private final Map<Integer, Way> ways = new HashMap<>();

        /** The ways that have failed, by port. */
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

    /** A container that asks to be an endpoint of an application. */
    private record Candidate(Entry entry, Labelled application) {
        /** Empty unless it can take requests. */
        Optional<Way> way() {
            return Optional.ofNullable(
                            entry.ways.get(application.config().application().applicationPort()))
                    .filter(way -> entry.isUp());
        }

        String service() {
            return entry.labels.service();
        }
    }

    /** An application that has containers, or had until lately. */
    private static final class Known {
        private Labelled latest;
        private boolean joins;

        /** The service to which it belongs; null while only containers with wrong labels have asked for it. */
        private @Nullable String owner;

        /** When the owner last had a container. */
        private Instant ownerSeen = Instant.EPOCH;

        /** When the container that {@link #latest} comes from was created. */
        private Instant ownerCreated = Instant.EPOCH;

        /** When a container of the owner was last ready; before that, when the application was first seen. */
        private Instant ownerReady;

        /** The container of another service that last served in place of the owner; null if none has. */
        private @Nullable Candidate standIn;

        /** The oldest first. */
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
         * Whether a container of another service may take the place of the owner. If the owner is protected, the container must have been
         * created after the owner was last ready, or protect all its routes. One that is older than the owner also needs the same filters.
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
         * The service that has stood in with a protection of its own since the owner's container was created. Load balancers give that
         * older container no more requests, so it must not displace this service.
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

        /** Also counts a container that has an invalid label, or for which another service stands in. */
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

    /** What is known about the image of a container; empty if it has not been inspected with success. */
    Optional<Image> imageOf(Container container) {
        return Optional.ofNullable(entries.get(container.id()))
                .filter(entry -> entry.container.image().equals(container.image()) && !entry.labels.isEmpty())
                .map(entry -> entry.image)
                .filter(image -> image.failure().isEmpty());
    }

    /** The ids of the containers that are not served because their images could not be inspected. */
    List<String> withUnknownImages() {
        return entries.values().stream()
                .filter(entry -> entry.image.failure().isPresent())
                .map(entry -> entry.container.id())
                .toList();
    }

    /** Takes what the engine says now. */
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
        // A way stays while the container joins further networks.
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

    /** A container has got a signal. The engine still says that it runs. */
    void signalled(String id, int signal, Instant now) {
        Entry entry = entries.get(id);
        if (entry != null && entry.container.endsBy(signal)) {
            entry.signalled = now;
        }
    }

    /** A container has ended or was paused. It gets no requests until the next {@link #put}. */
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

    /** The ports to which a way has to be found. */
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
     * Takes the outcome of a search. It is ignored if the container has changed meanwhile.
     *
     * @param found empty if none of the ways has answered
     */
    void searched(Port port, List<Way> tried, Optional<Way> found) {
        Entry entry = entries.get(port.container().id());
        if (entry != null && entry.isUp() && entry.container.equals(port.container())) {
            entry.tried.put(port.number(), tried);
            found.ifPresent(way -> entry.ways.put(port.number(), way));
        }
    }

    /**
     * Decides what to announce. Call it after each change, and about once a second.
     *
     * @param connected whether the engine answers. Otherwise no application counts as removed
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

    /** Adds a candidate, and returns the name of its application. */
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

    /** Decides which candidates take part, and makes endpoints of those that are ready. */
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
                // The newest first, because its settings count.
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

    /** A container that was already running when the owner's was started may have stood in, although this process has not seen it. */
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
     * The owner, unless another service can stand in for it on all its routes, and the owner is neither ready nor asleep, or
     * that service has a {@linkplain Known#newerProtection newer protection}.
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

    /** The newest candidate of a service that is ready, or else its newest one. */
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

    /** {@code docker run} gives the next container of an application another name, so there the routes decide. */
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
     * A container with a wrong label has not been removed, so its application stays as it was.
     *
     * @return its routes with the name of that application, for the load balancers to keep closed
     */
    private ApplicationDefinition close(Entry entry, ApplicationDefinition routes) {
        String name = nameFor(entry, routes);
        Known known = applications.get(name);
        if (known != null) {
            known.entries.add(entry);
        }
        return routes.withName(name);
    }

    /** An application without endpoints leaves a route to another one that serves it. Its other routes stay closed. Empty if none is left. */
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

    /** With the age, load balancers keep an older container from replacing the protection of a newer one. */
    private static NamedEndpoint endpoint(String name, Instant created) {
        return NamedEndpoint.of(ContainerLabels.fitting(name, NamedEndpoint.MAX_NAME_CHARS), null)
                .withCreated(created);
    }

    /** Reports the newest container of an application if all its containers have been stopped for longer than a restart takes. */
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
