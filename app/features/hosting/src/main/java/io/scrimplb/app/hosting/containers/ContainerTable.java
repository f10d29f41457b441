package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.ContainerLabels.Labelled;
import io.scrimplb.app.hosting.containers.ContainerNetworks.NetworkPath;
import io.scrimplb.app.hosting.containers.TraefikDefinitions.Shared;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.containers.engine.Container.State;
import io.scrimplb.app.hosting.containers.engine.Image;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.config.settings.ContainerDefaults;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.spec.QueueSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks Docker or Podman containers and derives applications from them. Performs no I/O and reads no clock. Not
 * thread-safe.
 *
 * <p>Only <em>ready</em> containers become endpoints. A container is ready if it is running and not stopping.
 * A TCP container must also have accepted a connection. Any other container is reported without a port. The load
 * balancers decide between containers that have the same name or route, and prefer those that pass their health check.
 *
 * <p>An address belongs to whoever holds it now. The table remembers at which address a port has answered, but
 * {@link #placeOf} checks that address against the engine's present state each time before it is used.
 */
final class ContainerTable {
    /** The precision of the time limits below. */
    static final Duration TICK = Duration.ofSeconds(1);

    /** How long a deleted container is still reported, unless its service has another container. */
    static final Duration REPLACEMENT = Duration.ofSeconds(30);

    /**
     * How long to wait for a container to exit after a stop signal. After that, the container is assumed to have
     * ignored the signal.
     */
    static final Duration SIGNAL_IGNORED = Duration.ofMinutes(2);

    /** How long a container may fail to accept connections, or to pass its first health check, before a problem is reported. */
    static final Duration SILENT = Duration.ofSeconds(5);

    /**
     * Identifies a port during one run of a container. After a restart, the container has a new start time, so the old
     * and new {@code Port} are not equal.
     */
    record Port(Container container, int number, boolean udp) {}

    /**
     * The applications and problems found among the containers.
     *
     * @param applications the definitions of the newest container first, and those of deleted containers last
     * @param containers maps an application's name to the IDs of the containers to stop when it is idle
     */
    record Result(List<Application> applications, List<Problem> problems, Map<String, List<String>> containers) {
        static final Result NONE = new Result(List.of(), List.of(), Map.of());
    }

    /**
     * The address of a ready container.
     *
     * @param healthy whether the container passes its health check or has none
     * @param created tells the container from an earlier one with the same name and address
     */
    record Place(NetworkPath networkPath, boolean healthy, Instant created) {
        Application applyTo(Application definition, NamedEndpoint endpoint) {
            return networkPath.applyTo(definition, endpoint.withUnhealthy(!healthy));
        }
    }

    private record PortNumber(int number, boolean udp) {}

    /** The addresses that were tried for a port, and the one that answered. */
    private record Search(List<NetworkPath> tried, Optional<NetworkPath> found) {}

    private static final class Entry {
        private Container container;
        private Image image;
        private ContainerLabels labels = ContainerLabels.NONE;

        /**
         * The Traefik middlewares that this container uses and other containers define. If a definition changes, this
         * container's labels must be translated again.
         */
        private Shared shared = Shared.NONE;

        /** When the container entered its current state. */
        private Instant since;

        /** When the container received a stop signal, or null if it has not. */
        private @Nullable Instant signalled;

        /** Whether somebody has told the container to stop since it last started. */
        private boolean toldToStop;

        /** Whether the container has exited or been paused since it was last inspected. */
        private boolean outdated;

        /** Whether the container may have lost an address since it was last inspected. */
        private boolean doubted;

        /** Whether a deploy is removing the container, so that no successor is expected. */
        private boolean discarded;

        /** The latest search for each port. After an interruption, a port has to answer again. */
        private final Map<PortNumber, Search> searches = new HashMap<>();

        Entry(Container container, Image image, Instant since) {
            this.image = image;
            this.container = container;
            this.since = since;
        }

        boolean isUp() {
            return container.state().runs() && signalled == null && !outdated;
        }

        /** Returns whether the container has recently been told to stop, and has not exited yet. */
        boolean isStopping(Instant now) {
            Instant began = container.state() == State.STOPPING ? since : signalled;
            return began != null && now.isBefore(began.plus(REPLACEMENT));
        }

        boolean maySleep() {
            return labels.applications().stream()
                    .anyMatch(application -> application.config().sleep().isPresent());
        }
    }

    /**
     * @param onPurpose false if the container ended by itself, and the engine then deleted it
     * @param since when the container was deleted, or when the engine was last unreachable
     */
    private record Deleted(Container container, ContainerLabels labels, boolean onPurpose, Instant since) {
        Deleted withSince(Instant other) {
            return new Deleted(container, labels, onPurpose, other);
        }
    }

    private static final Comparator<Entry> OLDEST_FIRST = Comparator.comparing(
                    (Entry entry) -> entry.container.created())
            .thenComparing(entry -> entry.container.name());

    private final DockerConfig config;
    private final TraefikConfirmation confirmation;
    private final TraefikDefinitions middlewares = new TraefikDefinitions();
    private final Map<String, Entry> entries = new HashMap<>();
    private final Map<String, Container> containers = new HashMap<>();
    private final AddressHolders holders = new AddressHolders(containers.values());
    private final List<Deleted> deleted = new ArrayList<>();

    /** The applications that had a ready container in the last result. */
    private Set<String> ready = Set.of();

    private Optional<String> ownNetwork = Optional.empty();

    /** When each application lost its last ready container, if that was less than {@link #REPLACEMENT} ago. */
    private final Map<String, Instant> interruptions = new HashMap<>();

    private Set<ContainerTarget> targets = Set.of();

    ContainerTable(DockerConfig config, TraefikConfirmation confirmation) {
        this.config = config;
        this.confirmation = confirmation;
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
        containers.put(container.id(), container);
        entry.outdated = false;
        entry.doubted = false;
        if (isNew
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
        entry.toldToStop = (sameRun && entry.toldToStop) || container.state() == State.STOPPING;
        if (!sameRun || !container.state().runs()) {
            entry.signalled = null;
            entry.searches.clear();
        }
    }

    /** Returns the address of a container's port, or empty if it is not ready for requests. No address leaves the table otherwise. */
    private Optional<Place> placeOf(Entry entry, int port, boolean udp) {
        return holderFor(entry)
                .flatMap(holder -> Optional.ofNullable(entry.searches.get(new PortNumber(port, udp)))
                        .flatMap(Search::found)
                        .filter(path -> path.leadsTo(holder.networking(), port, udp)))
                .map(path -> new Place(path, entry.container.state() == State.RUNNING, entry.container.created()));
    }

    private Optional<Place> placeOf(Entry entry, Labelled application) {
        Application config = application.config();
        return placeOf(entry, config.applicationPort(), !config.protocol().usesTcp());
    }

    /** Returns the container whose addresses lead to a running container, unless later news contradicts its description. */
    private Optional<Container> holderFor(Entry entry) {
        return holders.holderFor(entry.container)
                .map(holder -> entries.get(holder.id()))
                .filter(holder -> entry.isUp() && !holder.outdated)
                .filter(holder ->
                        !holder.doubted || holders.rivalsOf(holder.container).isEmpty())
                .map(holder -> holder.container);
    }

    /** Returns the IDs of the containers whose descriptions a newer description contradicts. Call this before {@link #put}. */
    List<String> contradictedBy(Container described) {
        return described.equals(containers.get(described.id()))
                ? List.of()
                : holders.rivalsOf(described).stream().map(Container::id).toList();
    }

    /** Records that a container may have lost an address. Until the next {@link #put}, it yields to any other claimant. */
    void doubt(String id) {
        Entry entry = entries.get(id);
        if (entry != null) {
            entry.doubted = true;
        }
    }

    /** Makes a container's definitions end with the container. */
    void discard(String id) {
        deleted.removeIf(gone -> gone.container().id().equals(id));
        Entry entry = entries.get(id);
        if (entry != null) {
            entry.discarded = true;
        }
    }

    /** Returns the first error in the labels of each container that has one, by ID. */
    Map<String, Problem> labelErrors() {
        return entries.values().stream()
                .filter(entry -> !entry.labels.problems().isEmpty())
                .collect(Collectors.toMap(
                        entry -> entry.container.id(),
                        entry -> entry.labels.problems().get(0)));
    }

    void remove(String id, Instant now) {
        Entry removed = entries.remove(id);
        containers.remove(id);
        if (removed != null
                && !removed.discarded
                && !checked(removed).applications().isEmpty()) {
            boolean onPurpose = removed.toldToStop || !removed.container.removesItself();
            deleted.add(new Deleted(removed.container, removed.labels, onPurpose, now));
        }
        if (middlewares.remove(id)) {
            followMiddlewares();
        }
    }

    private void readLabels(Entry entry) {
        entry.shared = config.readsTraefik() ? middlewares.usedBy(entry.container) : Shared.NONE;
        entry.labels = InheritedLabels.read(entry.container, entry.image, config, entry.shared);
    }

    /** Returns a container's labels, refused if Traefik would route their requests differently. */
    private ContainerLabels checkedForConflicts(Entry entry) {
        if (entry.labels.routers().isEmpty() || entry.labels.applications().isEmpty()) {
            return entry.labels;
        }
        return entries.values().stream()
                .filter(other ->
                        other.container.state().runs() && other.image.failure().isEmpty())
                .flatMap(other -> TraefikConflicts.between(entry.labels, other.labels).stream())
                .min(Comparator.naturalOrder())
                .map(reason -> entry.labels.refused(HostingProblem.CONTAINER_LABEL_UNSUPPORTED.of(
                        arg("containers", ContainerRefusals.nameOf(entry.container)), arg("reason", reason))))
                .orElse(entry.labels);
    }

    /** Returns a container's labels, refused if they have a conflict or still need the operator's confirmation. */
    private ContainerLabels checked(Entry entry) {
        if (isStoppedTraefik(entry)) {
            return ContainerLabels.NONE;
        }
        ContainerLabels labels = checkedForConflicts(entry);
        if (!isUnconfirmed(entry) || labels.applications().isEmpty()) {
            return labels;
        }
        return labels.refused(
                HostingProblem.CONTAINER_UNCONFIRMED.of(arg("containers", ContainerRefusals.nameOf(entry.container))));
    }

    /** Users keep the old proxy for the middlewares in its labels, and as their way back. */
    private static boolean isStoppedTraefik(Entry entry) {
        return entry.labels.fromTraefik()
                && !entry.container.state().runs()
                && !entry.maySleep()
                && TraefikLabels.isTraefikItself(entry.container);
    }

    private boolean isUnconfirmed(Entry entry) {
        return entry.labels.fromTraefik()
                && !isStoppedTraefik(entry)
                && !config.traefikConfirmed()
                && !confirmation.isGiven(config);
    }

    private void followMiddlewares() {
        for (Entry entry : entries.values()) {
            if (!entry.shared.equals(middlewares.usedBy(entry.container))) {
                readLabels(entry);
            }
        }
    }

    UnconfirmedRoutes unconfirmedRoutes() {
        Map<String, List<Application>> routes = new HashMap<>();
        Set<String> notes = new TreeSet<>();
        for (Entry entry : entries.values().stream().filter(this::isUnconfirmed).toList()) {
            String service = UntrustedText.printable(entry.labels.service());
            List<Labelled> applications = checkedForConflicts(entry).applications();
            if (applications.isEmpty()) {
                notes.add("Note: " + service
                        + " is not served, so its requests fail or reach another container; see 'scrimp status'");
            }
            for (Labelled application : applications) {
                routes.computeIfAbsent(service, unused -> new ArrayList<>()).add(application.config());
                application
                        .settings()
                        .wildcards()
                        .forEach(
                                wildcard -> notes.add(
                                        "Note: the hosts below " + wildcard
                                                + " share one certificate, which needs acme.dns or a file; also list it in acme.wildcards"));
                if (!application.config().paths().contains("/")) {
                    notes.add("Note: unlike in Traefik, a prefix matches whole segments, so /api does not get /api2");
                }
            }
        }
        return routes.isEmpty() ? UnconfirmedRoutes.NONE : new UnconfirmedRoutes(constraintWarnings(), routes, notes);
    }

    /** Warns of each label that may set the public containers apart from those that wait for confirmation. */
    private Set<String> constraintWarnings() {
        return entries.values().stream()
                .filter(entry -> config.constraint().isEmpty() && entry.labels.fromTraefik())
                .flatMap(entry -> new TraefikLabels(entry.container).inventedLabels().stream())
                .map(label -> ContainerWatcher.WARNING + "only some containers have the label " + QuotedText.line(label)
                        + ", so the others may be private; " + TraefikAdvice.constraint(label))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Records that a container has received a signal. The engine still reports the container as running at this point.
     */
    void signalled(String id, int signal, Instant now) {
        Entry entry = entries.get(id);
        if (entry != null && entry.container.endsBy(signal)) {
            entry.signalled = now;
            entry.toldToStop = true;
        }
    }

    /** Records that a container has exited because somebody stopped it. */
    void stoppedOnPurpose(String id) {
        Entry entry = entries.get(id);
        if (entry != null) {
            entry.toldToStop = true;
        }
    }

    /** Records that a container has exited or was paused. It receives no requests until the next {@link #put}. */
    void interrupted(String id) {
        Entry entry = entries.get(id);
        if (entry != null) {
            entry.outdated = true;
            entry.signalled = null;
            entry.searches.clear();
        }
    }

    /** @param name a network of the container in which this process runs; empty if it runs on the host */
    void setOwnNetwork(Optional<String> name) {
        ownNetwork = name;
    }

    List<Container> containers() {
        return List.copyOf(containers.values());
    }

    /** Returns the container ports for which no reachable address is known yet. */
    Set<Port> unreached() {
        Set<Port> ports = new HashSet<>();
        for (Entry entry : entries.values()) {
            entry.labels.applications().stream()
                    .map(application -> new Port(
                            entry.container,
                            application.config().applicationPort(),
                            !application.config().protocol().usesTcp()))
                    .filter(port -> !isUnconfirmed(entry) && isUnreached(entry, port.number(), port.udp()))
                    .forEach(ports::add);
        }
        for (ContainerTarget target : targets) {
            entryOf(target)
                    .filter(entry -> isUnreached(entry, target.port(), target.udp()))
                    .ifPresent(entry -> ports.add(new Port(entry.container, target.port(), target.udp())));
        }
        return ports;
    }

    private boolean isUnreached(Entry entry, int port, boolean udp) {
        return holderFor(entry).isPresent() && placeOf(entry, port, udp).isEmpty();
    }

    /** Returns whether a container has started recently and does not accept connections yet, so that requests should wait. */
    private boolean isStarting(Entry entry, ContainerTarget target, Instant now) {
        return isUnreached(entry, target.port(), target.udp()) && now.isBefore(entry.since.plus(QueueSpec.MAX_ABSENCE));
    }

    Set<ContainerTarget> startingTargets(Instant now) {
        return targets.stream()
                .filter(target -> entryOf(target)
                        .filter(entry -> isStarting(entry, target, now))
                        .isPresent())
                .collect(Collectors.toSet());
    }

    /** Returns the TCP ports that have an address. */
    Map<Port, NetworkPath> reached() {
        Map<Port, NetworkPath> reached = new HashMap<>();
        for (Entry entry : entries.values()) {
            for (PortNumber port : entry.searches.keySet()) {
                placeOf(entry, port.number(), false)
                        .ifPresent(place ->
                                reached.put(new Port(entry.container, port.number(), false), place.networkPath()));
            }
        }
        return reached;
    }

    /** Sets the ports to reach in addition to those that labels name. */
    void setTargets(Set<ContainerTarget> next) {
        targets = next;
    }

    /** Returns the addresses of the targets whose containers are ready. */
    Map<ContainerTarget, Place> targetAddresses() {
        Map<ContainerTarget, Place> found = new HashMap<>();
        for (ContainerTarget target : targets) {
            entryOf(target)
                    .flatMap(entry -> placeOf(entry, target.port(), target.udp()))
                    .ifPresent(place -> found.put(target, place));
        }
        return found;
    }

    /** A name occurs twice if a re-created container was inspected before its predecessor. */
    private Optional<Entry> entryOf(ContainerTarget target) {
        return entries.values().stream()
                .filter(entry -> entry.container.name().equals(target.container()))
                .max(OLDEST_FIRST);
    }

    private Optional<Problem> problemOf(ContainerTarget target, Instant now) {
        String name = target.application();
        Entry entry = entryOf(target).orElse(null);
        if (entry == null) {
            return Optional.of(HostingProblem.CONTAINER_MISSING.of(
                    arg("container", target.container()), arg("application", name)));
        }
        return stopped(name, List.of(entry), now).or(() -> trouble(entry, target, now));
    }

    /**
     * Records the result of probing a port's candidate addresses. The result is ignored if the container has changed in
     * the meantime.
     *
     * @param found the address that responded, or empty if none did
     */
    void searched(Port port, List<NetworkPath> tried, Optional<NetworkPath> found) {
        Entry entry = entries.get(port.container().id());
        if (entry != null && entry.isUp() && entry.container.equals(port.container())) {
            entry.searches.put(new PortNumber(port.number(), port.udp()), new Search(tried, found));
        }
    }

    /**
     * Computes the applications to announce. Call this after each change, again one {@link #TICK} later, and then at
     * every tick while {@link #hasDeadlines} is true.
     *
     * @param connected whether the engine is responding. If it is not, no application is treated as removed
     */
    Result result(Instant now, boolean connected) {
        advanceTimers(now, connected);
        Map<Entry, ContainerLabels> present = new LinkedHashMap<>();
        entries.values().stream().sorted(OLDEST_FIRST).forEach(entry -> present.put(entry, checked(entry)));
        followReadiness(present, now);

        List<Application> definitions = new ArrayList<>();
        List<Problem> problems = new ArrayList<>();
        Map<String, List<Entry>> byApplication = new TreeMap<>();
        for (Deleted gone : deleted) {
            for (Labelled application : gone.labels().applications()) {
                definitions.add(withOrigin(
                        definition(gone.container(), application, Optional.empty(), false),
                        gone.container(),
                        gone.labels()));
            }
        }
        var advice = new TraefikAdvice(
                config,
                middlewares,
                present.keySet().stream()
                        .map(entry -> new TraefikAdvice.Neighbour(
                                entry.container,
                                entry.labels,
                                entry.shared.middlewares().keySet()))
                        .toList());
        var refusals = new ContainerRefusals();
        present.forEach(
                (entry, labels) -> labels.problems().forEach(problem -> refusals.add(entry.container, problem)));
        problems.addAll(refusals.problems(advice::complete));
        present.forEach((entry, labels) -> {
            if (!labels.problems().isEmpty()) {
                labels.closed().forEach(routes -> definitions.add(withOrigin(routes, entry.container, labels)));
            }
            for (Labelled application : labels.applications()) {
                String name = application.config().name();
                ContainerTarget target = ContainerTarget.of(application.config(), entry.container.name());
                definitions.add(withOrigin(
                        definition(
                                entry.container,
                                application,
                                placeOf(entry, application),
                                isStarting(entry, target, now)),
                        entry.container,
                        labels));
                trouble(entry, target, now).ifPresent(problems::add);
                byApplication.computeIfAbsent(name, unused -> new ArrayList<>()).add(entry);
            }
        });
        Collections.reverse(definitions);
        targets.forEach(target -> problemOf(target, now).ifPresent(problems::add));
        problems.addAll(leaving(byApplication, now));

        Map<String, List<String>> toStop = new HashMap<>();
        byApplication.forEach((name, replicas) -> {
            boolean sleeps = replicas.stream().anyMatch(Entry::maySleep);
            // A request wakes a stopped container, but the engine refuses to start a paused one.
            if (!sleeps || replicas.get(replicas.size() - 1).container.state() == State.PAUSED) {
                stopped(name, replicas, now).ifPresent(problems::add);
            }
            toStop.put(
                    name,
                    replicas.stream()
                            .filter(entry -> entry.maySleep() == sleeps)
                            .map(entry -> entry.container.id())
                            .toList());
        });
        return new Result(definitions, problems.stream().distinct().toList(), toStop);
    }

    /**
     * Reports the applications whose containers are all stopping or were removed on purpose, so that they do not count
     * as down. A container that stays after its exit does.
     */
    private List<Problem> leaving(Map<String, List<Entry>> byApplication, Instant now) {
        Map<String, Container> last = new TreeMap<>();
        for (Deleted gone : deleted) {
            gone.labels().applications().stream()
                    .map(application -> application.config().name())
                    .filter(name -> gone.onPurpose() && !byApplication.containsKey(name))
                    .forEach(name -> last.put(name, gone.container()));
        }
        byApplication.forEach((name, replicas) -> {
            if (replicas.stream().allMatch(entry -> entry.isStopping(now) && !entry.maySleep())) {
                last.put(name, replicas.get(0).container);
            }
        });
        return last.entrySet().stream()
                .map(entry -> HostingProblem.CONTAINER_LEAVING.of(
                        arg(
                                "container",
                                UntrustedText.printable(entry.getValue().name())),
                        arg("application", entry.getKey())))
                .toList();
    }

    /** Ends the timers that have expired. A timer that began in the future restarts, because the clock was set back. */
    private void advanceTimers(Instant now, boolean connected) {
        for (Entry entry : entries.values()) {
            entry.since = earlier(entry.since, now);
            entry.signalled = entry.signalled == null ? null : earlier(entry.signalled, now);
            if (entry.signalled != null && !now.isBefore(entry.signalled.plus(SIGNAL_IGNORED))) {
                entry.signalled = null;
                entry.searches.clear();
            }
            deleted.removeIf(gone -> gone.labels().service().equals(entry.labels.service()));
        }
        deleted.replaceAll(gone -> gone.withSince(connected ? earlier(gone.since(), now) : now));
        deleted.removeIf(gone -> !now.isBefore(gone.since().plus(REPLACEMENT)));
        interruptions.replaceAll((name, since) -> earlier(since, now));
        interruptions.values().removeIf(since -> !now.isBefore(since.plus(REPLACEMENT)));
    }

    private void followReadiness(Map<Entry, ContainerLabels> present, Instant now) {
        Set<String> next = new HashSet<>();
        present.forEach((entry, labels) -> labels.applications().stream()
                .filter(application -> placeOf(entry, application).isPresent())
                .forEach(application -> next.add(application.config().name())));
        ready.forEach(name -> interruptions.put(name, now));
        interruptions.keySet().removeAll(next);
        ready = next;
    }

    private static Instant earlier(Instant first, Instant other) {
        return first.isBefore(other) ? first : other;
    }

    /** Returns whether the passage of time alone can change the {@link #result} that was computed at {@code now}. */
    boolean hasDeadlines(Instant now) {
        for (Entry entry : entries.values()) {
            boolean settled = entry.isUp() && entry.container.state() == State.RUNNING;
            if (entry.signalled != null
                    || entry.isStopping(now)
                    || (!settled && now.isBefore(entry.since.plus(SILENT)))) {
                return true;
            }
        }
        return !deleted.isEmpty() || !interruptions.isEmpty() || !unreached().isEmpty();
    }

    private Application definition(Container container, Labelled application, Optional<Place> found, boolean starting) {
        NamedEndpoint endpoint =
                NamedEndpoint.of(ContainerLabels.fitting(container.name(), NamedEndpoint.MAX_NAME_CHARS), null);
        if (found.isEmpty()) {
            boolean beingReplaced =
                    interruptions.containsKey(application.config().name());
            return (beingReplaced ? ContainerDefaults.duringReplacement(application.config()) : application.config())
                    .at(Application.NO_PORT, endpoint.withStarting(starting));
        }
        return found.get().applyTo(application.config(), endpoint);
    }

    private Application withOrigin(Application definition, Container container, ContainerLabels labels) {
        return definition.withOrigin(ContainerOrigins.of(definition, container, labels, config));
    }

    /**
     * Returns a problem if all of an application's containers are stopped or paused. A brief stop is ignored, since it
     * may be a restart. The problem names the newest container.
     */
    private static Optional<Problem> stopped(String name, List<Entry> replicas, Instant now) {
        Entry newest = null;
        for (Entry entry : replicas) {
            if (entry.container.state().runs() || entry.isStopping(now) || now.isBefore(entry.since.plus(SILENT))) {
                return Optional.empty();
            }
            newest = entry;
        }
        if (newest == null) {
            return Optional.empty();
        }
        HostingProblem code = newest.container.state() == State.PAUSED
                ? HostingProblem.CONTAINER_PAUSED
                : HostingProblem.CONTAINER_STOPPED;
        return Optional.of(
                code.of(arg("container", UntrustedText.printable(newest.container.name())), arg("application", name)));
    }

    private Problem lostNetwork(Container container, String application) {
        String name = UntrustedText.printable(container.name());
        return holders.ownerOf(container)
                .map(owner -> HostingProblem.CONTAINER_NETWORK_LOST.of(
                        arg("container", name),
                        arg("application", application),
                        arg("owner", UntrustedText.printable(owner.name()))))
                .orElseGet(() -> HostingProblem.CONTAINER_NETWORK_DELETED.of(
                        arg("container", name), arg("application", application)));
    }

    private Optional<Problem> trouble(Entry entry, ContainerTarget target, Instant now) {
        String name = target.application();
        String container = UntrustedText.printable(entry.container.name());
        int port = target.port();
        boolean tcp = !target.udp();
        State state = entry.container.state();
        boolean late = !now.isBefore(entry.since.plus(SILENT));
        if (entry.isUp() && holders.holderFor(entry.container).isEmpty()) {
            return Optional.of(lostNetwork(entry.container, name));
        }
        Search search = entry.searches.get(new PortNumber(port, target.udp()));
        List<NetworkPath> tried =
                entry.isUp() && search != null && search.found().isEmpty() ? search.tried() : null;
        if (tried == null && (state == State.UNHEALTHY || (state == State.STARTING && late))) {
            HostingProblem code = state == State.UNHEALTHY
                    ? HostingProblem.CONTAINER_UNHEALTHY
                    : HostingProblem.CONTAINER_STILL_STARTING;
            return Optional.of(code.of(arg("container", container), arg("application", name)));
        }
        if (tried != null && tried.isEmpty() && ownNetwork.isPresent()) {
            return Optional.of(HostingProblem.CONTAINER_IN_OTHER_NETWORK.of(
                    arg("container", container), arg("application", name), arg("network", ownNetwork.get())));
        }
        if (tried != null && tried.isEmpty()) {
            return Optional.of(HostingProblem.CONTAINER_UNREACHABLE.of(
                    arg("container", container), arg("application", name), arg("port", port + (tcp ? "" : "/udp"))));
        }
        return tried == null || !late
                ? Optional.empty()
                : Optional.of(HostingProblem.CONTAINER_PORT_CLOSED.of(
                        arg("container", container),
                        arg("application", name),
                        arg(
                                "addresses",
                                tried.stream()
                                        .map(networkPath -> AddressText.of(networkPath.address()))
                                        .collect(Collectors.joining(" or "))),
                        arg("port", port)));
    }
}
