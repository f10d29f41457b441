package io.scrimplb.app.monitoring.alert;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.Backoff;
import io.scrimplb.io.IoErrorText;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers alert messages to one webhook. A message is retried until the webhook accepts or permanently rejects it.
 * Messages about the same incident are delivered in order, while other messages may overtake a failed message.
 *
 * <p>All methods must run on the alerts thread. None of them blocks.
 */
final class WebhookQueue {
    private static final Logger log = LoggerFactory.getLogger(WebhookQueue.class);

    /** Maximum number of queued messages. When the queue is full, the oldest message is dropped. */
    private static final int CAPACITY = 1_000;

    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(1);
    /** Upper limit for Retry-After, so that a wrong header cannot silence alerts for hours. */
    private static final Duration LONGEST_RETRY_AFTER = Duration.ofMinutes(5);

    private final Webhook webhook;
    private final WebhookClient client;
    private final Backoff backoff;
    private final Worker worker;
    private final Consumer<AlertMessage> delivered;
    private final Clock clock;
    private final String sender;

    private final Deque<AlertMessage> waiting = new ArrayDeque<>();
    /**
     * The messages whose delivery failed. Later messages about the same incident also go here, to preserve their order.
     * This queue is served only when {@code waiting} is empty.
     */
    private final Deque<AlertMessage> failed = new ArrayDeque<>();
    /** True while a request is in flight or a retry delay is running. */
    private boolean busy;

    private int retries;
    private String fault = "";
    private @Nullable Problem problem;

    /**
     * @param sender the name of this machine
     * @param firstPause the initial retry delay. The delay doubles with each retry, up to one minute
     * @param delivered called when the webhook accepts a message
     */
    WebhookQueue(
            Webhook webhook,
            String sender,
            WebhookClient client,
            Duration firstPause,
            Worker worker,
            Consumer<AlertMessage> delivered,
            Clock clock) {
        this.webhook = webhook;
        this.sender = sender;
        this.client = client;
        this.backoff = new Backoff(firstPause, LONGEST_PAUSE);
        this.worker = worker;
        this.delivered = delivered;
        this.clock = clock;
    }

    void add(AlertMessage message) {
        if (waiting.size() + failed.size() == CAPACITY) {
            (failed.isEmpty() ? waiting : failed).removeFirst();
        }
        boolean follows = failed.stream().anyMatch(other -> isSameIncident(other, message));
        (follows ? failed : waiting).addLast(message);
        sendNext();
    }

    /** Discards all queued messages because the webhook was removed from the configuration. */
    void drop() {
        waiting.clear();
        failed.clear();
    }

    /** Returns the current delivery problem, or empty if the webhook is accepting messages. */
    Optional<Problem> problem() {
        return Optional.ofNullable(problem);
    }

    private static boolean isSameIncident(AlertMessage first, AlertMessage other) {
        return first.tracked().key().equals(other.tracked().key());
    }

    private void sendNext() {
        AlertMessage next = waiting.isEmpty() ? failed.peekFirst() : waiting.peekFirst();
        if (busy || next == null) {
            return;
        }

        var unused = client.send(webhook, next, sender)
                .whenCompleteAsync(
                        (response, error) -> {
                            if (response == null) {
                                // The webhook did not respond. This particular message may have made it hang or crash,
                                // so let the other messages go first.
                                moveToRetryQueue(next);
                                retryAfter(backoff.after(retries + 1), IoErrorText.text(error), "");
                            } else {
                                handleResponse(next, WebhookResponse.of(response, clock.instant()));
                            }
                        },
                        worker);
        busy = true;
    }

    private void handleResponse(AlertMessage message, WebhookResponse response) {
        String reason = "status " + response.status();
        String quote = WebhookResponse.quote(response.text(), webhook);
        if (response.accepted()) {
            remove(message);
            if (problem != null && failed.isEmpty()) {
                log.info("alerts are reaching {} again", host());
                problem = null;
                fault = "";
            }
            delivered.accept(message);
        } else if (response.isFinal()) {
            log.warn(
                    "{} rejected an alert with {}{}. It will not be resent. The alert was: {}",
                    host(),
                    reason,
                    quote,
                    message.text());
            report(
                    "refused " + reason,
                    MonitoringProblem.WEBHOOK_REFUSED.about(host(), arg("response", reason + quote)));
            remove(message);
        } else {
            moveToRetryQueue(message);
            Duration wanted = response.retryAfter().orElse(Duration.ZERO);
            Duration bounded = wanted.compareTo(LONGEST_RETRY_AFTER) < 0 ? wanted : LONGEST_RETRY_AFTER;
            Duration pause = backoff.after(retries + 1);
            retryAfter(pause.compareTo(bounded) < 0 ? bounded : pause, reason, quote);
            return;
        }
        retries = 0;
        busy = false;
        sendNext();
    }

    private void remove(AlertMessage message) {
        if (!waiting.removeFirstOccurrence(message)) {
            failed.removeFirstOccurrence(message);
        }
    }

    /**
     * Moves a failed message to the back of the retry queue, so that it does not hold up messages about other
     * incidents. All messages about the same incident move with it, to keep them in order.
     */
    private void moveToRetryQueue(AlertMessage message) {
        for (Deque<AlertMessage> queue : List.of(failed, waiting)) {
            List<AlertMessage> incident = queue.stream()
                    .filter(other -> isSameIncident(other, message))
                    .toList();
            queue.removeAll(incident);
            failed.addAll(incident);
        }
    }

    private void retryAfter(Duration time, String reason, String quote) {
        if (report(reason, MonitoringProblem.WEBHOOK_UNAVAILABLE.about(host(), arg("error", reason + quote)))) {
            log.warn("an alert could not be delivered to {} and will be resent: {}{}", host(), reason, quote);
        }
        retries++;
        worker.after(time, () -> {
            busy = false;
            sendNext();
        });
    }

    /**
     * Records a delivery problem. The next successful delivery clears the problem.
     *
     * @param kind the type of failure, without any text from the response
     * @return true if the type of failure has changed
     */
    private boolean report(String kind, Problem found) {
        if (kind.equals(fault)) {
            return false;
        }
        fault = kind;
        problem = found.withSince(clock.instant());
        return true;
    }

    /** Returns the webhook's host for use in messages. The path is omitted because it may contain a secret. */
    private String host() {
        return webhook.url().getHost();
    }
}
