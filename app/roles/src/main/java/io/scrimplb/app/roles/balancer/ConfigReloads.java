package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.cluster.ClusterAddress;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.load.ConfigurationWatch;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.load.Reload;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.planner.RegistryProblem;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.transport.port.ListenAddress;
import java.net.InetAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Reloads a load balancer's configuration file, and refuses one that would stop it from serving. Thread-safe. */
final class ConfigReloads implements Feature {
    /** Timeout for the proxy to apply a reloaded configuration. */
    private static final Duration RELOAD_LIMIT = Duration.ofSeconds(10);

    private final ConfigurationWatch watch;
    private final ActiveConfig config;
    private final ListenDefaults listen;
    private final ControlLoop control;
    private final BooleanSupplier isAlone;

    /** @param isAlone tells whether the cluster has no other load balancer */
    ConfigReloads(
            ConfigurationWatch watch,
            ActiveConfig config,
            ListenDefaults listen,
            ControlLoop control,
            BooleanSupplier isAlone) {
        this.watch = watch;
        this.config = config;
        this.listen = listen;
        this.control = control;
        this.isAlone = isAlone;
    }

    @Override
    public void open(FeatureContext context) throws StartException {
        context.addProblems(watch::problems);
        watch.open();
        context.addCheck(watch::check);
    }

    /**
     * Reloads the configuration file, and waits up to {@link #RELOAD_LIMIT} until the proxy uses it.
     *
     * @param open the sockets on which the proxy listens
     * @param others called with the new configuration if it is valid
     */
    synchronized Reload reload(Set<ListenAddress> open, Consumer<LoadedConfig> others) {
        Reload result = watch.reload(
                fresh -> unusableAddress(fresh, open)
                        .or(() -> missingList(fresh))
                        .or(() -> lostDefaults(fresh)),
                fresh -> {
                    config.use(fresh);
                    others.accept(fresh);
                });
        return result.applied() ? result.withErrors(whyNotApplied()) : result;
    }

    private Optional<Problem> unusableAddress(LoadedConfig fresh, Set<ListenAddress> open) {
        List<InetAddress> before = config.listenAddresses().orElse(listen.address());
        Optional<Problem> forClients = listen.open()
                ? new ListenAddresses(fresh.config().loadBalancer()).obstacleToChange(listen.address(), before, open)
                : Optional.empty();
        return forClients.or(
                () -> ClusterAddress.obstacleToChange(watch.started().config(), fresh.config())
                        .map(error -> RoutingProblem.CLUSTER_ADDRESS_UNUSABLE.of(arg("error", error))));
    }

    /** A list that was already missing is no reason to refuse another change. */
    private Optional<Problem> missingList(LoadedConfig fresh) {
        List<String> known = listFiles(config.loaded()).toList();
        return listFiles(fresh)
                .filter(path ->
                        isAlone.getAsBoolean() && !known.contains(path) && Files.notExists(PathText.parse(path)))
                .findFirst()
                .map(path -> RoutingProblem.LIST_FILE_MISSING.of(arg("path", UntrustedText.printable(path))));
    }

    private static Stream<String> listFiles(LoadedConfig loaded) {
        LoadBalancerConfig settings = loaded.config().loadBalancer();
        return Stream.concat(
                ClientListSpec.files(settings.defaults().withoutOverrides().filters()).stream(),
                applicationsIn(loaded).flatMap(application -> application.listFiles().stream()));
    }

    /** Without an answer in time, the reload goes ahead, because the planner makes the same check. */
    private Optional<Problem> lostDefaults(LoadedConfig fresh) {
        var loss = new CompletableFuture<Optional<Problem>>();
        var unused = control.change(registry -> {
            loss.complete(registry.lossWith(fresh.config().loadBalancer().defaults()));
            return false;
        });
        return TimeLimit.awaitOrElse(loss, RELOAD_LIMIT, Optional.empty());
    }

    private List<String> whyNotApplied() {
        // The file's own applications take another way, as an announcement.
        CompletableFuture<List<String>> outcome = control.confirm()
                .thenCompose(status -> config.applied())
                .thenCompose(done -> control.confirm())
                .handle((status, failure) -> failure == null
                        ? status.problems().stream()
                                .filter(problem -> problem.code() == RegistryProblem.TOO_MANY_APPLICATIONS
                                        || problem.code() == RegistryProblem.PROTECTION_NOT_READ)
                                .filter(problem ->
                                        isDefinedInFile(problem.subject().name()))
                                .map(Problem::details)
                                .toList()
                        : List.of(control.failure()
                                .map(Problem::details)
                                .orElse("the routes, because of a bug; please report the error shown in the log")));
        return TimeLimit.awaitOrElse(
                outcome,
                RELOAD_LIMIT,
                List.of("the routes, which were not updated within " + RELOAD_LIMIT.toSeconds()
                        + " s; check the log and 'scrimp status'"));
    }

    private boolean isDefinedInFile(String name) {
        return applicationsIn(config.loaded())
                .anyMatch(application -> application.name().equals(name));
    }

    private static Stream<Application> applicationsIn(LoadedConfig loaded) {
        return Stream.concat(
                loaded.config().loadBalancer().staticBackends().stream(),
                loaded.config().backend().applications().stream());
    }
}
