package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.peers.PauseDetector;
import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.store.ConfigurationRules;
import io.scrimplb.app.core.store.Edit;
import java.util.function.LongSupplier;

/**
 * The shared configuration as one load balancer sees it: a state machine without threads, driven by messages, membership, edits and
 * time. Writes files. Only for the thread of the store, except {@link #table}.
 */
final class SharedDocuments {
    /** Between attempts to write what could not be written. */
    private static final long WRITE_AGAIN_MILLIS = 10_000;

    /** How long a start waits for a cluster, or for a majority of the known load balancers. Those that start together meet sooner. */
    static final long MEETING_MILLIS = 3_000;

    private final DocumentTable table;
    private final StorePeers peers = new StorePeers();
    private final DocumentExchange exchange;
    private final ChangeCoordinator coordination;
    private final Topic<StoreMessage> topic;
    private final Roster roster;
    private final LongSupplier millis;
    private long writtenAgainAt;
    private long steppedAt;
    private long meetingUntil;

    /** Whether it has not caught up since its start or a pause. */
    private boolean returning = true;

    /** @param millis a clock that only goes forward */
    SharedDocuments(
            StoreFiles files, ConfigurationRules rules, Topic<StoreMessage> topic, Roster roster, LongSupplier millis) {
        this.topic = topic;
        this.roster = roster;
        this.millis = millis;
        this.table = new DocumentTable(files, rules);
        this.exchange = new DocumentExchange(table, topic::send);
        this.coordination = new ChangeCoordinator(table, exchange, peers, topic::send, roster, this::isCaughtUp);
        this.steppedAt = millis.getAsLong();
        this.meetingUntil = steppedAt + MEETING_MILLIS;
    }

    DocumentTable table() {
        return table;
    }

    /** The time of a step. Notices a pause before it. */
    private long now() {
        long now = millis.getAsLong();
        if (now - steppedAt >= PauseDetector.PAUSE_MILLIS) {
            peers.reset(now);
            returning = true;
            if (!peers.ids().isEmpty()) {
                meetingUntil = now + StorePeers.HELLO_TIMEOUT_MILLIS;
            }
        }
        steppedAt = now;
        return now;
    }

    /**
     * Whether this load balancer has the documents of the others, as far as it can tell. One that serves already is behind only while more
     * documents come than one exchange brings. So a load balancer that joins does not make the others unready.
     */
    boolean isCaughtUp() {
        long now = now();
        boolean missesOthers = !peers.viewed()
                || (!roster.hasMajority() && !roster.unreachable().isEmpty());
        boolean behind = peers.isAnyAhead(table::digest, returning ? 0 : DocumentExchange.STEP, now);
        returning &= behind || (missesOthers && now < meetingUntil);
        return !returning && !behind;
    }

    /** Starts an edit. The callback gets the result now or later. */
    void save(Edit edit, ChangeCoordinator.Callback callback) {
        coordination.save(edit, callback, now());
    }

    void view(PeerView view) {
        long now = now();
        if (!peers.viewed()) {
            meetingUntil = now + MEETING_MILLIS;
        }
        peers.view(view, now);
        exchange.view(peers.ids());
        coordination.view(now);
        tick();
    }

    /** To be called some times a second. */
    void tick() {
        long now = now();
        peers.dueForHello(table.digest(), now).forEach(id -> sendHello(id, true));
        coordination.tick(now);
        if (now - writtenAgainAt >= WRITE_AGAIN_MILLIS) {
            writtenAgainAt = now;
            table.writeAgain();
        }
    }

    /** Whether a change waits for an answer, or this load balancer catches up. */
    boolean isBusy() {
        return coordination.isBusy() || !isCaughtUp();
    }

    private void sendHello(String id, boolean answer) {
        topic.send(id, new StoreMessage.Hello(table.digest(), answer));
    }

    private void received(String from, StoreMessage.Hello hello, long now) {
        peers.helloReceived(from, hello);
        if (hello.answer()) {
            sendHello(from, false);
            if (peers.mayCompare(from, table.digest(), now)) {
                exchange.sendDigests(from);
            }
        }
    }

    /** A message from another load balancer. */
    void received(String from, StoreMessage message) {
        long now = now();
        if (!peers.ids().contains(from)) {
            return;
        }
        if (message instanceof StoreMessage.Hello hello) {
            received(from, hello, now);
        } else if (message instanceof StoreMessage.Digests digests) {
            if (exchange.received(from, digests)) {
                sendHello(from, true);
            }
        } else if (message instanceof StoreMessage.HistoryPart part) {
            if (exchange.received(from, part)) {
                peers.newsReceived(from, now);
            }
        } else if (message instanceof StoreMessage.Proposal proposal) {
            coordination.received(from, proposal, now);
        } else if (message instanceof StoreMessage.Accepted accepted) {
            coordination.received(from, accepted);
        } else if (message instanceof StoreMessage.Refused refused) {
            coordination.received(from, refused, now);
        } else if (message instanceof StoreMessage.Change change) {
            coordination.received(from, change);
        } else if (message instanceof StoreMessage.Stored stored) {
            coordination.received(from, stored);
        }
    }

    /** Refuses all edits that are not done. */
    void close() {
        coordination.close();
    }
}
