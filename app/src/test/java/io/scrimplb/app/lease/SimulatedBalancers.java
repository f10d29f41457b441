package io.scrimplb.app.lease;

import io.scrimplb.app.registry.LeasedApplication;
import io.scrimplb.app.registry.TestCluster;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/** Load balancers that share leases over a network that loses and delays notes, each with a wall clock of its own. */
final class SimulatedBalancers {
    static final long SECOND = 1_000_000_000L;
    private static final long SHARE_NANOS = 10 * SECOND;

    final List<Balancer> balancers = new ArrayList<>();
    private final Random random;
    private final double lost;
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::sequence));
    private long now = 7 * SECOND;
    private long sequence;

    private record Event(long at, long sequence, Runnable action) {}

    /** @param lost part of the notes that is lost, 0 to 1 */
    SimulatedBalancers(Random random, int count, double lost) {
        this.random = random;
        this.lost = lost;
        for (int i = 0; i < count; i++) {
            balancers.add(new Balancer("lb" + i, (random.nextInt(1_200) - 600) * 1_000L));
        }
        balancers.forEach(Balancer::start);
    }

    void later(long nanos, Runnable action) {
        events.add(new Event(now + nanos, sequence++, action));
    }

    void pass(Duration time) {
        long end = now + time.toNanos();
        while (!events.isEmpty() && events.peek().at() <= end) {
            Event next = events.poll();
            now = next.at();
            next.action().run();
            balancers.forEach(one -> one.table.expire(now));
        }
        now = end;
        balancers.forEach(one -> one.table.expire(now));
    }

    static LeasedApplication application(String name, String address) {
        InetAddress at;
        try {
            at = InetAddress.getByName(address);
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(e);
        }
        return new LeasedApplication(
                LeasedApplication.id(name, at, 8081, Claims.UNLIMITED),
                at,
                new Application(
                        name,
                        List.of(name + ".test"),
                        List.of("/"),
                        null,
                        8081,
                        ApplicationProtocol.HTTP,
                        null,
                        100,
                        null,
                        ApplicationOptions.NONE),
                new MemberFacts(Claims.UNLIMITED, Optional.of(at)));
    }

    final class Balancer {
        final String id;
        /** Ids of the leases whose applications are served. */
        final Set<String> served = new TreeSet<>();
        /** How often an application went. */
        int ends;

        private final long clockMillis;
        private LeaseCodec codec;
        private LeaseTable table;
        private LeaseSharing sharing;
        private boolean running = true;

        private Balancer(String id, long clockMillis) {
            this.id = id;
            this.clockMillis = clockMillis;
            reset();
        }

        private void reset() {
            FleetClock clock = new FleetClock(this::wallMillis);
            codec = new LeaseCodec(clock);
            table = new LeaseTable(new Served(), clock, codec::length, TestCluster.HEAP);
            sharing = new LeaseSharing(table, codec, this::send, address -> address, () -> now);
        }

        private void start() {
            sharing.view(balancers.stream()
                    .filter(other -> other != this && other.running)
                    .map(other -> other.id)
                    .toList());
            LeaseSharing current = sharing;
            later(SHARE_NANOS, () -> tick(current));
        }

        private void tick(LeaseSharing current) {
            if (running && current == sharing) {
                sharing.tick(Map.of());
                later(SHARE_NANOS, () -> tick(current));
            }
        }

        private void send(String to, String text) {
            if (random.nextDouble() >= lost) {
                later(
                        (long) (random.nextDouble() * SECOND / 5),
                        () -> balancers.stream()
                                .filter(other -> other.id.equals(to) && other.running)
                                .forEach(other ->
                                        codec.read(text, now).ifPresent(note -> other.sharing.received(id, note))));
            }
        }

        private long wallMillis() {
            return 1_800_000_000_000L + now / 1_000_000 + clockMillis;
        }

        void announce(LeasedApplication application, Duration length) {
            sharing.renewed(table.renew(application, length, "cron", now).orElseThrow());
        }

        void end(String lease) {
            sharing.ended(lease, table.end(lease, now));
        }

        /** Ends, and starts again with what it had written to disk. */
        void restart(Duration downtime) {
            String saved = codec.write(LeaseNote.leases(List.copyOf(table.leases())), address -> address, now);
            running = false;
            balancers.forEach(other -> other.sharing.view(present(other)));
            later(downtime.toNanos(), () -> {
                reset();
                served.clear();
                codec.read(saved, now).orElseThrow().leases().forEach(table::merge);
                running = true;
                start();
                balancers.forEach(other -> other.sharing.view(present(other)));
            });
        }

        boolean isRunning() {
            return running;
        }

        List<Long> digest() {
            return sharing.digest();
        }

        private final class Served implements LeaseTable.Changes {
            @Override
            public void leased(LeasedApplication application) {
                served.add(application.id());
            }

            @Override
            public void ended(String lease) {
                served.remove(lease);
                ends++;
            }
        }
    }

    private List<String> present(Balancer to) {
        return balancers.stream()
                .filter(other -> other != to && other.running)
                .map(other -> other.id)
                .toList();
    }
}
