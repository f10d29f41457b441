package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.process.Worker;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Streams the events of all load balancers to clients as server-sent events. While there are subscribers, one thread
 * polls for new events every second. Thread-safe.
 */
public final class EventFeed implements Feature {

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /**
     * How far back each poll looks. The overlap catches late events from a load balancer that was unresponsive or has a
     * slow clock.
     */
    private static final Duration LATE = Duration.ofMinutes(1);

    /**
     * Interval for sending a keep-alive comment when there are no events, so that clients and proxies know that the
     * connection works.
     */
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(15);

    private static final String COMMENT = ":\n\n";

    /** The state of one client, accessed only on the polling thread. */
    private static final class Subscriber {
        private final Predicate<String> client;
        private final Instant since;
        private final EventDeduplicator sent = new EventDeduplicator();

        private Instant lastSent = Instant.MIN;
        private boolean fresh = true;

        Subscriber(Predicate<String> client, Instant since) {
            this.client = client;
            this.since = since;
        }
    }

    private final FleetView view;
    private final List<Subscriber> subscribers = new ArrayList<>();
    private @Nullable Worker worker;
    private boolean closed;

    public EventFeed(FleetView view) {
        this.view = view;
    }

    /**
     * Adds a subscriber. Never blocks.
     *
     * @param client receives the stream's text, and returns false to unsubscribe
     * @param since only events after this time are sent
     */
    public synchronized void subscribe(Predicate<String> client, Instant since) {
        if (closed) {
            return;
        }
        subscribers.add(new Subscriber(client, since));
        if (worker == null) {
            Worker created = Worker.named("event-feed");
            created.every(INTERVAL, () -> poll(subscriber -> true));
            // Set the field only after scheduling has succeeded. If the thread cannot be started, the field stays null
            // and the next subscribe() tries again.
            worker = created;
        }
        worker.execute(() -> poll(subscriber -> subscriber.fresh));
    }

    /** Returns the current subscribers, and stops the worker if there are none. */
    private synchronized List<Subscriber> present() {
        if (subscribers.isEmpty() && worker != null) {
            worker.close();
            worker = null;
        }
        return List.copyOf(subscribers);
    }

    private void poll(Predicate<Subscriber> due) {
        List<Subscriber> present = present().stream().filter(due).toList();
        if (present.isEmpty()) {
            return;
        }
        Instant now = Instant.now();
        JsonNode latest = events(now.minus(LATE));
        for (Subscriber subscriber : present) {
            boolean missed = subscriber.fresh && subscriber.since.isBefore(now.minus(LATE));
            subscriber.fresh = false;
            if (!send(subscriber, missed ? events(subscriber.since) : latest, now)) {
                synchronized (this) {
                    subscribers.remove(subscriber);
                }
            }
        }
    }

    private JsonNode events(Instant since) {
        return view.read(FleetPart.EVENTS, since.toString()).path(FleetPart.EVENTS.label());
    }

    private static boolean send(Subscriber to, JsonNode events, Instant now) {
        to.sent.forget(now.minus(LATE).minus(LATE));
        StringBuilder text = new StringBuilder();
        for (JsonNode event : to.sent.add(events)) {
            Instant time = EventMerge.time(event).orElse(now);
            if (time.isAfter(to.since)) {
                text.append("id: ")
                        .append(time)
                        .append("\ndata: ")
                        .append(event)
                        .append("\n\n");
            }
        }
        if (text.length() == 0 && now.isBefore(to.lastSent.plus(KEEP_ALIVE))) {
            return true;
        }
        to.lastSent = now;
        return to.client.test(text.length() == 0 ? COMMENT : text.toString());
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (worker != null) {
            worker.close();
        }
    }
}
