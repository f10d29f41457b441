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
 * Fetches configuration changes from other load balancers when the database does not deliver them.
 *
 * <p>Load balancers tell each other their positions in the change log. A load balancer that is behind tries the
 * database first, and then fetches the documents from a peer.
 *
 * <p>A database failover can lose recent changes. A load balancer without database access learns of the loss from a
 * peer. It then replaces all its documents with the peer's, which discards the lost changes.
 *
 * <p>All times come from {@link Worker#millis}. Must be used only on the worker thread.
 */
final class PeerExchange {
    /**
     * How long to wait before fetching a missing configuration change from a peer. The delay gives the database a
     * chance to deliver the change first.
     */
    static final long GRACE_MILLIS = 300;

    /** Interval for resending this load balancer's change log position to its peers, in case a message was lost. */
    static final long REPEAT_MILLIS = 5_000;

    /** How long to wait for another load balancer to send one page of documents. */
    static final long PAGE_MILLIS = 2_000;

    /**
     * Maximum size, in characters, of one page of documents sent to a peer. It is large enough for the biggest allowed
     * document, and small enough for one cluster message (65,536 characters).
     */
    static final int PAGE_CHARS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(PeerExchange.class);

    /**
     * A load balancer's report to its peers.
     *
     * @param position the last change that the sender applied
     * @param connected whether the sender can use the database
     */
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
         * Replaces our configuration documents with a peer's newer copy. An older copy is accepted only to undo our
         * latest change, after a database failover has lost that change.
         *
         * @param other the peer's copy
         * @param lost identifies the change that the database lost
         * @return whether our documents were replaced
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
         * The configuration change that this transfer undoes because the database has lost it. For an ordinary
         * transfer, the value is {@code START}.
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

    /** Used to tell a peer that its latest change is no longer in the database. */
    private final Topic<Mirror.Position> losses;

    private final Map<String, Peer> peers = new HashMap<>();
    /**
     * Peers that are cut off from the database and have a configuration change unknown to us. We must check on their
     * behalf whether the change is still in the database.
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
     * Reports this load balancer's latest configuration change to the peers. If a peer has newer changes, this method
     * may start fetching them. Call it several times per second, and also after every change.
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
     * Checks whether a peer's latest configuration change is still in the database, and notifies the peer if not. A
     * database failover can lose recent changes, which the peer must then undo.
     *
     * @return false if we must read the database again before we can tell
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
     * Selects a peer from which to fetch a newer configuration. This is a fallback for when we have not managed to read
     * the update from the database.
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
            // The database may have lost our latest change, since a peer with database access does not have it. Resend
            // our status, which prompts the peer to check.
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
     * Returns the next page of documents for a peer, in order of serial number. Each edit gives a document a higher
     * number, so a document edited during the transfer appears again on a later page.
     *
     * @param after only documents with a higher serial number are included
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
     * Handles a page of documents from a peer. If more pages remain, requests the next page. Otherwise, installs the
     * documents.
     *
     * @return false if the documents are unusable or older than expected
     */
    private boolean addPage(Transfer running, Page page) {
        String from = running.from;
        try {
            for (Mirror.Entry entry : page.entries()) {
                running.entries.put(entry);
                running.after = entry.serial();
            }
        } catch (IllegalArgumentException e) {
            LOG.debug("ignoring the documents from load balancer {}: {}", from, e.getMessage());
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
