package io.scrimplb.app.fleet.dns;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The message by which a load balancer reports its state to the name servers of the cluster, every second.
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
        List<InetAddress> addresses,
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
    /** For both kinds of times. */
    static final long MAX_MILLIS = 600_000;

    static final Codec<DnsHeartbeat> CODEC = Codec.json(DnsHeartbeat::toJson, DnsHeartbeat::of);

    enum Duty {
        /** Only reports its state. */
        NONE,
        /** Gives addresses to clients, and so wants the heartbeats of all others. */
        WATCHES,
        /** The same, and is able to keep records at another name server. */
        UPDATES
    }

    DnsHeartbeat withStopWait(long millis) {
        return new DnsHeartbeat(addresses, weight, replaced, duty, millis, leftOut, challenges);
    }

    private JsonNode toJson() {
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("weight", weight)
                .put("replaced", replaced)
                .put("watches", duty != Duty.NONE)
                .put("updates", duty == Duty.UPDATES)
                .put("stop-wait", stopWaitMillis);
        ArrayNode list = json.putArray("addresses");
        addresses.forEach(address -> list.add(address.getHostAddress()));
        ObjectNode ids = json.putObject("left-out");
        leftOut.forEach(ids::put);
        challenges.forEach(json.putObject("challenges")::put);
        return json;
    }

    /** Values beyond the limits are cut. */
    private static DnsHeartbeat of(JsonNode json) {
        if (!json.isObject()) {
            throw new IllegalArgumentException("not a JSON object");
        }
        Map<String, Long> leftOut = new HashMap<>();
        json.path("left-out").properties().stream()
                .limit(MAX_LEFT_OUT)
                .forEach(entry -> leftOut.put(entry.getKey(), millis(entry.getValue())));
        Map<String, String> challenges = new HashMap<>();
        json.path("challenges").properties().stream()
                .limit(MAX_CHALLENGES)
                .forEach(
                        entry -> challenges.put(entry.getKey(), entry.getValue().asText()));
        Duty watches = json.path("watches").asBoolean() ? Duty.WATCHES : Duty.NONE;
        return new DnsHeartbeat(
                json.path("addresses")
                        .valueStream()
                        .limit(MAX_ADDRESSES)
                        .flatMap(address -> IpLiteral.parse(address.asText()).stream())
                        .toList(),
                Math.max(1, Math.min(json.path("weight").asInt(), MAX_WEIGHT)),
                json.path("replaced").asBoolean(),
                json.path("updates").asBoolean() ? Duty.UPDATES : watches,
                millis(json.path("stop-wait")),
                leftOut,
                challenges);
    }

    private static long millis(JsonNode value) {
        return Math.max(0, Math.min(value.asLong(), MAX_MILLIS));
    }
}
