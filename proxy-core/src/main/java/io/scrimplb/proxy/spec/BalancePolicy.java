package io.scrimplb.proxy.spec;

import java.util.List;

/** How a balancer chooses among the endpoints of an upstream. The balancer of each policy tells the source of its algorithm. */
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

    /** One after another, in proportion to their weights. */
    record RoundRobin() implements BalancePolicy {
        @Override
        public String name() {
            return "round-robin";
        }
    }

    /** Any, with a probability in proportion to its weight. */
    record RandomChoice() implements BalancePolicy {
        @Override
        public String name() {
            return "random";
        }
    }

    /** The one with the fewest requests and sessions in flight relative to its weight. */
    record LeastConnections() implements BalancePolicy {
        @Override
        public String name() {
            return "least-connections";
        }
    }

    /** One after another, unless a random second one is clearly less loaded or quicker. */
    record TwoChoices() implements BalancePolicy {
        @Override
        public String name() {
            return "p2c";
        }
    }

    /** The one that answers soonest, near ones first. */
    record Latency() implements BalancePolicy {
        @Override
        public String name() {
            return "latency";
        }
    }

    /** Requests with the same key go to the same one. */
    record Hash(HashKey key) implements BalancePolicy {
        @Override
        public String name() {
            return "hash";
        }
    }

    /**
     * A client stays at its endpoint by a cookie.
     *
     * @param first chooses the endpoint of a new client
     */
    record Sticky(BalancePolicy first, CookieSpec cookie) implements BalancePolicy {
        /** With the default cookie. */
        public Sticky(BalancePolicy first) {
            this(first, CookieSpec.DEFAULT);
        }

        @Override
        public String name() {
            return "sticky";
        }
    }

    /**
     * The one whose free CPU and memory fit the request best.
     *
     * @param costs the first one that applies to a request counts; {@link RequestCost#DEFAULT} if none does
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
