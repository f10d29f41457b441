package io.scrimplb.app.core.dnsprovider;

import java.io.IOException;
import java.util.List;

/**
 * Manages DNS records through DigitalOcean's API v2. See {@code specification/resources/domains} in
 * github.com/digitalocean/openapi.
 */
record DigitalOceanStore(JsonApi api) implements RecordListStore {
    @Override
    public long minTtlSeconds() {
        return 30;
    }

    @Override
    public Listing list(String zone, String name, String type, long ttlSeconds) throws IOException {
        String records = "/domains/" + zone + "/records";
        // DigitalOcean expects the full name (www.example.com) in the query, but returns names relative to the zone
        // (www).
        String relative = RecordStore.relativeName(name, zone);
        List<Entry> entries = api.list(records + "?type=" + type + "&name=" + name + "&per_page=200", "domain_records")
                .valueStream()
                .filter(record -> record.path("name").asText().equals(relative)
                        && record.path("type").asText().equals(type))
                .map(record -> new Entry(
                        Long.toString(record.path("id").asLong()),
                        record.path("data").asText(),
                        record.path("ttl").asLong() == ttlSeconds))
                .toList();
        return new Listing(
                records,
                entries,
                "PUT",
                value -> api.object()
                        .put("type", type)
                        .put("name", relative)
                        .put("data", value)
                        .put("ttl", ttlSeconds));
    }
}
