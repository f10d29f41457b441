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
 * The load balancers of the cluster, as far as automatic certificates are concerned: which of them take part, which
 * have sent all they have, when to send the next hello, and which one orders. Not thread-safe; the time comes from the
 * caller.
 */
final class AcmeMembers {
    /** How long to wait for a load balancer that may not take part, because of its configuration. */
    static final Duration HELLO_TIMEOUT = Duration.ofSeconds(10);

    /** How long to wait for the certificates of one that takes part. */
    static final Duration SYNC_TIMEOUT = Duration.ofSeconds(30);

    /** Interval between hellos, which refresh the addresses and challenges of a load balancer. */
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

        /** It has not said yet that it takes part, and may still do so. */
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

    /** The last one that left while it was awaited, until it has answered after all. */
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
     * The clock of this machine was set. Nobody is given more or less time for that.
     *
     * @param step negative if it was set back
     */
    void clockSet(Duration step) {
        others.values().forEach(other -> {
            other.since = other.since.plus(step);
            other.helloSentAt = null;
        });
    }

    /** The id of this load balancer; empty before the first view. */
    String self() {
        return self;
    }

    /**
     * The load balancer that orders certificates: the oldest one that takes part. All members of a view see the same
     * order, so each side of a partition has exactly one.
     *
     * @return empty before the first view, and while an older one may still say that it takes part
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

    /** Load balancers to send a hello to now. Each hello counts as sent. */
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

    /** A load balancer has sent a hello, so it takes part. */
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

    /** A load balancer answers the challenges of this one, up to a revision. */
    void confirmed(String id, long revision) {
        Peer other = others.get(id);
        if (other != null) {
            other.confirmed = Math.max(other.confirmed, revision);
        }
    }

    /** Load balancers that do not answer the challenges of a revision yet, and have to. */
    Set<String> unconfirmed(long revision, Instant now) {
        Set<String> missing = new HashSet<>();
        others.forEach((id, other) -> {
            if (other.confirmed < revision && (other.key != null || other.isUnknown(now))) {
                missing.add(id);
            }
        });
        return missing;
    }

    /** The other load balancers that take part, with the key to encrypt for them. */
    Map<String, PublicKey> participants() {
        Map<String, PublicKey> participants = new LinkedHashMap<>();
        others.forEach((id, other) -> {
            if (other.key != null) {
                participants.put(id, other.key);
            }
        });
        return participants;
    }

    /** Load balancers that had time to say that they take part, and did not. */
    List<String> nonParticipants(Instant now) {
        return ids(other -> other.key == null && other.isTooLate(now));
    }

    /** Load balancers that may still send certificates. */
    List<String> awaited(Instant now) {
        return ids(other -> other.isAwaited(now));
    }

    /** Whether one left before it had sent everything. It may come back: a busy member is taken for gone at times. */
    boolean missesOne() {
        return missed != null;
    }

    private List<String> ids(Predicate<Peer> which) {
        return others.entrySet().stream()
                .filter(entry -> which.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Addresses of the other load balancers that take part. */
    Set<InetAddress> addresses() {
        Set<InetAddress> all = new HashSet<>();
        others.values().forEach(other -> all.addAll(other.addresses));
        return all;
    }
}
