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
 * Counts failed logins in a leaky bucket for each client, and bans those whose bucket overflows. Each load balancer counts the failures
 * that it sees. Its memory is fixed. Thread-safe, without locks.
 */
final class AutomaticBans {
    /** Clients whose failures are counted at the same time, in 256 KiB. With more, those that failed least are forgotten. */
    private static final int CLIENTS = 16_384;

    /** Bans within this time cause one message and one write. */
    private static final Duration BATCH_DELAY = Duration.ofMillis(500);

    private static final Logger log = LoggerFactory.getLogger(AutomaticBans.class);

    private final BanStore store;
    private final Worker worker;
    private final LongSupplier nanoTime;
    private final TokenBuckets failures;

    /** Nobody can choose an address that shares the bucket of another client. */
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
        // The count begins anew after each ban and unban.
        long round = store.table().find(network, true).map(Ban::stampMillis).orElse(0L);
        long key = SplitMix.mix(SplitMix.mix(SplitMix.mix(salt + network.high()) + network.low()) + round);
        long interval = rule.period().toNanos() / rule.failures();
        if (failures.take(key, interval, rule.failures() - 1, nanoTime.getAsLong()) == 0
                || dueCount.get() >= BanStore.BATCH) {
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
