package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.ContainerNetworks.NetworkPath;
import io.scrimplb.app.hosting.containers.ContainerTable.Port;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.containers.engine.EngineClient;
import io.scrimplb.app.hosting.containers.engine.EngineClient.Answer;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.Event;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.Info;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.Summary;
import io.scrimplb.app.hosting.containers.engine.EngineSocket;
import io.scrimplb.app.hosting.containers.engine.Image;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.process.SocketTable;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.io.Backoff;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Watches Docker or Podman, and reports the applications defined by containers.
 *
 * <p>Each container event triggers a query for the container's current state. A stop event also takes the container out
 * of service immediately. While Docker or Podman is unreachable, the last known state is kept, but a container's
 * address is used only until a connection to it fails.
 *
 * <p>Thread-safe. All state belongs to one worker thread, which makes only non-blocking requests.
 */
public final class ContainerWatcher implements AutoCloseable {
    /** Begins a line of {@link #unconfirmedRoutes} about which the operator must be asked separately. */
    public static final String WARNING = "Warning: ";

    /** How long a stop waits for the running task, which may still use the engine's event loop. */
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(1);

    /** How often to poll the container list, in case an event was lost. */
    private static final Duration POLL = Duration.ofSeconds(30);

    /**
     * Maximum time that startup waits for the first container list. Without this wait, a restarted process would
     * announce no containers, and the load balancers would stop routing to containers that are still running.
     */
    private static final Duration FIRST_RESULT = Duration.ofSeconds(10);

    private static final Backoff RECONNECT = Backoff.ofMillis(100, 2_000);

    /**
     * Delay between attempts to reach a container that is not listening yet. It is short because requests may be
     * waiting.
     */
    private static final Backoff SEARCH = Backoff.ofMillis(10, 80);

    /**
     * How often to connect to each container while the engine is away. Giving an address to another container takes longer,
     * so one attempt fails in between.
     */
    private static final Duration OUTAGE_PROBE = Duration.ofMillis(200);

    private static final int MAX_INSPECTIONS = 8;
    private static final Pattern ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_.-]{0,127}");
    private static final Set<String> INTERRUPTIONS = Set.of("die", "died", "pause");
    private static final Set<String> CHANGES = Set.of(
            "create",
            "start",
            "kill",
            "stop",
            "restart",
            "unpause",
            "rename",
            "health_status",
            "destroy",
            "remove",
            "connect",
            "disconnect");

    private record Description(Container container, Image image) {}

    /** The clock, and the maximum wait for the first container list. */
    record Timing(InstantSource clock, Duration firstResultWait) {}

    private final DockerConfig config;
    private final Map<String, String> environment;
    private final boolean tunnels;
    private final TraefikConfirmation confirmation;
    private final EngineClient engine;
    private final InstantSource clock;
    private final Duration firstResultWait;
    private final Worker worker = Worker.named("containers");
    private final CompletableFuture<Boolean> settled = new CompletableFuture<>();
    private volatile Map<String, List<String>> byApplication = Map.of();
    private volatile UnconfirmedRoutes unconfirmedRoutes = UnconfirmedRoutes.NONE;
    private volatile List<Container> containers = List.of();
    private volatile Map<String, Problem> labelErrors = Map.of();
    private volatile Optional<Container> own = Optional.empty();
    private volatile Map<ContainerTarget, ContainerTable.Place> targetAddresses = Map.of();
    private volatile Set<ContainerTarget> startingTargets = Set.of();

    // Accessed only on the worker thread.
    private final ContainerTable table;
    private final ContainerImages images;
    private final PodmanStops podmanStops;
    private BiConsumer<List<Application>, List<Problem>> consumer = (applications, problems) -> {};
    private CompletableFuture<?> subscription = CompletableFuture.completedFuture(null);
    private final Set<String> toInspect = new LinkedHashSet<>();
    private final Set<String> inspecting = new HashSet<>();
    private final Map<CompletableFuture<Void>, List<String>> refreshes = new HashMap<>();

    /**
     * Containers that stopped while an inspection request was in flight. The response may still show them as running.
     */
    private final Set<String> staleInspections = new HashSet<>();

    /** Error messages for the containers that could not be inspected, keyed by container ID. */
    private final Map<String, String> undescribed = new TreeMap<>();

    /** The ports being probed, each with its number of failed attempts. */
    private final Map<Port, Integer> searches = new HashMap<>();

    private List<?> published = List.of();
    private String place = "";
    private boolean usesUnixSocket;
    private volatile Optional<Problem> outage = Optional.empty();
    private boolean listed;

    /**
     * Whether the initial inspection of all containers has finished. Nothing is published until then. Otherwise, the
     * remaining containers would appear to be deleted.
     */
    private boolean firstScanDone;

    private boolean listing;
    private boolean podman;
    private boolean isolated;
    private int failures;
    private boolean tickPlanned;
    private Worker.Scheduled polls = Worker.Scheduled.NONE;
    private Worker.Scheduled stopChecks = Worker.Scheduled.NONE;

    /**
     * @param tunnels whether load balancers on other machines can reach this process through tunnels
     * @param files this process's files in the state directory, if it has one
     */
    public ContainerWatcher(
            DockerConfig config,
            Map<String, String> environment,
            boolean tunnels,
            TraefikConfirmation confirmation,
            Optional<SavedStates> files) {
        this(
                config,
                environment,
                tunnels,
                confirmation,
                files,
                new EngineClient(),
                new Timing(InstantSource.system(), FIRST_RESULT));
    }

    ContainerWatcher(
            DockerConfig config,
            Map<String, String> environment,
            boolean tunnels,
            TraefikConfirmation confirmation,
            Optional<SavedStates> files,
            EngineClient engine,
            Timing timing) {
        this.engine = engine;
        this.clock = timing.clock();
        this.firstResultWait = timing.firstResultWait();
        this.config = config;
        this.environment = environment;
        this.tunnels = tunnels;
        this.confirmation = confirmation;
        this.table = new ContainerTable(config, confirmation);
        this.images = new ContainerImages(engine, worker, files);
        this.podmanStops = new PodmanStops(engine, worker, this::listIfConnected);
    }

    /**
     * Starts watching the engine, and waits up to several seconds for the initial container list.
     *
     * @param changed receives the applications and the problems; never called concurrently
     */
    public void start(BiConsumer<List<Application>, List<Problem>> changed) {
        worker.execute(() -> {
            consumer = changed;
            images.load();
            connect();
        });
        TimeLimit.awaitOrElse(settled, firstResultWait, false);
    }

    /** Returns the IDs of an application's running and stopped containers, oldest first. */
    public List<String> containersOf(String application) {
        return byApplication.getOrDefault(application, List.of());
    }

    /**
     * Returns the name of the application's group. Applications that share a container form a group, because they can
     * only start and stop together. The group takes the application name that sorts first.
     */
    public String firstApplicationWithContainersOf(String application) {
        List<String> own = containersOf(application);
        return byApplication.entrySet().stream()
                .filter(other -> !Collections.disjoint(other.getValue(), own))
                .map(Map.Entry::getKey)
                .min(Comparator.naturalOrder())
                .orElse(application);
    }

    /** Returns the containers of the engine, except the one in which this process runs. */
    public List<Container> otherContainers() {
        ContainerNetworks networks = networks();
        return containers.stream()
                .filter(container -> !networks.isOwn(container))
                .toList();
    }

    /** Returns the container whose network this process uses; empty with the host's network. Does not block. */
    public Optional<Container> ownContainer() {
        return own;
    }

    /** Returns the names of the containers to which this process has no network route. */
    public Set<String> unreachableContainers() {
        ContainerNetworks networks = networks();
        List<Container> all = containers;
        return all.stream()
                .filter(container -> !networks.reaches(container, all))
                .map(Container::name)
                .collect(Collectors.toSet());
    }

    /** Returns the network that applications should join, or empty if this process is not in a container. */
    public Optional<String> applicationNetwork() {
        return networks().ownNetwork(containers).map(Container.Network::name);
    }

    /**
     * Returns the name of the only other container that a host stands for. Returns empty while the engine is away.
     *
     * @param addresses what the host resolves to. If there are none, the host must be the container's name, which does
     *     not resolve outside the engine's networks or while the container is stopped
     */
    public Optional<String> containerAt(String host, List<InetAddress> addresses) {
        List<Container> others = otherContainers();
        List<Container> found = addresses.isEmpty()
                ? others.stream()
                        .filter(container -> container.name().equalsIgnoreCase(host))
                        .toList()
                : new AddressHolders(others).holdersOf(addresses);
        return found.size() == 1 && !hasEngineOutage()
                ? Optional.of(found.get(0).name())
                : Optional.empty();
    }

    /** Returns all containers of the engine, with or without labels. */
    public List<Container> containers() {
        return containers;
    }

    /** Tracks the containers that these definitions name. A changed address is reported like any other change. Does not block. */
    public void follow(List<Application> definitions) {
        Set<ContainerTarget> targets = definitions.stream()
                .filter(Application::namesContainer)
                .map(definition -> ContainerTarget.of(definition, definition.endpointName()))
                .collect(Collectors.toSet());
        worker.execute(() -> {
            table.setTargets(targets);
            update();
        });
    }

    /** Returns a {@linkplain #follow followed} definition with its container's address, or without a port if the container is not ready. */
    public Application locate(Application definition) {
        ContainerTarget target = ContainerTarget.of(definition, definition.endpointName());
        NamedEndpoint endpoint = Objects.requireNonNull(definition.endpoint());
        ContainerTable.Place found = targetAddresses.get(target);
        return found == null
                ? definition.at(Application.NO_PORT, endpoint.withStarting(startingTargets.contains(target)))
                : found.applyTo(definition, endpoint)
                        .asInstance(Long.toString(found.created().toEpochMilli()));
    }

    /** Returns whether a definition names a container that is missing or stopped. */
    public boolean isDown(Application definition) {
        return definition.namesContainer()
                && containers.stream()
                        .noneMatch(container -> container.name().equals(definition.endpointName())
                                && container.state().runs());
    }

    /**
     * Inspects the given containers at once. The future completes when the result has been reported, and fails if the
     * engine is away.
     */
    public CompletableFuture<Void> refresh(List<String> ids) {
        CompletableFuture<Void> reported = new CompletableFuture<>();
        worker.execute(() -> {
            ids.stream().filter(ID.asMatchPredicate()).forEach(toInspect::add);
            refreshes.put(reported, ids);
            update();
        });
        return reported;
    }

    private void completeRefreshes() {
        Map.copyOf(refreshes).forEach((reported, ids) -> {
            if (outage.isPresent()) {
                refreshes.remove(reported);
                reported.completeExceptionally(new IOException("the container engine does not respond"));
            } else if (Collections.disjoint(ids, toInspect) && Collections.disjoint(ids, inspecting)) {
                refreshes.remove(reported);
                reported.complete(null);
            }
        });
    }

    /** Does not keep the routes of a container for a successor when it is removed. */
    void discard(String id) {
        worker.execute(() -> table.discard(id));
    }

    Optional<String> refusalOf(String id) {
        return Optional.ofNullable(labelErrors.get(id)).map(Problem::details);
    }

    /** Describes the routes that Traefik's labels will publish after {@link #confirm}, with the given defaults. */
    public List<String> unconfirmedRoutes(ApplicationDefaults defaults) {
        return unconfirmedRoutes.lines(defaults);
    }

    /** Allows the use of Traefik's labels from now on. Blocks until the decision is saved and its applications are announced. */
    public void confirm() throws IOException {
        confirmation.confirm(config);
        CompletableFuture<Boolean> updated = worker.submit(() -> {
            update();
            return true;
        });
        var unused = TimeLimit.awaitOrElse(updated.exceptionally(closed -> false), firstResultWait, false);
    }

    /** Returns true while Docker or Podman cannot be reached. The list of containers may then be out of date. */
    public boolean hasEngineOutage() {
        return outage.isPresent();
    }

    /** Returns the client used to start and stop containers. */
    public EngineClient engine() {
        return engine;
    }

    private void connect() {
        try {
            SocketAddress socket = EngineSocket.find(config.socket(), environment);
            place = socket instanceof InetSocketAddress host
                    ? host.getHostString() + ":" + host.getPort()
                    : socket.toString();
            usesUnixSocket = socket instanceof UnixDomainSocketAddress;
            engine.use(socket);
        } catch (IOException e) {
            HostingProblem code = Installation.CURRENT == Installation.IMAGE
                    ? HostingProblem.ENGINE_NOT_MOUNTED
                    : HostingProblem.ENGINE_NOT_FOUND;
            lost(code.of(arg("error", String.valueOf(e.getMessage()))));
            return;
        }
        subscription = engine.follow(new EngineClient.Events() {
            @Override
            public void subscribed(boolean isPodman) {
                worker.execute(() -> describeEngine(isPodman));
            }

            @Override
            public void onEvent(Event event) {
                worker.execute(() -> take(event));
            }
        });
        var unused = subscription.whenCompleteAsync((end, failure) -> lost(outage(failure)), worker);
    }

    private Problem outage(@Nullable Throwable failure) {
        String reason = failure == null ? "it has stopped" : reason(failure);
        String socket = UntrustedText.printable(place);
        if (usesUnixSocket && isDenied(failure) && Installation.CURRENT == Installation.IMAGE) {
            return HostingProblem.ENGINE_NOT_MOUNTED.of(arg("error", reason));
        }
        return usesUnixSocket && isDenied(failure)
                ? HostingProblem.ENGINE_ACCESS_DENIED.of(
                        arg("socket", socket), arg("error", reason), arg("user", System.getProperty("user.name")))
                : HostingProblem.ENGINE_UNREACHABLE.of(arg("socket", socket), arg("error", reason));
    }

    /** The JDK reports a denied connection as a {@link BindException}, whose message may be translated. */
    static boolean isDenied(@Nullable Throwable failure) {
        return failure != null && (failure instanceof BindException || isDenied(failure.getCause()));
    }

    static String reason(Throwable failure) {
        return UntrustedText.printable(
                IoErrorText.text(failure instanceof CompletionException ? failure.getCause() : failure));
    }

    private void lost(Problem problem) {
        if (listed) {
            polls.cancel();
            stopChecks.cancel();
            polls = worker.repeat(OUTAGE_PROBE, this::probeKnownAddresses);
        }
        listed = false;
        outage = Optional.of(problem);
        worker.after(RECONNECT.after(++failures), this::connect);
        update();
    }

    private void probeKnownAddresses() {
        table.reached().forEach((port, path) -> {
            var unused = engine.probe(path.address(), path.forwarded())
                    .thenAcceptAsync(
                            answer -> {
                                if (answer != Answer.OPEN && !listed) {
                                    table.interrupted(port.container().id());
                                    update();
                                }
                            },
                            worker);
        });
    }

    /**
     * Queries {@code /info} to learn whether the container engine is rootless or is Docker Desktop, and then lists its
     * containers. A failure of {@code /info} is ignored, because the engine's API may be behind a proxy that allows
     * only certain requests.
     */
    private void describeEngine(boolean isPodman) {
        podman = isPodman;
        var unused = engine.get("/info")
                .thenApply(json -> Json.read(json, Info.class))
                .whenCompleteAsync(
                        (info, failure) -> {
                            if (failure == null) {
                                isolated = info.isIsolated();
                            }
                            list();
                        },
                        worker);
    }

    private void planTick() {
        if (!tickPlanned) {
            worker.after(ContainerTable.TICK, this::tick);
            tickPlanned = true;
        }
    }

    /**
     * A periodic task that retries failed container inspections and checks for timeouts. It reschedules itself only
     * while there is work left.
     */
    private void tick() {
        tickPlanned = false;
        boolean pending = true;
        try {
            Instant now = clock.instant();
            toInspect.addAll(undescribed.keySet());
            toInspect.addAll(table.withUnknownImages());
            inspectAndPublish();
            pending = !listed || table.hasDeadlines(now);
        } finally {
            if (pending) {
                planTick();
            }
        }
    }

    private void poll() {
        list();
        if (podman) {
            podmanStops.follow();
        }
    }

    private void listIfConnected() {
        if (listed) {
            list();
        }
    }

    /**
     * Fetches the container list and inspects the containers whose state has changed. After an outage, inspects all
     * containers.
     */
    private void list() {
        if (listing && listed) {
            return;
        }
        listing = true;
        CompletableFuture<?> during = subscription;
        var unused = engine.get("/containers/json?all=1")
                .thenApply(ContainerWatcher::summaries)
                .whenCompleteAsync(
                        (list, failure) -> {
                            listing = false;
                            if (failure != null) {
                                during.completeExceptionally(failure);
                            } else if (!during.isDone()) {
                                boolean first = !listed;
                                compare(list);
                                if (first || !toInspect.isEmpty()) {
                                    update();
                                }
                            }
                        },
                        worker);
    }

    private static List<Summary> summaries(JsonNode reply) {
        try {
            return Json.readList(reply, Summary.class);
        } catch (IllegalArgumentException e) {
            throw new CompletionException(new IOException("the engine did not return a list of containers"));
        }
    }

    private void compare(List<Summary> list) {
        Map<String, Boolean> running = new HashMap<>();
        list.forEach(summary -> running.put(summary.id(), summary.runs()));
        for (Container known : table.containers()) {
            Boolean runs = running.remove(known.id());
            boolean same = runs != null && runs == known.state().runs();
            boolean changing = known.state() == Container.State.STARTING || known.state() == Container.State.STOPPING;
            if (!listed || !same || changing) {
                toInspect.add(known.id());
            }
        }
        running.keySet().stream().filter(ID.asMatchPredicate()).forEach(toInspect::add);
        if (!listed && !firstScanDone) {
            // Results are normally published only after all containers have been inspected. Limit that wait, so that
            // one slow inspection cannot hold up all applications.
            worker.afterTimeout(firstResultWait, () -> {
                firstScanDone = true;
                update();
            });
        }
        if (!listed) {
            polls.cancel();
            polls = worker.repeat(POLL, this::poll);
            if (podman) {
                podmanStops.follow();
                stopChecks = worker.repeat(ContainerTable.TICK, () -> podmanStops.check(table.containers()));
            }
        }
        listed = true;
        failures = 0;
        outage = Optional.empty();
    }

    private void take(Event event) {
        String action = event.action().split(":", -1)[0];
        String id = event.container();
        Optional<String> signal = event.attribute("signal");
        if (!ID.matcher(id).matches() || !(INTERRUPTIONS.contains(action) || CHANGES.contains(action))) {
            return;
        }
        if (INTERRUPTIONS.contains(action)) {
            table.interrupted(id);
            if (inspecting.contains(id)) {
                staleInspections.add(id);
            }
        } else if (action.equals("kill") && (signal.isPresent() || !podman)) {
            table.signalled(id, Container.signal(signal.orElse("")), clock.instant());
        } else if (action.equals("stop")) {
            table.stoppedOnPurpose(id);
        } else if (action.equals("disconnect")) {
            table.doubt(id);
        }
        toInspect.add(id);
        update();
    }

    private void update() {
        planTick();
        inspectAndPublish();
    }

    private void inspectAndPublish() {
        inspect();
        for (Port port : table.unreached()) {
            if (searches.putIfAbsent(port, 0) == null) {
                search(port);
            }
        }
        firstScanDone |= listed && toInspect.isEmpty() && inspecting.isEmpty() && !searches.containsValue(0);
        if (!firstScanDone && outage.isEmpty()) {
            return;
        }
        ContainerTable.Result result =
                firstScanDone ? table.result(clock.instant(), listed) : ContainerTable.Result.NONE;
        List<Problem> problems = new ArrayList<>(outage.stream().toList());
        undescribed.forEach((id, why) ->
                problems.add(HostingProblem.CONTAINER_NOT_INSPECTED.of(arg("container", id), arg("error", why))));
        problems.addAll(result.problems());
        byApplication = result.containers();
        labelErrors = table.labelErrors();
        unconfirmedRoutes = firstScanDone ? table.unconfirmedRoutes() : UnconfirmedRoutes.NONE;
        containers = table.containers();
        if (listed && toInspect.isEmpty() && inspecting.isEmpty() && undescribed.isEmpty()) {
            images.retain(containers);
        }
        own = containers.stream().filter(networks()::isOwn).findFirst();
        targetAddresses = table.targetAddresses();
        startingTargets = table.startingTargets(clock.instant());
        List<?> next = List.of(result.applications(), problems, targetAddresses, startingTargets);
        if (!next.equals(published)) {
            published = next;
            consumer.accept(result.applications(), problems);
        }
        settled.complete(true);
        completeRefreshes();
    }

    /**
     * Starts the pending inspections. Each container has at most one request in flight, so that responses cannot arrive
     * out of order.
     */
    private void inspect() {
        for (String id : listed ? List.copyOf(toInspect) : List.<String>of()) {
            if (inspecting.size() < MAX_INSPECTIONS && inspecting.add(id)) {
                toInspect.remove(id);
                var unused = engine.inspect(id)
                        .thenComposeAsync(this::describe, worker)
                        .whenCompleteAsync((description, failure) -> inspected(id, description, failure), worker);
            }
        }
    }

    /**
     * Parses an inspection response and looks up the container's image. The result is empty if the container no longer
     * exists.
     */
    private CompletableFuture<Optional<Description>> describe(JsonNode json) {
        if (json.isMissingNode()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        Container container = Container.of(json, VirtualHostVariables.NAMES);
        return imageOf(container, json).thenApply(image -> Optional.of(new Description(container, image)));
    }

    /** Returns the description of a container's image, if it is needed. */
    private CompletableFuture<Image> imageOf(Container container, JsonNode inspection) {
        boolean hasDefinitions = config.readsTraefik() && new TraefikLabels(container).hasDefinitions();
        if (config.trustImages()
                || container.image().isEmpty()
                || (!hasDefinitions
                        && ContainerLabels.read(container, config, TraefikDefinitions.Shared.NONE)
                                .isEmpty())) {
            return CompletableFuture.completedFuture(Image.NONE);
        }
        return images.of(container, inspection).exceptionally(failure -> Image.unknown(reason(failure)));
    }

    private void inspected(String id, Optional<Description> description, @Nullable Throwable failure) {
        inspecting.remove(id);
        undescribed.remove(id);
        boolean current = !staleInspections.remove(id);
        if (failure != null) {
            undescribed.put(id, reason(failure));
            table.doubt(id);
        } else if (description.isEmpty()) {
            table.remove(id, clock.instant());
        } else if (current) {
            if (firstScanDone) {
                toInspect.addAll(table.contradictedBy(description.get().container()));
            }
            table.put(description.get().container(), description.get().image(), clock.instant());
            table.setOwnNetwork(networks().ownNetwork(table.containers()).map(Container.Network::name));
        }
        update();
    }

    private ContainerNetworks networks() {
        return new ContainerNetworks(ContainerNetworks.readInterfaces(), isolated, tunnels);
    }

    private void search(Port port) {
        if (!table.unreached().contains(port)) {
            searches.remove(port);
            update();
            return;
        }
        List<NetworkPath> networkPaths = networks().to(port.container(), port.number(), port.udp(), table.containers());
        var unused = (port.udp() ? firstNotClosed(networkPaths) : firstOpen(networkPaths, false))
                .thenAcceptAsync(
                        found -> {
                            table.searched(port, networkPaths, found);
                            if (!listed) {
                                // Without the engine, nothing tells us whose address this is by now.
                                table.interrupted(port.container().id());
                            }
                            if (found.isPresent()) {
                                searches.remove(port);
                            } else {
                                worker.after(SEARCH.after(searches.merge(port, 1, Integer::sum)), () -> search(port));
                            }
                            update();
                        },
                        worker);
    }

    /**
     * Returns the first address at which the container's UDP port may be open. A published port ({@code docker run -p})
     * is assumed to be open, because it can work without a visible socket.
     */
    private static CompletableFuture<Optional<NetworkPath>> firstNotClosed(List<NetworkPath> networkPaths) {
        return CompletableFuture.completedFuture(networkPaths.stream()
                .filter(networkPath -> networkPath.forwarded() || !SocketTable.isUdpPortClosed(networkPath.address()))
                .findFirst());
    }

    /**
     * Returns the first address that accepts a connection. Ports published on the host are only a fallback for
     * containers that cannot be reached directly.
     *
     * @param reachable whether the container has already proved reachable by refusing a direct connection
     */
    private CompletableFuture<Optional<NetworkPath>> firstOpen(List<NetworkPath> networkPaths, boolean reachable) {
        if (networkPaths.isEmpty() || (reachable && networkPaths.get(0).forwarded())) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        NetworkPath networkPath = networkPaths.get(0);
        return engine.probe(networkPath.address(), networkPath.forwarded())
                .thenCompose(answer -> answer == Answer.OPEN
                        ? CompletableFuture.completedFuture(Optional.of(networkPath))
                        : firstOpen(
                                networkPaths.subList(1, networkPaths.size()),
                                reachable || (answer == Answer.REFUSED && !networkPath.forwarded())));
    }

    @Override
    public void close() {
        worker.close(CLOSE_WAIT);
        engine.close();
    }
}
