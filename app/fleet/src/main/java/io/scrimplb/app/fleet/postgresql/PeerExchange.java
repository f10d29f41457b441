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
    /**
     * When a peer reports a configuration change that we lack, we try for this long to get it from the database before
     * fetching it from the peer.
     */
    static final long GRACE_MILLIS = 300;

    /**
     * How often to tell the peers again which configuration change this load balancer applied last, in case a message
     * was lost.
     */
    static final long REPEAT_MILLIS = 5_000;

    /** How long to wait for another load balancer to send one page of documents. */
    static final long PAGE_MILLIS = 2_000;

    /**
     * Maximum size of one page of documents sent to a peer, in characters. It stays below the message limit of 65,536,
     * and is enough for any single document.
     */
    static final int PAGE_CHARS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(PeerExchange.class);

    /** A load balancer's report of the latest change that it has applied, and of whether it has database access. */
    record Progress(Mirror.Position position, boolean connected) {}

    /** Asks a peer for the documents whose latest change has a serial number greater than {@code after}. */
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
         * Replaces the local documents with a peer's snapshot, {@code other}. Normally, the snapshot must be newer than
         * the local one. It may be older if the purpose is to undo a change that the database has lost in a failover.
         *
         * @param lost the change to undo; ignored unless it is still the latest local change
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
         * The local change that this transfer is meant to undo, because the database has lost it, for example in a
         * failover. It is {@code START} for an ordinary transfer, which only catches up.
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
     * The IDs of peers that may be using a change that the database has lost in a failover. Each has reported a change
     * that we lack, and cannot reach the database itself. We check on their behalf after our next database read.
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

    /**
     * Returns the serial number of the latest configuration change that each peer has applied, keyed by member ID.
     * Peers that have not reported one are omitted.
     */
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
     * Tells the peers which configuration change this load balancer applied last, and starts fetching newer changes
     * from a peer if necessary. Call this after every change and several times per second.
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
     * Selects a peer from which to fetch configuration changes that we lack.
     *
     * <p>Only reports that arrived after our last database read count. A change reported earlier should have shown up
     * in that read. If it did not, the database has lost it, for example in a failover, and it must not be copied.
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
            // This peer can read the database and yet lacks our latest change, so the database may have lost that
            // change. We cannot reach the database to check. Force our position to be sent again, which makes the peer
            // check for us.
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
     * Returns the next page of documents for a peer, ordered by the serial number of their latest change and starting
     * above {@code after}. A document that is edited during the transfer gets a higher number, and so appears again on
     * a later page.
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
     * Handles a page of documents from a peer. Requests the next page, or installs the documents if this was the last
     * one.
     *
     * @return false if the transfer has failed, because the documents are unusable or older than the peer had reported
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
