package io.scrimplb.app.access.abuse;

import io.scrimplb.proxy.balance.SplitMix;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The bans on one IP network. The network is blocked until its last ban expires or someone unbans it. Times come from
 * the {@link io.scrimplb.app.core.peers.HybridClock}.
 *
 * <p>Overlapping bans are kept apart, because news of an unban may arrive late. An unban issued at noon must cancel a
 * ban from the morning, but not one from the afternoon.
 *
 * @param automatic true for bans caused by failed logins. Manual bans have a separate record
 * @param terms the bans issued since the last unban, oldest first. Redundant bans are omitted
 * @param keepSeconds when this record may be deleted. It is kept after an unban, so that an outdated peer cannot bring
 *     the ban back
 * @param liftedMillis the time of the last unban, or 0 if none is known
 */
public record Ban(Network network, boolean automatic, List<Term> terms, long keepSeconds, long liftedMillis) {
    /** The expiry time that marks a ban as permanent. */
    static final long FOR_EVER = 0xffff_ffffL;

    /**
     * Number of array elements per {@code Term} when a ban is packed into a {@code long[]}. Elements 0 and 1 hold the
     * address. Element 2 holds the timestamp, the {@code automatic} flag and the prefix length. Element 3 holds {@code
     * untilSeconds} and {@code keepSeconds}, and element 4 holds {@code liftedMillis}.
     */
    static final int WORDS = 5;

    /**
     * Number of {@code long} values per ban in a {@link BanShard}. Shards store the rarely used {@code liftedMillis}
     * field separately, to save memory.
     */
    static final int SHORT_WORDS = 4;

    private static final int STAMP_SHIFT = 16;
    private static final long AUTOMATIC = 0x100;

    /**
     * Maximum number of overlapping bans ("terms") stored for one network. If there are more, the two oldest are merged
     * into one with the later expiry time.
     */
    static final int MAX_TERMS = 4;

    /** A single ban: when it was issued, and when it expires. */
    public record Term(long stampMillis, long untilSeconds) {}

    public Ban {
        terms = List.copyOf(terms);
    }

    /** Creates the entry for a single ban, or for an unban if {@code untilSeconds} is 0. */
    Ban(Network network, boolean automatic, long stampMillis, long untilSeconds, long keepSeconds) {
        this(
                network,
                automatic,
                untilSeconds == 0 ? List.of() : List.of(new Term(stampMillis, Math.min(untilSeconds, FOR_EVER))),
                Math.min(Math.max(keepSeconds, untilSeconds), FOR_EVER),
                untilSeconds == 0 ? stampMillis : 0);
    }

    /** Returns the time of the latest ban or unban. */
    long stampMillis() {
        return terms.isEmpty() ? liftedMillis : terms.get(terms.size() - 1).stampMillis();
    }

    private long untilSeconds() {
        return terms.isEmpty() ? 0 : terms.get(0).untilSeconds();
    }

    public Instant since() {
        return Instant.ofEpochSecond(TimeUnit.MILLISECONDS.toSeconds(stampMillis()));
    }

    /** Returns when the ban expires, or empty if it lasts until it is lifted. */
    public Optional<Instant> until() {
        return untilSeconds() == FOR_EVER ? Optional.empty() : Optional.of(Instant.ofEpochSecond(untilSeconds()));
    }

    boolean holdsAt(long nowSeconds) {
        return untilSeconds() > nowSeconds;
    }

    /**
     * Merges this record with another for the same network. Bans issued before the latest unban are dropped, and among
     * the rest the latest expiry time wins. The operation is commutative and idempotent. It is also associative as long
     * as no result exceeds {@link #MAX_TERMS} terms.
     */
    Ban merge(Ban other) {
        long lifted = Math.max(liftedMillis, other.liftedMillis);
        List<Term> all = new ArrayList<>(terms);
        all.addAll(other.terms);
        all.sort(Comparator.comparingLong(Term::untilSeconds)
                .thenComparingLong(Term::stampMillis)
                .reversed());
        List<Term> kept = new ArrayList<>();
        long newestMillis = lifted > 0 ? lifted : -1;
        for (Term term : all) {
            if (term.stampMillis() > newestMillis) {
                kept.add(term);
                newestMillis = term.stampMillis();
            }
        }
        while (kept.size() > MAX_TERMS) {
            Term longest = kept.remove(0);
            kept.set(0, new Term(kept.get(0).stampMillis(), longest.untilSeconds()));
        }
        return new Ban(network, automatic, kept, Math.max(keepSeconds, other.keepSeconds), lifted);
    }

    /**
     * Packs this record into entries of {@code WORDS} elements, one entry per term. An unban has no terms and takes one
     * entry.
     */
    long[] pack() {
        List<Term> entries = terms.isEmpty() ? List.of(new Term(liftedMillis, 0)) : terms;
        LongBuffer words = LongBuffer.allocate(entries.size() * WORDS);
        for (Term term : entries) {
            words.put(network.high());
            words.put(network.low());
            words.put(term.stampMillis() << STAMP_SHIFT | (automatic ? AUTOMATIC : 0) | network.length());
            words.put(term.untilSeconds() << Integer.SIZE | keepSeconds);
            // For an unban, liftedMillis was already written above as the entry's timestamp, so do not repeat it.
            words.put(terms.isEmpty() ? 0 : liftedMillis);
        }
        return words.array();
    }

    /**
     * Unpacks an array of bans. A ban with several terms is packed as consecutive entries, which this method joins into
     * one {@code Ban} again.
     */
    static List<Ban> unpack(long[] words) {
        List<Ban> bans = new ArrayList<>();
        Ban previous = null;
        for (int at = 0; at < words.length; at += WORDS) {
            Ban ban = unpack(words, at);
            if (previous != null && previous.network.equals(ban.network) && previous.automatic == ban.automatic) {
                ban = bans.remove(bans.size() - 1).merge(ban);
            }
            bans.add(ban);
            previous = ban;
        }
        return bans;
    }

    private static Ban unpack(long[] words, int at) {
        long stamp = words[at + 2] >>> STAMP_SHIFT;
        long until = until(words, at);
        return new Ban(
                new Network(words[at], words[at + 1], length(words, at)),
                (words[at + 2] & AUTOMATIC) != 0,
                until == 0 ? List.of() : List.of(new Term(stamp, until)),
                Math.max(keep(words, at), until),
                until == 0 ? stamp : lifted(words, at));
    }

    // The following methods each read one field of the packed entry that starts at index 'at'.

    static int length(long[] words, int at) {
        return (int) words[at + 2] & 0xff;
    }

    static long until(long[] words, int at) {
        return words[at + 3] >>> Integer.SIZE;
    }

    static long keep(long[] words, int at) {
        return words[at + 3] & FOR_EVER;
    }

    static long lifted(long[] words, int at) {
        return words[at + 4];
    }

    /** Returns a checksum of packed entries, which is 0 if there are none. */
    static long digest(long[] words) {
        long sum = 0;
        for (long word : words) {
            sum = SplitMix.mix(sum + word);
        }
        return sum;
    }

    static long[] pack(List<Ban> bans) {
        int entries = 0;
        for (Ban ban : bans) {
            entries += Math.max(1, ban.terms.size());
        }
        LongBuffer words = LongBuffer.allocate(entries * WORDS);
        for (Ban ban : bans) {
            words.put(ban.pack());
        }
        return words.array();
    }

    /** Encodes packed entries as Base64 for messages and files. Each entry takes 54 characters. */
    static String encode(long[] words) {
        ByteBuffer bytes = ByteBuffer.allocate(words.length * Long.BYTES);
        bytes.asLongBuffer().put(words);
        return Base64.getEncoder().encodeToString(bytes.array());
    }

    /** @throws IllegalArgumentException if the text is not valid */
    static List<Ban> decode(String text) {

        byte[] bytes = Base64.getDecoder().decode(text);
        if (bytes.length % (WORDS * Long.BYTES) != 0) {
            throw new IllegalArgumentException("a ban is incomplete");
        }
        long[] words = new long[bytes.length / Long.BYTES];
        ByteBuffer.wrap(bytes).asLongBuffer().get(words);
        return unpack(words);
    }
}
