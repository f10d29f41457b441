package io.scrimplb.app.monitoring;

import io.scrimplb.app.monitoring.alert.AlertSources;
import io.scrimplb.app.monitoring.alert.Alerts;
import io.scrimplb.app.monitoring.alert.TestAlert;
import io.scrimplb.app.monitoring.alert.WebhookClient;
import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.roles.backend.BackendCore;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Membership;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs {@link Alerts} while at least one webhook is configured, and sends test alerts. Without a webhook, no thread is
 * started and the alert classes are not loaded. Thread-safe.
 */
public final class AlertFeature implements Feature {
    /**
     * What alerts need from their surroundings.
     *
     * @param timeout see {@link WebhookClient}
     * @param calls see {@link WebhookClient}
     */
    public record Means(Function<String, Worker> workers, Clock clock, Duration timeout, Executor calls) {
        static Means real(Clock clock) {
            return new Means(Worker::named, clock, Duration.ofSeconds(10), call -> {
                var unused = Worker.runOnce("webhook", call);
            });
        }
    }

    private interface Role {
        Alerts create(Optional<SavedState> file, Worker worker, WebhookClient client);
    }

    private final Supplier<AlertConfig> config;
    private final Supplier<Optional<String>> machine;
    private final Supplier<Optional<SavedStates>> files;
    private final Means means;
    private final Role role;

    private volatile Optional<Alerts> alerts = Optional.empty();
    private boolean running;
    private Optional<SavedState> file = Optional.empty();

    private AlertFeature(
            Supplier<AlertConfig> config,
            Supplier<Optional<String>> machine,
            Supplier<Optional<SavedStates>> files,
            Means means,
            Role role) {
        this.config = config;
        this.machine = machine;
        this.files = files;
        this.means = means;
        this.role = role;
    }

    /** Creates the alerts about all problems of the cluster. */
    public static AlertFeature ofBalancer(AlertSources sources, Peers peers, SavedStates files, Means means) {
        return new AlertFeature(
                sources.config(),
                () -> peers.view().map(view -> view.self().name()),
                () -> Optional.of(files),
                means,
                (file, worker, client) -> Alerts.ofBalancer(sources, peers, file, worker, means.clock(), client));
    }

    /** Creates the alert that no load balancer can be reached. The webhooks come only from the backend's own settings. */
    static AlertFeature ofBackend(BackendCore backend) {
        return ofBackend(
                () -> backend.current()
                        .config()
                        .loadBalancer()
                        .section(AlertConfig.class)
                        .orElseThrow(),
                () -> backend.cluster().membership().map(Membership::view),
                backend.files(),
                Means.real(Clock.systemUTC()));
    }

    /** @param files empty if the backend has no state directory */
    public static AlertFeature ofBackend(
            Supplier<AlertConfig> config,
            Supplier<Optional<ClusterView>> view,
            Optional<SavedStates> files,
            Means means) {
        return new AlertFeature(
                config,
                () -> view.get().map(cluster -> cluster.self().name()),
                () -> files.filter(AlertFeature::isOurs),
                means,
                (file, worker, client) -> Alerts.ofBackend(config, view, file, worker, means.clock(), client));
    }

    /** Several backends may share a state directory, and only one of them writes to it. */
    private static boolean isOurs(SavedStates files) {
        try {
            files.hold();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void open(FeatureContext context) {
        context.onReload(this::update);
        context.addProblems(() -> {
            // Avoid Alerts::problems here. A method reference would load the Alerts class even when alerts are not
            // configured.
            Optional<Alerts> current = alerts;
            return current.isEmpty() ? List.of() : current.get().problems();
        });
        context.addResources(
                List.of(Resource.late("POST", "/api/v1/test-alert", Access.OPERATE, request -> sendTestAlert())));
    }

    private CompletableFuture<Reply> sendTestAlert() {
        return TestAlert.send(
                        config.get().webhooks(),
                        newClient(),
                        machine.get().orElse("this machine"),
                        means.clock().instant())
                .thenApply(result -> Reply.json(200, result));
    }

    private WebhookClient newClient() {
        return new WebhookClient(means.timeout(), means.calls());
    }

    @Override
    public synchronized void start() {
        running = true;
        update();
    }

    private synchronized void update() {
        boolean wanted = running && !config.get().webhooks().isEmpty();
        if (wanted && alerts.isEmpty()) {
            file = file.or(() -> files.get()
                    .map(state -> state.file(
                            "incidents.jsonl",
                            "a restart would forget the open alerts, and you would not be notified when they are"
                                    + " resolved")));
            Alerts created = role.create(file, means.workers().apply("alerts"), newClient());
            created.start();
            alerts = Optional.of(created);
        } else if (!wanted && alerts.isPresent()) {
            alerts.get().close();
            alerts = Optional.empty();
        }
    }

    @Override
    public synchronized void close() {
        running = false;
        update();
    }
}
