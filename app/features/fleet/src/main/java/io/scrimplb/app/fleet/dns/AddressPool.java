package io.scrimplb.app.fleet.dns;

import io.scrimplb.app.fleet.config.DnsConfig;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Holds the load balancers' IPv4 or IPv6 addresses, and picks which of them go into each DNS answer. Not thread-safe.
 */
final class AddressPool {
    private final DnsConfig.Server config;
    private final RandomGenerator random;
    private List<Map.Entry<InetAddress, Integer>> entries = List.of();
    private final Map<String, AddressPool> regions = new HashMap<>();
    private int turn;

    AddressPool(DnsConfig.Server config, RandomGenerator random) {
        this.config = config;
        this.random = random;
    }

    /**
     * Sets the addresses to pick from.
     *
     * @param all the load balancers' addresses, each mapped to a positive weight
     * @param byRegion the subset of those addresses in each region
     * @param family selects IPv4 or IPv6; addresses of the other family are ignored
     */
    void use(
            Map<InetAddress, Integer> all,
            Map<String, Map<InetAddress, Integer>> byRegion,
            Class<? extends InetAddress> family) {
        entries = all.entrySet().stream()
                .filter(entry -> family.isInstance(entry.getKey()))
                .sorted(Comparator.comparing(entry -> entry.getKey().getHostAddress()))
                .toList();
        regions.keySet().retainAll(byRegion.keySet());
        byRegion.forEach(
                (region, addresses) -> regions.computeIfAbsent(region, unused -> new AddressPool(config, random))
                        .use(addresses, Map.of(), family));
    }

    /**
     * Picks from the first preferred region that has an address, or else from all addresses. The result is therefore
     * empty either for all clients or for none, which matters because resolvers share negative answers among all their
     * clients (RFC 7871, 7.4).
     */
    List<InetAddress> pick(List<String> preferred) {
        for (String region : preferred) {
            AddressPool pool = regions.get(region);
            if (pool != null && !pool.entries.isEmpty()) {
                return pool.pick();
            }
        }
        return pick();
    }

    private List<InetAddress> pick() {
        int count = Math.min(config.addressesPerAnswer(), entries.size());
        if (count == 0) {
            return List.of();
        }
        return config.policy() == DnsConfig.Policy.WEIGHTED ? draw(count) : rotate(count);
    }

    private List<InetAddress> rotate(int count) {
        turn = (turn + 1) % entries.size();
        List<InetAddress> picked = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            picked.add(entries.get((turn + i) % entries.size()).getKey());
        }
        return picked;
    }

    /** Draws a weighted random sample without replacement. */
    private List<InetAddress> draw(int count) {
        List<Map.Entry<InetAddress, Integer>> left = new ArrayList<>(entries);
        long total = 0;
        for (Map.Entry<InetAddress, Integer> entry : left) {
            total += entry.getValue();
        }
        List<InetAddress> picked = new ArrayList<>(count);
        while (picked.size() < count) {
            int index = 0;
            for (long lot = random.nextLong(total); lot >= left.get(index).getValue(); index++) {
                lot -= left.get(index).getValue();
            }
            Map.Entry<InetAddress, Integer> drawn = left.remove(index);
            total -= drawn.getValue();
            picked.add(drawn.getKey());
        }
        return picked;
    }
}
