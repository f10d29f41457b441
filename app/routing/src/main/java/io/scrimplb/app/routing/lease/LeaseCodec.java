package io.scrimplb.app.routing.lease;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.wire.DecodedMessage;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import io.scrimplb.seed.io.IpLiteral;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * Writes leases as JSON for other load balancers and for the disk, and reads them. Applications are written like
 * announcements in the cluster. Times are what is left or what has passed, because clocks differ. Ignores what it does not
 * understand. Not thread-safe.
 */
final class LeaseCodec {
    private static final int VERSION = 1;

    private final JsonTrees mapper = new JsonTrees();
    private final WireCodec applications = new WireCodec();

    /** @param reached turns an address into the one at which others reach the same host */
    String write(LeaseMessage message, UnaryOperator<InetAddress> reached, long now) {
        ObjectNode json = mapper.createObjectNode();
        json.put("v", VERSION);
        if (!message.leases().isEmpty()) {
            var list = json.putArray("leases");
            message.leases().forEach(lease -> write(lease, reached, now, list.addObject()));
        }
        if (!message.ended().isEmpty()) {
            ObjectNode ended = json.putObject("ended");
            message.ended().forEach(ended::put);
        }
        if (!message.digest().isEmpty()) {
            var digest = json.putArray("digest");
            message.digest().forEach(digest::add);
        }
        if (!message.wanted().isEmpty()) {
            var wanted = json.putArray("wanted");
            message.wanted().forEach(wanted::add);
        }
        if (!message.answered().isEmpty()) {
            ObjectNode answered = json.putObject("answered-ms");
            message.answered().forEach((id, nanos) -> answered.put(id, TimeUnit.NANOSECONDS.toMillis(nanos)));
        }
        return text(json);
    }

    /** Characters of a lease of an application. */
    int length(LeasedEndpoint application) {
        ObjectNode json = mapper.createObjectNode();
        write(new Lease(application, Duration.ZERO, Long.MAX_VALUE, "", 0), address -> address, 0, json);
        return text(json).length();
    }

    private String text(ObjectNode json) {
        try {
            return mapper.writeValueAsString(json);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write leases: " + e.getOriginalMessage(), e);
        }
    }

    private void write(Lease lease, UnaryOperator<InetAddress> reached, long now, ObjectNode json) {
        LeasedEndpoint known = lease.endpoint();
        json.put("id", lease.id())
                .put("version", lease.version())
                .put("length-ms", lease.length().toMillis())
                .put("left-ms", TimeUnit.NANOSECONDS.toMillis(lease.leftNanos(now)))
                .put("by", lease.by());
        Announcement announcement =
                new Announcement(0, reached.apply(known.address()).getHostAddress(), List.of(known.application()));
        MemberFacts facts = known.facts().at(known.facts().address().map(reached));
        // The codec of announcements wants the id of a member.
        String member = UUID.nameUUIDFromBytes(lease.id().getBytes(StandardCharsets.UTF_8))
                .toString();
        try {
            json.set(
                    "told",
                    mapper.readTree(
                            applications.encode(new WireMessage.RelayedAnnouncement(member, announcement, facts))));
        } catch (IOException e) {
            throw new IllegalStateException("cannot write an application", e);
        }
    }

    /** Empty if the text is damaged or has another version. Leases that cannot be read are left out. */
    Optional<LeaseMessage> read(String text, long now) {
        JsonNode json;
        try {
            json = mapper.readTree(text);
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
        if (json.path("v").asInt() != VERSION) {
            return Optional.empty();
        }
        List<Lease> leases = new ArrayList<>();
        for (JsonNode lease : json.path("leases")) {
            readLease(lease, now).ifPresent(leases::add);
        }
        List<Long> digest = new ArrayList<>();
        json.path("digest").forEach(part -> digest.add(part.asLong()));
        Set<Integer> wanted = new HashSet<>();
        json.path("wanted").forEach(part -> wanted.add(part.asInt()));
        Map<String, Long> answered = new HashMap<>();
        longs(json.path("answered-ms"))
                .forEach((id, millis) -> answered.put(id, TimeUnit.MILLISECONDS.toNanos(millis)));
        return Optional.of(new LeaseMessage(leases, longs(json.path("ended")), digest, wanted, answered));
    }

    private static Map<String, Long> longs(JsonNode json) {
        Map<String, Long> numbers = new HashMap<>();
        json.fields()
                .forEachRemaining(
                        field -> numbers.put(field.getKey(), field.getValue().asLong()));
        return numbers;
    }

    private Optional<Lease> readLease(JsonNode json, long now) {
        byte[] encoded = mapper.text(json.path("told")).getBytes(StandardCharsets.UTF_8);
        if (!(applications.decode(encoded, 0, encoded.length) instanceof DecodedMessage.Understood understood)
                || !(understood.message() instanceof WireMessage.RelayedAnnouncement relayed)
                || relayed.announcement().applications().size() != 1) {
            return Optional.empty();
        }
        String address = relayed.announcement().advertiseAddress();
        return Optional.ofNullable(address)
                .flatMap(IpLiteral::parse)
                .map(at -> new Lease(
                        new LeasedEndpoint(
                                json.path("id").asText(),
                                at,
                                relayed.announcement().applications().get(0),
                                relayed.facts()),
                        Duration.ofMillis(json.path("length-ms").asLong()),
                        json.path("version").asLong(),
                        json.path("by").asText(),
                        now + TimeUnit.MILLISECONDS.toNanos(json.path("left-ms").asLong())));
    }
}
