package io.scrimplb.app.routing.control;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.platform.certificates.TlsMaterial;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The event queue of the control thread. Posting never blocks. Only the latest announcement of each member is kept, so
 * the number of queued announcements is bounded by the number of members. Thread-safe.
 */
final class Mailbox {
    /**
     * Maximum number of queued cluster problems. Dropping the excess is harmless, because the problems are only
     * displayed on the status page.
     */
    private static final int MAX_CLUSTER_PROBLEMS = 100;

    sealed interface Event {}

    record ViewEvent(ClusterView view) implements Event {}

    /** @param change modifies the registry, and returns true if the proxy's configuration may need an update */
    record RegistryEvent(Predicate<Registry> change) implements Event {}

    /** A task that waits with the announcements while they are throttled, so that it cannot overtake them. */
    record OrderedEvent(Consumer<Registry> task) implements Event {}

    record MaterialEvent(TlsMaterial material) implements Event {}

    record ClusterProblemEvent(ClusterProblem problem) implements Event {}

    static final class AnnouncementEvent implements Event {
        final Member member;
        Announcement latest;
        MemberFacts facts;
        /** Whether a cluster view was posted after this announcement. */
        boolean followedByView;

        AnnouncementEvent(Member member, Announcement latest, MemberFacts facts) {
            this.member = member;
            this.latest = latest;
            this.facts = facts;
        }
    }

    private List<Event> events = new ArrayList<>();
    /** The queued announcement of each member, by member ID. */
    private final Map<String, AnnouncementEvent> announcements = new HashMap<>();

    private int clusterProblems;
    private boolean closed;

    synchronized void postView(ClusterView view) {
        // Later announcements must be processed after this membership change. Mark the queued announcements, so
        // that a later one cannot jump the queue by overwriting one of them.
        announcements.values().forEach(event -> event.followedByView = true);
        post(new ViewEvent(view));
    }

    synchronized void postAnnouncement(Member member, Announcement announcement, MemberFacts facts) {
        AnnouncementEvent waiting = announcements.get(member.id());
        if (waiting != null) {
            if (announcement.revision() < waiting.latest.revision()) {
                return;
            }
            if (!waiting.followedByView) {
                waiting.latest = announcement;
                waiting.facts = facts;
                return;
            }
            events.remove(waiting);
        }
        AnnouncementEvent event = new AnnouncementEvent(member, announcement, facts);
        announcements.put(member.id(), event);
        post(event);
    }

    synchronized void postTlsMaterial(TlsMaterial material) {
        // The new certificates supersede any that are still queued.
        events.removeIf(MaterialEvent.class::isInstance);
        post(new MaterialEvent(material));
    }

    synchronized void postProblem(ClusterProblem problem) {
        if (clusterProblems < MAX_CLUSTER_PROBLEMS) {
            clusterProblems++;
            post(new ClusterProblemEvent(problem));
        }
    }

    synchronized void post(Event event) {
        events.add(event);
        notifyAll();
    }

    synchronized void close() {
        closed = true;
        notifyAll();
    }

    /**
     * Removes and returns all events, waiting for an event if the mailbox is empty.
     *
     * @return the events, an empty list on timeout, or null if the mailbox is closed
     */
    @Nullable
    List<Event> take(long timeoutNanos) throws InterruptedException {
        return take(timeoutNanos, event -> true);
    }

    /**
     * Like {@link #take(long)}, but leaves announcements in the mailbox. Used while their processing is being
     * throttled. The mailbox holds at most one announcement per member, so it is safe to leave them there.
     */
    @Nullable
    List<Event> takeOthers(long timeoutNanos) throws InterruptedException {
        return take(timeoutNanos, event -> !(event instanceof AnnouncementEvent || event instanceof OrderedEvent));
    }

    private synchronized @Nullable List<Event> take(long timeoutNanos, Predicate<Event> wanted)
            throws InterruptedException {
        long end = System.nanoTime() + timeoutNanos;
        while (events.stream().noneMatch(wanted) && !closed) {
            long left = end - System.nanoTime();
            if (left <= 0) {
                break;
            }
            // Rounded up, since wait(0) waits forever, and waking up early would spin.
            wait(left / 1_000_000 + 1);
        }
        if (closed) {
            return null;
        }
        List<Event> taken = new ArrayList<>();
        List<Event> left = new ArrayList<>();
        events.forEach(event -> (wanted.test(event) ? taken : left).add(event));
        events = left;
        announcements.values().removeIf(wanted);
        clusterProblems = 0;
        return taken;
    }
}
