package io.scrimplb.app.fleet.config;

import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.platform.dnsprovider.DnsProvider;
import io.scrimplb.membership.AddressRange;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The DNS settings of a load balancer.
 *
 * @param handOut whether this load balancer's addresses are included in DNS answers
 * @param publicAddresses the addresses to publish; empty to use the cluster address
 * @param weight this load balancer's relative weight in DNS answers, before adjusting for load; from 1 to 1000
 * @param region the region whose clients should prefer this load balancer
 * @param ttl how long resolvers may cache an answer; at least 1 s
 * @param maxStopWait the maximum time that a stopping load balancer keeps serving after its removal from DNS
 * @param server the settings of the built-in name server, if enabled
 * @param update the settings for updating an external name server, if enabled
 */
public record DnsConfig(
        boolean handOut,
        List<InetAddress> publicAddresses,
        int weight,
        Optional<String> region,
        Duration ttl,
        Duration maxStopWait,
        Optional<Server> server,
        Optional<Update> update)
        implements RoutingHints {
    /**
     * The defaults for a load balancer without a {@code dns} section. Such a load balancer runs no name server. Its
     * address still appears in the DNS answers of other load balancers.
     */
    public static final DnsConfig NONE = new DnsConfig(
            true, List.of(), 100, Optional.empty(), Duration.ZERO, Duration.ZERO, Optional.empty(), Optional.empty());

    public DnsConfig {
        publicAddresses = List.copyOf(publicAddresses);
    }

    /** Returns a load balancer's DNS settings, or {@link #NONE} if it has no {@code dns} section. */
    public static DnsConfig of(LoadBalancerConfig config) {
        return config.section(DnsConfig.class).orElse(NONE);
    }

    @Override
    public Optional<InetSocketAddress> nameServer() {
        return server.map(Server::address);
    }

    /** Returns whether this load balancer publishes DNS records, either directly or through an external name server. */
    public boolean publishesRecords() {
        return server.isPresent() || update.isPresent();
    }

    /**
     * Settings of the built-in authoritative name server. All names are in lower case, without a trailing dot.
     *
     * @param names additional names that resolve to the same addresses as the zone name; may begin with {@code *.}
     * @param records fixed records to serve in addition to the load balancers' addresses
     * @param nameServers the zone's name servers. If the list is empty, {@code ns.ZONE} is used
     * @param addressesPerAnswer the maximum number of addresses in an answer, from 1 to 12
     * @param rateLimit the maximum number of UDP responses per second to one network; 0 for no limit
     * @param clientRegions the region of each client network; networks may be nested
     */
    public record Server(
            InetSocketAddress address,
            String zone,
            List<String> names,
            List<FixedRecord> records,
            List<NameServer> nameServers,
            Policy policy,
            int addressesPerAnswer,
            int rateLimit,
            Map<AddressRange, String> clientRegions) {}

    /**
     * A DNS record that the operator has configured in {@code dns.records}.
     *
     * @param value printable ASCII in the format documented for the {@link RecordType}
     */
    public record FixedRecord(String name, RecordType type, String value) {}

    /** The types of fixed records. */
    public enum RecordType {
        /** A value such as {@code 0 issue letsencrypt.org}, without quotes. */
        CAA,
        /** A value such as {@code other.example.com}. */
        CNAME,
        /** A value such as {@code 10 mail.example.com}. */
        MX,
        /** Any text. */
        TXT
    }

    /**
     * A name server to list in the zone's NS records.
     *
     * @param addresses its IP addresses; required if {@code name} lies inside the zone
     */
    public record NameServer(String name, List<InetAddress> addresses) {}

    /** Determines which addresses are included in an answer. */
    public enum Policy {
        /** Rotates through all addresses. */
        ROUND_ROBIN,
        /** Picks addresses at random, favoring less busy load balancers. */
        WEIGHTED
    }

    /**
     * Settings for updating an external name server.
     *
     * @param name the host name whose A and AAAA records are updated
     * @param zone the DNS zone that contains {@code name}
     */
    public record Update(String name, String zone, DnsProvider target) {}
}
