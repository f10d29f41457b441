package io.scrimplb.app.platform.dnsprovider;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.util.List;

/**
 * Manages DNS records through DigitalOcean's API v2. See {@code specification/resources/domains} in
 * github.com/digitalocean/openapi.
 */
final class DigitalOceanStore implements RecordListStore {
    @Json.EmptyIfMissing
    private record DomainRecord(
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long id, String type, String name, String data, long ttl) {}

    private final JsonApi api;

    DigitalOceanStore(JsonApi api) {
        this.api = api;
    }

    @Override
    public JsonApi api() {
        return api;
    }

    @Override
    public long minTtlSeconds() {
        return 30;
    }

    @Override
    public List<HostPort> nameServers(String zone) throws IOException {
        return list(zone, zone, "NS", 0).entries().stream()
                .map(entry -> DnsLookups.nameServer(entry.value()))
                .toList();
    }

    @Override
    public Listing list(String zone, String name, String type, long ttlSeconds) throws IOException {
        String records = "/domains/" + zone + "/records";
        // DigitalOcean expects the full name (www.example.com) in the query, but returns names relative to the zone
        // (www).
        String relative = RecordStore.relativeName(name, zone);
        List<Entry> entries = api
                .list(
                        records + "?type=" + type + "&name=" + name + "&per_page=200",
                        "domain_records",
                        DomainRecord.class)
                .stream()
                .filter(record ->
                        record.name().equals(relative) && record.type().equals(type))
                .map(record -> new Entry(Long.toString(record.id()), record.data(), record.ttl() == ttlSeconds))
                .toList();
        return new Listing(records, entries, "PUT", value -> new DomainRecord(0, type, relative, value, ttlSeconds));
    }
}
