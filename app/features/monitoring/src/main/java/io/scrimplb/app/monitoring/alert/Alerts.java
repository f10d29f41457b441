package io.scrimplb.app.monitoring.alert;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.app.monitoring.report.ProblemReport;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.spec.AdminState;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the problem list and notifies webhooks when an incident begins and ends. Of the load balancers that have a
 * webhook, the oldest reports new incidents for the whole cluster. After it leaves, the next one reports the ongoing
 * incidents again. Only a loss of protection is reported by each load balancer itself, if it has a webhook, so that a
 * restart does not repeat the alert. Thread-safe; never blocks.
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

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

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

    private final AlertSources sources;

    private final Peers peers;
    private final SavedState file;
    private final Worker worker;
    private final Clock clock;
    private final Problems problems = new Problems();
    private final WebhookClient client;

    private final IncidentTable table = new IncidentTable();
    private Map<Webhook, WebhookQueue> queues = new HashMap<>();
    private long detectionNanos;
    /** The last saved contents of the state file; null until the file has been read. */
    private @Nullable List<Saved> saved;

    /** @param file preserves the open incidents across restarts */
    public Alerts(
            AlertSources sources, Peers peers, SavedState file, Worker worker, Clock clock, WebhookClient client) {
        this.client = client;
        this.sources = sources;
        this.peers = peers;
        this.file = file;
        this.worker = worker;
        this.clock = clock;
    }

    public void start() {
        worker.repeat(
                LONGEST_INTERVAL.dividedBy(EVALUATIONS),
                this::pause,
                () -> peers.view().ifPresent(this::evaluate));
    }

    /** Returns the webhook delivery problems as of the last evaluation. */
    public List<Problem> problems() {
        return problems.get();
    }

    private Duration pause() {
        long after = sources.config().get().after().toNanos();
        long usual = Math.min(LONGEST_INTERVAL.toNanos(), after / EVALUATIONS);
        long longest = Math.min(LONGEST_PAUSE.toNanos(), after / MIN_EVALUATIONS);
        return Duration.ofNanos(Math.max(usual, Math.min(PAUSE_FACTOR * detectionNanos, longest)));
    }

    private void evaluate(PeerView view) {
        long start = worker.nanoTime();
        Status status = sources.status().get().orElse(null);
        if (status == null) {
            return;
        }
        detectionNanos = worker.nanoTime() - start;
        Map<String, ProblemReport> reports = sources.peers().get();
        AlertConfig settings = sources.config().get();
        Instant now = clock.instant().truncatedTo(ChronoUnit.MILLIS);
        updateQueues(settings, view.self().name());
        problems.set(queues.values().stream()
                .flatMap(queue -> queue.problem().stream())
                .toList());
        if (saved == null) {
            saved = file.readLines(Saved.CODEC.decoder()::decode);
            saved.forEach(incident -> table.restore(incident.tracked(), incident.since(), now));
        }
        boolean isSender = view.all().stream()
                .takeWhile(member -> !member.id().equals(view.self().id()))
                .map(older -> reports.get(older.id()))
                .noneMatch(report -> report != null && report.sendsAlerts());
        for (AlertMessage due : table.update(
                find(view, status, reports),
                isSender,
                connected(view, status, reports)::contains,
                settings.after(),
                now)) {
            boolean silenced = due.ended().isPresent() && isInMaintenance(due.tracked(), now);
            AlertMessage message = silenced ? due.as(AlertMessage.Outcome.MAINTENANCE) : due;
            log.warn("{}", message.text());
            queues.values().forEach(queue -> queue.add(message));
        }
        save();
    }

    /** Returns the problems of the cluster. If several load balancers see a problem, our own description is used. */
    private static List<TrackedProblem> find(PeerView view, Status status, Map<String, ProblemReport> reports) {
        Map<String, String> backends = new HashMap<>();
        status.members().stream()
                .filter(member -> member.role() == Role.BACKEND)
                .forEach(backend -> backends.put(backend.handle(), nameOf(backend)));
        Map<String, TrackedProblem> found = new LinkedHashMap<>();
        for (Member peer : view.others()) {
            ProblemReport report = reports.get(peer.id());
            if (report != null) {
                TrackedProblem.group(peer, withReporters(report.problems(), backends, nameOf(peer))).stream()
                        .filter(tracked -> !(tracked.isLossOfProtection() && report.sendsAlerts()))
                        .forEach(tracked -> found.put(tracked.key(), tracked));
            }
        }
        TrackedProblem.group(view.self(), withReporters(status.problems(), backends, ""))
                .forEach(tracked -> found.put(tracked.key(), tracked));
        return List.copyOf(found.values());
    }

    /** Names the reporter of each problem in a way that survives its restart. */
    private static List<Problem> withReporters(List<Problem> problems, Map<String, String> backends, String balancer) {
        return problems.stream()
                .map(problem -> problem.withReporter(backends.getOrDefault(problem.reporter(), balancer)))
                .toList();
    }

    private static Set<String> connected(PeerView view, Status status, Map<String, ProblemReport> reports) {
        Set<String> names = new HashSet<>();
        view.others().stream().filter(peer -> reports.containsKey(peer.id())).forEach(peer -> names.add(nameOf(peer)));
        status.members().stream()
                .filter(member -> member.condition() == MemberStatus.Condition.CONFIRMED)
                .forEach(backend -> names.add(nameOf(backend)));
        return names;
    }

    private static String nameOf(Member balancer) {
        return "the load balancer " + balancer.name() + " at " + AddressText.of(balancer.address());
    }

    private static String nameOf(MemberStatus backend) {
        return "the backend " + backend.host();
    }

    private void save() {
        List<Saved> open = table.delivered().stream().map(Saved::of).toList();
        if (!open.equals(saved)) {
            saved = open;
            var unused = file.save(() -> Saved.CODEC.lines().encoder().apply(open));
        }
    }

    private boolean isInMaintenance(TrackedProblem tracked, Instant now) {
        return switch (tracked.kind()) {
            case APPLICATION_LOST ->
                sources.shared()
                        .get()
                        .application(tracked.subject())
                        .maintenance(now)
                        .isPresent();
            case LOAD_BALANCER_LOST ->
                sources.shared().get().member(tracked.subject(), tracked.subject()) != AdminState.ENABLED;
            case CERTIFICATE_NOT_RENEWED, PROTECTION_LOST, PROBLEM -> false;
        };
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
