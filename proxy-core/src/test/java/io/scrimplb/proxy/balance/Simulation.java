package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.HealthInputs;
import io.scrimplb.proxy.spec.BalancePolicy;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Requests of many clients, balanced over simulated endpoints under a virtual clock. Two load balancers send to the same endpoints, and
 * neither knows what the other has in flight. The same seed gives the same run.
 */
final class Simulation {
    private static final int LOAD_BALANCERS = 2;
    private static final int CLIENTS = 2_000;
    private static final long REFUSAL_NANOS = 1_000_000;

    /** How long an endpoint that refused a connection counts as unfit. */
    private static final long REST_NANOS = 1_000_000_000;

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final List<SimulatedEndpoint> servers;
    private final List<List<Endpoint>> endpoints = new ArrayList<>();
    private final List<Balancer> balancers = new ArrayList<>();
    private final Map<Integer, String> cookies = new HashMap<>();
    private final Map<Integer, Integer> lastEndpoints = new HashMap<>();
    private final SplittableRandom random;
    private final int[] requests;
    private final long[] latencies;
    private int answered;
    private int failed;
    private int moves;
    private long order;
    private long now;

    private record Event(long time, long order, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return time != other.time ? Long.compare(time, other.time) : Long.compare(order, other.order);
        }
    }

    /**
     * What clients and endpoints saw.
     *
     * @param shares part of the requests that each endpoint answered
     * @param moves how often a client was answered by another endpoint than before
     */
    record Result(double meanMillis, double p99Millis, double[] shares, int failed, int moves) {}

    private Simulation(BalancePolicy policy, List<SimulatedEndpoint> servers, int count, long seed) {
        this.servers = servers;
        this.random = new SplittableRandom(seed);
        this.requests = new int[servers.size()];
        this.latencies = new long[count];
        for (int lb = 0; lb < LOAD_BALANCERS; lb++) {
            List<Endpoint> own = TestEndpoints.withWeights(
                    servers.stream().mapToInt(SimulatedEndpoint::weight).toArray());
            endpoints.add(own);
            balancers.add(Balancer.compile(policy, own, new AtomicInteger(), EndpointTokens.OPEN));
        }
    }

    /**
     * Sends requests at random moments (Poisson).
     *
     * @param load part of the usual endpoints' capacity that the requests need
     * @param work draws the time that a request takes at a usual endpoint
     */
    static Result run(
            BalancePolicy policy, List<SimulatedEndpoint> servers, int count, double load, Work work, long seed) {
        Simulation simulation = new Simulation(policy, servers, count, seed);
        int workers = servers.stream().mapToInt(SimulatedEndpoint::weight).sum() * SimulatedEndpoint.WORKERS / 100;
        double gapNanos = work.meanNanos() / workers / load;
        double time = 0;
        for (int i = 0; i < count; i++) {
            time += gapNanos * -Math.log(1 - simulation.random.nextDouble());
            simulation.at((long) time, simulation.new Request((long) time, work.draw(simulation.random))::send);
        }
        simulation.runAll();
        return simulation.result();
    }

    private void at(long time, Runnable action) {
        events.add(new Event(time, order++, action));
    }

    private void runAll() {
        for (Event next = events.poll(); next != null; next = events.poll()) {
            now = next.time();
            next.action().run();
        }
    }

    private Result result() {
        long[] sorted = Arrays.copyOf(latencies, answered);
        Arrays.sort(sorted);
        double[] shares = Arrays.stream(requests)
                .mapToDouble(one -> (double) one / answered)
                .toArray();
        return new Result(
                Arrays.stream(sorted).average().orElse(0) / 1e6,
                sorted[(int) (sorted.length * 0.99)] / 1e6,
                shares,
                failed,
                moves);
    }

    /** One request of a client, with its retries. */
    private final class Request implements RequestView {
        private final long begun;
        private final double work;
        private final int client = random.nextInt(CLIENTS);
        private final int loadBalancer = random.nextInt(LOAD_BALANCERS);
        private final Pick pick = new Pick(random.nextLong());

        Request(long begun, double work) {
            this.begun = begun;
            this.work = work;
        }

        void send() {
            balancers.get(loadBalancer).read(this, pick);
            attempt();
        }

        private void attempt() {
            pick.setTime(now);
            Endpoint chosen = balancers.get(loadBalancer).pick(pick);
            if (chosen == null) {
                failed++;
                return;
            }
            pick.exclude(chosen);
            chosen.state().attemptBegun();
            int number = endpoints.get(loadBalancer).indexOf(chosen);
            if (servers.get(number).alive(now)) {
                long sent = now;
                at(servers.get(number).serve(now, work), () -> answered(chosen, number, now - sent));
            } else {
                at(now + REFUSAL_NANOS, () -> refused(chosen));
            }
        }

        private void refused(Endpoint by) {
            by.state().attemptEnded();
            by.state().health().configure(HealthInputs.member(true, false));
            at(now + REST_NANOS, () -> by.state().health().configure(HealthInputs.member(false, false)));
            attempt();
        }

        private void answered(Endpoint by, int number, long nanos) {
            by.state().responseTime().observe(nanos, false, now);
            by.state().attemptEnded();
            requests[number]++;
            Integer before = lastEndpoints.put(client, number);
            moves += before == null || before == number ? 0 : 1;
            latencies[answered++] = now - begun;
            String cookie = balancers.get(loadBalancer).setCookie(by, pick);
            if (cookie != null) {
                cookies.put(client, cookie.substring(cookie.indexOf('=') + 1, cookie.indexOf(';')));
            }
        }

        @Override
        public InetAddress client() {
            try {
                return InetAddress.getByAddress(new byte[] {10, 1, (byte) (client >> 8), (byte) client});
            } catch (UnknownHostException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public @Nullable String header(String name) {
            return null;
        }

        @Override
        public @Nullable String cookie(String name) {
            return cookies.get(client);
        }

        @Override
        public String path() {
            return "/";
        }
    }

    /** How long requests take. */
    interface Work {
        /** Exponential with a mean of 10 ms. */
        Work USUAL = random -> -Math.log(1 - random.nextDouble()) * 10e6;

        /** One of a hundred takes fifty times as long as the others, which take 10 ms. */
        Work MIXED = new Work() {
            @Override
            public double draw(SplittableRandom random) {
                return USUAL.draw(random) * (random.nextInt(100) == 0 ? 50 : 1);
            }

            @Override
            public double meanNanos() {
                return 10e6 * 1.49;
            }
        };

        double draw(SplittableRandom random);

        default double meanNanos() {
            return 10e6;
        }
    }
}
