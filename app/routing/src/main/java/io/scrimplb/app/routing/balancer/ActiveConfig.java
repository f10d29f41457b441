package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.core.certificates.CertificateFileWatcher;
import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.config.ConfigurationWatch;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.core.config.Reload;
import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.config.SharedConfigReader;
import io.scrimplb.app.core.config.StaticBackendLimit;
import io.scrimplb.app.core.config.TlsConfig;
import io.scrimplb.app.core.config.UnreadableDefinitions;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.store.Configuration;
import io.scrimplb.app.core.store.ConfigurationRules;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.StoreException;
import io.scrimplb.app.model.application.Effects;
import io.scrimplb.app.model.schema.ConfigProblem;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.routing.StaticBackends;
import io.scrimplb.app.routing.control.ChangeEffects;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.registry.RegistryPolicy;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Role;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The configuration that a load balancer uses: its file, and the documents that operators change for all load balancers. When one of them
 * changes, the control loop gets both. Thread-safe.
 */
public final class ActiveConfig implements ConfigurationRules, Feature {
    /** How long a reload waits until the proxy uses the new configuration. */
    private static final long RELOAD_SECONDS = 10;

    private final ListenDefaults listen;
    /** From the start: the key {@code acme} cannot change without a restart. */
    private final TlsConfig startedTls;

    private final ControlLoop control;
    private final CertificateFileWatcher certificateFiles;
    private final Supplier<Set<InetSocketAddress>> ownAddresses;
    private final StaticBackends staticBackends;
    private final LocalApplications local;
    /** Held while a policy is made and passed on, so that the latest one is the last one. */
    private final Object policyLock = new Object();

    /** Held while a change is examined. That can take megabytes, and many requests may ask for it at once. */
    private final Object candidateLock = new Object();

    private final ConfigurationWatch watch;

    /** The outcome of passing the latest policy to the control loop. It is a Boolean, so that it keeps no status in memory. */
    private volatile CompletableFuture<Boolean> policyApplied = CompletableFuture.completedFuture(true);

    /** The outcome of passing the latest static applications to the control loop. */
    private volatile CompletableFuture<Boolean> applicationsApplied = CompletableFuture.completedFuture(true);

    private volatile LoadedConfig loaded;
    private volatile Documents documents =
            new Documents(Configuration.EMPTY, SharedConfigReader.Result.EMPTY, List.of());

    /** @param problems what {@code read} leaves out */
    private record Documents(Configuration source, SharedConfigReader.Result read, List<Problem> problems) {
        SharedConfig config() {
            return read.config();
        }
    }

    /**
     * @param local serves the directories and sockets of static backends
     * @param ownAddresses addresses of this load balancer that members must not announce
     */
    ActiveConfig(
            LoadedConfig loaded,
            ListenDefaults listen,
            ControlLoop control,
            CertificateFileWatcher certificateFiles,
            LocalApplications local,
            Supplier<Set<InetSocketAddress>> ownAddresses) {
        this.watch = new ConfigurationWatch(loaded, Role.LOAD_BALANCER);
        this.loaded = loaded;
        this.startedTls = loaded.config().loadBalancer().tls();
        this.listen = listen;
        this.control = control;
        this.certificateFiles = certificateFiles;
        this.ownAddresses = ownAddresses;
        this.local = local;
        this.staticBackends = new StaticBackends(
                InetAddress::getAllByName,
                applications -> applicationsApplied = control.staticApplications(
                                applications, problems().isEmpty())
                        .thenApply(status -> true));
    }

    @Override
    public void open(FeatureContext context) {
        context.addProblems(this::problems);
        context.addProblems(watch::problems);
        context.addProblems(staticBackends::problems);
        context.addCheck(watch::check);
    }

    @Override
    public void start() {
        certificateFiles.follow(ConfigMapper.files(loaded.config().loadBalancer()));
    }

    /** Name of the listener that is always open; empty if this process serves no clients. */
    Optional<String> defaultListener() {
        return listen.open()
                ? Optional.of(Integer.toString(ConfigMapper.defaultPort(tls(), listen)))
                : Optional.empty();
    }

    /** The settings for TLS that are in force, from the file and from {@code defaults/acme}. */
    public TlsConfig tls() {
        return loaded.config().loadBalancer().tls().withOrderingOf(startedTls).with(shared());
    }

    /** The configuration file with environment and flags. */
    public LoadedConfig loaded() {
        return loaded;
    }

    /** What operators changed at the admin address. */
    public SharedConfig shared() {
        return documents.config();
    }

    RegistryPolicy policy() {
        return policy(shared());
    }

    private RegistryPolicy policy(SharedConfig shared) {
        Set<InetSocketAddress> own = new HashSet<>(ownAddresses.get());
        // A member that announced one of these ports would get the files without their filters.
        local.ports().forEach(port -> own.add(new InetSocketAddress(port)));
        return ConfigMapper.of(loaded.config().loadBalancer(), startedTls, listen, own, shared);
    }

    /** Passes the policy on again, because the addresses of this load balancer have changed. */
    void updatePolicy() {
        synchronized (policyLock) {
            policyApplied = control.policy(policy()).thenApply(status -> true);
        }
    }

    /** Completed when the proxy uses the configuration that was passed on so far. Fails if the control loop could not take it. */
    CompletableFuture<?> applied() {
        return CompletableFuture.allOf(policyApplied, applicationsApplied);
    }

    /** Looks up the addresses of static backends. May wait for name servers. */
    List<StaticBackend> staticApplications() {
        return staticBackends.use(this::servedBackends);
    }

    /** The static backends, with a port for each directory and socket. */
    private List<ApplicationDefinition> servedBackends() {
        List<ApplicationDefinition> all = staticBackendConfigs(shared());
        Map<String, LocalTarget> targets = new HashMap<>();
        all.forEach(one -> one.local().ifPresent(target -> targets.put(one.name(), target)));
        Map<String, Integer> ports = local.serve(targets);
        return ports.isEmpty()
                ? all
                : all.stream()
                        .map(one -> Optional.ofNullable(ports.get(one.name()))
                                .map(port -> one.withAddresses(List.of(new HostPort("127.0.0.1", port))))
                                .orElse(one))
                        .toList();
    }

    /** Those of the file, except where there is a document with the same name. */
    private List<ApplicationDefinition> staticBackendConfigs(SharedConfig shared) {
        List<ApplicationDefinition> fromFile = loaded.config().loadBalancer().staticBackends();
        if (fromFile.isEmpty()) {
            return shared.staticBackends();
        }
        List<ApplicationDefinition> all = new ArrayList<>(shared.staticBackends());
        for (ApplicationDefinition backend : fromFile) {
            int at = ApplicationDefinition.find(shared.staticBackends(), backend.name());
            if (at < 0) {
                all.add(backend);
            } else {
                all.set(at, backend.replacedBy(shared.staticBackends().get(at)));
            }
        }
        all.sort(Comparator.comparing(ApplicationDefinition::name));
        return all;
    }

    /** Whether there are applications that no member announces. */
    boolean hasStaticBackends() {
        return !shared().staticBackends().isEmpty()
                || !loaded.config().loadBalancer().staticBackends().isEmpty();
    }

    /** Whether a static backend has no {@code listen-port}. */
    boolean usesDefaultPort() {
        return Stream.concat(
                        loaded.config().loadBalancer().staticBackends().stream(),
                        documents.config().staticBackends().stream())
                .anyMatch(one -> one.application().listenPort() == null);
    }

    /** Uses other documents. Never blocks. One call at a time. */
    void use(Configuration next) {
        SharedConfigReader.Result read = read(next);
        List<Problem> problems = new ArrayList<>();
        for (ConfigProblem problem : read.problems()) {
            problems.add(CoreProblem.SHARED_CONFIGURATION_INVALID.of(problem));
        }
        SharedConfig before = documents.config();
        boolean hadProblems = !documents.problems().isEmpty();
        documents = new Documents(next, read, problems);
        updatePolicy();
        if (hadProblems || !problems.isEmpty()) {
            List<Application> closed = unreadableBackends(next, read.config());
            var unused = control.change(registry -> registry.unreadableStaticApplications(closed));
        }
        if (!before.staticBackends().equals(read.config().staticBackends())) {
            staticBackends.useSoon(this::servedBackends);
            if (!local.ports().isEmpty()) {
                updatePolicy();
            }
        }
    }

    /** Returns closed applications for the routes that are recognisable in the invalid static backends. */
    private static List<Application> unreadableBackends(Configuration all, SharedConfig read) {
        List<Application> closed = new ArrayList<>();
        all.contents("static-backends").forEach((name, text) -> {
            if (ApplicationDefinition.find(read.staticBackends(), name) < 0) {
                UnreadableDefinitions.in(text, false, name).forEach(one -> closed.add(one.application()));
            }
        });
        return closed;
    }

    /** Reads the documents that differ between two configurations, on top of an earlier result. */
    private static SharedConfigReader.Result read(
            SharedConfigReader.Result earlier, Configuration before, Configuration after) {
        SharedConfigReader reader = new SharedConfigReader(earlier);
        for (DocumentKey key :
                after.since(before).keys(document -> document.current().key())) {
            if (!after.content(key).equals(before.content(key))) {
                reader.put(key.kind(), key.name(), after.content(key));
            }
        }
        return reader.result();
    }

    /** Parts of the documents in force that have no effect. */
    List<Problem> problems() {
        return documents.problems();
    }

    @Override
    public List<String> problems(Configuration candidate) {
        synchronized (candidateLock) {
            return problemsOfChanged(Configuration.EMPTY, candidate, RegistryStatus.EMPTY);
        }
    }

    /** Documents are valid or not by themselves, so only changed ones can have new problems. */
    @Override
    public List<String> newProblems(Configuration current, Configuration candidate) {
        synchronized (candidateLock) {
            return problemsOfChanged(current, candidate, control.status().registry());
        }
    }

    /** Checks documents as a running load balancer does. */
    public static ConfigurationRules rules() {
        return candidate -> problemsOfChanged(Configuration.EMPTY, candidate, RegistryStatus.EMPTY);
    }

    private static List<String> problemsOfChanged(
            Configuration current, Configuration candidate, RegistryStatus known) {
        SharedConfigReader.Result changed = read(SharedConfigReader.Result.EMPTY, current, candidate);
        return Stream.concat(
                        changed.problems().stream().map(ConfigProblem::toString),
                        ChangeEffects.misfits(changed.config(), known).stream())
                .toList();
    }

    @Override
    public Effects effects(Configuration current, Configuration candidate) throws StoreException {
        synchronized (candidateLock) {
            DocumentPreview.Side before = side(current);
            DocumentPreview.Side after = side(candidate);
            Optional<String> refusal =
                    StaticBackendLimit.refusal(after.applications().size());
            if (refusal.isPresent()
                    && after.applications().size() > before.applications().size()) {
                throw new StoreException(StoreException.Kind.LIMIT, refusal.get());
            }
            return new DocumentPreview(loaded.config().loadBalancer(), startedTls, control).of(before, after);
        }
    }

    @Override
    public boolean awaitInForce() {
        return control.change(registry -> false)
                .thenApply(status -> true)
                .completeOnTimeout(false, RELOAD_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    private DocumentPreview.Side side(Configuration configuration) {
        SharedConfig shared = read(configuration).config();
        return new DocumentPreview.Side(policy(shared), staticBackends.preview(staticBackendConfigs(shared)));
    }

    private SharedConfigReader.Result read(Configuration all) {
        Documents known = documents;
        return read(known.read(), known.source(), all);
    }

    /**
     * Reloads the configuration file, and waits up to {@value #RELOAD_SECONDS} seconds until the proxy uses it.
     *
     * @param others also gets the new configuration, if it is valid
     */
    synchronized Reload reload(Consumer<LoadedConfig> others) {
        Reload result = watch.reload(fresh -> {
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
        return new Reload(result.applied(), errors, result.needRestart());
    }

    private Optional<String> whyNotApplied() {
        return applied()
                .handle((done, failure) -> Optional.ofNullable(failure)
                        .map(cause -> "the routes, because of a bug; please report the error in the log"))
                .completeOnTimeout(
                        Optional.of("the routes, which were not updated within " + RELOAD_SECONDS
                                + " s; check the log and 'scrimp status'"),
                        RELOAD_SECONDS,
                        TimeUnit.SECONDS)
                .join();
    }

    @Override
    public void close() {
        staticBackends.close();
        certificateFiles.close();
    }
}
