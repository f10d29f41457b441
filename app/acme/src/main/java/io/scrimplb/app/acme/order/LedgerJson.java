package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The {@link OrderLedger} as JSON, on disk and between load balancers. Times are milliseconds since 1970. Stateless.
 */
final class LedgerJson {
    /** Far more than there are attempts in a certificate's lifetime. */
    private static final int MAX_COUNT = 1_000;

    private static final int MAX_URL_CHARACTERS = 1_000;

    private LedgerJson() {}

    static ObjectNode write(OrderLedger.Part part) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("all-not-before", part.all().notBefore().toEpochMilli());
        json.put("all-streak", part.all().streak());
        json.put("all-refusals", part.all().refusals());
        ArrayNode lost = json.putArray("lost-accounts");
        part.all().lostAccounts().forEach(lost::add);
        ArrayNode created = json.putArray("orders");
        part.orders().forEach(at -> created.add(at.toEpochMilli()));
        ObjectNode byHost = json.putObject("names");
        part.hosts().forEach((host, record) -> write(record, byHost.putObject(host)));
        return json;
    }

    private static void write(HostRecord record, ObjectNode json) {
        json.put("updated", record.updated().toEpochMilli());
        ArrayNode failures = json.putArray("failures");
        record.failures().forEach(at -> failures.add(at.toEpochMilli()));
        json.put("streak", record.streak());
        json.put("refusals", record.refusals());
        json.put("not-before", record.notBefore().toEpochMilli());
        json.put("limited-until", record.limitedUntil().toEpochMilli());
        json.put("cause", record.reason());
        record.order().ifPresent(order -> json.put("order", order));
        record.window().ifPresent(window -> {
            json.put("renew-from", window.start().toEpochMilli());
            json.put("renew-until", window.end().toEpochMilli());
        });
    }

    /**
     * Reads what it can. Unknown fields and names that are no host names are skipped, missing fields count as 0 or
     * empty.
     */
    static OrderLedger.Part read(JsonNode json) {
        Map<String, HostRecord> hosts = new TreeMap<>();
        json.path("names").fields().forEachRemaining(entry -> {
            if (hosts.size() < WantedCertificates.MAX_HOSTS && WantedCertificates.isIssuable(entry.getKey())) {
                hosts.put(entry.getKey(), record(entry.getValue()));
            }
        });
        List<String> lost = new ArrayList<>();
        json.path("lost-accounts").forEach(name -> lost.add(name.asText()));
        OrderLedger.AllHosts all = new OrderLedger.AllHosts(
                time(json, "all-not-before"), count(json, "all-streak"), count(json, "all-refusals"), lost);
        return new OrderLedger.Part(hosts, times(json.path("orders"), 2 * OrderLedger.MAX_ORDERS), all);
    }

    private static HostRecord record(JsonNode json) {
        Optional<RenewalSchedule.Window> window = Optional.empty();
        long from = json.path("renew-from").asLong();
        long until = json.path("renew-until").asLong();
        if (from > 0 && from <= until) {
            window = Optional.of(new RenewalSchedule.Window(Instant.ofEpochMilli(from), Instant.ofEpochMilli(until)));
        }
        return new HostRecord(
                time(json, "updated"),
                times(json.path("failures"), HostRecord.MAX_FAILURES),
                count(json, "streak"),
                count(json, "refusals"),
                time(json, "not-before"),
                time(json, "limited-until"),
                OrderFailure.printable(json.path("cause").asText()),
                Optional.of(json.path("order").asText())
                        .filter(url -> url.startsWith("http") && url.length() < MAX_URL_CHARACTERS),
                window);
    }

    private static int count(JsonNode json, String field) {
        return Math.max(0, Math.min(MAX_COUNT, json.path(field).asInt()));
    }

    private static Instant time(JsonNode json, String field) {
        return Instant.ofEpochMilli(json.path(field).asLong());
    }

    private static List<Instant> times(JsonNode list, int most) {
        List<Instant> times = new ArrayList<>();
        for (JsonNode at : list) {
            if (times.size() < most) {
                times.add(Instant.ofEpochMilli(at.asLong()));
            }
        }
        return times;
    }
}
