package io.scrimplb.app.fleet.dns;

import io.scrimplb.app.fleet.config.DnsConfig;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.DNSOutput;
import org.xbill.DNS.Flags;
import org.xbill.DNS.MXRecord;
import org.xbill.DNS.Message;
import org.xbill.DNS.NSRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.SOARecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * The DNS records of the built-in name server. Not thread-safe.
 *
 * <p>Besides the configured zone, the server treats every name of the form {@code _acme-challenge.DOMAIN} as a separate
 * zone. This lets a domain keep its existing DNS provider and delegate only ACME challenges to this server.
 */
final class Zone {
    /**
     * The TTL for explicitly configured name servers. It can be long, because their records do not depend on which load
     * balancers are running.
     */
    private static final long SERVER_TTL_SECONDS = 3_600;

    private static final int MAX_STRING_BYTES = 255;

    private static final String CHALLENGE_LABEL = "_acme-challenge";

    private final Name apex;
    private final long ttlSeconds;
    private final long serverTtlSeconds;
    private final SOARecord soa;
    private final List<Record> nameServers = new ArrayList<>();
    /** Addresses of the name servers in the zone. */
    private final Map<Name, List<InetAddress>> hosts = new HashMap<>();
    /** Names that resolve to the load balancers. */
    private final Set<Name> balanced = new HashSet<>();
    /**
     * Names that must not get an NXDOMAIN response. Contains every name with an address record, plus its ancestors
     * within the zone (RFC 8020).
     */
    private final Set<Name> existing = new HashSet<>();
    /** The wildcard names without their first label, such as {@code example.com} for {@code *.example.com}. */
    private final Set<Name> aboveWildcards = new HashSet<>();
    /**
     * The DNS records from the configuration, by name. A record for {@code a.blog} also adds an empty entry for its
     * parent, {@code blog}. Wildcards still match such a parent, contrary to RFC 4592.
     */
    private final Map<Name, List<Record>> fixed = new HashMap<>();

    private final RegionMap regions;
    private final AddressPool ipv4;
    private final AddressPool ipv6;
    private boolean empty = true;
    private List<Record> challenges = List.of();

    /** @param own this name server's addresses, used if no name servers are configured */
    Zone(DnsConfig.Server config, Duration ttl, List<InetAddress> own, RandomGenerator random) {
        this.apex = name(config.zone());
        this.ttlSeconds = ttl.toSeconds();
        // The default NS record names only this server. Give it a short TTL, so that resolvers soon rediscover the
        // zone's other servers.
        this.serverTtlSeconds = config.nameServers().isEmpty() ? ttlSeconds : SERVER_TTL_SECONDS;
        this.regions = new RegionMap(config.clientRegions());
        this.ipv4 = new AddressPool(config, random);
        this.ipv6 = new AddressPool(config, random);
        List<DnsConfig.NameServer> servers = config.nameServers().isEmpty()
                ? List.of(new DnsConfig.NameServer("ns." + config.zone(), own))
                : config.nameServers();
        for (DnsConfig.NameServer server : servers) {
            Name name = name(server.name());
            nameServers.add(new NSRecord(apex, DClass.IN, serverTtlSeconds, name));
            if (name.subdomain(apex)) {
                hosts.put(name, server.addresses());
                markExisting(name);
            }
        }
        balanced.add(apex);
        config.names().forEach(name -> balanced.add(name(name)));
        for (Name name : balanced) {
            markExisting(name);
            if (name.isWild()) {
                aboveWildcards.add(new Name(name, 1));
            }
        }
        config.records().forEach(this::addFixed);
        // The serial number and the refresh, retry and expire times are arbitrary. They matter only for zone transfers,
        // which this server does not support.
        this.soa = new SOARecord(
                apex,
                DClass.IN,
                ttlSeconds,
                name(servers.get(0).name()),
                name("hostmaster." + config.zone()),
                1,
                7_200,
                1_800,
                1_209_600,
                ttlSeconds);
    }

    /** Creates a zone that has only challenges. It has no NS records, because it cannot know its name in the parent zone. */
    static Zone ofChallenges() {
        var config = new DnsConfig.Server(
                new InetSocketAddress(0),
                "invalid",
                List.of(),
                List.of(),
                List.of(),
                DnsConfig.Policy.ROUND_ROBIN,
                1,
                0,
                Map.of());
        var zone = new Zone(config, Duration.ofSeconds(1), List.of(), new SplittableRandom());
        zone.nameServers.clear();
        return zone;
    }

    private static Name name(String text) {
        return Name.fromConstantString(text + ".");
    }

    private void addFixed(DnsConfig.FixedRecord config) {
        Name name = name(config.name());
        for (int cut = 0; cut <= name.labels() - apex.labels(); cut++) {
            fixed.putIfAbsent(new Name(name, cut), new ArrayList<>());
        }
        String[] words = config.value().split(" ", 3);
        Record record = switch (config.type()) {
            case CNAME -> new CNAMERecord(name, DClass.IN, ttlSeconds, name(config.value()));
            case MX -> new MXRecord(name, DClass.IN, ttlSeconds, Integer.parseInt(words[0]), name(words[1]));
            case CAA -> caa(name, Integer.parseInt(words[0]), words[1], words[2]);
            case TXT -> txt(name, config.value());
        };
        fixed.computeIfAbsent(name, unused -> new ArrayList<>()).add(record);
    }

    /**
     * Builds a CAA record. It is assembled from raw bytes, because dnsjava's constructor treats backslashes as escapes
     * and rejects long values.
     */
    private Record caa(Name name, int flags, String tag, String value) {
        DNSOutput data = new DNSOutput();
        data.writeU8(flags);
        data.writeCountedString(tag.getBytes(StandardCharsets.US_ASCII));
        data.writeByteArray(value.getBytes(StandardCharsets.US_ASCII));
        return Record.newRecord(name, Type.CAA, DClass.IN, ttlSeconds, data.toByteArray());
    }

    private Record txt(Name name, String value) {
        DNSOutput data = new DNSOutput();
        byte[] text = value.getBytes(StandardCharsets.US_ASCII);
        for (int from = 0; from < text.length; from += MAX_STRING_BYTES) {
            data.writeCountedString(Arrays.copyOfRange(text, from, Math.min(text.length, from + MAX_STRING_BYTES)));
        }
        return Record.newRecord(name, Type.TXT, DClass.IN, ttlSeconds, data.toByteArray());
    }

    private void markExisting(Name name) {
        for (int cut = 0; cut <= name.labels() - apex.labels(); cut++) {
            existing.add(new Name(name, cut));
        }
    }

    /** Sets the addresses of the load balancers, with their positive weights, for the whole cluster and for each region. */
    void use(Map<InetAddress, Integer> addresses, Map<String, Map<InetAddress, Integer>> byRegion) {
        ipv4.use(addresses, byRegion, Inet4Address.class);
        ipv6.use(addresses, byRegion, Inet6Address.class);
        empty = addresses.isEmpty();
    }

    /** Sets the ACME challenge records, given as a map from TXT value to record name. */
    void useChallenges(Map<String, String> names) {
        challenges = names.entrySet().stream()
                .map(entry -> txt(name(entry.getValue()), entry.getKey()))
                .toList();
    }

    boolean contains(Name name) {
        return name.subdomain(apex) || name.getLabelString(0).equalsIgnoreCase(CHALLENGE_LABEL);
    }

    boolean hasRegions() {
        return !regions.isEmpty();
    }

    /**
     * Adds the records and the response code for a name in the zone.
     *
     * @param client the IPv4 or IPv6 address that selects the region
     * @return the number of leading bits of {@code client} on which the answer depends; 0 if it suits all clients
     */
    int answer(Name name, int asked, byte[] client, Message response) {
        int scopeBits = 0;
        // Answer ANY queries with a single small record set (RFC 8482, 4.1).
        int type = asked == Type.ANY ? Type.A : asked;
        Name top = name.subdomain(apex) ? apex : name;
        boolean wildcard = top.equals(apex) && !existing.contains(name) && matchesWildcard(name);
        List<InetAddress> host = hosts.get(name);
        List<Record> configured = fixed.getOrDefault(name, List.of()).stream()
                .filter(record -> record.getType() == type || record.getType() == Type.CNAME)
                .toList();
        if (type == Type.TXT && configured.stream().noneMatch(CNAMERecord.class::isInstance)) {
            Stream.concat(
                            configured.stream(),
                            challenges.stream()
                                    .filter(record -> record.getName().equals(name)))
                    .forEach(record -> response.addRecord(record, Section.ANSWER));
        } else if (!configured.isEmpty()) {
            configured.forEach(record -> response.addRecord(record, Section.ANSWER));
        } else if (type == Type.A || type == Type.AAAA) {
            if (wildcard || balanced.contains(name)) {
                if (empty) {
                    // We have no load balancer address to return. Reply with SERVFAIL, so that the resolver tries
                    // another name server. If we sent an empty answer, it would cache that the name has no address.
                    response.getHeader().setRcode(Rcode.SERVFAIL);
                    return 0;
                }
                RegionMap.Match match = regions.find(client);
                List<InetAddress> picked = (type == Type.A ? ipv4 : ipv6).pick(match.regions());
                add(name, type, ttlSeconds, picked, response);
                scopeBits = picked.isEmpty() ? 0 : match.scopeBits();
            } else if (host != null) {
                add(name, type, serverTtlSeconds, host, response);
            }
        } else if (type == Type.SOA && name.equals(top)) {
            response.addRecord(soa.withName(top), Section.ANSWER);
        } else if (type == Type.NS && name.equals(top)) {
            nameServers.forEach(record -> response.addRecord(record.withName(top), Section.ANSWER));
        }
        response.getHeader().setFlag(Flags.AA);
        if (response.getHeader().getCount(Section.ANSWER) == 0) {
            response.addRecord(top.equals(apex) ? soa : soa.withName(top), Section.AUTHORITY);
            if (!wildcard && !name.equals(top) && !hasRecordsAtOrBelow(name)) {
                response.getHeader().setRcode(Rcode.NXDOMAIN);
            }
        }
        return scopeBits;
    }

    private boolean hasRecordsAtOrBelow(Name name) {
        return existing.contains(name)
                || fixed.containsKey(name)
                || challenges.stream().anyMatch(record -> record.getName().subdomain(name));
    }

    /**
     * Returns whether a wildcard in the zone matches {@code name}. An existing name in between blocks the match (RFC
     * 4592, 3.3.1). For example, {@code *.example.com} does not match {@code a.b.example.com} if {@code b.example.com}
     * exists.
     */
    private boolean matchesWildcard(Name name) {
        if (aboveWildcards.isEmpty()) {
            return false;
        }
        Name above = new Name(name, 1);
        while (!existing.contains(above)) {
            above = new Name(above, 1);
        }
        return aboveWildcards.contains(above);
    }

    private static void add(Name name, int type, long ttl, List<InetAddress> addresses, Message response) {
        for (InetAddress address : addresses) {
            if (type == Type.A && address instanceof Inet4Address) {
                response.addRecord(new ARecord(name, DClass.IN, ttl, address), Section.ANSWER);
            } else if (type == Type.AAAA && address instanceof Inet6Address) {
                response.addRecord(new AAAARecord(name, DClass.IN, ttl, address), Section.ANSWER);
            }
        }
    }
}
