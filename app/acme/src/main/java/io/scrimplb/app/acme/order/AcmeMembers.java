package io.scrimplb.app.acme.order;

import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.membership.Member;
import java.net.InetAddress;
import java.security.PublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the other load balancers for certificate sharing. A peer that uses the same CA announces its participation
 * with a periodic hello message. This class records which peers participate, which have sent all their certificates,
 * when to send each peer the next hello, and which load balancer places orders. The caller supplies the time. Not
 * thread-safe.
 */
final class AcmeMembers {
    /**
     * How long to wait for a peer's hello message before assuming that the peer does not use automatic certificates.
     */
    static final Duration HELLO_TIMEOUT = Duration.ofSeconds(10);

    /** How long to wait for a participating peer to send its certificates. */
    static final Duration SYNC_TIMEOUT = Duration.ofSeconds(30);

    /**
     * Interval between the hello messages sent to each peer. Each exchange refreshes the peer's copy of this load
     * balancer's addresses and ACME challenges.
     */
    private static final Duration REPEAT = Duration.ofMinutes(1);

    private static final class Peer {
        private Instant since;
        private @Nullable PublicKey key;
        private @Nullable Instant helloSentAt;
        private Set<InetAddress> addresses = Set.of();
        private boolean complete;

        private long confirmed = Long.MIN_VALUE;

        private Peer(Instant since) {
            this.since = since;
        }

        private boolean isTooLate(Instant now) {
            return !now.isBefore(since.plus(HELLO_TIMEOUT));
        }

        /**
         * Returns whether this load balancer is still waiting to hear if the peer uses automatic certificates. The wait
         * ends with the peer's announcement or a timeout.
         */
        private boolean isUnknown(Instant now) {
            return key == null && !isTooLate(now);
        }

        private boolean isAwaited(Instant now) {
            return !complete && now.isBefore(since.plus(key == null ? HELLO_TIMEOUT : SYNC_TIMEOUT));
        }
    }

    private final Map<String, Peer> others = new LinkedHashMap<>();
    private List<Member> order = List.of();
    private String self = "";

    /**
     * The ID of the last peer that left the cluster before sending all its certificates. Cleared if that peer returns
     * and sends the rest.
     */
    private @Nullable String missed;

    /** Applies a view. Returns the ids of the load balancers that have left. */
    List<String> view(PeerView view, Instant now) {
        order = view.all();
        self = view.self().id();
        List<String> gone = view.left().stream().map(Member::id).toList();
        awaited(now).stream().filter(gone::contains).forEach(id -> missed = id);
        gone.forEach(others::remove);
        view.joined().forEach(member -> others.put(member.id(), new Peer(now)));
        return gone;
    }

    /**
     * Adjusts the timers after the system clock was changed, so that no peer gains or loses time.
     *
     * @param step the clock change; negative if the clock was set back
     */
    void clockSet(Duration step) {
        others.values().forEach(other -> {
            other.since = other.since.plus(step);
            other.helloSentAt = null;
        });
    }

    /** Returns this load balancer's ID, or an empty string before the first view. */
    String self() {
        return self;
    }

    /**
     * Returns the load balancer that orders certificates, which is the oldest member that uses automatic certificates.
     * Members with the same cluster view agree on who is oldest, so each side of a partition has exactly one leader.
     *
     * @return empty before the first view, and while it is still unknown whether an older member uses automatic
     *     certificates
     */
    Optional<String> leader(Instant now) {
        for (Member member : order) {
            Peer other = others.get(member.id());
            if (other == null || other.key != null) {
                return Optional.of(member.id());
            }
            if (other.isUnknown(now)) {
                return Optional.empty();
            }
        }
        return Optional.empty();
    }

    /** Returns the peers to which the periodic hello message should be sent now, and records it as sent. */
    List<String> dueForHello(Instant now) {
        List<String> due = new ArrayList<>();
        others.forEach((id, other) -> {
            if (other.helloSentAt == null || !now.isBefore(other.helloSentAt.plus(REPEAT))) {
                other.helloSentAt = now;
                due.add(id);
            }
        });
        return due;
    }

    /** Records a peer's hello message, which shows that the peer takes part in certificate sharing. */
    void helloReceived(String id, PublicKey key, Set<InetAddress> addresses) {
        Peer other = others.get(id);
        if (other != null) {
            other.key = key;
            other.addresses = addresses;
        }
    }

    /** Records that all certificates of a load balancer have been fetched. */
    void markFetched(String id) {
        Peer other = others.get(id);
        if (other != null) {
            other.complete = true;
            if (id.equals(missed)) {
                missed = null;
            }
        }
    }

    /** Records that a peer is serving this load balancer's challenges up to the given revision. */
    void confirmed(String id, long revision) {
        Peer other = others.get(id);
        if (other != null) {
            other.confirmed = Math.max(other.confirmed, revision);
        }
    }

    /**
     * Returns the peers that have not yet confirmed that they can answer this load balancer's ACME challenges, as of
     * the given revision. Peers that are known not to use automatic certificates are left out.
     */
    Set<String> unconfirmed(long revision, Instant now) {
        Set<String> missing = new HashSet<>();
        others.forEach((id, other) -> {
            if (other.confirmed < revision && (other.key != null || other.isUnknown(now))) {
                missing.add(id);
            }
        });
        return missing;
    }

    /** Returns the participating peers, each with its public encryption key. */
    Map<String, PublicKey> participants() {
        Map<String, PublicKey> participants = new LinkedHashMap<>();
        others.forEach((id, other) -> {
            if (other.key != null) {
                participants.put(id, other.key);
            }
        });
        return participants;
    }

    /** Returns the peers that did not announce their participation in time. */
    List<String> nonParticipants(Instant now) {
        return ids(other -> other.key == null && other.isTooLate(now));
    }

    /** Returns the peers that may still send certificates. */
    List<String> awaited(Instant now) {
        return ids(other -> other.isAwaited(now));
    }

    /**
     * Returns whether a peer left the cluster before it had sent all its certificate data. The data may still arrive,
     * because a busy peer is sometimes mistaken for dead and then rejoins.
     */
    boolean missesOne() {
        return missed != null;
    }

    private List<String> ids(Predicate<Peer> which) {
        return others.entrySet().stream()
                .filter(entry -> which.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the addresses of all participating peers. */
    Set<InetAddress> addresses() {
        Set<InetAddress> all = new HashSet<>();
        others.values().forEach(other -> all.addAll(other.addresses));
        return all;
    }
}
