package io.scrimplb.app.access.abuse;

import io.scrimplb.proxy.balance.SplitMix;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Records whether a network is banned, and until when. If a network is banned several times, the ban that ends last
 * wins. An unban cancels all earlier bans, and is stored as a ban that has already expired. All times come from the
 * {@link io.scrimplb.app.core.peers.HybridClock}.
 *
 * @param automatic whether the ban was caused by failed logins. A network can have both an automatic and a manual ban
 * @param stampMillis the time of the latest ban or unban
 * @param untilSeconds when the ban expires; 0 for an unban
 * @param keepSeconds when this record may be discarded. An unban is kept at least as long as the ban it cancelled, or
 *     an outdated load balancer could bring that ban back
 * @param liftedMillis the time of the latest unban; 0 if none is known
 */
public record Ban(
        Network network, boolean automatic, long stampMillis, long untilSeconds, long keepSeconds, long liftedMillis) {
    /** The expiry time of a permanent ban, which is the largest unsigned 32-bit value. */
    static final long FOR_EVER = 0xffff_ffffL;

    /**
     * Number of array elements that one ban takes when it is packed into a {@code long[]}. They hold, in order: the
     * address (two elements); the timestamp, automatic flag and prefix length; {@code untilSeconds} and {@code
     * keepSeconds}; and {@code liftedMillis}.
     */
    static final int WORDS = 5;

    /**
     * Number of {@code long} values per ban in a {@link BanShard}, which saves memory by storing the rarely needed
     * {@code liftedMillis} separately.
     */
    static final int SHORT_WORDS = 4;

    private static final int STAMP_SHIFT = 16;
    private static final long AUTOMATIC = 0x100;

    public Ban {
        untilSeconds = Math.min(untilSeconds, FOR_EVER);
        keepSeconds = Math.min(Math.max(keepSeconds, untilSeconds), FOR_EVER);
    }

    /** Creates the entry for a single ban, or for an unban if {@code untilSeconds} is 0. */
    Ban(Network network, boolean automatic, long stampMillis, long untilSeconds, long keepSeconds) {
        this(network, automatic, stampMillis, untilSeconds, keepSeconds, untilSeconds == 0 ? stampMillis : 0);
    }

    public Instant since() {
        return Instant.ofEpochSecond(TimeUnit.MILLISECONDS.toSeconds(stampMillis));
    }

    /** Returns when the ban expires, or empty if it lasts until it is lifted. */
    public Optional<Instant> until() {
        return untilSeconds == FOR_EVER ? Optional.empty() : Optional.of(Instant.ofEpochSecond(untilSeconds));
    }

    boolean holdsAt(long nowSeconds) {
        return untilSeconds > nowSeconds;
    }

    /**
     * Merges this record with another for the same network. The later expiry time wins, except that a ban issued before
     * the latest unban is ignored. Swapping the two records gives the same result.
     */
    Ban merge(Ban other) {
        long lifted = Math.max(liftedMillis, other.liftedMillis);
        return new Ban(
                network,
                automatic,
                Math.max(stampMillis, other.stampMillis),
                Math.max(endAfterUnban(lifted), other.endAfterUnban(lifted)),
                Math.max(keepSeconds, other.keepSeconds),
                lifted);
    }

    private long endAfterUnban(long unbanMillis) {
        return unbanMillis > 0 && unbanMillis >= stampMillis ? 0 : untilSeconds;
    }

    void pack(long[] words, int index) {
        int at = index * WORDS;
        words[at] = network.high();
        words[at + 1] = network.low();
        words[at + 2] = stampMillis << STAMP_SHIFT | (automatic ? AUTOMATIC : 0) | network.length();
        words[at + 3] = untilSeconds << Integer.SIZE | keepSeconds;
        // For an unban entry, liftedMillis need not be stored, because unpack() restores it from stampMillis.
        words[at + 4] = untilSeconds == 0 ? 0 : liftedMillis;
    }

    static Ban unpack(long[] words, int index) {
        int at = index * WORDS;
        long stamp = words[at + 2] >>> STAMP_SHIFT;
        return new Ban(
                new Network(words[at], words[at + 1], length(words, at)),
                (words[at + 2] & AUTOMATIC) != 0,
                stamp,
                until(words, at),
                keep(words, at),
                until(words, at) == 0 ? stamp : lifted(words, at));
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
        long[] words = new long[bans.size() * WORDS];
        for (int i = 0; i < bans.size(); i++) {
            bans.get(i).pack(words, i);
        }
        return words;
    }

    /** Encodes packed entries as Base64 for messages and files. Each ban takes 54 characters. */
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
        return IntStream.range(0, words.length / WORDS)
                .mapToObj(i -> unpack(words, i))
                .toList();
    }
}
