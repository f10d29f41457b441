package io.scrimplb.app.roles.balancer;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.LoginMismatch;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.CopiedEntries;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.ConfigurationRules;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.EditedDefinitions;
import io.scrimplb.app.platform.store.SaveResult;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.Verdict;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.LocalAddresses;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.loss.LossPrediction;
import io.scrimplb.app.routing.loss.LossReports;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.app.routing.registry.Trial;
import io.scrimplb.io.Json;
import io.scrimplb.io.TimeLimit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks and saves the shared documents, as this load balancer would serve them. Thread-safe. */
public final class DocumentRules implements ConfigurationRules {

    /** Timeout for an answer of the control thread. */
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private static final Duration ASK_AGAIN = Duration.ofMillis(50);

    /** Protocols of applications whose requests the load balancer does not see. */
    private static final List<String> NOT_HTTP =
            List.of(ApplicationProtocol.TCP.label(), ApplicationProtocol.TLS.label(), ApplicationProtocol.UDP.label());

    private final ActiveConfig config;
    private final ControlLoop control;
    private final LocalAddresses localAddresses;

    /** Each validation can use megabytes of memory, so concurrent proposals are validated one after another. */
    private final Object candidateLock = new Object();

    private volatile BiConsumer<LossReports.Settings, LossReports.Settings> editListener = (before, after) -> {};
    private volatile BiFunction<DocumentKey, Ending, Runnable> endings = (key, ending) -> () -> {};

    DocumentRules(ActiveConfig config, ControlLoop control, LocalAddresses localAddresses) {
        this.config = config;
        this.control = control;
        this.localAddresses = localAddresses;
    }

    @Override
    public List<String> problems(Configuration candidate) {
        synchronized (candidateLock) {
            return problemsOfChanged(Configuration.EMPTY, candidate, RegistryStatus.EMPTY);
        }
    }

    /**
     * Returns the problems of the documents that differ between the two configurations, and the conflicts with
     * the protection of definitions that they would cause.
     */
    @Override
    public List<String> newProblems(Configuration current, Configuration candidate) {
        synchronized (candidateLock) {
            RegistryStatus known = control.status().registry();
            List<String> problems = problemsOfChanged(current, candidate, known);
            return problems.isEmpty()
                    ? newAccessConflicts(
                            config.read(current).config(),
                            config.read(candidate).config(),
                            known)
                    : problems;
        }
    }

    private List<String> newAccessConflicts(SharedConfig current, SharedConfig candidate, RegistryStatus known) {
        ApplicationDefaults before = defaultsWith(current);
        ApplicationDefaults after = defaultsWith(candidate);
        for (var definition : known.definitions().values()) {
            Application application = definition.application();
            if (after.hasVoidReplacement(application) && !before.hasVoidReplacement(application)) {
                return List.of(
                        "to make " + application.name()
                                + " public, replace its protection with scrimp.public=true in its labels, or with"
                                + " 'public: true' in its file; to make only some of its paths public, add that and protected-paths there");
            }
            Optional<String> unreachable = after.unreachableProtectedPath(application);
            if (unreachable.isPresent() && !unreachable.equals(before.unreachableProtectedPath(application))) {
                return List.of(ProtectedPaths.NAME + ": " + unreachable.get());
            }
        }
        Stream<Application> edited = candidate.staticBackends().stream()
                .filter(application -> after.hasPasswordConflict(application)
                        && !current.staticBackends().contains(application));
        Stream<Application> affected = known.definitions().values().stream()
                .map(definition -> definition.application())
                .filter(application ->
                        after.hasPasswordConflict(application) && !before.hasPasswordConflict(application));
        return Stream.concat(edited, affected)
                .map(application -> application.name() + " would check two passwords for one request, which locks out"
                        + " the users of both; keep all users in one list. 'scrimp show "
                        + QuotedText.forShell(application.name())
                        + "' shows where a password is set already")
                .toList();
    }

    @Override
    public Verdict tryOut(List<DocumentEdit> documents, EditedDefinitions files, boolean plans) throws StoreException {
        SharedConfig candidate = with(
                config.parsed(),
                documents.stream().collect(Collectors.toMap(DocumentEdit::key, DocumentEdit::textAfter)));
        EditedDefinitions definitions = definitionsIn(candidate, documents);
        List<DocumentEdit> overrides = documents.stream()
                .filter(edit -> edit.key().kind().equals(DocumentSchema.APPLICATIONS))
                .toList();
        List<String> overridden =
                overrides.stream().map(edit -> edit.key().name()).toList();
        Map<String, Ending> ended = overrides.stream()
                .collect(Collectors.toMap(
                        edit -> edit.key().name(), edit -> endingOf(edit.key(), edit.textAfter(), edit.consent())));
        boolean usesPublic =
                documents.stream().anyMatch(edit -> edit.keysAfter().has(SettingsSchema.PUBLIC.name()));

        ApplicationDefaults before = defaultsWith(config.shared());
        ApplicationDefaults after = defaultsWith(candidate);
        Optional<Verdict> tried = onControlThread(registry -> {
            var trial = new Trial(registry);
            trial.useDocuments(candidate, after);
            ended.forEach(trial::endOverride);
            trial.editDocuments(definitions);
            if (usesPublic) {
                trial.usePublic();
            }
            if (!trial.editFiles(files)) {
                return Optional.empty();
            }
            return Optional.of(
                    plans
                            ? trial.verdict(
                                    plan -> LossPrediction.between(registry.plan(), before, plan, after, overridden))
                            : trial.withoutPlan());
        });
        if (tried.isEmpty() && (failure().isEmpty() || usesPublic || needsPlan(documents, files))) {
            throw new StoreException(
                    StoreException.Kind.UNAVAILABLE,
                    "nothing was changed. "
                            + failure()
                                    .orElse("The routes are not being updated; check 'scrimp status' for the reason."));
        }
        Verdict verdict = tried.orElse(Verdict.HARMLESS);
        List<String> obstacles = Stream.of(
                        newTargets(definitions)
                                .flatMap(endpoint -> EndpointProblems.refusalInContainer(endpoint).stream()),
                        overridden.stream().flatMap(name -> unusableLogins(name, candidate).stream()),
                        verdict.obstacles().stream())
                .flatMap(Function.identity())
                .toList();
        return new Verdict(
                verdict.refusal(),
                obstacles,
                verdict.takeovers(),
                verdict.lostProtection(),
                verdict.isOutdated(),
                verdict.tried());
    }

    /**
     * Returns whether an edit might open something. Guards keep the routes of a removed application closed, but only a
     * plan tells whether a guard holds back a definition that would become newer by being saved.
     */
    private boolean needsPlan(List<DocumentEdit> documents, EditedDefinitions files) {
        return !files.rewritten().isEmpty()
                || !files.changed().isEmpty()
                || documents.stream()
                        .anyMatch(edit -> edit.isDefinition()
                                ? edit.textAfter().isPresent()
                                : admitsMore(edit.key(), edit.textAfter(), edit.textBefore()));
    }

    /**
     * @param question returns empty if it has to be asked again, as while the process is starting
     * @return empty if there is no answer in time, or none at the first attempt while updates fail
     */
    private Optional<Verdict> onControlThread(Function<Registry, Optional<Verdict>> question) {
        for (var limit = new TimeLimit(LIMIT); !limit.isOver(); ) {
            Optional<Verdict> verdict = control.ask(question, LIMIT).flatMap(Function.identity());
            if (verdict.isPresent() || failure().isPresent()) {
                return verdict;
            }
            LockSupport.parkNanos(ASK_AGAIN.toNanos());
        }
        return Optional.empty();
    }

    @Override
    public Optional<String> failure() {
        return control.failure().map(Problem::details);
    }

    /** Returns the applications of the edited documents, with the protection that each edit ends. */
    private EditedDefinitions definitionsIn(SharedConfig candidate, List<DocumentEdit> documents) {
        Map<String, List<Application>> endpoints =
                config.staticBackendConfigs(candidate).stream().collect(Collectors.groupingBy(Application::name));
        List<Application> rewritten = new ArrayList<>();
        List<Application> changed = new ArrayList<>();
        Set<String> removed = new HashSet<>();
        for (DocumentEdit edit :
                documents.stream().filter(DocumentEdit::isDefinition).toList()) {
            String name = edit.key().name();
            if (candidate.hasStaticBackend(name)) {
                Ending ending = endingOf(edit.key(), edit.textAfter(), edit.consent());
                List<Application> next = endpoints.getOrDefault(name, List.of()).stream()
                        .map(endpoint -> endpoint.withEnding(ending))
                        .toList();
                rewritten.addAll(next);
                changed.add(next.get(0));
            } else {
                removed.add(name);
            }
        }
        return new EditedDefinitions(rewritten, changed, removed);
    }

    private Stream<Application> newTargets(EditedDefinitions edited) {
        Set<List<String>> present = config.shared().staticBackends().stream()
                .map(endpoint -> List.of(endpoint.name(), endpoint.endpointName()))
                .collect(Collectors.toSet());
        return edited.rewritten().stream()
                .filter(endpoint -> !present.contains(List.of(endpoint.name(), endpoint.endpointName())));
    }

    /** Returns the protection that an edit of a document ends. Deleting an application's definition ends none. */
    private Ending endingOf(DocumentKey key, Optional<String> content, Consent consent) {
        boolean removesApplication = content.isEmpty() && key.kind().equals(DocumentSchema.STATIC_BACKENDS);
        SharedConfig edited = content.map(text -> readAlone(key, text)).orElse(SharedConfig.EMPTY);
        return (removesApplication ? Consent.NONE : consent)
                .toEnding(settingsIn(config.shared(), key), settingsIn(edited, key), Definition.UNSAVED);
    }

    private static SettingsLayer settingsIn(SharedConfig shared, DocumentKey key) {
        return switch (key.kind()) {
            case DocumentSchema.APPLICATIONS ->
                shared.application(key.name()).settings().layer();
            case DocumentSchema.DEFAULTS ->
                key.name().equals(DocumentSchema.APPLICATIONS)
                        ? shared.defaults().layer()
                        : SettingsLayer.NONE;
            case DocumentSchema.STATIC_BACKENDS ->
                shared.staticBackends().stream()
                        .filter(backend -> backend.name().equals(key.name()))
                        .findFirst()
                        .map(backend -> backend.options().settings())
                        .orElse(SettingsLayer.NONE);
            default -> SettingsLayer.NONE;
        };
    }

    /** Checks the logins of an override, whose application need not exist yet. */
    private List<String> unusableLogins(String name, SharedConfig edited) {
        var definition = control.status().registry().definitions().get(name);
        return LoginMismatch.among(
                edited.application(name).settings().layer().filters(),
                definition == null ? List.of() : definition.application().domains(),
                config.loaded().config().loadBalancer().logins());
    }

    private SharedConfig readAlone(DocumentKey key, String content) {
        return with(SharedConfigReader.Result.EMPTY, Map.of(key, Optional.of(content)));
    }

    /** Records the {@link CopiedEntries} of an override, and the {@link LocalAddresses} of a static backend. */
    @Override
    public String completed(DocumentKey key, String content) {
        if (key.kind().equals(DocumentSchema.STATIC_BACKENDS)) {
            ObjectNode document = DocumentContent.read(content);
            ObjectNode stored = config.staticBackendDocument(key.name());
            localAddresses.mark(
                    document,
                    readAlone(key, content).staticBackends(),
                    stored,
                    readAlone(key, stored.toString()).staticBackends());
            return document.toString();
        }
        if (!key.kind().equals(DocumentSchema.APPLICATIONS)) {
            return content;
        }
        var definition = control.status().registry().definitions().get(key.name());
        Map<String, String> hashes = CopiedEntries.toSave(
                definition == null
                        ? SettingsLayer.NONE
                        : definition.application().options().settings(),
                config.shared().application(key.name()).settings(),
                readAlone(key, content).application(key.name()).settings());
        ObjectNode document = DocumentContent.read(content);
        document.remove(FilterSchema.REPLACED_HASHES.name());
        if (!hashes.isEmpty()) {
            document.set(FilterSchema.REPLACED_HASHES.name(), Json.tree(hashes));
        }
        return document.toString();
    }

    /** Announces the edit first, so that the protection that it removes causes no alert. */
    @Override
    public SaveResult save(ConfigStore store, Edit edit, Consent consent) throws StoreException {
        SharedConfigReader.Result current = config.parsed();
        LossReports.Settings before = settingsAround(edit.key(), current.config());
        LossReports.Settings after = settingsAround(edit.key(), with(current, Map.of(edit.key(), edit.content())));
        editListener.accept(before, after);
        Ending ending = endingOf(edit.key(), edit.content(), consent);
        Runnable undoEnding = ending.isEmpty() ? () -> {} : endings.apply(edit.key(), ending);
        try {
            return store.save(edit);
        } catch (StoreException e) {
            editListener.accept(after, before);
            undoEnding.run();
            throw e;
        }
    }

    @Override
    public boolean admitsMore(DocumentKey key, Optional<String> content, Optional<String> other) {
        SharedConfigReader.Result current = config.parsed();
        return (saysPublic(content) && !saysPublic(other))
                || !LossPrediction.of(
                                new LossReports.Settings(defaultsWith(with(current, Map.of(key, other))), List.of()),
                                new LossReports.Settings(defaultsWith(with(current, Map.of(key, content))), List.of()),
                                control.status().registry().definitions(),
                                List.of(key.name()))
                        .isEmpty();
    }

    private static boolean saysPublic(Optional<String> content) {
        return DocumentContent.read(content.orElse("{}"))
                .path(SettingsSchema.PUBLIC.name())
                .asBoolean();
    }

    private SharedConfig with(SharedConfigReader.Result current, Map<DocumentKey, Optional<String>> edits) {
        var reader = new SharedConfigReader(current);
        synchronized (candidateLock) {
            edits.forEach((key, content) -> reader.put(key.kind(), key.name(), content, Definition.UNSAVED));
        }
        return reader.result().config();
    }

    private ApplicationDefaults defaultsWith(SharedConfig shared) {
        return config.loaded().config().loadBalancer().defaults().with(shared);
    }

    /** Returns the settings on one side of an edit, with the application that the edited document defines there. */
    private LossReports.Settings settingsAround(DocumentKey edited, SharedConfig shared) {
        boolean defines =
                edited.kind().equals(DocumentSchema.STATIC_BACKENDS) && shared.hasStaticBackend(edited.name());
        List<Application> endpoints = config.staticBackendConfigs(shared).stream()
                .filter(backend -> defines && backend.name().equals(edited.name()))
                .toList();
        return new LossReports.Settings(defaultsWith(shared), endpoints);
    }

    /** Announces that the console or a command is about to replace the definitions in a file. Never blocks. */
    public void announceEdit(List<Application> before, List<Application> after) {
        ApplicationDefaults defaults = defaultsWith(config.shared());
        editListener.accept(new LossReports.Settings(defaults, before), new LossReports.Settings(defaults, after));
    }

    /** @param listener receives the settings before and after an edit that is about to be made; must not block */
    void onEdit(BiConsumer<LossReports.Settings, LossReports.Settings> listener) {
        editListener = listener;
    }

    /** @param ender ends protection before a document is saved, and returns the action that takes this back; may block */
    void onEnding(BiFunction<DocumentKey, Ending, Runnable> ender) {
        endings = ender;
    }

    /** Returns rules that validate documents in the same way as a running load balancer. */
    public static ConfigurationRules withoutLoadBalancer() {
        return candidate -> problemsOfChanged(Configuration.EMPTY, candidate, RegistryStatus.EMPTY);
    }

    private static List<String> problemsOfChanged(
            Configuration current, Configuration candidate, RegistryStatus known) {
        SharedConfigReader.Result changed = ActiveConfig.read(SharedConfigReader.Result.EMPTY, current, candidate);
        return Stream.concat(
                        changed.problems().stream().map(Problem::toString), misfits(changed.config(), known).stream())
                .toList();
    }

    /**
     * Returns errors for settings that do not fit an application's protocol, such as an HTTP filter on a TCP
     * application. Such a setting could take the application offline or leave it unprotected.
     */
    private static List<String> misfits(SharedConfig changed, RegistryStatus known) {
        Stream<String> ofUdp = known.applications().stream()
                .filter(ApplicationStatus::isUdp)
                .flatMap(application -> changed.application(application.name()).settings().notForUdp().stream()
                        .map(key -> "applications/" + application.name() + ": " + key
                                + " does not work with protocol udp; remove it"));
        Stream<String> ofHttp = known.applications().stream()
                .filter(application -> application.protocol() != null && NOT_HTTP.contains(application.protocol()))
                .filter(application -> changed.application(application.name())
                        .settings()
                        .needsHttp(ApplicationProtocol.TLS.label().equals(application.protocol())))
                .map(application -> "applications/" + application.name()
                        + ": has a filter, condition or limit that needs HTTP, but the protocol is "
                        + application.protocol()
                        + "; use only the 'allow' and 'deny' filters, and only 'clients' conditions");
        return Stream.concat(ofHttp, ofUdp).toList();
    }

    @Override
    public boolean awaitInForce() {
        // Static backends with host names reach the control loop only after their lookups.
        config.staticApplications();
        return TimeLimit.awaitOrElse(control.confirm().handle((status, failure) -> failure == null), LIMIT, false);
    }

    @Override
    public boolean isDefined(String application) {
        return !awaitInForce()
                || control.status().registry().applications().stream()
                        .anyMatch(status -> status.name().equals(application))
                || control.ask(registry -> registry.plan().leavesOut(application), LIMIT)
                        .orElse(true);
    }
}
