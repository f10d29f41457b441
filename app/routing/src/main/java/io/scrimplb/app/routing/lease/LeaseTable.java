package io.scrimplb.app.routing.lease;

import io.scrimplb.app.core.peers.HybridClock;
import io.scrimplb.app.routing.lease.LeaseEntry.Ended;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The leases that this load balancer knows. Merging with what others know gives the same on all of them, in any order and
 * however often: of two versions of a lease the higher one counts. An ended lease leaves its version behind for a while, so
 * that a load balancer that missed the end cannot bring it back.
 *
 * <p>Versions are times of the {@link HybridClock}, so that a load balancer that missed a renewal still gives a higher version
 * than that. How long a lease holds does not depend on any wall clock. Free of I/O. Not thread-safe.
 */
final class LeaseTable {
    /** Enough for a large fleet of servers. */
    static final int MAX_LEASES = 5_000;

    /** Leases of one token that is limited to some domains or ports, and others that allow the same. */
    static final int MAX_OF_TOKEN = 500;

    /**
     * Characters of all leases as other load balancers get them; enough for {@value #MAX_LEASES} of the usual length. They
     * take up to 10 MB of heap, and fit into one file.
     */
    static final int MAX_CHARS = 2_700_000;
    /** Bytes of the heap for applications that allow one character. Leases then take an eighth of it, served or not. */
    private static final int HEAP_BYTES_PER_CHAR = 32;
    /** Ended leases that are remembered. The oldest makes room. */
    static final int MAX_ENDED = 2 * MAX_LEASES;

    /** {@link #MAX_CHARS}, or less on a small heap. One token gets a quarter, and all tokens leave a quarter to operators. */
    private final long maxChars;

    private final Changes changes;
    private final HybridClock clock;
    private final ToIntFunction<LeasedEndpoint> size;
    private final Map<String, Lease> leases = new TreeMap<>();
    /** Characters of each lease, by its id. */
    private final Map<String, Integer> chars = new HashMap<>();

    private final Map<String, Ended> ended = new HashMap<>();

    private boolean unsaved;
    private Predicate<MemberFacts> admitted = facts -> true;

    /** Is told when an application appears, changes or goes. Renewals alone change nothing. */
    interface Changes {
        void leased(LeasedEndpoint application);

        /** @param deleted false if only its time is over */
        void ended(String id, boolean deleted);
    }

    /** @param size characters of an application as other load balancers get it */
    LeaseTable(Changes changes, HybridClock clock, ToIntFunction<LeasedEndpoint> size, long applicationHeapBytes) {
        this.maxChars = Math.min(MAX_CHARS, applicationHeapBytes / HEAP_BYTES_PER_CHAR);
        this.changes = changes;
        this.clock = clock;
        this.size = size;
    }

    /** By id. */
    Collection<Lease> leases() {
        return Collections.unmodifiableCollection(leases.values());
    }

    @Nullable
    Lease find(String id) {
        return leases.get(id);
    }

    boolean isEmpty() {
        return leases.isEmpty() && ended.isEmpty();
    }

    List<LeaseEntry> entries() {
        List<LeaseEntry> entries = new ArrayList<>(leases.values());
        entries.addAll(ended.values());
        return entries;
    }

    /** Returns the tombstones, the newest first. The order is the same on all load balancers. */
    Stream<Ended> tombstones() {
        return ended.values().stream()
                .sorted(Comparator.comparingLong(Ended::version)
                        .thenComparing(Ended::id)
                        .reversed());
    }

    /** Returns whether the file has become outdated since the last call. A renewal for the same length does not outdate it. */
    boolean takeUnsaved() {
        boolean result = unsaved;
        unsaved = false;
        return result;
    }

    /**
     * Adds or renews a lease.
     *
     * @return empty if there are too many
     */
    Optional<Lease> renew(LeasedEndpoint application, Duration length, String by, long now) {
        String id = application.id();
        Lease known = leases.get(id);
        if ((known == null || !known.endpoint().equals(application)) && !hasRoom(application)) {
            return Optional.empty();
        }
        Lease lease = new Lease(application, length, nextVersion(id), by, now + length.toNanos());
        put(lease);
        return Optional.of(lease);
    }

    /** Whether there is room for an application, which may replace one with the same id. */
    private boolean hasRoom(LeasedEndpoint wanted) {
        Claims claims = wanted.facts().claims();
        int own = 0;
        int others = 0;
        int ownChars = size.applyAsInt(wanted);
        int charsOfTokens = ownChars;
        int allChars = ownChars;
        for (Lease lease : leases.values()) {
            if (lease.id().equals(wanted.id())) {
                continue;
            }
            Claims rights = lease.endpoint().facts().claims();
            int length = chars.getOrDefault(lease.id(), 0);
            allChars += length;
            charsOfTokens += rights.unlimited() ? 0 : length;
            if (rights.equals(claims)) {
                own++;
                ownChars += length;
            } else {
                others++;
            }
        }
        boolean fits = own + others < MAX_LEASES && allChars <= maxChars;
        return claims.unlimited()
                ? fits
                : fits && own < MAX_OF_TOKEN && ownChars <= maxChars / 4 && charsOfTokens <= maxChars / 4 * 3;
    }

    /** Leases that have at most {@link #MAX_CHARS} together. After a partition there may be more; then the longest are missing. */
    List<Lease> toSave() {
        List<Lease> shortest = new ArrayList<>(leases.values());
        shortest.sort(Comparator.comparingInt(lease -> chars.getOrDefault(lease.id(), 0)));
        int sum = 0;
        int count = 0;
        while (count < shortest.size()) {
            sum += chars.getOrDefault(shortest.get(count).id(), 0);
            if (sum > MAX_CHARS) {
                break;
            }
            count++;
        }
        return shortest.subList(0, count);
    }

    /** Ends a lease at once, and returns the tombstone that ends it on the other load balancers. */
    Ended end(String id, long now) {
        Ended tombstone = Ended.at(now, id, nextVersion(id));
        close(tombstone);
        return tombstone;
    }

    private long nextVersion(String id) {
        Lease known = leases.get(id);
        Ended over = ended.get(id);
        long last = Math.max(known == null ? 0 : known.version(), over == null ? 0 : over.version());
        return clock.after(last);
    }

    /** Takes a lease from another load balancer, or from the disk. */
    void merge(LeaseEntry entry) {
        if (entry instanceof Lease lease) {
            mergeLease(lease);
        } else if (entry instanceof Ended tombstone) {
            mergeEnd(tombstone);
        }
    }

    private void mergeLease(Lease other) {
        Lease known = leases.get(other.id());
        Ended over = ended.get(other.id());
        if ((over != null && over.version() >= other.version())
                || !admitted.test(other.endpoint().facts())) {
            return;
        }
        if (known == null ? leases.size() < 2 * MAX_LEASES : other.version() > known.version()) {
            put(other);
        } else if (known != null && other.version() == known.version() && other.endNanos() - known.endNanos() < 0) {
            // A message takes time, so of two ends of the same lease the earlier one is right.
            leases.put(
                    other.id(),
                    new Lease(known.endpoint(), known.length(), known.version(), known.by(), other.endNanos()));
        }
    }

    private void mergeEnd(Ended other) {
        Lease known = leases.get(other.id());
        Ended over = ended.get(other.id());
        if ((known == null || known.version() <= other.version())
                && (over == null || over.version() < other.version())) {
            close(other);
        }
    }

    /** Ends the leases of tokens that no longer count, and takes none of them from now on. */
    void admitOnly(Predicate<MemberFacts> check, long now) {
        admitted = check;
        List.copyOf(leases.values()).stream()
                .filter(lease -> !check.test(lease.endpoint().facts()))
                .forEach(lease -> close(Ended.at(now, lease.id(), lease.version())));
    }

    /** Ends leases whose time is over. */
    void expire(long now) {
        List<Lease> over = new ArrayList<>();
        for (Lease lease : leases.values()) {
            if (lease.leftNanos(now) <= 0) {
                over.add(lease);
            }
        }
        over.forEach(lease -> close(Ended.at(now, lease.id(), lease.version())));
        ended.values().removeIf(tombstone -> tombstone.forgetNanos() - now < 0);
        if (ended.size() > MAX_ENDED) {
            tombstones().skip(MAX_ENDED).map(Ended::id).toList().forEach(ended::remove);
        }
    }

    /** Time until the next lease ends. */
    OptionalLong nextEndNanos(long now) {
        return leases.values().stream().mapToLong(lease -> lease.leftNanos(now)).min();
    }

    private void put(Lease lease) {
        ended.remove(lease.id());
        Lease before = leases.put(lease.id(), lease);
        if (before == null || !before.endpoint().equals(lease.endpoint())) {
            chars.put(lease.id(), size.applyAsInt(lease.endpoint()));
            changes.leased(lease.endpoint());
        }
        if (before == null
                || !before.endpoint().equals(lease.endpoint())
                || !before.length().equals(lease.length())) {
            unsaved = true;
        }
    }

    private void close(Ended tombstone) {
        String id = tombstone.id();
        ended.put(id, tombstone);
        chars.remove(id);
        Lease over = leases.remove(id);
        if (over != null) {
            // A lease that expires keeps its version.
            changes.ended(id, tombstone.version() > over.version());
        }
        unsaved = true;
    }
}
