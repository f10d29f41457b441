package io.scrimplb.app.routing.lease;

import io.scrimplb.app.core.peers.HybridClock;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Roster;
import io.scrimplb.app.core.peers.SimulatedNetwork;
import io.scrimplb.app.core.process.ManualWorker;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** Load balancers that share leases over a network that loses and delays messages, each with a wall clock of its own. */
final class SimulatedBalancers {
    static final long SECOND = 1_000_000_000L;
    private static final long SHARE_NANOS = 10 * SECOND;
    private static final CompletableFuture<Optional<String>> STORED =
            CompletableFuture.completedFuture(Optional.empty());

    final List<Balancer> balancers = new ArrayList<>();
    private final SimulatedNetwork network = new SimulatedNetwork();
    private final ManualWorker time = new ManualWorker();

    /** @param lost part of the messages that is lost, 0 to 1 */
    SimulatedBalancers(Random random, int count, double lost) {
        network.lose(message -> random.nextDouble() < lost);
        network.delay(arrival -> later((long) (random.nextDouble() * SECOND / 5), arrival));
        for (int i = 0; i < count; i++) {
            balancers.add(new Balancer("lb" + i, (random.nextInt(1_200) - 600) * 1_000L));
        }
        balancers.forEach(Balancer::start);
    }

    void later(long nanos, Runnable action) {
        time.after(Duration.ofNanos(nanos), () -> {
            action.run();
            balancers.forEach(one -> one.table.expire(time.nanoTime()));
        });
    }

    void pass(Duration duration) {
        later(duration.toNanos(), () -> {});
        time.advance(duration);
    }

    static LeasedEndpoint application(String name, String address) {
        InetAddress at;
        try {
            at = InetAddress.getByName(address);
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(e);
        }
        return new LeasedEndpoint(
                LeasedEndpoint.id(name, at, 8081, Claims.UNLIMITED),
                at,
                Application.named(name).withDomains(List.of(name + ".test")).withPort(8081),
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
        private Peers peers;
        private Roster roster;
        private LeaseTable table;
        private LeaseSharing sharing;
        private boolean running = true;

        private Balancer(String id, long clockMillis) {
            this.id = id;
            this.clockMillis = clockMillis;
            reset();
        }

        private void reset() {
            peers = new Peers();
            SavedStates files = new SavedStates(new StateDirectory(Path.of("unused")), name -> new ManualWorker());
            roster = new Roster(
                    peers, files, time, new HybridClock(() -> Instant.ofEpochMilli(wallMillis()), time::nanoTime));
            codec = new LeaseCodec();
            table = new LeaseTable(new Served(), roster.clock(), codec::length, TestCluster.HEAP);
            sharing = new LeaseSharing(table, codec, peers, roster, time, address -> address, () -> time.nanoTime());
        }

        private void start() {
            roster.open();
            sharing.open(message -> {}, () -> STORED);
            network.join(id, peers);
            LeaseSharing current = sharing;
            later(SHARE_NANOS, () -> tick(current));
        }

        private void tick(LeaseSharing current) {
            if (running && current == sharing) {
                sharing.tick(Map.of());
                later(SHARE_NANOS, () -> tick(current));
            }
        }

        private long wallMillis() {
            return 1_800_000_000_000L + time.nanoTime() / 1_000_000 + clockMillis;
        }

        void announce(LeasedEndpoint application, Duration length) {
            replicate(LeaseMessage.leases(List.of(
                    table.renew(application, length, "cron", time.nanoTime()).orElseThrow())));
        }

        void end(String lease) {
            replicate(LeaseMessage.ended(Map.of(lease, table.end(lease, time.nanoTime()))));
        }

        private void replicate(LeaseMessage change) {
            var unused = sharing.replicate(change, STORED, Duration.ofMillis(500));
        }

        /** Ends, and starts again with what it had written to disk. */
        void restart(Duration downtime) {
            String saved =
                    codec.write(LeaseMessage.leases(List.copyOf(table.leases())), address -> address, time.nanoTime());
            running = false;
            network.leave(id);
            later(downtime.toNanos(), () -> {
                reset();
                served.clear();
                codec.read(saved, time.nanoTime()).orElseThrow().leases().forEach(table::merge);
                running = true;
                start();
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
            public void leased(LeasedEndpoint application) {
                served.add(application.id());
            }

            @Override
            public void ended(String lease, boolean deleted) {
                served.remove(lease);
                ends++;
            }

            @Override
            public void unsaved() {}
        }
    }
}
