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
 * The status message that load balancers exchange every second to decide which of them are listed in DNS. Oversized
 * values are truncated.
 *
 * @param addresses the sender's public addresses; empty to stay out of DNS
 * @param weight the sender's weight in DNS answers, from 1 to {@value #MAX_WEIGHT}
 * @param replaced whether a new process is about to take over the sender's addresses
 * @param duty the sender's role in DNS
 * @param stopWaitMillis if the receiver is told to stop, how long it should keep serving so that cached DNS answers
 *     with its address can expire; 0 if no other load balancer could take its clients
 * @param leftOut the IDs of the load balancers to exclude from DNS, each with a duration in milliseconds
 * @param challenges the ACME TXT records to serve. Each key is a record's text, mapped to the record's name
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
        /** The sender only reports its own state, and leaves publishing DNS records to other load balancers. */
        NONE,
        /** The sender publishes the live load balancers in DNS, so it needs heartbeats from all of them. */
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
