package io.scrimplb.membership.announce;

import io.scrimplb.io.Backoff;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.wire.WireMessage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stores the announcements that a load balancer has received, and decides when to request each one again. Times are
 * milliseconds from a monotonic clock. Not thread-safe.
 */
public final class BackendTable {
    /**
     * A request for a backend to send its current announcement.
     *
     * @param knownRevision the revision that this load balancer already has, or {@link WireMessage#NOTHING_KNOWN}
     */
    public record AnnouncementRequest(Member backend, long knownRevision) {}

    /**
     * What this load balancer knows about a backend.
     *
     * @param facts the backend's address, credential and permissions, verified by us or by another load balancer
     */
    public record Known(MemberDocument announcement, MemberFacts facts) {}

    /**
     * Delay before a new backend is asked for its announcement. The backend normally sends the announcement unasked
     * within this time.
     */
    static final long FIRST_MILLIS = 50;

    /** Initial retry delay for an unanswered query. It doubles on each retry, up to the maximum. */
    static final long BACKOFF_MILLIS = 100;

    static final long MAX_BACKOFF_MILLIS = 5_000;

    /** Interval for querying a backend again after it has responded, in case an announcement was lost. */
    static final long CONFIRMED_MILLIS = 60_000;

    /** Delays vary randomly by up to this fraction, so that members do not act in lockstep. */
    private static final double JITTER = 0.2;

    private final Map<String, Backend> backends = new HashMap<>();
    private final RandomGenerator random;

    public BackendTable(RandomGenerator random) {
        this.random = random;
    }

    /**
     * Handles a change in cluster membership. Backends that have left are forgotten, and new ones will be asked for
     * their announcements.
     *
     * @param members all members except the local member
     * @param merged whether a network partition has just ended, in which case every backend is asked again
     */
    public void viewChanged(Collection<Member> members, boolean merged, long now) {
        Set<String> present = members.stream().map(Member::id).collect(Collectors.toSet());

        backends.keySet().retainAll(present);

        for (Member member : members) {
            Backend backend = backends.get(member.id());
            if (backend == null) {
                backends.put(member.id(), new Backend(member, now + FIRST_MILLIS));
            } else if (merged) {
                backend.askNext(now);
            }
        }
    }

    /**
     * Schedules a request for a backend's current announcement. Called after dropping a message from that backend,
     * because the message may have been an announcement.
     */
    public void messageDropped(String id, long now) {
        Backend backend = backends.get(id);
        if (backend != null) {
            backend.askBy(now + backoff(1));
        }
    }

    /**
     * Returns a backend's report of its load, health and drain state if it is the newest one.
     *
     * <p>Returns empty if the report is outdated or the backend's announcement has not arrived yet. Nothing is lost,
     * because backends repeat these reports.
     */
    public Optional<BackendCondition> acceptCondition(String id, long sequence, BackendCondition condition) {
        Backend backend = backends.get(id);
        if (backend == null || backend.known == null || sequence <= backend.conditionSequence) {
            return Optional.empty();
        }
        backend.conditionSequence = sequence;
        return Optional.of(condition);
    }

    public Optional<Known> known(String id) {
        Backend backend = backends.get(id);
        return backend == null ? Optional.empty() : Optional.ofNullable(backend.known);
    }

    /**
     * Stores an announcement received directly from a backend, and returns whether anything changed.
     *
     * @param shown the backend's address, credential and permissions, taken from its connection
     */
    public boolean announced(String id, MemberDocument announcement, MemberFacts shown, long now) {
        Backend backend = backends.get(id);
        if (backend == null) {
            return false;
        }
        MemberFacts facts = backend.addProof(shown);
        if (announcement.revision() < backend.directRevision()) {
            return false;
        }
        backend.askNext(now + jittered(CONFIRMED_MILLIS));

        // Until now we may have had only a copy of the announcement from another load balancer. This one comes from the
        // backend itself, so it takes precedence even if the revision is the same.
        backend.direct = true;
        return backend.learn(new Known(announcement, facts));
    }

    /**
     * Handles a backend's confirmation that its announcement has not changed.
     *
     * @param facts the backend's verified address, credential and permissions, which can change independently of the
     *     announcement
     * @return the backend's updated entry, or empty if nothing changed
     */
    public Optional<Known> confirmUnchanged(String id, long revision, MemberFacts facts, long now) {
        Backend backend = backends.get(id);
        if (backend == null) {
            return Optional.empty();
        }
        if (backend.known == null || backend.known.announcement().revision() != revision) {
            backend.addProof(facts);
            backend.askNext(now + backoff(1));
            return Optional.empty();
        }
        backend.direct = true;
        backend.askNext(now + jittered(CONFIRMED_MILLIS));
        return connected(id, facts);
    }

    /**
     * Records the address, credential and permissions of a backend's new connection. Returns the backend's updated
     * entry if any of them changed.
     */
    public Optional<Known> connected(String id, MemberFacts facts) {
        Backend backend = backends.get(id);
        if (backend == null) {
            return Optional.empty();
        }
        return backend.relearn(backend.addProof(facts));
    }

    /**
     * Handles an announcement relayed by another load balancer. Information received directly from the backend takes
     * precedence. Returns the backend's updated state, or empty if nothing changed.
     */
    public Optional<Known> reportedByOther(String id, MemberDocument announcement, MemberFacts reported) {
        Backend backend = backends.get(id);
        if (backend == null) {
            return Optional.empty();
        }
        // Discard a loopback address reported by another load balancer, because here it would point to the wrong host.
        MemberFacts theirs =
                reported.address().filter(InetAddress::isLoopbackAddress).isPresent()
                        ? reported.at(Optional.empty())
                        : reported;
        MemberFacts facts = backend.proved == null ? theirs : backend.proved.orAddressOf(theirs);
        if (backend.direct || announcement.revision() <= backend.knownRevision()) {
            return backend.proved == null ? Optional.empty() : backend.relearn(facts);
        }
        Known next = new Known(announcement, facts);

        backend.learn(next);
        return Optional.of(next);
    }

    /**
     * Returns the backends to ask for their announcements now. Each will be returned again, at growing intervals, until
     * it responds.
     */
    public List<AnnouncementRequest> takeDue(long now) {
        List<AnnouncementRequest> due = new ArrayList<>();
        for (Backend backend : backends.values()) {
            if (backend.nextAsk <= now) {
                backend.attempts++;
                backend.nextAsk = now + backoff(backend.attempts);
                due.add(new AnnouncementRequest(backend.member, backend.knownRevision()));
            }
        }
        return due;
    }

    /** Returns the time of the next scheduled query, or empty if there are no backends. */
    public OptionalLong nextDue() {
        return backends.values().stream().mapToLong(b -> b.nextAsk).min();
    }

    /** Returns the entries of all backends whose announcement has arrived, keyed by backend id. */
    public Map<String, Known> known() {
        Map<String, Known> known = new HashMap<>();
        backends.forEach((id, backend) -> {
            if (backend.known != null) {
                known.put(id, backend.known);
            }
        });
        return known;
    }

    /**
     * Returns the delay before the next query, in milliseconds.
     *
     * @param attempts the number of consecutive unanswered queries; at least one
     */
    private long backoff(int attempts) {
        return jittered(Backoff.ofMillis(BACKOFF_MILLIS, MAX_BACKOFF_MILLIS)
                .after(attempts)
                .toMillis());
    }

    private long jittered(long millis) {
        return Math.round(millis * (1 - JITTER + 2 * JITTER * random.nextDouble()));
    }

    private static final class Backend {
        private final Member member;
        private @Nullable Known known;
        /**
         * The backend's address, credential and permissions, taken from its connection to this load balancer. Null
         * until it has connected.
         */
        private @Nullable MemberFacts proved;
        /**
         * Whether the backend itself sent or confirmed the announcement. False if it is known only through another load
         * balancer.
         */
        private boolean direct;

        private long conditionSequence;
        private int attempts;
        private long nextAsk;

        Backend(Member member, long nextAsk) {
            this.member = member;
            this.nextAsk = nextAsk;
        }

        boolean learn(Known next) {
            boolean changed = !next.equals(known);
            known = next;
            return changed;
        }

        /**
         * Replaces the address, credential and permissions stored with the announcement. Returns the updated entry, or
         * empty if nothing changed.
         */
        Optional<Known> relearn(MemberFacts facts) {
            Known last = known;
            return last != null && learn(new Known(last.announcement(), facts))
                    ? Optional.ofNullable(known)
                    : Optional.empty();
        }

        /**
         * Stores the backend's verified permissions and address. If the argument has no address, the old address is
         * kept.
         */
        MemberFacts addProof(MemberFacts shown) {
            MemberFacts now = proved == null ? shown : shown.orAddressOf(proved);
            now = known == null ? now : now.orAddressOf(known.facts());
            proved = now;
            return now;
        }

        long knownRevision() {
            return known == null
                    ? WireMessage.NOTHING_KNOWN
                    : known.announcement().revision();
        }

        long directRevision() {
            return direct ? knownRevision() : WireMessage.NOTHING_KNOWN;
        }

        /** Schedules a query no later than the given time. It never postpones an earlier query. */
        void askBy(long at) {
            nextAsk = Math.min(nextAsk, at);
        }

        void askNext(long at) {
            attempts = 0;
            nextAsk = at;
        }
    }
}
