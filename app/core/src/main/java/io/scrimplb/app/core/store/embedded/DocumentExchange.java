package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.store.DocumentKey;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the documents of two load balancers equal. One sends the digests of its documents. The other one answers with the
 * histories that are different, and gets back what it lacks. Only for the thread of the store.
 */
final class DocumentExchange {
    /** Documents in one answer to digests. Messages that wait for a load balancer may take 2 MiB. */
    static final int STEP = 16;

    /** Characters of a history in one message. JSON makes it twice as long at most, and a message may have 65,536. */
    static final int PART_CHARS = 32_000;

    /** Digests in one message. Each takes 185 characters at most. Each page is answered with a {@link #STEP}, so few pages limit the burst. */
    static final int PAGE = 300;

    /** Characters of a history: that of replaced revisions, 21 heads, and ids. JSON makes the content twice as long. */
    private static final int MAX_HISTORY_CHARS = 2 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(DocumentExchange.class);

    /** A history of which not all pieces have come. */
    private record Partial(DocumentKey key, int next, StringBuilder text) {}

    private final DocumentTable table;
    private final BiConsumer<String, StoreMessage> sender;
    private final Map<String, Partial> partials = new HashMap<>();

    /** @param sender sends a message to a load balancer */
    DocumentExchange(DocumentTable table, BiConsumer<String, StoreMessage> sender) {
        this.table = table;
        this.sender = sender;
    }

    void view(Set<String> present) {
        partials.keySet().retainAll(present);
    }

    void sendDigests(String to) {
        Map<DocumentKey, String> page = new LinkedHashMap<>();
        Optional<DocumentKey> after = Optional.empty();
        DocumentKey last = null;
        for (DocumentHistory history : table.all()) {
            if (page.size() == PAGE) {
                sender.accept(to, new StoreMessage.Digests(after, Optional.ofNullable(last), page));
                after = Optional.ofNullable(last);
                page = new LinkedHashMap<>();
            }
            last = history.key();
            page.put(last, history.digest());
        }
        sender.accept(to, new StoreMessage.Digests(after, Optional.empty(), page));
    }

    /**
     * Answers with the histories that are different.
     *
     * @return whether there are more differences than were answered
     */
    boolean received(String from, StoreMessage.Digests theirs) {
        Map<DocumentKey, String> different = new TreeMap<>(theirs.digests());
        for (DocumentHistory own : table.all()) {
            DocumentKey key = own.key();
            boolean covered = theirs.after()
                            .map(after -> key.compareTo(after) > 0)
                            .orElse(true)
                    && theirs.upTo().map(upTo -> key.compareTo(upTo) <= 0).orElse(true);
            if (covered && !different.remove(key, own.digest())) {
                different.putIfAbsent(key, "");
            }
        }
        different.keySet().stream().limit(STEP).forEach(key -> sendHistory(from, key, true));
        return different.size() > STEP;
    }

    /**
     * Sends the history of a document; an empty one if it is unknown.
     *
     * @param answer whether to ask for the other one's history
     */
    void sendHistory(String to, DocumentKey key, boolean answer) {
        String text = table.history(key).map(RevisionCodec::write).orElse("");
        int number = 0;
        int start = 0;
        do {
            int end = Math.min(text.length(), start + PART_CHARS);
            if (end < text.length() && Character.isHighSurrogate(text.charAt(end - 1))) {
                // Half a character cannot be sent.
                end--;
            }
            sender.accept(
                    to,
                    new StoreMessage.HistoryPart(
                            key, number++, end == text.length(), answer, text.substring(start, end)));
            start = end;
        } while (start < text.length());
    }

    /**
     * Merges a history as soon as all its pieces have come.
     *
     * @return whether a document has changed
     */
    boolean received(String from, StoreMessage.HistoryPart part) {
        Partial partial = part.number() == 0 ? new Partial(part.key(), 0, new StringBuilder()) : partials.get(from);
        partials.remove(from);
        if (partial == null
                || !partial.key().equals(part.key())
                || partial.next() != part.number()
                || partial.text().length() + part.text().length() > MAX_HISTORY_CHARS) {
            // A piece was lost. The next hello finds the difference again.
            return false;
        }
        partial.text().append(part.text());
        if (!part.last()) {
            partials.put(from, new Partial(part.key(), part.number() + 1, partial.text()));
            return false;
        }
        return merge(from, part.key(), partial.text().toString(), part.answer());
    }

    private boolean merge(String from, DocumentKey key, String text, boolean answer) {
        RevisionCodec.Read read =
                text.isEmpty() ? new RevisionCodec.Read(Optional.empty(), 0) : RevisionCodec.read(key, text);
        if (read.damaged() > 0) {
            LOG.warn("load balancer {} sent {} revisions of {} that are not valid", from, read.damaged(), key);
            return false;
        }
        boolean changed = read.history().map(table::merge).orElse(false);
        if (answer) {
            String theirs = read.history().map(DocumentHistory::digest).orElse("");
            boolean more =
                    table.history(key).map(own -> !own.digest().equals(theirs)).orElse(false);
            if (more) {
                sendHistory(from, key, false);
            }
        }
        return changed;
    }
}
