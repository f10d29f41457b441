package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointLoad;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.RequestCost;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Requests that need much CPU and requests that need much memory, on machines of two kinds. A machine starts a request when it has enough
 * of both free; until then the request and all behind it wait. The members report their load every second.
 */
final class ResourceSimulation {
    static final RequestCost RENDER = new RequestCost(Optional.of("/render"), Optional.empty(), 1, 64L << 20);
    static final RequestCost REPORT = new RequestCost(Optional.of("/report"), Optional.empty(), 0.1, 1L << 30);

    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1000 * MILLI;
    private static final long RUN_NANOS = 120 * SECOND;

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final List<Machine> machines = new ArrayList<>();
    private final SplittableRandom random;
    private final Balancer balancer;
    private long now;
    private long order;
    private int completed;

    private record Event(long time, long order, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return time != other.time ? Long.compare(time, other.time) : Long.compare(order, other.order);
        }
    }

    private ResourceSimulation(BalancePolicy policy, long seed) {
        random = new SplittableRandom(seed);
        List<Endpoint> endpoints = TestEndpoints.equal(6);
        for (int i = 0; i < endpoints.size(); i++) {
            machines.add(
                    i % 2 == 0
                            ? new Machine(endpoints.get(i), 16, 4L << 30)
                            : new Machine(endpoints.get(i), 4, 32L << 30));
        }
        balancer = Balancer.compile(policy, endpoints, new AtomicInteger(), EndpointTokens.OPEN);
    }

    /**
     * Returns the requests that were completed in a second.
     *
     * @param arrivals requests that arrive in a second, half of each kind
     */
    static double completedPerSecond(BalancePolicy policy, int arrivals, long seed) {
        ResourceSimulation simulation = new ResourceSimulation(policy, seed);
        return simulation.run(arrivals);
    }

    private double run(int arrivals) {
        double time = 0;
        while (time < RUN_NANOS) {
            time += (double) SECOND / arrivals * -Math.log(1 - random.nextDouble());
            at((long) time, new Request(random.nextBoolean() ? RENDER : REPORT)::send);
        }
        for (long report = 0; report < RUN_NANOS; report += SECOND) {
            at(report, () -> machines.forEach(machine -> machine.report(now)));
        }
        for (Event next = events.poll(); next != null && next.time() < RUN_NANOS; next = events.poll()) {
            now = next.time();
            next.action().run();
        }
        return (double) completed * SECOND / RUN_NANOS;
    }

    private void at(long time, Runnable action) {
        events.add(new Event(time, order++, action));
    }

    private final class Machine {
        private final Endpoint endpoint;
        private final int cores;
        private final long memory;
        private final Queue<Request> waiting = new ArrayDeque<>();
        private double coresUsed;
        private long memoryUsed;

        Machine(Endpoint endpoint, int cores, long memory) {
            this.endpoint = endpoint;
            this.cores = cores;
            this.memory = memory;
        }

        void report(long time) {
            endpoint.state()
                    .load(new EndpointLoad(
                            Math.min(1, coresUsed / cores), cores, (double) memoryUsed / memory, memory, time));
        }

        void work() {
            for (Request next = waiting.peek(); next != null && fits(next.cost); next = waiting.peek()) {
                Request started = waiting.remove();
                coresUsed += started.cost.cores();
                memoryUsed += started.cost.memoryBytes();
                at(now + 200 * MILLI, () -> end(started));
            }
        }

        private boolean fits(RequestCost cost) {
            return coresUsed + cost.cores() <= cores + 1e-9 && memoryUsed + cost.memoryBytes() <= memory;
        }

        private void end(Request done) {
            coresUsed -= done.cost.cores();
            memoryUsed -= done.cost.memoryBytes();
            completed++;
            endpoint.state().attemptEnded();
            done.pick.release(endpoint.state());
            work();
        }
    }

    private final class Request implements RequestView {
        private final RequestCost cost;
        private final Pick pick = new Pick(random.nextLong());

        Request(RequestCost cost) {
            this.cost = cost;
        }

        void send() {
            pick.setTime(now);
            balancer.read(this, pick);
            Endpoint chosen = balancer.pick(pick);
            chosen.state().attemptBegun();
            pick.reserve(chosen.state());
            Machine machine = machines.stream()
                    .filter(one -> one.endpoint == chosen)
                    .findFirst()
                    .orElseThrow();
            machine.waiting.add(this);
            machine.work();
        }

        @Override
        public InetAddress client() {
            return InetAddress.getLoopbackAddress();
        }

        @Override
        public @Nullable String header(String name) {
            return null;
        }

        @Override
        public @Nullable String cookie(String name) {
            return null;
        }

        @Override
        public String path() {
            return cost.path().orElseThrow() + "/1";
        }
    }
}
