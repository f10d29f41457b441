package io.scrimplb.app.acme.order;

import io.scrimplb.app.platform.peers.PeerView;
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
 * Tracks the peers that share automatic certificates with this load balancer, and elects the leader that orders
 * certificates. A peer <em>participates</em> in the sharing once its hello message shows that it uses the same CA.
 *
 * <p>The caller supplies the time. Not thread-safe.
 */
final class AcmeMembers {
    /**
     * How long to wait for a peer's hello message before assuming that the peer does not use automatic certificates.
     */
    static final Duration HELLO_TIMEOUT = Duration.ofSeconds(10);

    /** How long to wait for another load balancer that uses the same CA to send its certificates. */
    static final Duration SYNC_TIMEOUT = Duration.ofSeconds(30);

    /**
     * Interval between the hello messages sent to each peer. Each exchange refreshes the peer's copy of this load
     * balancer's addresses and ACME challenges.
     */
    private static final Duration REPEAT = Duration.ofMinutes(1);

    private static final class Peer {
        private final Instant since;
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
     * The ID of the latest peer to leave without finishing its certificate transfer. Reset to null if that peer later
     * completes the transfer.
     */
    private @Nullable String missed;

    /**
     * Updates the list of peers after a change in cluster membership. Returns the IDs of the load balancers that have
     * left.
     */
    List<String> updateView(PeerView view, Instant now) {
        order = view.all();
        self = view.self().id();
        List<String> gone = view.left().stream().map(Member::id).toList();
        awaited(now).stream().filter(gone::contains).forEach(id -> missed = id);
        gone.forEach(others::remove);
        view.joined().forEach(member -> others.put(member.id(), new Peer(now)));
        return gone;
    }

    /** Returns this load balancer's member ID, or an empty string until the cluster's members are known. */
    String self() {
        return self;
    }

    /**
     * Returns the load balancer that orders the cluster's certificates. This is the oldest one with automatic
     * certificates enabled. During a network partition, each side has its own leader.
     *
     * @return the leader's ID, or empty while we are still learning about our peers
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

    /** Returns the peers that are due for the periodic hello message, and resets their timers. */
    List<String> takeDueForHello(Instant now) {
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

    /**
     * Records a peer's confirmation that it is ready to answer this load balancer's ACME challenges.
     *
     * @param revision the version of the challenge list that the peer confirmed
     */
    void confirmed(String id, long revision) {
        Peer other = others.get(id);
        if (other != null) {
            other.confirmed = Math.max(other.confirmed, revision);
        }
    }

    /**
     * Returns the peers that have not yet acknowledged our list of ACME challenges. Peers without automatic
     * certificates are ignored.
     *
     * @param revision the minimum version of the list that a peer must have acknowledged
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

    /**
     * Returns the peers that share certificates with this load balancer. Each member ID maps to the public key used to
     * encrypt secrets for that peer.
     */
    Map<String, PublicKey> participants() {
        Map<String, PublicKey> participants = new LinkedHashMap<>();
        others.forEach((id, other) -> {
            if (other.key != null) {
                participants.put(id, other.key);
            }
        });
        return participants;
    }

    /**
     * Returns the peers that do not take part in certificate sharing. To take part, a peer must send a hello message in
     * time and use the same CA.
     */
    List<String> nonParticipants(Instant now) {
        return ids(other -> other.key == null && other.isTooLate(now));
    }

    /** Returns the peers whose certificates this load balancer is still waiting for. */
    List<String> awaited(Instant now) {
        return ids(other -> other.isAwaited(now));
    }

    /**
     * Returns whether this load balancer may be missing certificates because a peer left the cluster before sending
     * them all. The result becomes false again if that peer rejoins and completes the transfer.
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

    /** Returns the IP addresses of all peers that share certificates with this load balancer. */
    Set<InetAddress> addresses() {
        Set<InetAddress> all = new HashSet<>();
        others.values().forEach(other -> all.addAll(other.addresses));
        return all;
    }
}
