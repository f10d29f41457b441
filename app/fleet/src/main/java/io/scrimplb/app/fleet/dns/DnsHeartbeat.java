package io.scrimplb.app.fleet.dns;

import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.seed.io.IpLiteral;
import io.scrimplb.seed.io.JsonBinding;
import io.scrimplb.seed.io.JsonBinding.SkipInvalid;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The message by which a load balancer reports its state to the name servers of the cluster, every second. Values beyond the limits are
 * cut.
 *
 * @param addresses where clients reach the sender; empty if it must not be handed out now
 * @param weight its share of weighted answers, 1 to {@value #MAX_WEIGHT}
 * @param replaced whether a new process is about to serve at the same addresses
 * @param duty what the sender does for DNS
 * @param stopWaitMillis how long the receiver should serve on if it stopped now
 * @param leftOut ids of load balancers that must not be handed out, and for how many milliseconds
 * @param challenges TXT values that the name servers have to answer, each with its name
 */
record DnsHeartbeat(
        @SkipInvalid List<InetAddress> addresses,
        int weight,
        boolean replaced,
        Duty duty,
        long stopWaitMillis,
        Map<String, Long> leftOut,
        Map<String, String> challenges) {
    static final int MAX_WEIGHT = 100_000;
    static final int MAX_ADDRESSES = 8;
    static final int MAX_LEFT_OUT = 500;
    static final int MAX_CHALLENGES = 64;
    /** Limit for {@link #stopWaitMillis} and for the times in {@link #leftOut}. */
    static final long MAX_MILLIS = 600_000;

    static final Codec<DnsHeartbeat> CODEC = Codec.of(
            JsonBinding.STANDARD.with(
                    InetAddress.class,
                    String.class,
                    InetAddress::getHostAddress,
                    text -> IpLiteral.parse(text).orElseThrow()),
            DnsHeartbeat.class);

    enum Duty {
        /** Only reports its state. */
        NONE,
        /** Gives addresses to clients, and so wants the heartbeats of all others. */
        WATCHES,
        /** The same, and is able to keep records at another name server. */
        UPDATES
    }

    DnsHeartbeat {
        addresses = addresses.stream().limit(MAX_ADDRESSES).toList();
        weight = Math.max(1, Math.min(weight, MAX_WEIGHT));
        stopWaitMillis = clampMillis(stopWaitMillis);
        leftOut = leftOut.entrySet().stream()
                .limit(MAX_LEFT_OUT)
                .collect(Collectors.toMap(Map.Entry::getKey, entry -> clampMillis(entry.getValue())));
        challenges = challenges.entrySet().stream()
                .limit(MAX_CHALLENGES)
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    DnsHeartbeat withStopWait(long millis) {
        return new DnsHeartbeat(addresses, weight, replaced, duty, millis, leftOut, challenges);
    }

    private static long clampMillis(long millis) {
        return Math.max(0, Math.min(millis, MAX_MILLIS));
    }
}
