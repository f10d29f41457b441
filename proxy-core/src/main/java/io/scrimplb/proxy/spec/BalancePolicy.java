package io.scrimplb.proxy.spec;

import java.util.List;

/**
 * A policy for selecting among an upstream's endpoints. Each policy's balancer class cites the source of its algorithm.
 */
public sealed interface BalancePolicy {
    BalancePolicy ROUND_ROBIN = new RoundRobin();
    BalancePolicy P2C = new TwoChoices();

    /** All policies, with their default parameters. */
    List<BalancePolicy> ALL = List.of(
            ROUND_ROBIN,
            new RandomChoice(),
            new LeastConnections(),
            P2C,
            new Latency(),
            new Hash(HashKey.CLIENT),
            new Sticky(P2C),
            new DominantResource(List.of()));

    /** The name in configurations and announcements, such as {@code round-robin}. */
    String name();

    /** Selects endpoints in turn, in proportion to their weights. */
    record RoundRobin() implements BalancePolicy {
        @Override
        public String name() {
            return "round-robin";
        }
    }

    /** Selects a random endpoint, with a probability proportional to its weight. */
    record RandomChoice() implements BalancePolicy {
        @Override
        public String name() {
            return "random";
        }
    }

    /** Selects the endpoint with the fewest requests and sessions in flight relative to its weight. */
    record LeastConnections() implements BalancePolicy {
        @Override
        public String name() {
            return "least-connections";
        }
    }

    /**
     * The "power of two choices" policy. It considers two endpoints: one chosen by round robin and one at random. The
     * random endpoint wins only if it is clearly faster or less loaded.
     */
    record TwoChoices() implements BalancePolicy {
        @Override
        public String name() {
            return "p2c";
        }
    }

    /** Selects the endpoint expected to respond soonest, which favours nearby endpoints. */
    record Latency() implements BalancePolicy {
        @Override
        public String name() {
            return "latency";
        }
    }

    /** Sends requests with the same key to the same endpoint. */
    record Hash(HashKey key) implements BalancePolicy {
        @Override
        public String name() {
            return "hash";
        }
    }

    /**
     * Uses a cookie to keep each client on the same endpoint.
     *
     * @param first the policy that selects the endpoint for a new client
     */
    record Sticky(BalancePolicy first, CookieSpec cookie) implements BalancePolicy {
        /** Creates a sticky policy with the default cookie. */
        public Sticky(BalancePolicy first) {
            this(first, CookieSpec.DEFAULT);
        }

        @Override
        public String name() {
            return "sticky";
        }
    }

    /**
     * Selects the endpoint whose free CPU and memory best fit the request.
     *
     * @param costs estimates of the CPU and memory that different requests need. A request uses the first entry that
     *     matches it, or else {@link RequestCost#DEFAULT}
     */
    record DominantResource(List<RequestCost> costs) implements BalancePolicy {
        public DominantResource {
            costs = List.copyOf(costs);
        }

        @Override
        public String name() {
            return "drf";
        }
    }
}
