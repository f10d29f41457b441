package io.scrimplb.app.monitoring;

import io.scrimplb.app.monitoring.alert.AlertSources;
import io.scrimplb.app.monitoring.alert.Alerts;
import io.scrimplb.app.monitoring.alert.WebhookClient;
import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@link Alerts} while at least one webhook is configured. Without a webhook, no thread is started and the alert
 * classes are not loaded. Thread-safe.
 */
public final class AlertFeature implements Feature {
    private static final Duration WEBHOOK_TIMEOUT = Duration.ofSeconds(10);

    private final Supplier<AlertConfig> config;

    private final Runnable startAlerts;

    private volatile Optional<Alerts> alerts = Optional.empty();
    private boolean running;
    private @Nullable SavedState file;

    /** See {@link Alerts} for a description of the parameters. */
    public AlertFeature(
            AlertSources sources, Peers peers, SavedStates files, Function<String, Worker> workers, Clock clock) {
        this(sources, peers, files, workers, clock, WEBHOOK_TIMEOUT, call -> {
            var unused = Worker.runOnce("webhook", call);
        });
    }

    /** See {@link WebhookClient} for the last two parameters. */
    public AlertFeature(
            AlertSources sources,
            Peers peers,
            SavedStates files,
            Function<String, Worker> workers,
            Clock clock,
            Duration timeout,
            Executor calls) {
        this.config = sources.config();

        this.startAlerts = () -> {
            if (file == null) {
                file = files.file(
                        "incidents.jsonl",
                        "a restart would forget the open alerts, and you would not be notified when they are"
                                + " resolved");
            }
            var client = new WebhookClient(timeout, calls);
            Alerts created = new Alerts(sources, peers, file, workers.apply("alerts"), clock, client);
            created.start();
            alerts = Optional.of(created);
        };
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
    }

    @Override
    public synchronized void start() {
        running = true;
        update();
    }

    private synchronized void update() {
        boolean wanted = running && !config.get().webhooks().isEmpty();
        if (wanted && alerts.isEmpty()) {
            startAlerts.run();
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
