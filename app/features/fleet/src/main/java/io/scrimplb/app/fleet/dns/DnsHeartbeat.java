package io.scrimplb.app.fleet.dns;

import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.io.Json.SkipInvalid;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The message that load balancers exchange every second to decide which of them are listed in DNS. Oversized values are
 * truncated.
 *
 * @param addresses the sender's public addresses, or empty if it should not be listed
 * @param weight the sender's weight in DNS answers, from 1 to {@value #MAX_WEIGHT}
 * @param replaced whether a new process is about to replace the sender at the same addresses
 * @param duty what the sender does to publish DNS records
 * @param stopWaitMillis how long a stopping load balancer should keep serving clients that have cached its address
 * @param leftOut maps a load balancer's ID to how long it must stay unlisted, in milliseconds
 * @param challenges maps the value of each ACME TXT record to the record's name
 * @param region the sender's {@code dns.region}
 */
record DnsHeartbeat(
        @SkipInvalid List<InetAddress> addresses,
        int weight,
        boolean replaced,
        Duty duty,
        long stopWaitMillis,
        Map<String, Long> leftOut,
        Map<String, String> challenges,
        Optional<String> region) {
    static final int MAX_WEIGHT = 100_000;
    static final int MAX_ADDRESSES = 8;
    static final int MAX_LEFT_OUT = 500;
    static final int MAX_CHALLENGES = 64;
    static final int MAX_REGION_CHARACTERS = 64;
    /** Limit for {@link #stopWaitMillis} and for the times in {@link #leftOut}. */
    static final long MAX_MILLIS = 600_000;

    static final Codec<DnsHeartbeat> CODEC = Codec.of(DnsHeartbeat.class);

    enum Duty {
        /** The sender only reports its own state, and leaves publishing DNS records to other load balancers. */
        NONE,
        /** The sender publishes the live load balancers or their challenges in DNS, so it needs heartbeats from all of them. */
        WATCHES,
        /** The sender monitors all load balancers and can update their records on an external name server. */
        UPDATES
    }

    DnsHeartbeat {
        addresses = addresses.stream().limit(MAX_ADDRESSES).toList();
        weight = Math.max(1, Math.min(weight, MAX_WEIGHT));
        region = region.filter(name -> name.length() <= MAX_REGION_CHARACTERS);
        stopWaitMillis = clampMillis(stopWaitMillis);
        leftOut = leftOut.entrySet().stream()
                .limit(MAX_LEFT_OUT)
                .collect(Collectors.toMap(Map.Entry::getKey, entry -> clampMillis(entry.getValue())));
        challenges = challenges.entrySet().stream()
                .limit(MAX_CHALLENGES)
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    DnsHeartbeat withStopWait(long millis) {
        return new DnsHeartbeat(addresses, weight, replaced, duty, millis, leftOut, challenges, region);
    }

    private static long clampMillis(long millis) {
        return Math.max(0, Math.min(millis, MAX_MILLIS));
    }
}
