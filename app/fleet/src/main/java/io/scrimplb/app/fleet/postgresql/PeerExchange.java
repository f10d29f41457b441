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
 * Fetches configuration changes from other load balancers when they do not arrive from the database.
 *
 * <p>Load balancers send each other their positions in the change log, as {@link MemberReports}. One that is behind
 * first tries the database. If that does not help, it fetches the documents from a peer, page by page.
 *
 * <p>A database failover can lose recent changes. A load balancer without database access cannot notice this, so a peer
 * tells it, and it fetches all documents again. The fetched documents replace the local ones; merging would keep the
 * lost changes alive.
 *
 * <p>Times are {@link Worker#millis}. Must be used only on the worker thread.
 */
final class PeerExchange {
    /** How long to wait for a database read before fetching changes from a peer. */
    static final long GRACE_MILLIS = 300;

    /** Interval for resending the local position, because messages may be lost. */
    static final long REPEAT_MILLIS = 5_000;

    /** How long to wait for another load balancer to send one page of documents. */
    static final long PAGE_MILLIS = 2_000;

    /**
     * Maximum number of characters of entries per message, below the message limit of 65,536. Any single entry fits.
     */
    static final int PAGE_CHARS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(PeerExchange.class);

    /** A load balancer's report of the latest change that it has applied, and of whether it has database access. */
    record Progress(Mirror.Position position, boolean connected) {}

    /** Requests the documents that have changed after a serial. */
    record PageRequest(long after) {}

    /**
     * One page of documents sent to another load balancer. {@code position} and {@code digest} describe the sender's
     * complete set of documents, not only this page.
     */
    record Page(Mirror.Position position, long digest, List<Mirror.Entry> entries, boolean more) {}

    static final Question<PageRequest, Page> PAGE =
            new Question<>("mirror-documents", Codec.of(PageRequest.class), Codec.of(MirrorJson.BINDING, Page.class));

    /** The store that this exchange keeps up to date. Its methods must not block. */
    interface Store {
        Mirror mirror();

        /**
         * Replaces the local documents with a peer's snapshot if the snapshot is newer. An older snapshot is accepted
         * too if the latest local change is one that the database has lost, for example in a failover.
         *
         * @param lost the change log position of the lost change
         * @return whether the documents were replaced
         */
        boolean adopt(Mirror other, Mirror.Position lost);

        /** Schedules an immediate database read. */
        void readSoon();

        /** Returns the start time of the last successful database read. */
        long lastRead();
    }

    /**
     * The latest state reported by another load balancer.
     *
     * @param connected whether the peer can use the database
     * @param aheadSince when the peer was first seen to be ahead of this load balancer
     */
    private record Peer(Mirror.Position position, boolean connected, long receivedAt, long aheadSince) {
        long serial() {
            return position.serial();
        }
    }

    /** An incoming transfer of documents, which takes effect only after all pages have arrived. */
    private static final class Transfer {
        private final String from;
        private final boolean whole;
        private final Mirror.Builder entries;
        /**
         * Normally {@code START}. If the database has lost our latest change, for example in a failover, this is the
         * position of that change, which the transfer will undo.
         */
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

    /** Tells a load balancer that the latest change it has applied no longer exists in the database. */
    private final Topic<Mirror.Position> losses;

    private final Map<String, Peer> peers = new HashMap<>();
    /**
     * The IDs of peers that have no database access and report a change that this load balancer lacks. The next
     * database read shows whether we were just behind, or the database has lost that change. The peer is then removed
     * from this set.
     */
    private final Set<String> unverified = new HashSet<>();

    private boolean transferring;
    private boolean sentConnected;

    /** @param onChange runs after a peer has sent its change log position or a page of documents */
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

    /** Returns the serial that each peer has applied, keyed by member ID. Peers that have not reported are omitted. */
    Map<String, Long> serials() {
        Map<String, Long> serials = new HashMap<>();
        peers.forEach((id, peer) -> serials.put(id, peer.serial()));
        return serials;
    }

    /** Returns whether any peer can use the database. */
    boolean anyConnected() {
        return peers.values().stream().anyMatch(Peer::connected);
    }

    /**
     * Sends position updates and advances transfers. Call this after every change and several times per second.
     *
     * @param inForce the latest change applied locally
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
     * Tells a peer if its latest change no longer exists in the database, as can happen after a failover.
     *
     * <p>A peer without database access cannot detect this itself. It would believe that it is ahead, and ignore new
     * changes with lower serial numbers.
     *
     * @return false if the check must be repeated later, because no database read has started since the peer reported
     *     the change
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

    /**
     * Selects a peer from which to fetch newer changes.
     *
     * <p>A peer is skipped if it is still ahead although we have read the database since its report. Its extra changes
     * are then no longer in the database, for example after a failover, and must not be copied.
     */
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
                        // The transfer has failed. Forget this peer until it reports its position again, so that the
                        // next transfer uses another peer.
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
            // Send our change log position to the peers again. This peer has database access and yet lacks our latest
            // change, so the database may have lost it. On receiving our position, the peer checks that and tells us.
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

    /**
     * Sends the page of documents that follows serial {@code after}. A document that changes between pages gets a
     * higher serial and is sent again.
     */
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

    /**
     * Adds a received page of documents to a transfer. Returns false if the documents cannot be used, or are older than
     * the position that the sender reported earlier.
     */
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
            // The checksum does not match after applying the peer's recent changes, so older documents must differ too.
            // Fetch all documents.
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
