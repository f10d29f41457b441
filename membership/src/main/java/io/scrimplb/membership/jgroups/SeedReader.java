package io.scrimplb.membership.jgroups;

import io.scrimplb.io.FailureLog;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedCorruptException;
import io.scrimplb.seed.SeedException;
import io.scrimplb.seed.SeedProvider;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jgroups.stack.IpAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the seed source on a dedicated thread, frequently while this member is searching for others and rarely
 * otherwise. Host names are resolved on the same thread, so no other thread blocks on the source or on DNS.
 */
final class SeedReader implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(SeedReader.class);
    /** Maximum number of seeds. Additional seeds are ignored. */
    private static final int MAX_SEEDS = 64;
    /** Initial polling interval while searching for other members. It grows up to a maximum. */
    private static final long SEARCHING_MILLIS = 1_000;

    /** The polling interval grows by 1/GROWTH after each poll. */
    private static final int GROWTH = 4;
    /** Polling interval while not searching. */
    private static final long SETTLED_MILLIS = 60_000;

    private static final double JITTER = 0.2;

    private final FailureLog failures = new FailureLog(log, "reading the seeds");
    private final SeedProvider provider;
    private final boolean overwritten;
    private final long longestSearchingMillis;
    private final BooleanSupplier searching;
    private final Runnable whenRead;
    private final Consumer<ClusterProblem> problemListener;
    private final ScheduledExecutorService thread;
    private final CountDownLatch readOnce = new CountDownLatch(1);
    private volatile ResolvedSeeds current = ResolvedSeeds.NONE;
    /** This and the following fields are accessed only on the reader's thread. */
    private boolean failing;

    private long searchingMillis = SEARCHING_MILLIS;
    private @Nullable Future<?> next;

    /**
     * Creates a reader that polls the list of seed addresses.
     *
     * @param overwritten true if another component of this process writes the list. That component reports and repairs
     *     a corrupt list, so this reader does not
     * @param longestSearchingMillis the maximum polling interval while {@code searching} is true
     * @param searching whether this member is searching for other members
     * @param whenRead called on the reader's thread after each poll; must not block
     * @param problemListener called at the start of each outage of the seed source
     */
    SeedReader(
            SeedProvider provider,
            boolean overwritten,
            long longestSearchingMillis,
            BooleanSupplier searching,
            Runnable whenRead,
            Consumer<ClusterProblem> problemListener) {
        this.provider = provider;
        this.overwritten = overwritten;
        this.longestSearchingMillis = longestSearchingMillis;
        this.searching = searching;
        this.whenRead = whenRead;
        this.problemListener = problemListener;
        this.thread = new ScheduledThreadPoolExecutor(1, task -> {
            Thread created = new Thread(task, "scrimp-seeds");
            created.setDaemon(true);
            return created;
        });
    }

    void start() {
        thread.execute(this::readAndScheduleNext);
    }

    /** Waits for the first poll to finish. Returns false on timeout. */
    boolean awaitFirst(long millis) throws InterruptedException {
        return readOnce.await(millis, TimeUnit.MILLISECONDS);
    }

    /** Returns the most recently read seeds. */
    ResolvedSeeds seeds() {
        return current;
    }

    /** Polls immediately and resets the interval, because this member has lost contact with the others. */
    void searchAgain() {
        try {
            thread.execute(() -> {
                searchingMillis = SEARCHING_MILLIS;
                readAndScheduleNext();
            });
        } catch (RejectedExecutionException e) {
            log.trace("already closed");
        }
    }

    private void readAndScheduleNext() {
        try {
            if (readOnce.getCount() > 0) {
                // A source that hangs must not delay the join.
                current = new ResolvedSeeds(
                        false, Map.of(), resolve(provider.fallback()).addresses());
                whenRead.run();
            }
            read();
            readOnce.countDown();
            whenRead.run();
        } catch (Throwable e) {
            // Record the failure and keep polling. Without up-to-date seed addresses, this member might never find the
            // cluster again.
            failures.add(e);
        } finally {
            scheduleNext();
        }
    }

    /** Returns the pause before the next poll, without jitter, and advances the backoff. */
    long nextPauseMillis() {
        long millis = SETTLED_MILLIS;
        if (searching.getAsBoolean()) {
            millis = searchingMillis;
            searchingMillis = Math.min(longestSearchingMillis, searchingMillis + searchingMillis / GROWTH);
        } else {
            searchingMillis = SEARCHING_MILLIS;
        }
        return millis;
    }

    private void scheduleNext() {
        long millis = nextPauseMillis();
        double jitter = 1 + JITTER * (2 * ThreadLocalRandom.current().nextDouble() - 1);
        if (next != null) {
            next.cancel(false);
        }
        try {
            next = thread.schedule(this::readAndScheduleNext, Math.round(millis * jitter), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            log.trace("already closed");
        }
    }

    private void read() {
        try {
            ResolvedSeeds listed = resolve(provider.seeds());
            if (!listed.addresses().isEmpty()) {
                provider.found(listed.addresses().stream()
                        .map(address -> new Seed(address.getIpAddress().getHostAddress(), address.getPort(), null))
                        .toList());
            }
            current = new ResolvedSeeds(
                    true, listed.bySeed(), resolve(provider.fallback()).addresses());
            if (failing) {
                failing = false;
                log.info("the seeds at {} can be read again", provider.location());
            }
        } catch (SeedCorruptException e) {
            if (overwritten) {
                log.debug("the seeds cannot be read: {}", e.getMessage());
            } else {
                failed(String.valueOf(e.getMessage()));
            }
        } catch (SeedException e) {
            failed(String.valueOf(e.getMessage()));
        } catch (Throwable e) {
            // Keep polling even after an unexpected error, such as a bug in the provider or a missing class.
            log.debug("seed provider {} failed", provider.type(), e);
            failed("provider " + provider.type() + " failed unexpectedly: " + e);
        }
    }

    private void failed(String why) {
        if (!failing && !thread.isShutdown()) {
            failing = true;
            var problem = ClusterProblem.Kind.SEED_SOURCE_FAILED.of("the seeds cannot be read, trying again: " + why);
            log.warn("{}", problem);
            problemListener.accept(problem);
        }
    }

    private static ResolvedSeeds resolve(List<Seed> seeds) {
        Map<String, List<IpAddress>> bySeed = new LinkedHashMap<>();
        int resolved = 0;
        for (Seed seed : seeds.subList(0, Math.min(seeds.size(), MAX_SEEDS))) {
            if (resolved >= MAX_SEEDS) {
                break;
            }
            List<IpAddress> addresses = List.of();
            try {
                addresses = Arrays.stream(InetAddress.getAllByName(seed.address()))
                        .map(address -> new IpAddress(address, seed.port()))
                        .toList();
            } catch (UnknownHostException e) {
                log.debug("the name of seed {} cannot be resolved now", seed.address());
            }
            resolved += addresses.size();
            bySeed.put(seed.hostPort(), addresses);
        }
        return new ResolvedSeeds(true, bySeed);
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
