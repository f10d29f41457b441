package io.scrimplb.app.access.abuse;

import io.scrimplb.app.platform.peers.Codec;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The latest ban or unban of one network. Times are counted from the epoch.
 *
 * @param automatic true for bans caused by failed logins. Manual bans have a separate record
 * @param untilSeconds when the ban ends; 0 for an unban
 * @param keepSeconds when this record may be deleted. Until then, an outdated peer cannot bring an older ban back
 */
public record Ban(Network network, boolean automatic, long stampMillis, long untilSeconds, long keepSeconds) {
    /** The end of a permanent ban. */
    static final long FOR_EVER = 0xffff_ffffL;

    static final Comparator<Ban> PRECEDENCE = Comparator.comparingLong(Ban::stampMillis)
            .thenComparingLong(Ban::untilSeconds)
            .thenComparingLong(Ban::keepSeconds);

    /** Takes under half the space of JSON, which matters because strangers can cause bans. */
    static final Codec<Ban> CODEC = new Codec<>(Ban::encode, Ban::decode);

    static String key(Network network, boolean automatic) {
        return network.toHex() + ' ' + automatic;
    }

    String key() {
        return key(network, automatic);
    }

    public Instant since() {
        return Instant.ofEpochSecond(TimeUnit.MILLISECONDS.toSeconds(stampMillis));
    }

    /** Returns when the ban expires, or empty if it lasts until it is lifted. */
    public Optional<Instant> until() {
        return untilSeconds >= FOR_EVER ? Optional.empty() : Optional.of(Instant.ofEpochSecond(untilSeconds));
    }

    boolean holdsAt(long nowSeconds) {
        return untilSeconds > nowSeconds;
    }

    private String encode() {
        return key() + ' ' + stampMillis + ' ' + untilSeconds + ' ' + keepSeconds;
    }

    private static Ban decode(String line) {
        String[] fields = line.split(" ", 5);
        return new Ban(
                Network.fromHex(fields[0]),
                Boolean.parseBoolean(fields[1]),
                Long.parseLong(fields[2]),
                Long.parseLong(fields[3]),
                Long.parseLong(fields[4]));
    }
}
