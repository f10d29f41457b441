package io.scrimplb.app.platform.dnsprovider;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Manages DNS records through Cloudflare's API v4. See "DNS Records" and "Zones" at developers.cloudflare.com/api. */
final class CloudflareStore implements RecordListStore {
    /** The TTL value that means "automatic". Cloudflare requires it for proxied records. */
    private static final long AUTOMATIC = 1;

    private record Zone(
            String id,
            String name,
            @JsonProperty("name_servers") @Nullable List<String> nameServers) {}

    @Json.EmptyIfMissing
    private record DnsRecord(
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String id,
            String type,
            String name,
            String content,
            long ttl,
            boolean proxied) {}

    private final JsonApi api;

    CloudflareStore(JsonApi api) {
        this.api = api;
    }

    @Override
    public JsonApi api() {
        return api;
    }

    @Override
    public long minTtlSeconds() {
        return 60;
    }

    @Override
    public Listing list(String zone, String name, String type, long ttlSeconds) throws IOException {
        String records = "/zones/" + zoneId(zone) + "/dns_records";
        List<DnsRecord> all = api.list(records + "?name=" + name + "&per_page=200", "result", DnsRecord.class).stream()
                .filter(record -> record.name().equalsIgnoreCase(name))
                .toList();
        boolean text = type.equals("TXT");
        // If an existing record uses Cloudflare's proxy, new records must use it too. An unproxied record would reveal
        // a load balancer's real address.
        boolean proxied = !text && all.stream().anyMatch(DnsRecord::proxied);
        List<Entry> entries = all.stream()
                .filter(record -> record.type().equals(type))
                .map(record -> new Entry(record.id(), record.content(), proxied || record.ttl() == ttlSeconds))
                .toList();
        return new Listing(
                records,
                entries,
                "PATCH",
                value -> new DnsRecord(
                        "", type, name, text ? '"' + value + '"' : value, proxied ? AUTOMATIC : ttlSeconds, proxied));
    }

    @Override
    public Hosting hosts(String zone) throws IOException {
        return find(zone).isPresent() ? Hosting.YES : Hosting.NO;
    }

    @Override
    public List<HostPort> nameServers(String zone) throws IOException {
        return find(zone).map(Zone::nameServers).orElse(List.of()).stream()
                .map(DnsLookups::nameServer)
                .toList();
    }

    private Optional<Zone> find(String zone) throws IOException {
        return api.list("/zones?name=" + zone, "result", Zone.class).stream()
                .filter(found -> found.name().equalsIgnoreCase(zone))
                .findFirst();
    }

    private String zoneId(String zone) throws IOException {
        return find(zone)
                .map(Zone::id)
                .orElseThrow(() -> new IOException("the Cloudflare token has no access to the zone " + zone
                        + "; give the token the permissions Zone Read and DNS Edit for that zone"));
    }
}
