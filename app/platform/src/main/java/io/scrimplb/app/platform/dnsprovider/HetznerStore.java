package io.scrimplb.app.platform.dnsprovider;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.schema.HostPort;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Manages DNS records through Hetzner's Cloud API, not the older API at dns.hetzner.com. Each change starts an
 * asynchronous action. See "Zone RRSets" and "Zone RRSet Actions" at docs.hetzner.cloud/reference/cloud.
 */
final class HetznerStore implements ProviderStore {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** How long an action may run. This is what lego allows. */
    private static final Duration ACTION_LIMIT = Duration.ofMinutes(2);

    private record Value(String value) {}

    /** An RRSet, or the part of one that a request changes. Empty fields are not sent. */
    private record RrSet(
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) List<Value> records,
            @Nullable String name,
            @Nullable String type,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long ttl) {
        RrSet(long ttl, List<Value> records) {
            this(records, null, null, ttl);
        }
    }

    private final JsonApi api;
    private final ChallengeDns.Time time;

    HetznerStore(JsonApi api, ChallengeDns.Time time) {
        this.time = time;
        this.api = api;
    }

    @Override
    public long minTtlSeconds() {
        return 60;
    }

    @Override
    public void replace(RecordSet wanted) throws IOException {
        String relative = RecordStore.relativeName(wanted.name(), wanted.zone());
        String all = "/zones/" + wanted.zone() + "/rrsets";
        String recordSet = all + "/" + relative + "/" + wanted.type();
        List<Value> values = wanted.addresses().stream()
                .map(address -> new Value(address.getHostAddress()))
                .toList();
        RrSet present = find(wanted.zone(), wanted.name(), wanted.type());
        if (wanted.addresses().isEmpty()) {
            if (present != null) {
                act("DELETE", recordSet, null);
            }
        } else if (present == null) {
            act("POST", all, new RrSet(values, relative, wanted.type(), wanted.ttlSeconds()));
        } else {
            if (!same(present.records(), wanted)) {
                act("POST", recordSet + "/actions/set_records", new RrSet(0, values));
            }
            if (present.ttl() != wanted.ttlSeconds()) {
                act("POST", recordSet + "/actions/change_ttl", new RrSet(wanted.ttlSeconds(), List.of()));
            }
        }
    }

    @Override
    public List<HostPort> nameServers(String zone) throws IOException {
        RrSet servers = find(zone, zone, "NS");
        return servers == null
                ? List.of()
                : servers.records().stream()
                        .map(record -> DnsLookups.nameServer(record.value()))
                        .toList();
    }

    @Override
    public void add(TxtRecord record) throws IOException {
        RrSet present = find(record.zone(), record.name(), "TXT");
        if (!contains(present, record)) {
            // Send a TTL only for a new record set. Hetzner rejects a TTL that differs from the existing set's.
            long ttl = present == null ? minTtlSeconds() : 0;
            act("POST", actions(record) + "add_records", new RrSet(ttl, List.of(new Value(record.quoted()))));
        }
    }

    @Override
    public void remove(TxtRecord record) throws IOException {
        if (contains(find(record.zone(), record.name(), "TXT"), record)) {
            // If this is the last record, Hetzner also deletes the empty record set.
            act("POST", actions(record) + "remove_records", new RrSet(0, List.of(new Value(record.quoted()))));
        }
    }

    /** Returns the RRSet, or null if it does not exist. */
    private @Nullable RrSet find(String zone, String name, String type) throws IOException {
        String path = "/zones/" + zone + "/rrsets?name=" + RecordStore.relativeName(name, zone) + "&type=" + type;
        return api.list(path, "rrsets", RrSet.class).stream().findFirst().orElse(null);
    }

    private static String actions(TxtRecord record) {
        return "/zones/" + record.zone() + "/rrsets/" + RecordStore.relativeName(record.name(), record.zone())
                + "/TXT/actions/";
    }

    private static boolean contains(@Nullable RrSet set, TxtRecord record) {
        return set != null && set.records().stream().map(Value::value).anyMatch(record::hasValue);
    }

    private static boolean same(List<Value> records, RecordSet wanted) {
        return records.size() == wanted.addresses().size()
                && records.stream()
                        .map(Value::value)
                        .allMatch(value -> wanted.find(value).isPresent());
    }

    private void act(String method, String path, @Nullable RrSet body) throws IOException {
        JsonNode action = api.send(method, path, body).path("action");
        long start = time.nanos();
        while (action.path("status").asText().equals("running")) {
            if (time.nanos() - start >= ACTION_LIMIT.toNanos()) {
                throw new IOException(
                        method + " " + path + " is still running after " + ACTION_LIMIT.toSeconds() + " s");
            }
            pause();
            action = api.send("GET", "/actions/" + action.path("id").asLong(), null)
                    .path("action");
        }
        if (!action.path("status").asText().equals("success")) {
            throw new IOException(method + " " + path + " did not succeed" + api.reason(action));
        }
    }

    private void pause() throws InterruptedIOException {
        try {
            time.sleep(POLL_INTERVAL);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }
}
