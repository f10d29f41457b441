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
 * How a load balancer takes part in DNS.
 *
 * @param handOut whether clients get the addresses of this load balancer
 * @param publicAddresses those addresses; empty for its address in the cluster
 * @param weight 1 to 1000; its share of weighted answers while all load balancers are equally busy
 * @param ttl how long resolvers may keep an answer, at least 1 s
 * @param maxStopWait longest time that a load balancer serves on after it has left the answers
 * @param server empty if this load balancer answers no queries
 * @param update empty if it keeps no records at another name server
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
    /** For a load balancer without the key {@code dns}. Others hand it out. */
    public static final DnsConfig NONE =
            new DnsConfig(true, List.of(), 100, Duration.ZERO, Duration.ZERO, Optional.empty(), Optional.empty());

    public DnsConfig {
        publicAddresses = List.copyOf(publicAddresses);
    }

    /** The settings of a load balancer, which are {@link #NONE} without the key. */
    public static DnsConfig of(LoadBalancerConfig config) {
        return config.section(DnsConfig.class).orElse(NONE);
    }

    @Override
    public Optional<InetSocketAddress> nameServer() {
        return server.map(Server::address);
    }

    /** Whether this load balancer gives addresses to clients, itself or through another name server. */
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

    /** @param value printable ASCII, in the form that {@link RecordType} shows */
    public record FixedRecord(String name, RecordType type, String value) {}

    /** The types of fixed records. */
    public enum RecordType {
        /** {@code 0 issue letsencrypt.org}, without quotes. */
        CAA,
        /** {@code other.example.com}. */
        CNAME,
        /** {@code 10 mail.example.com}. */
        MX,
        /** Any text. */
        TXT
    }

    /** @param addresses needed if the name is in the zone */
    public record NameServer(String name, List<InetAddress> addresses) {}

    /** Which addresses an answer has. */
    public enum Policy {
        /** All in turn. */
        ROUND_ROBIN,
        /** At random, and those of less busy load balancers more often. */
        WEIGHTED
    }

    /**
     * Records at another name server.
     *
     * @param name whose A and AAAA records are kept
     * @param zone the zone of that server, which contains the name
     */
    public record Update(String name, String zone, DnsProvider target) {}
}
