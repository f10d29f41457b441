package io.scrimplb.app.hosting.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.ApplicationUsage.EndpointRole;
import io.scrimplb.membership.ApplicationUsage.OfEndpoint;
import io.scrimplb.membership.ApplicationUsage.VersionState;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.HoldMode;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.check.CheckResult;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A machine with its applications and two load balancers, in simulated time. These answer every 100 ms. */
final class SimulatedHost implements ApplicationHost, Service {
    private static final Duration ANSWERS = Duration.ofMillis(100);

    /** What one load balancer has. The maps have the names of endpoints as keys. */
    static final class Balancer {
        final Map<String, Integer> requests = new HashMap<>();
        final Map<String, Integer> streams = new HashMap<>();
        final Set<String> blocked = new HashSet<>();
        final Map<String, VersionState> versions = new HashMap<>();
        int waiting;
        long activity;
        boolean silent;
    }

    final ManualWorker worker = new ManualWorker();
    final Balancer first = new Balancer();
    final Balancer second = new Balancer();

    /** Ports at which something is healthy. */
    final Set<Integer> healthy = new HashSet<>(Set.of(3000));

    /** Ports at which a check never ends. */
    final Set<Integer> unanswering = new HashSet<>();

    /** What the service was told. */
    final List<String> commands = new ArrayList<>();

    final Deploys deploys;
    final FeatureContext context = new FeatureContext();
    Supplier<CompletableFuture<?>> operations = CompletableFuture::new;
    List<String> members = List.of("lb1", "lb2");
    List<String> unreachable = List.of();
    boolean running = true;
    boolean inContainers;
    Optional<String> refusal = Optional.empty();
    Map<String, HoldMode> modes = Map.of();
    Set<String> failedToStart = Set.of();

    private Map<String, List<Application>> defined = Map.of();
    private Overlay overlay = Overlay.NONE;
    private final Map<String, Map<String, ApplicationUsage>> answers = new HashMap<>();

    SimulatedHost(Optional<SavedState> file, Application... applications) {
        deploys = new Deploys(this, file, worker, worker::nanoTime);
        deploys.open(context);
        deploys.start();
        worker.repeat(ANSWERS, this::answer);
        define(applications);
    }

    static Application application(String name, int port, Optional<SleepConfig> sleep) {
        return Application.named(name).withPort(port).withSleep(sleep);
    }

    void define(Application... applications) {
        defined = Stream.of(applications).collect(Collectors.groupingBy(Application::name));
        deploys.definitionsChanged();
        worker.runDue();
    }

    void pass(Duration time) {
        worker.advance(time);
    }

    <T> T result(CompletableFuture<T> future) {
        worker.runDue();
        assertThat(future).isDone();
        return future.join();
    }

    List<Application> announced() {
        return overlay.apply(defined).announced().stream().toList();
    }

    /** The announced endpoints with a weight, such as {@code 3001 1.5.0}. */
    List<String> serving() {
        return announced().stream()
                .filter(application -> application.weight() > 0)
                .map(application ->
                        application.endpointName() + (application.version() == null ? "" : " " + application.version()))
                .toList();
    }

    private void answer() {
        Map.of("lb1", first, "lb2", second).forEach((id, balancer) -> {
            if (!balancer.silent) {
                answers.put(
                        id,
                        modes.keySet().stream().collect(Collectors.toMap(name -> name, name -> usage(balancer, name))));
            }
        });
        deploys.progressed(
                new Member("lb1", "lb1", Role.LOAD_BALANCER, new InetSocketAddress(0)),
                new DrainProgress(1, Map.of(), Set.of(), List.of(), Map.of()));
    }

    private ApplicationUsage usage(Balancer balancer, String name) {
        Map<String, EndpointRole> roles = new HashMap<>();
        Stream.concat(balancer.requests.keySet().stream(), balancer.streams.keySet().stream())
                .forEach(endpoint -> roles.put(endpoint, EndpointRole.WITHDRAWN));
        announced().stream()
                .filter(application -> application.name().equals(name))
                .forEach(application -> roles.put(
                        application.endpointName(),
                        application.weight() == 0 ? EndpointRole.STANDBY : EndpointRole.SERVING));
        List<OfEndpoint> endpoints = new ArrayList<>();
        roles.forEach((endpoint, role) -> endpoints.add(new OfEndpoint(
                endpoint,
                role,
                !balancer.blocked.contains(endpoint),
                balancer.requests.getOrDefault(endpoint, 0),
                balancer.streams.getOrDefault(endpoint, 0))));
        return new ApplicationUsage(balancer.waiting, balancer.activity, endpoints, balancer.versions, false);
    }

    @Override
    public Optional<String> drainReminder(String application) {
        return Optional.empty();
    }

    @Override
    public FleetUsage usage(String application) {
        List<FleetUsage.Answer> known = new ArrayList<>();
        List<String> unanswered = new ArrayList<>();
        for (String id : members) {
            ApplicationUsage usage = answers.getOrDefault(id, Map.of()).get(application);
            if (usage == null) {
                unanswered.add(id);
            } else {
                known.add(new FleetUsage.Answer(id, id, usage));
            }
        }
        return new FleetUsage(known, unanswered, unreachable);
    }

    @Override
    public Map<String, List<Application>> defined() {
        return defined;
    }

    @Override
    public List<String> sourcesOf(String application) {
        return List.of("a file");
    }

    @Override
    public Optional<Service> service(String application, SleepConfig sleep) {
        return Optional.of(this);
    }

    @Override
    public Optional<Service> containers(String application) {
        return inContainers ? Optional.of(this) : Optional.empty();
    }

    @Override
    public Optional<LabelledContainers> labelled(String application) {
        return Optional.empty();
    }

    @Override
    public void use(Overlay next) {
        overlay = next;
    }

    @Override
    public Optional<Application> resolved(Application endpoint) {
        Overlay.Result result = overlay.apply(defined);
        return Stream.concat(result.announced().stream(), result.hidden().stream())
                .filter(application -> application.identity().equals(endpoint.identity()))
                .findFirst();
    }

    @Override
    public void hold(Map<String, HoldMode> next, Set<String> failed) {
        if (!next.equals(modes)) {
            answers.clear();
        }
        modes = next;
        failedToStart = failed;
    }

    @Override
    public CompletableFuture<CheckResult> check(Application endpoint, boolean strict) {
        if (unanswering.contains(endpoint.applicationPort())) {
            return new CompletableFuture<>();
        }
        return CompletableFuture.completedFuture(
                running && healthy.contains(endpoint.applicationPort())
                        ? new CheckResult(CheckResult.Kind.PASSED, "")
                        : new CheckResult(CheckResult.Kind.FAILED, "GET / answered 503"));
    }

    @Override
    public String name() {
        return "blog.service";
    }

    @Override
    public CompletableFuture<?> start() {
        return command("start", true);
    }

    @Override
    public CompletableFuture<?> stop() {
        return command("stop", false);
    }

    private CompletableFuture<?> command(String verb, boolean runsAfterwards) {
        commands.add(verb);
        if (refusal.isPresent()) {
            return CompletableFuture.failedFuture(new IOException(refusal.get()));
        }
        CompletableFuture<?> done = operations.get();
        worker.after(Duration.ofMillis(500), () -> {
            running = runsAfterwards;
            done.complete(null);
        });
        return done;
    }

    @Override
    public CompletableFuture<Boolean> isRunning() {
        return CompletableFuture.completedFuture(running);
    }
}
