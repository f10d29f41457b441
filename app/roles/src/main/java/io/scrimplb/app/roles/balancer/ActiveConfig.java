package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.CertificateFileWatcher;
import io.scrimplb.app.platform.cluster.ClusterAddress;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.load.ConfigurationWatch;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.load.Reload;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.routing.LocalAddresses;
import io.scrimplb.app.routing.StaticBackends;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.io.Json;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.proxy.transport.port.ListenAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current configuration of a load balancer. It combines the local file with the shared documents that operators
 * edit for all load balancers. When either changes, the combined result is passed to the control loop. Thread-safe.
 */
public final class ActiveConfig implements Feature {
    private static final Logger log = LoggerFactory.getLogger(ActiveConfig.class);

    /** Timeout for the proxy to apply a reloaded configuration. */
    private static final Duration RELOAD_LIMIT = Duration.ofSeconds(10);

    private final ListenDefaults listen;
    /**
     * The TLS settings that the process started with. Their ACME part stays in effect after a configuration reload,
     * because changing it requires a restart.
     */
    private final TlsConfig startedTls;

    private final ControlLoop control;
    private final CertificateFileWatcher certificateFiles;
    private final Supplier<Set<InetSocketAddress>> ownAddresses;
    private final StaticBackends staticBackends;
    private final LocalApplications local;
    private final DocumentRules rules;
    /** Held while a policy is built and submitted, so that an older policy cannot overwrite a newer policy. */
    private final Object policyLock = new Object();

    private final ConfigurationWatch watch;
    private final Problems missingAddresses = new Problems();

    /**
     * Completes when the control loop has applied the latest policy. The value is a dummy, to avoid keeping the real
     * result in memory.
     */
    private volatile CompletableFuture<Boolean> policyApplied = CompletableFuture.completedFuture(true);

    /** Completes when the control loop has applied the latest static applications. */
    private volatile CompletableFuture<Boolean> applicationsApplied = CompletableFuture.completedFuture(true);

    private volatile boolean hasUploads;
    private volatile LoadedConfig loaded;
    private volatile Documents documents =
            new Documents(Configuration.EMPTY, SharedConfigReader.Result.EMPTY, List.of());

    /**
     * The shared configuration documents and their parsed form.
     *
     * @param problems the errors found while parsing. The invalid parts are left out of {@code read}
     */
    private record Documents(Configuration source, SharedConfigReader.Result read, List<Problem> problems) {
        SharedConfig config() {
            return read.config();
        }
    }

    /**
     * @param local serves the static backends that are directories or Unix sockets
     * @param ownAddresses supplies the addresses on which this load balancer itself listens. Cluster members are not
     *     allowed to announce these as application endpoints
     */
    ActiveConfig(
            ConfigurationWatch watch,
            ListenDefaults listen,
            ControlLoop control,
            CertificateFileWatcher certificateFiles,
            LocalApplications local,
            LocalAddresses localAddresses,
            Supplier<Set<InetSocketAddress>> ownAddresses) {
        this.watch = watch;
        this.loaded = watch.started();
        this.startedTls = loaded.config().loadBalancer().tls();
        this.listen = listen;
        this.control = control;
        this.certificateFiles = certificateFiles;
        this.ownAddresses = ownAddresses;
        this.local = local;
        this.rules = new DocumentRules(this, control, localAddresses);
        this.staticBackends = new StaticBackends(
                InetAddress::getAllByName,
                (name, address) -> localAddresses.isOwn(name, staticBackendDocument(name), address),
                applications -> applicationsApplied =
                        control.staticApplications(applications).thenApply(status -> true));
    }

    @Override
    public void open(FeatureContext context) throws StartException {
        context.addProblems(this::problems);
        context.addProblems(watch::problems);
        context.addProblems(staticBackends::problems);
        watch.open();
        context.addProblems(staticBackends::foreignAddresses);
        context.addCheck(watch::check);
        if (listen.open()) {
            context.addProblems(missingAddresses);
            checkListenAddresses();
            context.addCheck(this::checkListenAddresses);
            context.addReadinessCheck(() -> listenAddresses().areAllMissing(missingAddresses.get())
                    ? List.of("this machine has none of the addresses in listen-address")
                    : List.of());
        }
    }

    private void checkListenAddresses() {
        Problems.Change change = missingAddresses.set(listenAddresses().missing());
        change.begun().forEach(problem -> log.warn("{}: {}", problem.subject(), problem.details()));
        change.ended().forEach(problem -> log.info("resolved: {}", problem.subject()));
    }

    ObjectNode staticBackendDocument(String name) {
        return documents
                .source()
                .content(new DocumentKey(DocumentSchema.STATIC_BACKENDS, name))
                .map(DocumentContent::read)
                .orElseGet(Json::object);
    }

    @Override
    public void start() {
        certificateFiles.follow(ConfigMapper.files(loaded.config().loadBalancer()));
    }

    /** Returns the name of the listener on the default port, or empty if this process serves no clients. */
    Optional<String> defaultListener() {
        return listen.open()
                ? Optional.of(Integer.toString(ConfigMapper.defaultPort(tls(), listen)))
                : Optional.empty();
    }

    /** Returns the settings in effect. Unlike {@link #loaded}, it lacks the member's settings that await a restart. */
    public LoadedConfig inEffect() {
        return loaded.withMemberSettingsOf(watch.started());
    }

    public ListenAddresses listenAddresses() {
        return new ListenAddresses(loaded.config().loadBalancer());
    }

    /** Returns the effective TLS settings, combined from the file, the {@code defaults/acme} document and the uploads. */
    public TlsConfig tls() {
        return loaded.config()
                .loadBalancer()
                .tls()
                .withOrderingOf(startedTls)
                .with(shared())
                .withUploads(hasUploads);
    }

    /** Records whether there are uploaded certificates, which turn on HTTPS. Never blocks. */
    public void setHasUploads(boolean any) {
        hasUploads = any;
        updatePolicy();
    }

    /** Returns the configuration from the file, the environment and the flags. */
    public LoadedConfig loaded() {
        return loaded;
    }

    /** Returns the configuration that operators have set through the admin API. */
    public SharedConfig shared() {
        return documents.config();
    }

    RegistryPolicy policy() {
        Set<InetSocketAddress> own = new HashSet<>(ownAddresses.get());
        // We serve local directories and Unix sockets through internal ports. A backend must not register such a port
        // as its own endpoint, because that bypasses the site's access filters.
        local.ports().forEach(port -> own.add(new InetSocketAddress(port)));
        return ConfigMapper.of(loaded.config().loadBalancer(), tls(), listen, own, shared());
    }

    /** Resubmits the policy to the control loop, for example after this load balancer's addresses have changed. */
    void updatePolicy() {
        synchronized (policyLock) {
            policyApplied = control.policy(policy()).thenApply(status -> true);
        }
    }

    /**
     * Returns a future that completes when the proxy uses all configuration changes submitted so far. It fails if the
     * control loop could not apply them.
     */
    CompletableFuture<?> applied() {
        return CompletableFuture.allOf(policyApplied, applicationsApplied);
    }

    /** Returns the static backends with their addresses resolved. May block on DNS lookups. */
    List<StaticBackend> staticApplications() {
        return staticBackends.use(this::servedBackends);
    }

    /**
     * Returns the static backends. If a backend is a directory or a Unix socket, this method first makes it available
     * on a loopback port.
     */
    private List<Application> servedBackends() {
        List<Application> all = staticBackendConfigs(shared());
        Set<LocalApplications.Served> targets = new HashSet<>();
        all.forEach(backend -> LocalApplications.Served.of(backend).ifPresent(targets::add));
        Map<LocalApplications.Served, Integer> ports = local.serve(targets);
        return all.stream()
                .map(backend -> LocalApplications.Served.of(backend)
                        .map(ports::get)
                        .map(backend::withPort)
                        .orElse(backend))
                .toList();
    }

    /**
     * Returns the static backends from the file and the shared documents. A document overrides a file entry with the
     * same name.
     */
    List<Application> staticBackendConfigs(SharedConfig shared) {
        List<Application> fromFile = loaded.config().loadBalancer().staticBackends();
        List<Application> all = new ArrayList<>(shared.staticBackends());
        for (Application backend : fromFile) {
            if (shared.hasStaticBackend(backend.name())) {
                all.replaceAll(next -> next.name().equals(backend.name())
                        ? ApplicationSettings.withProtectionOf(backend, next)
                        : next);
            } else {
                all.add(backend);
            }
        }
        if (loaded.file().isPresent()) {
            for (int i = 0; i < shared.staticBackends().size(); i++) {
                all.set(i, withFileConsulted(shared.staticBackends().get(i), all.get(i)));
            }
        }
        all.sort(Comparator.comparing(Application::name));
        return all;
    }

    private Application withFileConsulted(Application document, Application merged) {
        List<String> inherited = new ArrayList<>(merged.options().settings().accessHashes());
        inherited.removeAll(document.options().settings().accessHashes());
        return merged.withOrigin(merged.origin().withFiltersOfFile(inherited, loaded.fileMillis()));
    }

    /** Returns whether the file or the shared documents define any static backends. */
    boolean hasStaticBackends() {
        return !shared().staticBackends().isEmpty()
                || !loaded.config().loadBalancer().staticBackends().isEmpty();
    }

    /** Returns whether any static backend has no {@code listen-port}. */
    boolean usesDefaultPort() {
        return Stream.concat(
                        loaded.config().loadBalancer().staticBackends().stream(),
                        documents.config().staticBackends().stream())
                .anyMatch(backend -> backend.listenPort() == null);
    }

    /** Applies a new set of shared documents. Never blocks. Must not be called concurrently. */
    void use(Configuration next, SharedConfig.Store store) {
        SharedConfigReader.Result parsed = read(next);
        var read = new SharedConfigReader.Result(parsed.config().withStore(store), parsed.byDocument());
        List<Problem> problems = new ArrayList<>();
        for (Problem problem : read.problems()) {
            problems.add(PlatformProblem.SHARED_CONFIGURATION_INVALID.of(arg("error", problem)));
        }
        SharedConfig before = documents.config();
        boolean hadProblems = !documents.problems().isEmpty();
        documents = new Documents(next, read, problems);
        updatePolicy();
        if (hadProblems || !problems.isEmpty()) {
            List<Application> closed = unreadableBackends(next, read.config());
            var unused = control.change(registry -> registry.setUnreadableStaticApplications(closed));
        }
        if (!before.staticBackends().equals(read.config().staticBackends())) {
            staticBackends.useSoon(this::servedBackends);
            if (!local.ports().isEmpty()) {
                updatePolicy();
            }
        }
    }

    /**
     * Returns placeholders that block the routes of invalid static backends. This keeps requests for those routes from
     * reaching another application.
     */
    private static List<Application> unreadableBackends(Configuration all, SharedConfig read) {
        List<Application> closed = new ArrayList<>();
        all.contents("static-backends").forEach((name, text) -> {
            if (!read.hasStaticBackend(name)) {
                SharedConfigReader.placeholder(name, text).ifPresent(placeholder -> closed.add(placeholder));
            }
        });
        return closed;
    }

    /**
     * Parses a new configuration, skipping the documents that have not changed.
     *
     * @param earlier the parsed form of the old configuration
     * @param before the old configuration
     * @param after the new configuration
     */
    static SharedConfigReader.Result read(
            SharedConfigReader.Result earlier, Configuration before, Configuration after) {
        SharedConfigReader reader = new SharedConfigReader(earlier);
        for (DocumentKey key :
                after.since(before).keys(document -> document.current().key())) {
            reader.put(key.kind(), key.name(), after.content(key), after.stampMillis(key));
        }
        return reader.result();
    }

    /** Returns the errors in the current shared documents. The invalid parts of those documents are ignored. */
    List<Problem> problems() {
        return documents.problems();
    }

    /** Returns the rules by which documents are checked and saved. */
    public DocumentRules rules() {
        return rules;
    }

    /** Returns the current documents in parsed form. */
    SharedConfigReader.Result parsed() {
        return documents.read();
    }

    SharedConfigReader.Result read(Configuration all) {
        Documents known = documents;
        return read(known.read(), known.source(), all);
    }

    /**
     * Reloads the configuration file, and waits up to {@link #RELOAD_LIMIT} until the proxy uses it.
     *
     * @param open the sockets on which the proxy listens
     * @param others called with the new configuration if it is valid
     */
    synchronized Reload reload(Set<ListenAddress> open, Consumer<LoadedConfig> others) {
        Reload result = watch.reload(fresh -> unusableAddress(fresh, open).or(() -> lostDefaults(fresh)), fresh -> {
            certificateFiles.follow(ConfigMapper.files(fresh.config().loadBalancer()));
            loaded = fresh;
            staticApplications();
            updatePolicy();
            others.accept(fresh);
        });
        List<String> errors = new ArrayList<>(result.errors());
        if (result.applied()) {
            whyNotApplied().ifPresent(errors::add);
        }
        return new Reload(result.applied(), errors, result.needRestart(), result.changed());
    }

    private Optional<Problem> unusableAddress(LoadedConfig fresh, Set<ListenAddress> open) {
        List<InetAddress> before = listenAddresses().orElse(listen.address());
        Optional<Problem> forClients = listen.open()
                ? new ListenAddresses(fresh.config().loadBalancer()).obstacleToChange(listen.address(), before, open)
                : Optional.empty();
        return forClients.or(
                () -> ClusterAddress.obstacleToChange(watch.started().config(), fresh.config())
                        .map(error -> RoutingProblem.CLUSTER_ADDRESS_UNUSABLE.of(arg("error", error))));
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

    private Optional<String> whyNotApplied() {
        // The file's own applications take another way, as an announcement.
        CompletableFuture<Optional<String>> outcome = applied()
                .thenCompose(done -> control.change(registry -> false))
                .handle((done, failure) -> Optional.ofNullable(failure)
                        .map(cause -> "the routes, because of a bug; please report the error shown in the log"));
        return TimeLimit.awaitOrElse(
                outcome,
                RELOAD_LIMIT,
                Optional.of("the routes, which were not updated within " + RELOAD_LIMIT.toSeconds()
                        + " s; check the log and 'scrimp status'"));
    }

    @Override
    public void close() {
        staticBackends.close();
        certificateFiles.close();
    }
}
