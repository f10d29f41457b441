package io.scrimplb.app.fleet.dns;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Limits the rate of UDP responses per client network, because queries with a spoofed source address can be used to
 * flood a victim. Follows Vixie and Schryver, "DNS Response Rate Limiting", but counts all names together so that
 * random names cannot bypass the limit.
 *
 * <p>The hash table has a fixed size, and colliding networks share a limit. A secret seed prevents attackers from
 * provoking collisions. Not thread-safe.
 */
final class ResponseRateLimit {
    /** Number of hash table slots, each of which takes 4 bytes. */
    private static final int PLACES = 1 << 15;

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    enum Verdict {
        ANSWER,
        /** Send a truncated response, which makes a legitimate client retry over TCP. */
        TRUNCATE,
        DROP
    }

    private final int perSecond;
    private final long seed;
    private final int[] counts;
    private long secondBegan;

    /** @param perSecond 0 for no limit */
    ResponseRateLimit(int perSecond, long seed, long nowNanos) {
        this.perSecond = perSecond;
        this.seed = seed;
        this.counts = new int[perSecond == 0 ? 0 : PLACES];
        this.secondBegan = nowNanos;
    }

    /** Returns the /24 prefix of an IPv4 address or the /56 prefix of an IPv6 address as a number. */
    static long network(InetAddress address) {
        byte[] bytes = address.getAddress();
        long network = bytes.length;
        for (int i = 0; i < (bytes.length == 4 ? 3 : 7); i++) {
            network = (network << Byte.SIZE) | (bytes[i] & 0xff);
        }
        return network;
    }

    Verdict judge(InetAddress client, long nowNanos) {
        if (perSecond == 0) {
            return Verdict.ANSWER;
        }
        if (nowNanos - secondBegan >= SECOND_NANOS) {
            Arrays.fill(counts, 0);
            secondBegan = nowNanos;
        }
        // Multiply-shift hashing (Dietzfelbinger and others, 1997).
        int place = (int) ((network(client) * (seed | 1)) >>> (Long.SIZE - Integer.numberOfTrailingZeros(PLACES)));
        int over = ++counts[place] - perSecond;
        if (over <= 0) {
            return Verdict.ANSWER;
        }
        return over % 2 == 1 ? Verdict.TRUNCATE : Verdict.DROP;
    }
}
