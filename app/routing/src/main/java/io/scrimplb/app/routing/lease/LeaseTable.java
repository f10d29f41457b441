package io.scrimplb.app.routing.lease;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.peers.Topic;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.lease.LeaseEntry.Ended;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.io.Json;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The replicated table of leases, in which the last change wins. Confined to the worker.
 *
 * <p>A lease runs from its last renewal or from the start of this process, whichever is later, because it could not be
 * renewed here while the process was down. For the same reason, a mere renewal need not reach the disk at once.
 */
public final class LeaseTable {
    /** Maximum encoded size of all leases in characters. That is about 5,000 typical leases, and 10 MB of heap. */
    private static final int MAX_CHARS = 2_700_000;

    /** A character takes about 4 bytes, and leases may use an eighth of the heap that is set aside for applications. */
    private static final int HEAP_BYTES_PER_CHAR = 32;

    private static final int MAX_ENDED = 10_000;

    /** How long after its end a saved lease is still restored. Later, its address may belong to another machine. */
    private static final Duration MAX_DOWNTIME = Duration.ofHours(1);

    /** A tombstone outlasts every copy of its lease. */
    static final Duration TOMBSTONE_LIFETIME = LeaseService.MAX_LENGTH.plus(MAX_DOWNTIME);

    /** Learns when a leased application is added, changed or removed. Mere renewals are not reported. */
    interface Changes {
        void leased(Lease lease);

        void ended(String id);
    }

    private record Active(Lease lease, int chars) {}

    private final LeaseCodec codec = new LeaseCodec();
    private final MapStorage<LeaseEntry> storage;
    private final ReplicatedTable<LeaseEntry> replicated;
    private final ClusterMark cluster;
    private final Roster roster;
    private final Supplier<InetAddress> ownAddress;
    private final Worker worker;
    private final long maxChars;
    private final Map<String, Active> active = new TreeMap<>();
    private Predicate<MemberFacts> admitted = facts -> true;
    private Worker.Scheduled expiry = Worker.Scheduled.NONE;
    private long openedMillis;

    /**
     * Creates the table for a {@link LeaseService}, which takes over the worker.
     *
     * @param ownAddress supplies the address at which peers reach this host; not called before the service starts
     * @param applicationHeapBytes the heap budget for announced applications
     */
    public LeaseTable(
            SavedStates files,
            ClusterMark cluster,
            Peers peers,
            Roster roster,
            Supplier<InetAddress> ownAddress,
            Worker worker,
            long applicationHeapBytes) {
        this.cluster = cluster;
        this.roster = roster;
        this.ownAddress = ownAddress;
        this.worker = worker;
        maxChars = Math.min(MAX_CHARS, applicationHeapBytes / HEAP_BYTES_PER_CHAR);
        var definition = TableDefinition.of(
                "leases",
                new Codec<LeaseEntry>(codec::encode, codec::decode).lines(),
                LeaseEntry::id,
                LeaseTable::version);
        var precedence = Comparator.comparingLong(LeaseEntry::stampMillis)
                .thenComparing(Ended.class::isInstance)
                .thenComparingLong(LeaseTable::version);
        SavedState file = files.file(
                "leases.jsonl",
                "after a restart, applications that were announced through the API will not be served"
                        + " until they are announced again");
        storage = new MapStorage<>(definition, BinaryOperator.maxBy(precedence), file, Integer.MAX_VALUE);
        storage.expireIf(this::isObsolete);
        storage.keepNewest(Ended.class::isInstance, LeaseEntry::stampMillis, entry -> 1, MAX_ENDED);
        storage.saveLaterIf(LeaseTable::isRenewal);
        replicated = new ReplicatedTable<>(definition, storage, peers, roster, worker);
    }

    /** Two leases with the same ID and stamp come from different load balancers. */
    private static long version(LeaseEntry entry) {
        return entry instanceof Lease lease
                ? lease.stampMillis()
                        + TableDefinition.hash(lease.terms().grantor().getHostAddress())
                : entry.stampMillis();
    }

    private static boolean isRenewal(LeaseEntry before, LeaseEntry after) {
        return before instanceof Lease old
                && after instanceof Lease renewed
                && old.endpoint().equals(renewed.endpoint())
                && old.terms().length().equals(renewed.terms().length());
    }

    private boolean isObsolete(LeaseEntry entry) {
        Duration age = Duration.ofMillis(roster.clock().millis() - entry.stampMillis());
        return entry instanceof Lease lease
                ? age.minus(lease.terms().length()).compareTo(MAX_DOWNTIME) > 0
                        || !admitted.test(lease.endpoint().facts())
                : age.compareTo(TOMBSTONE_LIFETIME) > 0;
    }

    /** Reads the file of an earlier run, reports its leases, and starts replicating. Blocks. */
    void open(Changes changes) {
        openedMillis = worker.millis();
        storage.load(entry -> !(entry instanceof Lease lease) || isOfThisCluster(lease));
        storage.onChange(changed -> update(changed, changes));
        update(storage.values(), changes);
        replicated.open();
    }

    /** Retiring a secret invalidates its join tokens, and with them their leases. */
    private boolean isOfThisCluster(Lease lease) {
        String granted = lease.terms().cluster();
        return lease.endpoint().facts().claims().unlimited()
                ? cluster.isSameCluster(granted)
                : cluster.keepsTokensOf(granted);
    }

    private void update(Collection<LeaseEntry> changed, Changes changes) {
        for (LeaseEntry entry : changed) {
            if (entry instanceof Lease stored) {
                Lease lease = stored.seenFrom(ownAddress.get());
                Active before = active.put(
                        lease.id(), new Active(lease, codec.encode(lease).length()));
                if (before == null || !before.lease().endpoint().equals(lease.endpoint())) {
                    changes.leased(lease);
                }
            }
        }
        for (Lease lease : leases()) {
            LeaseEntry stored = storage.get(lease.id()).orElse(null);
            if (!(stored instanceof Lease)) {
                active.remove(lease.id());
                changes.ended(lease.id());
            }
        }
        planExpiry();
    }

    private void planExpiry() {
        expiry.cancel();
        leases().stream()
                .map(this::timeLeft)
                .min(Comparator.naturalOrder())
                .ifPresent(left -> expiry = worker.after(left, this::expire));
    }

    private void expire() {
        storage.merge(leases().stream()
                .filter(lease -> timeLeft(lease).isZero())
                .<LeaseEntry>map(lease -> new Ended(lease.id(), lease.stampMillis()))
                .toList());
        planExpiry();
    }

    /** Returns the time until a lease expires, which is never negative. */
    Duration timeLeft(Lease lease) {
        long elapsedMillis = Math.min(roster.clock().millis() - lease.stampMillis(), worker.millis() - openedMillis);
        return Duration.ofMillis(Math.max(0, lease.terms().length().toMillis() - elapsedMillis));
    }

    /** Returns the leases as seen from this load balancer, sorted by ID. */
    List<Lease> leases() {
        return active.values().stream().map(Active::lease).toList();
    }

    @Nullable
    Lease find(String id) {
        Active found = active.get(id);
        return found == null ? null : found.lease();
    }

    /** Replaces a loopback address with the address at which peers reach this host. */
    InetAddress reached(InetAddress address) {
        return address.isLoopbackAddress() ? ownAddress.get() : address;
    }

    /**
     * Creates a new or renewed lease for {@link #put}.
     *
     * @throws LeaseException if it would exceed a limit
     */
    Lease grant(LeasedEndpoint endpoint, Duration length, String by) throws LeaseException {
        long stamp = nextStamp(endpoint.id());
        var terms = new Lease.Terms(length, by, ownAddress.get(), cluster.text());
        Lease known = find(endpoint.id());
        if (known != null && known.isRenewedBy(endpoint)) {
            return new Lease(known.endpoint(), stamp, terms);
        }
        Lease lease = new Lease(Lease.definedAt(endpoint, stamp), stamp, terms);
        int chars = codec.encode(lease).length();
        if (chars >= Topic.MAX_CHARS) {
            throw new LeaseException(
                    "the application has too many settings for one announcement; use fewer domains, paths or filters",
                    false);
        }
        long otherChars = active.values().stream()
                .filter(other -> !other.lease().id().equals(endpoint.id()))
                .mapToLong(Active::chars)
                .sum();
        if (otherChars + chars > maxChars) {
            throw new LeaseException(
                    "there is no room for this announcement, because the existing ones are too numerous or"
                            + " too large; remove unused announcements, make the remaining ones smaller, or raise"
                            + " limits.memory and any container memory limit on the load balancer",
                    true);
        }
        return lease;
    }

    private long nextStamp(String id) {
        return roster.stampAfter(storage.get(id).map(LeaseEntry::stampMillis).orElse(0L));
    }

    CompletableFuture<Replication> put(Lease lease, Duration timeout) {
        return replicated.put(List.of(lease), timeout);
    }

    CompletableFuture<Replication> end(List<String> ids, Duration timeout) {
        return replicated.put(
                ids.stream().<LeaseEntry>map(id -> new Ended(id, nextStamp(id))).toList(), timeout);
    }

    /** Returns whether a change is on its way to the disk. */
    boolean isSaving() {
        return !storage.saved().isDone();
    }

    /** Drops the leases whose token fails {@code check}, and ignores such leases from now on. */
    void admitOnly(Predicate<MemberFacts> check) {
        admitted = check;
        storage.purge();
    }

    Worker worker() {
        return worker;
    }

    /** Completes the pending writes. The worker must be closed first. */
    void close() {
        replicated.close();
    }

    /** Converts an entry of the table of leases to and from one line of JSON. Thread-safe. */
    private static final class LeaseCodec {

        private final WireCodec announcements = new WireCodec();

        /** @param lease empty for a tombstone */
        private record Line(String id, long stamp, Optional<Granted> lease) {}

        private record Granted(Lease.Terms terms, InetAddress address, JsonNode announcement) {}

        String encode(LeaseEntry entry) {
            Optional<Granted> granted = entry instanceof Lease lease ? Optional.of(toGranted(lease)) : Optional.empty();
            return Json.text(new Line(entry.id(), entry.stampMillis(), granted));
        }

        private Granted toGranted(Lease lease) {
            LeasedEndpoint endpoint = lease.endpoint();
            // A RelayedAnnouncement needs a member ID, so derive one from the lease ID.
            String member = UUID.nameUUIDFromBytes(lease.id().getBytes(StandardCharsets.UTF_8))
                    .toString();
            var announcement = new WireMessage.RelayedAnnouncement(
                    member,
                    AnnouncementCodec.encode(new Announcement(0, null, List.of(endpoint.application()))),
                    endpoint.facts());
            return new Granted(lease.terms(), endpoint.address(), announcements.toTree(announcement));
        }

        /** Throws an unchecked exception if the line is invalid. */
        LeaseEntry decode(String text) {
            Line line = Json.read(text, Line.class);
            if (line.lease().isEmpty()) {
                return new Ended(line.id(), line.stamp());
            }
            Granted granted = line.lease().get();
            WireMessage.RelayedAnnouncement announced =
                    announcements.readRelayed(granted.announcement()).orElseThrow();
            var endpoint = new LeasedEndpoint(
                    line.id(),
                    granted.address(),
                    AnnouncementCodec.decode(
                                    announced.announcement(), announced.facts().claims())
                            .applications()
                            .get(0),
                    announced.facts());
            return new Lease(endpoint, line.stamp(), granted.terms());
        }
    }
}
