package io.scrimplb.app.access.abuse;

import io.scrimplb.app.access.config.AutoBanConfig;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.proxy.balance.SplitMix;
import io.scrimplb.proxy.filter.TokenBuckets;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts failed logins in a leaky bucket per client, and bans clients whose bucket overflows. Each load balancer counts
 * only the failures that it sees. Memory use is fixed. Thread-safe and lock-free.
 */
final class AutomaticBans {
    /**
     * The number of clients that fit in the failure table (256 KiB). When the table is full, clients with the fewest
     * failures are evicted.
     */
    private static final int CLIENTS = 16_384;

    /** How long to collect new bans before applying them, so that they share one cluster message and one disk write. */
    private static final Duration BATCH_DELAY = Duration.ofMillis(500);

    /** Maximum number of bans that wait for the end of that delay. */
    private static final int MAX_BATCH = 1_000;

    private static final Logger log = LoggerFactory.getLogger(AutomaticBans.class);

    private final BanStore store;
    private final Worker worker;
    private final LongSupplier nanoTime;
    private final TokenBuckets failures;

    /**
     * A random value mixed into the hash of each client address. Without it, an attacker could pick an address that
     * shares another client's failure counter.
     */
    private final long salt = new SplittableRandom().nextLong();

    private final Queue<Network> due = new ConcurrentLinkedQueue<>();
    private final AtomicInteger dueCount = new AtomicInteger();

    AutomaticBans(BanStore store, Worker worker, LongSupplier nanoTime) {
        this.store = store;
        this.worker = worker;
        this.nanoTime = nanoTime;
        this.failures = new TokenBuckets(CLIENTS, nanoTime.getAsLong());
    }

    void failed(InetAddress client, AutoBanConfig rule) {
        Network network = Network.of(client, Network.BITS).ofClient();
        // Include the time of the client's last ban or unban in the counter's key. Each ban or unban then starts a new
        // counter at zero failures.
        long round = store.find(network, true).map(Ban::stampMillis).orElse(0L);
        long key = SplitMix.mix(SplitMix.mix(SplitMix.mix(salt + network.high()) + network.low()) + round);
        long interval = rule.period().toNanos() / rule.failures();
        if (failures.take(key, interval, rule.failures() - 1, nanoTime.getAsLong()) == 0
                || dueCount.get() >= MAX_BATCH) {
            return;
        }
        due.add(network);
        if (dueCount.getAndIncrement() == 0) {
            worker.after(BATCH_DELAY, () -> ban(rule));
        }
    }

    private void ban(AutoBanConfig rule) {
        List<Ban> bans = Stream.generate(due::poll)
                .limit(dueCount.getAndSet(0))
                .distinct()
                .map(network -> store.decide(network, true, Optional.of(rule.duration()), rule.period()))
                .toList();
        log.info(
                "banned {}{} for {} s after failed logins",
                bans.get(0).network(),
                bans.size() == 1 ? "" : " and " + (bans.size() - 1) + " more",
                rule.duration().toSeconds());
        var unused = store.write(bans);
    }
}
