package io.scrimplb.app.fleet.config;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema.Provider;
import io.scrimplb.membership.AddressRange;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Declares and validates the {@code dns} section of the configuration. */
public final class DnsSchema implements ConfigSection {
    /** Maximum length of a zone name. Leaves room for derived names such as hostmaster.ZONE. */
    private static final int MAX_ZONE_CHARACTERS = 240;

    private static final int MAX_PUBLIC_ADDRESSES = 8;

    private static final int MAX_REGIONS = 64;

    /** Maximum number of client networks in all regions together. Each takes a few hundred bytes of heap. */
    private static final int MAX_CLIENT_NETWORKS = 10_000;

    static final ScalarType<InetAddress> REACHABLE = new ScalarType<>("address", text -> {
        InetAddress address = NetworkTypes.ADDRESS.parse(text);
        if (address.isAnyLocalAddress() || address.isMulticastAddress()) {
            throw new BadValueException("clients cannot connect to " + QuotedText.quote(text));
        }
        return address;
    });

    private static final ScalarType<InetSocketAddress> IP_PORT = new ScalarType<>("address:port", text -> {
        HostPort written = NetworkTypes.HOST_PORT.parse(text);
        return new InetSocketAddress(NetworkTypes.ADDRESS.parse(written.host()), written.port());
    });

    static final Key<String> ZONE = Key.of(
            "zone",
            NetworkTypes.EXACT_DOMAIN,
            "DNS name that resolves to the load balancers, such as lb.example.com. Required if 'address' or 'update' is set.");
    static final Key<InetSocketAddress> ADDRESS = Key.of(
            "address",
            IP_PORT,
            "Address on which this load balancer answers DNS queries over UDP and TCP, such as 0.0.0.0:53.");
    static final Key<Duration> TTL = Key.of(
                    "ttl",
                    ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofHours(1)),
                    "How long resolvers may cache an answer.")
            .defaultsTo("10s");
    static final Key<List<String>> NAMES = Key.of(
            "names",
            new ListType<>("domains", NetworkTypes.DOMAIN),
            "Additional names in the zone that also resolve to the load balancers, such as *.lb.example.com.");
    static final Key<String> SERVER_NAME = Key.of("name", NetworkTypes.EXACT_DOMAIN, "Host name of the name server.")
            .mandatory();
    static final Key<List<InetAddress>> SERVER_ADDRESSES = Key.of(
            "addresses",
            new ListType<>("addresses", REACHABLE),
            "Addresses of the name server. Required if the server's own name is inside the zone.");
    static final Key<List<Values>> NAME_SERVERS = Key.of(
            "name-servers",
            new ListType<>("name servers", ObjectType.withShorthand(SERVER_NAME, SERVER_ADDRESSES)),
            "Name servers of the zone (its NS records). They should match the NS records in the"
                    + " parent zone. Default: ns.ZONE, which points to this load balancer.");
    static final Key<DnsConfig.Policy> POLICY = Key.of(
                    "policy",
                    ScalarTypes.choice("policy", DnsConfig.Policy.class),
                    "'round-robin' returns the load balancers in turn. 'weighted' prefers those with a higher weight and more idle CPU.")
            .defaultsTo("round-robin");
    static final Key<Integer> RATE_LIMIT = Key.of(
                    "rate-limit",
                    ScalarTypes.integer(0, 1_000_000),
                    "Maximum UDP responses per second to one network (/24 or /56). 0 disables the limit.")
            .defaultsTo("200");
    static final Key<Duration> MAX_STOP_WAIT = Key.of(
                    "max-stop-wait",
                    ScalarTypes.duration(Duration.ZERO, Duration.ofMinutes(10)),
                    "When a load balancer shuts down, it is removed from DNS but keeps serving until cached"
                            + " answers expire. This key limits that wait. Set it on the load balancers that have"
                            + " dns.address or dns.update.")
            .defaultsTo("12s");
    static final Key<Boolean> HAND_OUT = Key.of(
                    "hand-out",
                    ScalarTypes.BOOLEAN,
                    "Whether this load balancer's address is included in DNS responses.")
            .defaultsTo("true");
    static final Key<List<InetAddress>> PUBLIC_ADDRESSES = Key.of(
            "public-addresses",
            new ListType<>("addresses", REACHABLE),
            "Where clients reach this load balancer. Default: its address in the cluster, or listen-address if"
                    + " that leaves it out.");
    static final Key<Integer> WEIGHT = Key.of(
                    "weight",
                    ScalarTypes.integer(1, 1000),
                    "Relative capacity of this load balancer, used by the 'weighted' policy.")
            .defaultsTo("100");
    static final Key<String> REGION = Key.of(
            "region",
            ScalarTypes.NAME,
            "A name of your choice for this load balancer's location, such as europe. To direct nearby clients"
                    + " to this load balancer, list their networks under the same name in 'client-networks'.");
    static final Key<Map<String, List<AddressRange>>> CLIENT_NETWORKS = Key.of(
            "client-networks",
            new MapType<>(
                    "regions and their networks", ScalarTypes.NAME, new ListType<>("networks", NetworkTypes.NETWORK)),
            "Client networks by region. A client gets the load balancers of the region with the longest matching prefix"
                    + " that has one ready, or else all load balancers. Configure the same networks on all name servers.");

    private static final Key<Provider> PROVIDER =
            DnsProviderSchema.providerKey(Provider.BUILT_IN, "DNS provider through which the records are updated.");
    private static final Key<String> PARENT = Key.of(
            "zone",
            NetworkTypes.EXACT_DOMAIN,
            "Zone at the DNS provider that contains dns.zone, such as example.com. Default: the value of dns.zone.");
    static final Key<Values> UPDATE = Key.of(
            "update",
            DnsProviderSchema.object(PROVIDER, PARENT, DnsProviderSchema.COMMAND),
            "Keeps the A and AAAA records of dns.zone up to date on an external name server.");

    static final Key<Values> DNS = Key.of(
            "dns",
            ObjectType.optional(
                    ZONE,
                    ADDRESS,
                    TTL,
                    NAMES,
                    DnsRecordSchema.RECORDS,
                    NAME_SERVERS,
                    POLICY,
                    RATE_LIMIT,
                    MAX_STOP_WAIT,
                    HAND_OUT,
                    PUBLIC_ADDRESSES,
                    WEIGHT,
                    REGION,
                    CLIENT_NETWORKS,
                    UPDATE),
            "Publishes the addresses of healthy load balancers in DNS. Changing these settings requires a restart.");

    @Override
    public Key<Values> key() {
        return DNS;
    }

    /**
     * Keeps a process started with {@code scrimp orchestrator} out of the DNS answers, because it serves no clients.
     * This is done by setting {@code hand-out} to false.
     */
    @Override
    public Optional<ConfigNode.Mapping> fromFlags(Overrides flags) {
        ValueOrigin origin = new ValueOrigin.Flag("orchestrator");
        return flags.onlyOrchestrator()
                ? Optional.of(
                        ConfigNode.Mapping.of(origin, Map.of(HAND_OUT.name(), ConfigNode.Scalar.of(origin, "false"))))
                : Optional.empty();
    }

    @Override
    public void check(Values dns, Values root, ProblemList problems) {
        boolean publishesRecords = dns.has(ADDRESS) || dns.has(UPDATE);
        if (publishesRecords && !dns.has(ZONE)) {
            problems.add(dns, ZONE, "is required with 'address' or 'update'; write a name such as lb.example.com");
        }
        if (!publishesRecords && dns.has(ZONE)) {
            problems.add(
                    dns,
                    ZONE,
                    "has no effect; set 'address' (such as 0.0.0.0:53) to answer DNS queries, or set 'update' to use a DNS provider");
        }
        if (dns.is(PUBLIC_ADDRESSES, addresses -> addresses.size() > MAX_PUBLIC_ADDRESSES)) {
            problems.add(dns, PUBLIC_ADDRESSES, "has more than " + MAX_PUBLIC_ADDRESSES + " addresses");
        }
        if (dns.has(UPDATE) && !dns.has(ADDRESS)) {
            Stream.of(NAMES, DnsRecordSchema.RECORDS, NAME_SERVERS)
                    .filter(key -> dns.is(key, list -> !list.isEmpty()))
                    .forEach(key -> problems.add(
                            dns,
                            key,
                            "has no effect unless 'address' is set; add these records at your DNS provider instead"));
        }
        dns.find(ZONE).ifPresent(zone -> {
            checkNames(dns, zone, problems);
            checkRecords(dns, zone, problems);
        });
        dns.find(UPDATE).ifPresent(update -> DnsProviderSchema.check(update, PROVIDER, problems));
        checkClientNetworks(dns, problems);
    }

    private static void checkClientNetworks(Values dns, ProblemList problems) {
        Map<String, List<AddressRange>> regions = dns.find(CLIENT_NETWORKS).orElse(Map.of());
        if (!regions.isEmpty() && !dns.has(ADDRESS)) {
            problems.add(
                    dns,
                    CLIENT_NETWORKS,
                    "has no effect unless 'address' is set; set it on the load balancers that answer DNS queries");
        }
        if (regions.size() > MAX_REGIONS) {
            problems.add(dns, CLIENT_NETWORKS, "has more than " + MAX_REGIONS + " regions");
        }
        Map<AddressRange, String> seen = new HashMap<>();
        for (Map.Entry<String, List<AddressRange>> region : new TreeMap<>(regions).entrySet()) {
            for (AddressRange network : region.getValue()) {
                String other = seen.put(network, region.getKey());
                if (other != null && !other.equals(region.getKey())) {
                    problems.add(
                            dns,
                            CLIENT_NETWORKS,
                            "lists " + network + " under both " + other + " and " + region.getKey()
                                    + "; remove it from one of these regions");
                    return;
                }
            }
        }
        if (seen.size() > MAX_CLIENT_NETWORKS) {
            problems.add(dns, CLIENT_NETWORKS, "has more than " + MAX_CLIENT_NETWORKS + " networks");
        }
    }

    private static void checkNames(Values dns, String zone, ProblemList problems) {
        if (zone.length() > MAX_ZONE_CHARACTERS) {
            problems.add(dns, ZONE, "has more than " + MAX_ZONE_CHARACTERS + " characters");
        }
        for (String name : dns.find(NAMES).orElse(List.of())) {
            if (!isIn(name, zone)) {
                problems.add(
                        dns,
                        NAMES,
                        name + " is not in the zone " + zone
                                + "; remove it here, and point it to the zone with a CNAME record at your DNS provider");
            }
        }
        for (Values server : dns.find(NAME_SERVERS).orElse(List.of())) {
            if (server.is(SERVER_NAME, name -> isIn(name, zone)) && server.is(SERVER_ADDRESSES, List::isEmpty)) {
                problems.add(server, SERVER_ADDRESSES, "is required, because the name server is in the zone " + zone);
            }
        }
        dns.find(UPDATE)
                .filter(update -> update.is(PARENT, parent -> !isIn(zone, parent)))
                .ifPresent(update -> problems.add(update, PARENT, "does not contain the name " + zone));
    }

    private static void checkRecords(Values dns, String zone, ProblemList problems) {
        List<Values> records = dns.find(DnsRecordSchema.RECORDS).orElse(List.of());
        records.stream()
                .filter(record -> record.is(DnsRecordSchema.NAME, name -> !isIn(name, zone)))
                .forEach(record -> problems.add(
                        record, DnsRecordSchema.NAME, "must be a fully qualified name in the zone " + zone));
        Set<String> withAddresses = new HashSet<>(List.of(zone, "ns." + zone));
        dns.find(NAMES).ifPresent(withAddresses::addAll);
        dns.find(NAME_SERVERS)
                .orElse(List.of())
                .forEach(server -> server.find(SERVER_NAME).ifPresent(withAddresses::add));
        DnsRecordSchema.check(records, withAddresses, problems);
    }

    private static boolean isIn(String name, String zone) {
        return name.equals(zone) || name.endsWith("." + zone);
    }

    @Override
    public DnsConfig toConfig(Values dns, Values root) {
        return new DnsConfig(
                dns.need(HAND_OUT),
                dns.need(PUBLIC_ADDRESSES),
                dns.need(WEIGHT),
                dns.find(REGION),
                dns.need(TTL),
                dns.need(MAX_STOP_WAIT),
                dns.find(ADDRESS).map(address -> server(dns, address)),
                dns.find(UPDATE)
                        .map(update -> new DnsConfig.Update(
                                dns.need(ZONE),
                                update.find(PARENT).orElse(dns.need(ZONE)),
                                DnsProviderSchema.target(update, PROVIDER).orElseThrow())));
    }

    private static DnsConfig.Server server(Values dns, InetSocketAddress address) {
        DnsConfig.Policy policy = dns.need(POLICY);
        Map<AddressRange, String> clientRegions = new HashMap<>();
        dns.find(CLIENT_NETWORKS)
                .orElse(Map.of())
                .forEach((region, networks) -> networks.forEach(network -> clientRegions.put(network, region)));
        return new DnsConfig.Server(
                address,
                dns.need(ZONE),
                dns.need(NAMES),
                dns.need(DnsRecordSchema.RECORDS).stream()
                        .map(DnsRecordSchema::toConfig)
                        .toList(),
                dns.need(NAME_SERVERS).stream()
                        .map(server ->
                                new DnsConfig.NameServer(server.need(SERVER_NAME), server.need(SERVER_ADDRESSES)))
                        .toList(),
                policy,
                // Return a single address per answer with the weighted policy. Resolvers shuffle the addresses in an
                // answer, so ordering several addresses by weight would have no effect.
                policy == DnsConfig.Policy.WEIGHTED ? 1 : 4,
                dns.need(RATE_LIMIT),
                Collections.unmodifiableMap(clientRegions));
    }
}
