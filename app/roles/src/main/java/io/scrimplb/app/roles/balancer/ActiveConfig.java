package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.CertificateFileWatcher;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.routing.LocalAddresses;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.io.Json;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The configuration that is in effect at a load balancer. It combines the settings of the other load balancers, the local
 * file and the shared documents, and passes the result to the control loop when any of them changes. Thread-safe.
 */
public final class ActiveConfig implements Feature {
    private final ListenDefaults listen;
    private final LoadedConfig started;
    private final ControlLoop control;
    private final CertificateFileWatcher certificateFiles;
    private final Supplier<Set<InetSocketAddress>> ownAddresses;
    private final StaticApplications staticBackends;
    private final LocalApplications local;
    private final DocumentRules rules;
    /** Held while a policy is built and submitted, so that an older policy cannot overwrite a newer policy. */
    private final Object policyLock = new Object();

    /**
     * Completes when the control loop has applied the latest policy. The value is a dummy, to avoid keeping the real
     * result in memory.
     */
    private volatile CompletableFuture<Boolean> policyApplied = CompletableFuture.completedFuture(true);

    private volatile boolean hasUploads;
    private volatile Adoption adoption;

    /** The configuration whose {@code acme} section is in effect. A change to that section requires a restart. */
    private volatile Adoption withAcme;

    /** Whether certificates are being ordered with that section. Until then, one from another load balancer applies at once. */
    private volatile boolean isAcmeInUse;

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
            LoadedConfig started,
            ListenDefaults listen,
            ControlLoop control,
            CertificateFileWatcher certificateFiles,
            LocalApplications local,
            LocalAddresses localAddresses,
            Supplier<Set<InetSocketAddress>> ownAddresses) {
        this.started = started;
        this.adoption = new Adoption(started, List.of(), LocalAddresses.namespace());
        this.withAcme = adoption;
        this.listen = listen;
        this.control = control;
        this.certificateFiles = certificateFiles;
        this.ownAddresses = ownAddresses;
        this.local = local;
        this.rules = new DocumentRules(this, control, localAddresses);
        this.staticBackends = new StaticApplications(
                () -> adoption,
                this::shared,
                control,
                local,
                (name, address) -> localAddresses.isOwn(name, staticBackendDocument(name), address));
    }

    @Override
    public void open(FeatureContext context) {
        context.addProblems(this::problems);
        context.addProblems(() -> adoption.problems());
        context.addProblems(this::pendingRestart);
        context.addProblems(staticBackends::problems);
    }

    private List<Problem> pendingRestart() {
        String key = SharedConfigReader.ACME;
        return hasOwnAcme() || adoption.adoptedValue(key).equals(withAcme.adoptedValue(key))
                ? List.of()
                : List.of(RoutingProblem.ADOPTED_SETTING_NEEDS_RESTART.about(key));
    }

    private boolean hasOwnAcme() {
        return Stream.of(started, own())
                .anyMatch(config -> config.clusterSettings().values().containsKey(SharedConfigReader.ACME));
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
        certificateFiles.follow(ConfigMapper.files(loaded().config().loadBalancer()));
    }

    /** Returns the name of the listener on the default port, or empty if this process serves no clients. */
    Optional<String> defaultListener() {
        return listen.open()
                ? Optional.of(Integer.toString(ConfigMapper.defaultPort(tls(), listen)))
                : Optional.empty();
    }

    /** Returns the load balancer's {@link #own} settings, except for the member's settings that await a restart. */
    public LoadedConfig inEffect() {
        return own().withMemberSettingsOf(started);
    }

    public ListenAddresses listenAddresses() {
        return new ListenAddresses(loaded().config().loadBalancer());
    }

    /** Returns the effective TLS settings, combined from the file, the {@code defaults/acme} document and the uploads. */
    public TlsConfig tls() {
        Adoption present = adoption;
        return present.merged()
                .config()
                .loadBalancer()
                .tls()
                .withOrderingOf(started.config().loadBalancer().tls())
                .withOrdering(acmeSettings().tls().ordering())
                .with(shared())
                .withUploads(hasUploads || present.hasCertificates());
    }

    /** Returns the settings whose {@code acme} section is in effect. */
    public LoadBalancerConfig acmeSettings() {
        return withAcme.merged().config().loadBalancer();
    }

    /** Returns the {@link #acmeSettings}, and keeps them until the process ends. */
    public LoadBalancerConfig useAcmeSettings() {
        synchronized (policyLock) {
            isAcmeInUse = true;
            return acmeSettings();
        }
    }

    /** Records whether there are uploaded certificates, which turn on HTTPS. Never blocks. */
    public void setHasUploads(boolean any) {
        hasUploads = any;
        updatePolicy();
    }

    /** Returns the configuration from the file, the environment and the flags. */
    public LoadedConfig own() {
        return adoption.own();
    }

    /** Returns the load balancer's {@link #own} configuration, with the settings that it has adopted from the others. */
    public LoadedConfig loaded() {
        return adoption.merged();
    }

    /** Replaces the load balancer's own configuration. May block on DNS lookups. */
    synchronized void use(LoadedConfig fresh) {
        certificateFiles.follow(ConfigMapper.files(fresh.config().loadBalancer()));
        use(adoption.withOwn(fresh));
        staticApplications();
        updatePolicy();
    }

    /**
     * Replaces the settings that the other load balancers offer. The caller passes them to the control loop.
     *
     * @return whether they have changed
     */
    synchronized boolean adopt(List<SettingsChoice.Offered> offers) {
        Adoption before = adoption;
        Adoption next = before.withOffers(offers);
        if (next == before) {
            return false;
        }
        use(next);
        return true;
    }

    private void use(Adoption next) {
        certificateFiles.setAdopted(next.certificates());
        synchronized (policyLock) {
            adoption = next;
            if (!isAcmeInUse && !hasOwnAcme()) {
                withAcme = next;
            }
        }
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
        return ConfigMapper.of(loaded().config().loadBalancer(), tls(), listen, own, shared());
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
        return CompletableFuture.allOf(policyApplied, staticBackends.applied());
    }

    /** Returns the static backends with their addresses resolved. May block on DNS lookups. */
    List<StaticBackend> staticApplications() {
        return staticBackends.resolve();
    }

    /** Returns the static backends that the given documents would lead to. */
    List<Application> staticBackendConfigs(SharedConfig shared) {
        return staticBackends.definitions(shared);
    }

    /** Returns whether any static backend is defined. */
    boolean hasStaticBackends() {
        return !shared().staticBackends().isEmpty()
                || !loaded().config().loadBalancer().staticBackends().isEmpty();
    }

    /** Returns whether any static backend has no {@code listen-port}. */
    boolean usesDefaultPort() {
        return Stream.concat(
                        loaded().config().loadBalancer().staticBackends().stream(), shared().staticBackends().stream())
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
            staticBackends.closeUnreadable(next, read.config());
        }
        if (!before.staticBackends().equals(read.config().staticBackends())) {
            staticBackends.resolveSoon();
            if (!local.ports().isEmpty()) {
                updatePolicy();
            }
        }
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

    @Override
    public void close() {
        staticBackends.close();
        certificateFiles.close();
    }
}
