package io.scrimplb.app.fleet.postgresql;

import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.MemberReports;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Question;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster as the second way for changes. Load balancers send each other their positions. One that is behind reads the
 * database. If that does not help soon, it asks the other one for the documents, page by page. One that cannot use the database
 * is notified if the database has lost its latest change, and then asks for everything.
 *
 * <p>The positions are {@link MemberReports}. The documents are not merged like the entries of a replicated table, because a mirror is adopted
 * as a whole and goes back to an older state after a failover. Times are {@link Worker#millis}. Only for the worker.
 */
final class PeerExchange {
    /** How long the database has before another load balancer is asked. */
    static final long GRACE_MILLIS = 300;

    /** Between repetitions of the own position, because messages may be lost. */
    static final long REPEAT_MILLIS = 5_000;

    /** How long to wait for a page. */
    static final long PAGE_MILLIS = 2_000;

    /** Characters of the entries in one message, which may have 65,536. The largest entry fits alone. */
    static final int PAGE_CHARS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(PeerExchange.class);

    /** The latest change that is in force at a load balancer, and whether it can use the database. */
    record Progress(Mirror.Position position, boolean connected) {}

    /** Requests the documents that have changed after a serial. */
    record PageRequest(long after) {}

    /** The position and the digest describe the sender's whole mirror. */
    record Page(Mirror.Position position, long digest, List<Mirror.Entry> entries, boolean more) {}

    static final Question<PageRequest, Page> PAGE =
            new Question<>("mirror-documents", Codec.of(PageRequest.class), Codec.of(MirrorJson.BINDING, Page.class));

    /** The store for which this works. No method blocks. */
    interface Store {
        Mirror mirror();

        /**
         * Uses what another load balancer has, if that is still newer, or this one is still at the lost position.
         *
         * @return whether it does
         */
        boolean adopt(Mirror other, Mirror.Position lost);

        /** Reads the database soon. */
        void readSoon();

        /** When the last read of the database that succeeded has begun. */
        long lastRead();
    }

    /**
     * What another load balancer said last.
     *
     * @param connected whether it can use the database
     * @param aheadSince since when it is known to have more than this one
     */
    private record Peer(Mirror.Position position, boolean connected, long receivedAt, long aheadSince) {
        long serial() {
            return position.serial();
        }
    }

    /** Documents on their way here. They count only when all have come. */
    private static final class Transfer {
        private final String from;
        private final boolean whole;
        private final Mirror.Builder entries;
        /** The own position, if the database no longer has it; else the start. */
        private final Mirror.Position lost;

        private long after;

        private Transfer(String from, Mirror base, Mirror.Position lost) {
            this.lost = lost;
            this.from = from;
            this.whole = base.serial() == 0;
            this.entries = base.next();
            this.after = base.serial();
        }
    }

    private final Store store;
    private final Peers cluster;
    private final Worker worker;
    private final Runnable onChange;
    private final MemberReports<Progress> positions;

    /** Tells a load balancer that the database no longer has its latest change. */
    private final Topic<Mirror.Position> losses;

    private final Map<String, Peer> peers = new HashMap<>();
    /** Those without the database whose position is not the own one, until the database has been read. */
    private final Set<String> unverified = new HashSet<>();

    private boolean transferring;
    private boolean sentConnected;

    /** @param onChange runs after a position or a page has arrived */
    PeerExchange(Store store, Peers cluster, Worker worker, Runnable onChange) {
        this.store = store;
        this.cluster = cluster;
        this.worker = worker;
        this.onChange = onChange;
        this.positions = new MemberReports<>(
                "mirror", Codec.of(Progress.class), Duration.ofMillis(REPEAT_MILLIS), cluster, worker, this::receive);
        this.losses = cluster.topic("mirror-lost", Codec.of(Mirror.Position.class));
    }

    void open() {
        cluster.answer(PAGE, worker, (from, request) -> pageAfter(request.after()));
        losses.subscribe(worker, this::replaceLost);
        positions.open();
    }

    /** The serial that each other load balancer has in force, by id. Without those that have said nothing. */
    Map<String, Long> serials() {
        Map<String, Long> serials = new HashMap<>();
        peers.forEach((id, peer) -> serials.put(id, peer.serial()));
        return serials;
    }

    /** Whether another load balancer can use the database. */
    boolean anyConnected() {
        return peers.values().stream().anyMatch(Peer::connected);
    }

    /**
     * To be called after every change, and some times a second.
     *
     * @param inForce the latest change that is in force here
     * @param connected whether this load balancer can use the database
     */
    void tick(Mirror.Position inForce, boolean connected) {
        peers.keySet().retainAll(cluster.otherIds());
        sentConnected = connected;
        positions.publish(new Progress(inForce, connected));
        if (!transferring) {
            source(worker.millis()).ifPresent(id -> ask(new Transfer(id, store.mirror(), Mirror.Position.START)));
        }
        unverified.removeIf(this::settle);
    }

    /**
     * Notifies another load balancer if a read that began after its message did not find its change. It has no other way to learn that,
     * and would take nothing until the serials have passed its own.
     *
     * @return false while there was no such read
     */
    private boolean settle(String id) {
        Peer peer = peers.get(id);
        if (peer == null) {
            return true;
        }
        if (store.lastRead() < peer.receivedAt()) {
            return false;
        }
        if (lacks(peer.position())) {
            losses.send(id, peer.position());
        }
        return true;
    }

    private boolean lacks(Mirror.Position other) {
        Mirror.Position own = store.mirror().position();
        return other.serial() >= own.serial() && !other.equals(own);
    }

    /** One that is ahead. Not if the database was read after it said so: then it has changes that the database lost. */
    private Optional<String> source(long now) {
        return peers.entrySet().stream()
                .filter(peer -> peer.getValue().serial() > store.mirror().serial()
                        && now - peer.getValue().aheadSince() >= GRACE_MILLIS
                        && store.lastRead() < peer.getValue().receivedAt())
                .max(Map.Entry.comparingByValue(
                        Comparator.comparing(Peer::connected).thenComparingLong(Peer::serial)))
                .map(Map.Entry::getKey);
    }

    private void ask(Transfer transfer) {
        transferring = true;
        cluster.ask(
                PAGE, transfer.from, new PageRequest(transfer.after), Duration.ofMillis(PAGE_MILLIS), worker, page -> {
                    transferring = false;
                    if (page.isEmpty() || !addPage(transfer, page.get())) {
                        // Other load balancers get their turn until this one reports its position again.
                        peers.remove(transfer.from);
                    }
                    onChange.run();
                });
    }

    private void receive(Member sender, Progress progress) {
        position(sender.id(), progress.position(), progress.connected(), worker.millis());
        onChange.run();
    }

    private void position(String from, Mirror.Position position, boolean connected, long now) {
        long own = store.mirror().serial();

        Peer before = peers.get(from);
        boolean stillAhead = before != null && before.serial() > own && store.lastRead() < before.receivedAt();
        peers.put(from, new Peer(position, connected, now, before != null && stillAhead ? before.aheadSince() : now));

        if (connected
                && !sentConnected
                && position.serial() <= own
                && !position.equals(store.mirror().position())) {
            // The database may have lost changes. The other one checks that when it receives this position.
            positions.withdraw();
        }
        if (lacks(position)) {
            store.readSoon();
            if (!connected) {
                unverified.add(from);
            }
        }
    }

    private void replaceLost(Member from, Mirror.Position lost) {
        if (!transferring && lost.equals(store.mirror().position())) {
            ask(new Transfer(from.id(), Mirror.EMPTY, lost));
        }
    }

    /** A document that changes between two pages gets a higher serial, and so it comes again. */
    private Page pageAfter(long after) {
        Mirror mirror = store.mirror();
        List<Mirror.Entry> newer = mirror.entries().stream()
                .filter(entry -> entry.serial() > after)
                .sorted(Comparator.comparingLong(Mirror.Entry::serial))
                .toList();
        List<Mirror.Entry> entries = new ArrayList<>();
        int chars = 0;
        for (Mirror.Entry entry : newer) {
            chars += MirrorJson.BINDING.toText(entry).length() + 1;
            if (chars > PAGE_CHARS && !entries.isEmpty()) {
                break;
            }
            entries.add(entry);
        }
        return new Page(mirror.position(), mirror.digest(), entries, entries.size() < newer.size());
    }

    /** Returns false if the sender's documents cannot be used, or are older than it has reported. */
    private boolean addPage(Transfer running, Page page) {
        String from = running.from;
        try {
            for (Mirror.Entry entry : page.entries()) {
                running.entries.put(entry);
                running.after = entry.serial();
            }
        } catch (IllegalArgumentException e) {
            LOG.debug("the documents of load balancer {} are not used: {}", from, e.getMessage());
            return false;
        }
        if (page.more()) {
            ask(running);
            return true;
        }

        Optional<Mirror> complete = running.entries.build(page.position(), page.digest());
        if (complete.isEmpty() && !running.whole) {
            // The two differ in older changes, too.
            ask(new Transfer(from, Mirror.EMPTY, running.lost));
            return true;
        }
        boolean adopted = complete.isPresent() && store.adopt(complete.get(), running.lost);
        Peer peer = peers.get(from);
        return peer == null
                || peer.serial() <= store.mirror().serial()
                || (adopted && page.position().serial() >= peer.serial());
    }
}
