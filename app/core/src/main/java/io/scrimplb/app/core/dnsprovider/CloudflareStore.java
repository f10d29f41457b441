package io.scrimplb.app.core.dnsprovider;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.List;

/** Manages DNS records through Cloudflare's API v4. See "DNS Records" and "Zones" at developers.cloudflare.com/api. */
record CloudflareStore(JsonApi api) implements RecordListStore {
    /** The TTL value that means "automatic". Cloudflare requires it for proxied records. */
    private static final long AUTOMATIC = 1;

    @Override
    public long minTtlSeconds() {
        return 60;
    }

    @Override
    public Listing list(String zone, String name, String type, long ttlSeconds) throws IOException {
        String records = "/zones/" + zoneId(zone) + "/dns_records";
        List<JsonNode> all = named(records + "?name=" + name + "&per_page=200", name);
        boolean text = type.equals("TXT");
        // If an existing record uses Cloudflare's proxy, new records must use it too. An unproxied record would reveal
        // a load balancer's real address.
        boolean proxied =
                !text && all.stream().anyMatch(record -> record.path("proxied").asBoolean());
        List<Entry> entries = all.stream()
                .filter(record -> record.path("type").asText().equals(type))
                .map(record -> new Entry(
                        record.path("id").asText(),
                        record.path("content").asText(),
                        proxied || record.path("ttl").asLong() == ttlSeconds))
                .toList();
        return new Listing(
                records,
                entries,
                "PATCH",
                value -> api.object()
                        .put("type", type)
                        .put("name", name)
                        .put("content", text ? '"' + value + '"' : value)
                        .put("ttl", proxied ? AUTOMATIC : ttlSeconds)
                        .put("proxied", proxied));
    }

    private String zoneId(String zone) throws IOException {
        List<JsonNode> zones = named("/zones?name=" + zone, zone);
        if (zones.isEmpty()) {
            throw new IOException("the Cloudflare token has no access to the zone " + zone
                    + "; give the token the permissions Zone Read and DNS Edit for that zone");
        }
        return zones.get(0).path("id").asText();
    }

    private List<JsonNode> named(String path, String name) throws IOException {
        return api.list(path, "result")
                .valueStream()
                .filter(each -> each.path("name").asText().equalsIgnoreCase(name))
                .toList();
    }
}
