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
 * The leases known to this load balancer. Performs no I/O. Not thread-safe.
 *
 * <p>When tables are merged, the newest version of each lease wins, so all load balancers converge. Versions are {@link
 * HybridClock} timestamps. Expiry does not depend on the wall clock.
 *
 * <p>An ended lease leaves a temporary tombstone, so that an outdated peer cannot bring the lease back.
 */
final class LeaseTable {
    /** Maximum number of leases, which is enough for a large fleet of servers. */
    static final int MAX_LEASES = 5_000;

    /**
     * Maximum number of leases for a token that is limited to certain domains or ports. Tokens with identical rights
     * share this limit.
     */
    static final int MAX_OF_TOKEN = 500;

    /**
     * Maximum encoded size of all leases in characters, which is enough for {@value #MAX_LEASES} typical leases. At
     * this size, they use up to 10 MB of heap and fit into one file.
     */
    static final int MAX_CHARS = 2_700_000;
    /**
     * Limits leases to about an eighth of the heap that is set aside for applications. A character of lease data takes
     * about 4 bytes, so we allow one character per 32 bytes.
     */
    private static final int HEAP_BYTES_PER_CHAR = 32;
    /** Maximum number of tombstones. The oldest are evicted first. */
    static final int MAX_ENDED = 2 * MAX_LEASES;

    /**
     * Maximum total size of the encoded leases: {@link #MAX_CHARS}, or less on a small heap. A quarter is reserved for
     * the operator. No single tenant may use more than a quarter.
     */
    private final long maxChars;

    private final Changes changes;
    private final HybridClock clock;
    private final ToIntFunction<LeasedEndpoint> size;
    private final Map<String, Lease> leases = new TreeMap<>();
    /** The encoded size of each lease in characters, by lease ID. */
    private final Map<String, Integer> chars = new HashMap<>();

    private final Map<String, Ended> ended = new HashMap<>();

    private boolean unsaved;
    private Predicate<MemberFacts> admitted = facts -> true;

    /**
     * A listener that is notified when a leased application is added, changed or removed. Plain renewals are not
     * reported.
     */
    interface Changes {
        void leased(LeasedEndpoint application);

        /** @param deleted true if the lease was ended explicitly, false if it expired */
        void ended(String id, boolean deleted);
    }

    /** @param size returns the encoded size of an application in characters */
    LeaseTable(Changes changes, HybridClock clock, ToIntFunction<LeasedEndpoint> size, long applicationHeapBytes) {
        this.maxChars = Math.min(MAX_CHARS, applicationHeapBytes / HEAP_BYTES_PER_CHAR);
        this.changes = changes;
        this.clock = clock;
        this.size = size;
    }

    /** Returns the leases, sorted by ID. */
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

    /**
     * Returns whether the table has changed in a way that needs saving since the last call. Merely renewing a lease
     * does not count, unless its duration changes.
     */
    boolean takeUnsaved() {
        boolean result = unsaved;
        unsaved = false;
        return result;
    }

    /**
     * Adds or renews a lease.
     *
     * @return the lease, or empty if it would exceed a limit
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

    /**
     * Returns whether a lease for {@code wanted} would stay within the limits on the number and size of leases. An
     * existing lease with the same ID is not counted, because it would be replaced.
     */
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

    /**
     * Returns the leases to save, omitting the largest ones if their total size exceeds {@link #MAX_CHARS}. That can
     * happen when both sides of a network partition have granted leases and their tables are then merged.
     */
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

    /** Ends a lease at once, and returns the tombstone to send to the other load balancers. */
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

    /** Merges an entry received from a peer or read from disk. */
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
            // Keep the earlier of the two expiry times. It is more accurate, because network delay only ever makes a
            // lease appear to end later.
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

    /** Ends the leases whose token fails {@code check}, and ignores such leases in future merges. */
    void admitOnly(Predicate<MemberFacts> check, long now) {
        admitted = check;
        List.copyOf(leases.values()).stream()
                .filter(lease -> !check.test(lease.endpoint().facts()))
                .forEach(lease -> close(Ended.at(now, lease.id(), lease.version())));
    }

    /** Removes expired leases and tombstones. */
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

    /** Returns the time until the next lease expires. */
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
            // Report whether the lease was cancelled or simply expired. Only cancelling increases the version number.
            changes.ended(id, tombstone.version() > over.version());
        }
        unsaved = true;
    }
}
