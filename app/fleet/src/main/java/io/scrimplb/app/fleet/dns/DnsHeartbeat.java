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
 * The status message that a load balancer sends to the cluster's name servers every second. Values that exceed the
 * limits are truncated.
 *
 * @param addresses the sender's public addresses; empty if it must not appear in DNS answers at the moment
 * @param weight the sender's relative weight in weighted DNS answers, from 1 to {@value #MAX_WEIGHT}
 * @param replaced whether a new process is about to serve on the same addresses
 * @param duty the sender's role in DNS
 * @param stopWaitMillis how long resolvers may cache the sender's DNS answers. A receiver that shuts down keeps serving
 *     for this long. 0 if no other load balancer could take its clients
 * @param leftOut the IDs of load balancers to exclude from DNS answers, each with a duration in milliseconds
 * @param challenges the ACME TXT values that the name servers must serve, each mapped to its record name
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
        /** The sender publishes no DNS records. It only reports its own state to the load balancers that do. */
        NONE,
        /**
         * The sender asks all other load balancers for their heartbeats. It publishes their addresses in DNS, and so
         * must know which of them are alive.
         */
        WATCHES,
        /** Like {@code WATCHES}, but the sender can also update records on an external name server. */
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
