package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.routing.StaticBackends;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.registry.StaticBackend;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/** Combines the static backends of the files and the documents, and passes them to the control loop. Thread-safe. */
final class StaticApplications implements AutoCloseable {
    private final Supplier<Adoption> files;
    private final Supplier<SharedConfig> documents;
    private final ControlLoop control;
    private final LocalApplications local;
    private final StaticBackends backends;

    private volatile CompletableFuture<Boolean> applied = CompletableFuture.completedFuture(true);

    /**
     * @param local serves the static backends that are directories or Unix sockets
     * @param isOwn tells whether a local address in the named document means this machine
     */
    StaticApplications(
            Supplier<Adoption> files,
            Supplier<SharedConfig> documents,
            ControlLoop control,
            LocalApplications local,
            BiPredicate<String, HostPort> isOwn) {
        this.files = files;
        this.documents = documents;
        this.control = control;
        this.local = local;
        this.backends = new StaticBackends(
                InetAddress::getAllByName,
                (backend, address) -> isDocument(backend)
                        ? isOwn.test(backend.name(), address)
                        : !files.get().isRemote(backend),
                applications ->
                        applied = control.staticApplications(applications).thenApply(status -> true));
    }

    private static boolean isDocument(Application backend) {
        return backend.origin().kind() == Origin.Kind.DOCUMENT;
    }

    /** Returns a future that completes when the control loop has applied the latest static backends. */
    CompletableFuture<Boolean> applied() {
        return applied;
    }

    /** Applies the present definitions, and returns them with their addresses. May block on DNS lookups. */
    List<StaticBackend> resolve() {
        return backends.use(this::served);
    }

    /** Like {@link #resolve}, but does not block. */
    void resolveSoon() {
        backends.useSoon(this::served);
    }

    /** A directory or a Unix socket is first made available on a loopback port. */
    private List<Application> served() {
        List<Application> all = definitions(documents.get());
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

    /** Returns the static backends of the files and the given documents. A document overrides a file's entry of its name. */
    List<Application> definitions(SharedConfig shared) {
        Adoption present = files.get();
        List<Application> all = new ArrayList<>(shared.staticBackends());
        Map<String, Long> adoptedMillis = new HashMap<>();
        for (Application backend : present.merged().config().loadBalancer().staticBackends()) {
            if (present.isAdopted(backend)) {
                adoptedMillis.put(backend.name(), backend.origin().timeMillis());
            }
            if (shared.hasStaticBackend(backend.name())) {
                all.replaceAll(next -> next.name().equals(backend.name())
                        ? ApplicationSettings.withProtectionOf(backend, next)
                        : next);
            } else {
                all.add(backend);
            }
        }
        for (int i = 0; i < shared.staticBackends().size(); i++) {
            Application document = shared.staticBackends().get(i);
            if (present.own().file().isPresent() || adoptedMillis.containsKey(document.name())) {
                long fileMillis = adoptedMillis.getOrDefault(
                        document.name(), present.own().fileMillis());
                all.set(i, withFileConsulted(document, all.get(i), fileMillis));
            }
        }
        all.sort(Comparator.comparing(Application::name));
        return all;
    }

    private static Application withFileConsulted(Application document, Application merged, long fileMillis) {
        List<String> inherited = new ArrayList<>(merged.options().settings().accessHashes());
        inherited.removeAll(document.options().settings().accessHashes());
        return merged.withOrigin(merged.origin().withFiltersOfFile(inherited, fileMillis));
    }

    /** Blocks the routes of the invalid documents, so that their requests reach no other application. */
    void closeUnreadable(Configuration all, SharedConfig read) {
        List<Application> closed = new ArrayList<>();
        all.contents(DocumentSchema.STATIC_BACKENDS).forEach((name, text) -> {
            if (!read.hasStaticBackend(name)) {
                SharedConfigReader.placeholder(name, text).ifPresent(closed::add);
            }
        });
        var unused = control.change(registry -> registry.setUnreadableStaticApplications(closed));
    }

    List<Problem> problems() {
        List<Problem> problems = new ArrayList<>(backends.problems());
        Adoption present = files.get();
        for (Application backend : backends.foreignEndpoints()) {
            if (isDocument(backend)) {
                problems.add(StaticBackends.foreignAddress(backend));
            } else if (present.isAdopted(backend)) {
                problems.add(present.foreignAddress(backend));
            }
        }
        return problems;
    }

    @Override
    public void close() {
        backends.close();
    }
}
