package io.scrimplb.app.monitoring.alert;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.membership.ClusterView;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls an {@link IncidentSource}, and notifies webhooks when an incident begins and ends. Thread-safe; never blocks.
 */
public final class Alerts implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Alerts.class);

    private static final Duration LONGEST_INTERVAL = Duration.ofSeconds(5);

    /**
     * We aim to poll for problems five times during {@code alerts.after}, the delay before a problem triggers an alert.
     */
    private static final int EVALUATIONS = 5;

    /**
     * The minimum number of checks between the start of a problem and its alert ({@code alerts.after}).
     */
    private static final int MIN_EVALUATIONS = 4;

    /**
     * Ratio of the pause between polls to the duration of a poll. For example, a 50 ms poll is followed by a 5 s pause.
     * Polling the problem list therefore uses about 1 % of a core at most.
     */
    private static final int PAUSE_FACTOR = 100;

    static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

    /** An open incident in the state file, with the fields that the alert about its end needs. */
    private record Saved(
            IncidentKind kind,
            String id,
            Instant since,
            String code,
            Problem.Severity severity,
            Subject subject,
            String summary,
            String reporter) {
        static final Codec<Saved> CODEC = Codec.of(Saved.class);

        static Saved of(AlertMessage began) {
            Problem problem = began.tracked().problem();
            return new Saved(
                    began.tracked().kind(),
                    began.tracked().subject(),
                    began.began(),
                    problem.code().id(),
                    problem.severity(),
                    problem.subject(),
                    problem.summary(),
                    problem.reporter());
        }

        TrackedProblem tracked() {
            var received = new ProblemCode.Received(code, severity, subject.kind(), "");
            return new TrackedProblem(
                    kind,
                    id,
                    received.about(subject.name(), arg("summary", summary), arg("message", ""), arg("hint", ""))
                            .withReporter(reporter));
        }
    }

    private final IncidentSource source;
    private final Supplier<AlertConfig> config;
    private final Optional<SavedState> file;
    private final Worker worker;
    private final Clock clock;
    private final Problems problems = new Problems();
    private final WebhookClient client;

    private final IncidentTable table = new IncidentTable();
    private Map<Webhook, WebhookQueue> queues = new HashMap<>();
    /** The last saved contents of the state file; null until the file has been read. */
    private @Nullable List<Saved> saved;

    private Alerts(
            IncidentSource source,
            Supplier<AlertConfig> config,
            Optional<SavedState> file,
            Worker worker,
            Clock clock,
            WebhookClient client) {
        this.source = source;
        this.config = config;
        this.file = file;
        this.worker = worker;
        this.clock = clock;
        this.client = client;
    }

    /** @param file preserves the open incidents across restarts */
    public static Alerts ofBalancer(
            AlertSources sources,
            Peers peers,
            Optional<SavedState> file,
            Worker worker,
            Clock clock,
            WebhookClient client) {
        return new Alerts(
                new ClusterIncidents(sources, peers, worker::nanoTime), sources.config(), file, worker, clock, client);
    }

    /** @param view supplies the backend's view of the cluster, or empty while it is starting */
    public static Alerts ofBackend(
            Supplier<AlertConfig> config,
            Supplier<Optional<ClusterView>> view,
            Optional<SavedState> file,
            Worker worker,
            Clock clock,
            WebhookClient client) {
        var source = new LostContact(view, () -> config.get().after(), worker::nanoTime);
        return new Alerts(source, config, file, worker, clock, client);
    }

    public void start() {
        worker.repeat(
                LONGEST_INTERVAL.dividedBy(EVALUATIONS),
                this::pause,
                () -> source.poll().ifPresent(this::evaluate));
    }

    /** Returns the webhook delivery problems as of the last evaluation. */
    public List<Problem> problems() {
        return problems.get();
    }

    private Duration pause() {
        long after = config.get().after().toNanos();
        long usual = Math.min(LONGEST_INTERVAL.toNanos(), after / EVALUATIONS);
        long longest = Math.min(LONGEST_PAUSE.toNanos(), after / MIN_EVALUATIONS);
        return Duration.ofNanos(Math.max(usual, Math.min(PAUSE_FACTOR * source.pollNanos(), longest)));
    }

    private void evaluate(IncidentSource.Findings found) {
        AlertConfig settings = config.get();
        Instant now = clock.instant().truncatedTo(ChronoUnit.MILLIS);
        updateQueues(settings, found.self());
        problems.set(queues.values().stream()
                .flatMap(queue -> queue.problem().stream())
                .toList());
        if (saved == null) {
            saved = file.map(state -> state.readLines(Saved.CODEC.decoder()::decode))
                    .orElse(List.of());
            saved.forEach(incident -> table.restore(incident.tracked(), incident.since(), now));
        }
        for (AlertMessage due :
                table.update(found.problems(), found.isSender(), found.connected()::contains, settings.after(), now)) {
            boolean silenced = due.ended().isPresent() && source.isInMaintenance(due.tracked(), now);
            AlertMessage message = silenced ? due.as(AlertMessage.Outcome.MAINTENANCE) : due;
            log.warn("{}", message.text());
            queues.values().forEach(queue -> queue.add(message));
        }
        save();
    }

    private void save() {
        List<Saved> open = table.delivered().stream().map(Saved::of).toList();
        if (!open.equals(saved)) {
            saved = open;
            var unused = file.map(
                    state -> state.save(() -> Saved.CODEC.lines().encoder().apply(open)));
        }
    }

    /**
     * Creates and removes queues to match the configured webhooks. A newly added webhook is sent all open incidents,
     * because it may be replacing a misconfigured webhook that never received them.
     */
    private void updateQueues(AlertConfig settings, String self) {
        Map<Webhook, WebhookQueue> next = new HashMap<>();
        for (Webhook webhook : Set.copyOf(settings.webhooks())) {
            WebhookQueue queue = queues.remove(webhook);
            if (queue == null) {
                queue = new WebhookQueue(
                        webhook, self, client, settings.after().dividedBy(EVALUATIONS), worker, this::delivered, clock);
                table.open().forEach(queue::add);
            }
            next.put(webhook, queue);
        }
        queues.values().forEach(WebhookQueue::drop);
        queues = next;
    }

    private void delivered(AlertMessage message) {
        table.markDelivered(message);
        save();
    }

    @Override
    public void close() {
        worker.close();
    }
}
