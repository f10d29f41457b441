package io.scrimplb.app.fleet.config;

import io.scrimplb.app.core.config.DnsProvider;
import io.scrimplb.app.core.config.LoadBalancerConfig;
import io.scrimplb.app.core.config.RoutingHints;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The DNS settings of a load balancer.
 *
 * @param handOut whether this load balancer's addresses are included in DNS answers
 * @param publicAddresses the addresses to publish; empty to use its cluster address
 * @param weight its share of weighted answers when all load balancers are equally busy, from 1 to 1000
 * @param ttl how long resolvers may cache an answer; at least 1 s
 * @param maxStopWait the maximum time that a stopping load balancer keeps serving after it is removed from the answers
 * @param server empty if this load balancer does not answer queries
 * @param update empty if it does not maintain records on an external name server
 */
public record DnsConfig(
        boolean handOut,
        List<InetAddress> publicAddresses,
        int weight,
        Duration ttl,
        Duration maxStopWait,
        Optional<Server> server,
        Optional<Update> update)
        implements RoutingHints {
    /**
     * The defaults for a load balancer without a {@code dns} section. It runs no name server, but load balancers that
     * do will include its address in their answers.
     */
    public static final DnsConfig NONE =
            new DnsConfig(true, List.of(), 100, Duration.ZERO, Duration.ZERO, Optional.empty(), Optional.empty());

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
     * The authoritative name server. All names are in lower case, without a dot at the end.
     *
     * @param names names in the zone that get the same answers as the zone itself; may begin with {@code *.}
     * @param records records other than the addresses of the load balancers
     * @param nameServers empty for one with the name {@code ns.ZONE}
     * @param addressesPerAnswer 1 to 12
     * @param rateLimit UDP responses per second to one network; 0 for no limit
     */
    public record Server(
            InetSocketAddress address,
            String zone,
            List<String> names,
            List<FixedRecord> records,
            List<NameServer> nameServers,
            Policy policy,
            int addressesPerAnswer,
            int rateLimit) {}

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
     * Settings for maintaining records on an external name server.
     *
     * @param name the name whose A and AAAA records are maintained
     * @param zone the zone on that server that contains the name
     */
    public record Update(String name, String zone, DnsProvider target) {}
}
