package io.scrimplb.app.store.postgresql;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster as the second way for changes. Load balancers tell each other how far they are. One that is behind reads the
 * database. If that does not help soon, it asks the other one for the documents, page by page. One that cannot use the database
 * is told if the database has lost its latest change, and then asks for everything.
 *
 * <p>Has no thread and no clock; times are milliseconds of a clock that only goes forward. Not thread-safe.
 */
final class PeerExchange {
    /** How long the database has before another load balancer is asked. */
    static final long GRACE_MILLIS = 300;

    /** Between repetitions of the own position, because notes may be lost. */
    static final long REPEAT_MILLIS = 5_000;

    /** How long to wait for a page. */
    static final long PAGE_MILLIS = 2_000;

    /** Characters of the entries in one note, which may have 65,536. The largest entry fits alone. */
    static final int PAGE_CHARS = 60_000;

    private static final Logger LOG = LoggerFactory.getLogger(PeerExchange.class);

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

        void send(String loadBalancer, String note);
    }

    /**
     * What another load balancer said last.
     *
     * @param connected whether it can use the database
     * @param aheadSince since when it is known to have more than this one
     */
    private record Peer(Mirror.Position position, boolean connected, long heardAt, long aheadSince) {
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
        private long askedAt;

        private Transfer(String from, Mirror base, Mirror.Position lost) {
            this.lost = lost;
            this.from = from;
            this.whole = base.serial() == 0;
            this.entries = base.next();
            this.after = base.serial();
        }
    }

    private final Store store;
    private final Map<String, Peer> peers = new HashMap<>();
    /** Those without the database whose position is not the own one, until the database has been read. */
    private final Set<String> doubted = new HashSet<>();

    private Set<String> others = Set.of();
    private @Nullable Transfer transfer;
    private String told = "";
    private long toldAt;
    private boolean toldConnected;

    PeerExchange(Store store) {
        this.store = store;
    }

    /** @param ids of the other load balancers in the cluster */
    void view(Set<String> ids) {
        others = Set.copyOf(ids);
        peers.keySet().retainAll(ids);
        told = "";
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
    void tick(Mirror.Position inForce, boolean connected, long now) {
        String position = MirrorJson.text(
                MirrorJson.write(inForce).put("type", "position").put("connected", connected));
        if (!position.equals(told) || now - toldAt >= REPEAT_MILLIS) {
            told = position;
            toldAt = now;
            toldConnected = connected;
            others.forEach(id -> store.send(id, position));
        }
        if (transfer != null && now - transfer.askedAt >= PAGE_MILLIS) {
            // Another one gets its turn, until this one tells its position again.
            peers.remove(transfer.from);
            transfer = null;
        }
        if (transfer == null) {
            source(now).ifPresent(id -> ask(new Transfer(id, store.mirror(), Mirror.Position.START), now));
        }
        doubted.removeIf(this::settle);
    }

    /**
     * Tells another load balancer if a read that began after its note did not find its change. It has no other way to learn that,
     * and would take nothing until the serials have passed its own.
     *
     * @return false while there was no such read
     */
    private boolean settle(String id) {
        Peer peer = peers.get(id);
        if (peer == null) {
            return true;
        }
        if (store.lastRead() < peer.heardAt()) {
            return false;
        }
        if (lacks(peer.position())) {
            store.send(id, MirrorJson.text(MirrorJson.write(peer.position()).put("type", "lost")));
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
                        && store.lastRead() < peer.getValue().heardAt())
                .max(Map.Entry.comparingByValue(
                        Comparator.comparing(Peer::connected).thenComparingLong(Peer::serial)))
                .map(Map.Entry::getKey);
    }

    private void ask(Transfer next, long now) {
        transfer = next;
        next.askedAt = now;
        store.send(
                next.from,
                MirrorJson.text(MirrorJson.object().put("type", "ask").put("after", next.after)));
    }

    /** A note from another load balancer. */
    void received(String from, String text, long now) {
        if (!others.contains(from)) {
            return;
        }
        try {
            JsonNode note = MirrorJson.parse(text);
            switch (note.path("type").asText()) {
                case "position" -> position(from, note, now);
                case "ask" -> answer(from, note.path("after").asLong());
                case "page" -> page(from, note, now);
                case "lost" -> lost(from, MirrorJson.readPosition(note), now);
                default -> LOG.debug("load balancer {} sent a note of a newer version", from);
            }
        } catch (IllegalArgumentException e) {
            LOG.debug("load balancer {} sent a note that cannot be used: {}", from, e.getMessage());
        }
    }

    private void position(String from, JsonNode note, long now) {
        long own = store.mirror().serial();
        Mirror.Position position = MirrorJson.readPosition(note);
        boolean connected = note.path("connected").asBoolean();
        Peer before = peers.get(from);
        boolean stillAhead = before != null && before.serial() > own && store.lastRead() < before.heardAt();
        peers.put(from, new Peer(position, connected, now, before != null && stillAhead ? before.aheadSince() : now));
        if (before == null) {
            // It may have missed the position of this one, because it did not know this one yet.
            told = "";
        }
        if (connected
                && !toldConnected
                && position.serial() <= own
                && !position.equals(store.mirror().position())) {
            // The database may have lost changes. The other one checks that when it hears this position.
            told = "";
        }
        if (lacks(position)) {
            store.readSoon();
            if (!connected) {
                doubted.add(from);
            }
        }
    }

    private void lost(String from, Mirror.Position lost, long now) {
        if (transfer == null && lost.equals(store.mirror().position())) {
            ask(new Transfer(from, Mirror.EMPTY, lost), now);
        }
    }

    /** A document that changes between two pages gets a higher serial, and so it comes again. */
    private void answer(String to, long after) {
        Mirror mirror = store.mirror();
        List<Mirror.Entry> newer = mirror.entries().stream()
                .filter(entry -> entry.serial() > after)
                .sorted(Comparator.comparingLong(Mirror.Entry::serial))
                .toList();
        ObjectNode page = MirrorJson.head(mirror).put("type", "page").put("after", after);
        ArrayNode entries = page.putArray("entries");
        int chars = 0;
        for (Mirror.Entry entry : newer) {
            ObjectNode json = MirrorJson.write(entry);
            chars += MirrorJson.text(json).length() + 1;
            if (chars > PAGE_CHARS && !entries.isEmpty()) {
                break;
            }
            entries.add(json);
        }
        store.send(to, MirrorJson.text(page.put("more", entries.size() < newer.size())));
    }

    private void page(String from, JsonNode page, long now) {
        Transfer running = transfer;
        if (running == null
                || !running.from.equals(from)
                || running.after != page.path("after").asLong()) {
            return;
        }
        for (JsonNode json : page.path("entries")) {
            Mirror.Entry entry = MirrorJson.readEntry(json);
            running.entries.put(entry);
            running.after = entry.serial();
        }
        if (page.path("more").asBoolean()) {
            ask(running, now);
            return;
        }
        transfer = null;
        Optional<Mirror> complete = MirrorJson.build(running.entries, page);
        if (complete.isEmpty() && !running.whole) {
            // The two differ in older changes, too.
            ask(new Transfer(from, Mirror.EMPTY, running.lost), now);
            return;
        }
        boolean adopted = complete.isPresent() && store.adopt(complete.get(), running.lost);
        Peer peer = peers.get(from);
        if (peer != null
                && peer.serial() > store.mirror().serial()
                && (!adopted || page.path("serial").asLong() < peer.serial())) {
            // It does not have what it claims, or that is of no use. Asking again at once would not end.
            peers.remove(from);
        }
    }
}
