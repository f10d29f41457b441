package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.peers.MemberReports;
import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.Member;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.seed.io.BoundedHttpClient;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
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
 * Polls the problem list and notifies webhooks when an incident begins and ends. The load balancers coordinate so that
 * only one of them sends each alert. Thread-safe; never blocks.
 */
public final class Alerts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Alerts.class);

    private static final Duration LONGEST_INTERVAL = Duration.ofSeconds(5);

    /**
     * We aim to poll for problems five times during {@code alerts.after}, the delay before a problem triggers an alert.
     */
    private static final int EVALUATIONS = 5;

    /**
     * The minimum number of checks between the start of a problem and its alert ({@code alerts.after}). The load
     * balancers need several rounds to agree on which of them sends the alert.
     */
    private static final int MIN_EVALUATIONS = 4;

    /**
     * Ratio of the pause between polls to the duration of a poll. For example, a 50 ms poll is followed by a 5 s pause.
     * Polling the problem list therefore uses about 1 % of a core at most.
     */
    private static final int PAUSE_FACTOR = 100;

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

    /** How long a peer's incident list remains valid after it arrives. */
    private static final Duration MESSAGE_LIFETIME = LONGEST_PAUSE.multipliedBy(3);

    /**
     * A dummy member ID for the incidents that were saved before a restart. The member with the lowest ID sends the
     * alerts, so the dummy must sort after all real IDs.
     */
    private static final String PREDECESSOR = "\uffff";

    private record Received(Collection<SharedIncident> incidents, Instant at) {}

    private final Supplier<Optional<Status>> status;
    private final Supplier<AlertConfig> config;
    private final Supplier<SharedConfig> shared;

    private final Peers peers;
    private final SavedState file;
    private final MemberReports<Collection<SharedIncident>> reports;
    private final Worker worker;
    private final Clock clock;
    private final Map<String, Received> received = new HashMap<>();
    private final Problems problems = new Problems();
    private @Nullable BoundedHttpClient client;

    // Used only by the worker.

    private final ProblemIncidents problemIncidents = new ProblemIncidents();

    private final IncidentTable table = new IncidentTable();
    private Map<Webhook, WebhookQueue> queues = new HashMap<>();
    private boolean sharedIncidents;
    private long detectionNanos;
    /** The last saved contents of the state file; null until the file has been read. */
    private @Nullable String saved;

    /**
     * Creates the alert service. The suppliers are called each time the service checks for problems.
     *
     * @param status supplies this load balancer's status, or empty while it is still starting
     * @param shared supplies the cluster's configuration, which tells what is under maintenance
     * @param file preserves the open incidents across restarts
     */
    public Alerts(
            Supplier<Optional<Status>> status,
            Supplier<AlertConfig> config,
            Supplier<SharedConfig> shared,
            Peers peers,
            SavedState file,
            Worker worker,
            Clock clock) {
        this.file = file;
        this.status = status;
        this.config = config;
        this.shared = shared;

        this.peers = peers;
        this.reports = new MemberReports<>("alerts", SharedIncident.CODEC, pause(), peers, worker, this::receive);
        this.worker = worker;
        this.clock = clock;
    }

    public void start() {
        reports.open();
        worker.every(
                LONGEST_INTERVAL.dividedBy(EVALUATIONS),
                this::pause,
                () -> peers.view().ifPresent(this::evaluateOrWithdraw));
    }

    private void receive(Member from, Collection<SharedIncident> incidents) {
        String reporter = Reporters.name(from);
        received.put(
                from.id(),
                new Received(
                        incidents.stream()
                                .map(incident -> incident.from(reporter))
                                .toList(),
                        clock.instant()));
    }

    /** Returns the webhook delivery problems as of the last evaluation. */
    public List<Problem> problems() {
        return problems.get();
    }

    private Duration pause() {
        long after = config.get().after().toNanos();
        long usual = Math.min(LONGEST_INTERVAL.toNanos(), after / EVALUATIONS);
        long longest = Math.min(LONGEST_PAUSE.toNanos(), after / MIN_EVALUATIONS);
        return Duration.ofNanos(Math.max(usual, Math.min(PAUSE_FACTOR * detectionNanos, longest)));
    }

    /**
     * Polls for problems and queues any alerts that are due. If polling fails, we withdraw our incident reports so that
     * a peer takes over alerting.
     */
    private void evaluateOrWithdraw(PeerView view) {
        boolean evaluated = false;
        try {
            evaluated = evaluate(view);
        } finally {
            if (!evaluated) {
                reports.withdraw();
            }
        }
    }

    private boolean evaluate(PeerView view) {
        long start = System.nanoTime();
        Optional<Status> settled = status.get();
        if (settled.isEmpty()) {
            return false;
        }
        AlertConfig settings = config.get();
        Instant now = clock.instant();
        if (saved == null) {
            restore(view, now);
        }
        Reporters reporters = Reporters.of(view, settled.get().members());
        List<TrackedProblem> found =
                problemIncidents.find(view.self(), settled.get().problems(), reporters, settings.after(), now);
        detectionNanos = System.nanoTime() - start;

        updateQueues(settings, view.self().name());
        problems.set(queues.values().stream()
                .flatMap(queue -> queue.problem().stream())
                .toList());
        for (AlertMessage due :
                table.update(view.self().id(), found, others(view, now), reporters, settings.after(), now)) {
            boolean silenced = due.ended().isPresent() && isInMaintenance(due.tracked(), now);
            AlertMessage message = silenced ? due.as(AlertMessage.Outcome.MAINTENANCE) : due;
            LOG.warn("{}", message.text());
            queues.values().forEach(queue -> queue.add(message));
        }
        publish();
        return true;
    }

    /**
     * Restores the incidents that were open before a restart, unless other load balancers are present to supply newer
     * information.
     *
     * <p>A restored incident stays open for at least {@code MESSAGE_LIFETIME}. This gives the new process time to
     * detect the problem again, instead of wrongly reporting it as solved.
     */
    private void restore(PeerView view, Instant now) {
        Collection<SharedIncident> open =
                file.read(SharedIncident::read).orElse(Map.of()).values();
        saved = SharedIncident.write(open);
        if (view.all().size() == 1) {
            received.put(PREDECESSOR, new Received(open, now));
        }
    }

    private void save(List<SharedIncident> incidents) {
        String text = SharedIncident.write(incidents.stream()
                .filter(incident -> incident.state() == SharedIncident.State.TOLD)
                .map(incident -> new SharedIncident(
                        incident.tracked(), incident.state(), true, incident.since(), incident.over()))
                .toList());
        if (!text.equals(saved)) {
            saved = text;
            var unused = file.save(() -> text);
        }
    }

    private boolean isInMaintenance(TrackedProblem tracked, Instant now) {
        return switch (tracked.kind()) {
            case APPLICATION_LOST ->
                shared.get().application(tracked.subject()).maintenance(now).isPresent();
            case LOAD_BALANCER_LOST -> shared.get().member(tracked.subject(), tracked.subject()) != AdminState.ENABLED;
            case CERTIFICATE_NOT_RENEWED, PROBLEM -> false;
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
                        webhook,
                        self,
                        this::client,
                        settings.after().dividedBy(EVALUATIONS),
                        worker,
                        this::delivered,
                        clock);
                table.open().forEach(queue::add);
            }
            next.put(webhook, queue);
        }
        queues.values().forEach(WebhookQueue::drop);
        queues = next;
    }

    /** Returns the HTTP client, which is created lazily because most processes never send an alert. */
    private synchronized BoundedHttpClient client() {
        if (client == null) {
            client = BoundedHttpClient.remote(WebhookRequests.TIMEOUT, WebhookRequests.TIMEOUT.multipliedBy(2));
        }
        return client;
    }

    /**
     * Returns the incidents reported by the other load balancers, keyed by member ID.
     *
     * <p>A load balancer may die before sending the alert for an incident. We omit such incidents, so that we stop
     * waiting for that load balancer to send the alert.
     */
    private Map<String, Map<String, SharedIncident>> others(PeerView view, Instant now) {
        Map<String, Map<String, SharedIncident>> others = new HashMap<>();
        Map.copyOf(received).forEach((id, message) -> {
            Map<String, SharedIncident> incidents = new HashMap<>();
            message.incidents()
                    .forEach(incident -> incidents.put(incident.tracked().key(), incident));
            boolean gone = !id.equals(PREDECESSOR) && !view.isAlive(id);
            if (gone || now.isAfter(message.at().plus(MESSAGE_LIFETIME))) {
                incidents.values().removeIf(incident -> incident.state() != SharedIncident.State.TOLD);
                received.remove(id, message);
            }
            others.put(id, incidents);
        });
        return others;
    }

    /**
     * Records that a webhook has accepted a message. Peers are told immediately, so that they do not resend it if this
     * load balancer dies.
     */
    private void delivered(AlertMessage message) {
        table.delivered(message);
        publish();
    }

    /**
     * Sends the open incidents to the peers. When the last incident ends, an empty list is sent once. After that,
     * nothing is sent until a new incident begins.
     */
    private void publish() {
        List<SharedIncident> incidents = table.shared();
        if (!incidents.isEmpty() || sharedIncidents) {
            reports.publish(incidents);
        } else {
            reports.withdraw();
        }
        sharedIncidents = !incidents.isEmpty();
        save(incidents);
    }

    @Override
    public void close() {
        reports.close();
        worker.close();
    }
}
