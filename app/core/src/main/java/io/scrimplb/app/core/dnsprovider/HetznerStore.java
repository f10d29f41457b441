package io.scrimplb.app.core.dnsprovider;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Manages DNS records through Hetzner's Cloud API, not the older API at dns.hetzner.com. Each change starts an
 * asynchronous action. See "Zone RRSets" and "Zone RRSet Actions" at docs.hetzner.cloud/reference/cloud.
 */
record HetznerStore(JsonApi api) implements ProviderStore {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int MAX_POLLS = 60;

    @Override
    public long minTtlSeconds() {
        return 60;
    }

    @Override
    public void replace(RecordSet wanted) throws IOException {
        String relative = RecordStore.relativeName(wanted.name(), wanted.zone());
        String all = "/zones/" + wanted.zone() + "/rrsets";
        String one = all + "/" + relative + "/" + wanted.type();
        JsonNode present = find(wanted.zone(), wanted.name(), wanted.type());
        if (wanted.addresses().isEmpty()) {
            if (!present.isMissingNode()) {
                act("DELETE", one, null);
            }
        } else if (present.isMissingNode()) {
            act(
                    "POST",
                    all,
                    records(wanted)
                            .put("name", relative)
                            .put("type", wanted.type())
                            .put("ttl", wanted.ttlSeconds()));
        } else {
            if (!same(present.path("records"), wanted)) {
                act("POST", one + "/actions/set_records", records(wanted));
            }
            if (present.path("ttl").asLong() != wanted.ttlSeconds()) {
                act("POST", one + "/actions/change_ttl", api.object().put("ttl", wanted.ttlSeconds()));
            }
        }
    }

    @Override
    public void add(TxtRecord record) throws IOException {
        JsonNode present = find(record.zone(), record.name(), "TXT");
        if (!contains(present, record)) {
            // Send a TTL only for a new record set. Hetzner rejects a TTL that differs from the existing set's.
            ObjectNode body = records(record);
            act(
                    "POST",
                    actions(record) + "add_records",
                    present.isMissingNode() ? body.put("ttl", minTtlSeconds()) : body);
        }
    }

    @Override
    public void remove(TxtRecord record) throws IOException {
        if (contains(find(record.zone(), record.name(), "TXT"), record)) {
            // If this is the last record, Hetzner also deletes the empty record set.
            act("POST", actions(record) + "remove_records", records(record));
        }
    }

    /** Returns the RRSet, or a missing node if it does not exist. */
    private JsonNode find(String zone, String name, String type) throws IOException {
        return api.list(
                        "/zones/" + zone + "/rrsets?name=" + RecordStore.relativeName(name, zone) + "&type=" + type,
                        "rrsets")
                .path(0);
    }

    private static String actions(TxtRecord record) {
        return "/zones/" + record.zone() + "/rrsets/" + RecordStore.relativeName(record.name(), record.zone())
                + "/TXT/actions/";
    }

    private static boolean contains(JsonNode set, TxtRecord record) {
        return set.path("records").findValuesAsText("value").stream().anyMatch(record::hasValue);
    }

    private ObjectNode records(TxtRecord record) {
        ObjectNode body = api.object();
        body.putArray("records").addObject().put("value", record.quoted());
        return body;
    }

    private static boolean same(JsonNode records, RecordSet wanted) {
        return records.size() == wanted.addresses().size()
                && records.findValuesAsText("value").stream()
                        .allMatch(value -> wanted.find(value).isPresent());
    }

    private ObjectNode records(RecordSet set) {
        ObjectNode body = api.object();
        ArrayNode records = body.putArray("records");
        set.addresses().forEach(address -> records.addObject().put("value", address.getHostAddress()));
        return body;
    }

    private void act(String method, String path, @Nullable JsonNode body) throws IOException {
        JsonNode action = api.send(method, path, body).path("action");
        for (int i = 0; i < MAX_POLLS && action.path("status").asText().equals("running"); i++) {
            LockSupport.parkNanos(POLL_NANOS);
            action = api.send("GET", "/actions/" + action.path("id").asLong(), null)
                    .path("action");
        }
        if (!action.path("status").asText().equals("success")) {
            throw new IOException(method + " " + path + " did not succeed" + api.reason(action));
        }
    }
}
