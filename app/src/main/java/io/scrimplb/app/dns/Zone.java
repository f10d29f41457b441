package io.scrimplb.app.dns;

import io.scrimplb.app.config.DnsConfig;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.NSRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.SOARecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** The records of the one zone that the server answers for. Not thread-safe. */
final class Zone {
    /** For the records of name servers, which do not follow the load balancers. */
    private static final long FIXED_TTL_SECONDS = 3_600;

    private final Name apex;
    private final long ttlSeconds;
    private final SOARecord soa;
    private final List<Record> nameServers = new ArrayList<>();
    /** Addresses of the name servers in the zone. */
    private final Map<Name, List<InetAddress>> hosts = new HashMap<>();
    /** Names that lead to the load balancers. */
    private final Set<Name> balanced = new HashSet<>();
    /** All names with records, and those between them and the apex, which must not get NXDOMAIN (RFC 8020). */
    private final Set<Name> existing = new HashSet<>();
    /** The names directly above a wildcard. */
    private final Set<Name> aboveWildcards = new HashSet<>();

    private final AddressPool ipv4;
    private final AddressPool ipv6;
    private boolean empty = true;

    /** @param own addresses of the name server if the configuration names none */
    Zone(DnsConfig.Server config, Duration ttl, List<InetAddress> own, RandomGenerator random) {
        this.apex = name(config.zone());
        this.ttlSeconds = ttl.toSeconds();
        this.ipv4 = new AddressPool(config, random);
        this.ipv6 = new AddressPool(config, random);
        List<DnsConfig.NameServer> servers = config.nameServers().isEmpty()
                ? List.of(new DnsConfig.NameServer("ns." + config.zone(), own))
                : config.nameServers();
        for (DnsConfig.NameServer server : servers) {
            Name name = name(server.name());
            nameServers.add(new NSRecord(apex, DClass.IN, FIXED_TTL_SECONDS, name));
            if (name.subdomain(apex)) {
                hosts.put(name, server.addresses());
                exists(name);
            }
        }
        balanced.add(apex);
        config.names().forEach(name -> balanced.add(name(name)));
        for (Name name : balanced) {
            exists(name);
            if (name.isWild()) {
                aboveWildcards.add(new Name(name, 1));
            }
        }
        // The zone cannot be transferred, so nobody reads the serial number or the three times after it.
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

    private static Name name(String text) {
        return Name.fromConstantString(text + ".");
    }

    private void exists(Name name) {
        for (int cut = 0; cut <= name.labels() - apex.labels(); cut++) {
            existing.add(new Name(name, cut));
        }
    }

    /** Sets the addresses of the load balancers, with their positive weights. */
    void use(Map<InetAddress, Integer> addresses) {
        ipv4.use(addresses, Inet4Address.class);
        ipv6.use(addresses, Inet6Address.class);
        empty = addresses.isEmpty();
    }

    boolean contains(Name name) {
        return name.subdomain(apex);
    }

    /** Adds the records and the response code for a name in the zone. */
    void answer(Name name, int asked, Message response) {
        // One small set instead of all records (RFC 8482, 4.1).
        int type = asked == Type.ANY ? Type.A : asked;
        boolean wildcard = !existing.contains(name) && matchesWildcard(name);
        List<InetAddress> host = hosts.get(name);
        if (type == Type.A || type == Type.AAAA) {
            if (wildcard || balanced.contains(name)) {
                if (empty) {
                    // Resolvers then ask another server. They would remember an empty answer.
                    response.getHeader().setRcode(Rcode.SERVFAIL);
                    return;
                }
                add(name, type, ttlSeconds, (type == Type.A ? ipv4 : ipv6).pick(), response);
            } else if (host != null) {
                add(name, type, FIXED_TTL_SECONDS, host, response);
            }
        } else if (type == Type.SOA && name.equals(apex)) {
            response.addRecord(soa, Section.ANSWER);
        } else if (type == Type.NS && name.equals(apex)) {
            nameServers.forEach(record -> response.addRecord(record, Section.ANSWER));
        }
        response.getHeader().setFlag(Flags.AA);
        if (response.getHeader().getCount(Section.ANSWER) == 0) {
            response.addRecord(soa, Section.AUTHORITY);
            if (!wildcard && !existing.contains(name)) {
                response.getHeader().setRcode(Rcode.NXDOMAIN);
            }
        }
    }

    /** Only a wildcard directly below the nearest name that exists applies (RFC 4592, 3.3.1). */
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
