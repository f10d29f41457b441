package io.scrimplb.seed;

import io.scrimplb.io.Backoff;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes a load balancer's address to a seed store, at startup and then periodically. A <em>push</em> reads the seed
 * list, adds the address and writes the list back. If the store reports a conflicting write, the push is retried almost
 * immediately. Other errors are retried with exponential backoff.
 *
 * <p>Many S3-compatible stores fail to report conflicts, so another writer can silently erase the address. To detect
 * this, the publisher rereads the list after the first push and after any problem. If the address is missing, the push
 * is repeated up to {@link #MAX_REPEATS} times.
 *
 * <p>All work runs on the publisher's own daemon thread. {@link #status} may be called from any thread.
 */
public final class SeedPublisher implements AutoCloseable {
    /** The longest time that {@link #withdraw} takes. */
    public static final Duration WITHDRAW_LIMIT = Duration.ofSeconds(2);

    /**
     * Maximum number of attempts to write the seed list. An attempt can fail when another load balancer writes at the
     * same time. The limit is high enough for a dozen load balancers to start together.
     */
    static final int MAX_ATTEMPTS = 12;

    /**
     * The backoff step for write conflicts. After n conflicts, the retry is delayed by a random time of up to n steps.
     */
    static final int CONFLICT_BACKOFF_MILLIS = 60;

    /** Maximum number of times to republish the address immediately after finding it missing from the store. */
    static final int MAX_REPEATS = 3;

    /**
     * Delay between publishing the address and verifying that it was not overwritten. This gives competing writes time
     * to finish. Random jitter can double the delay.
     */
    private static final Duration CHECK_AFTER = Duration.ofMillis(500);

    private static final Duration FIRST_RETRY = Duration.ofSeconds(1);

    private static final Logger log = LoggerFactory.getLogger(SeedPublisher.class);

    private final SeedProvider provider;
    private final SeedStore store;
    private final OwnSeed own;
    private final PushSchedule plan;
    private final Listener listener;
    private final Time time;

    /** Clock, randomness and timer, which tests replace. */
    record Time(Clock clock, RandomGenerator random, PushTimer timer) {}

    /**
     * The state of a publisher.
     *
     * @param lastSuccess when the address was last published; empty if it never was
     * @param lastError a one-line description of the current problem, if any
     */
    public record Status(Optional<Instant> lastSuccess, Optional<String> lastError) {}

    /**
     * Receives the result of every push attempt. It is called on the publisher's thread and must not block or throw.
     */
    @FunctionalInterface
    public interface Listener {
        /**
         * Called after a push attempt.
         *
         * @param provider the provider type, such as {@code s3}
         */
        void pushed(String provider, PushResult result);
    }

    // Used only on the timer's thread.
    private int failuresInARow;
    private int repeats;
    /**
     * Whether our address is still missing from the seed list after several apparently successful writes. While this is
     * true, we read the list back after every write.
     */
    private boolean unseen;

    private boolean corruptionLogged;
    private @Nullable Seed written;

    private volatile boolean closed;
    private volatile Status status = new Status(Optional.empty(), Optional.empty());

    SeedPublisher(
            SeedProvider provider, SeedStore store, OwnSeed own, PushSchedule plan, Listener listener, Time time) {
        this.provider = provider;
        this.store = store;
        this.own = own;
        this.plan = plan;
        this.listener = listener;
        this.time = time;
    }

    /**
     * Starts publishing. The first push begins immediately in the background.
     *
     * @return the publisher, or empty if the provider is read-only
     */
    public static Optional<SeedPublisher> start(
            SeedProvider provider, OwnSeed own, PushSchedule plan, Listener listener) {
        return provider.store().map(store -> {
            PushTimer timer = PushTimer.onOwnThread("scrimp-seed-push");
            Time time = new Time(Clock.systemUTC(), new SplittableRandom(), timer);
            SeedPublisher publisher = new SeedPublisher(provider, store, own, plan, listener, time);
            publisher.start();
            return publisher;
        });
    }

    void start() {
        time.timer().schedule(Duration.ZERO, () -> push(1));
    }

    public Status status() {
        return status;
    }

    private void push(int attempt) {
        if (closed) {
            return;
        }
        try {
            Seed seed = own.get();
            SeedSnapshot found = readOrReplace();
            SeedSet others = written == null || written.sameMember(seed)
                    ? found.seeds()
                    : found.seeds().without(written);
            store.write(others.merge(seed, time.clock().instant(), plan.pruneAfter()), found.version());
            written = seed;
            boolean steady = attempt == 1
                    && failuresInARow == 0
                    && !unseen
                    && status.lastSuccess().isPresent();
            if (!unseen) {
                succeeded(seed);
            }
            if (steady) {
                scheduleNext(nextPeriod());
            } else {
                time.timer().schedule(shortPause(), () -> check(seed));
            }
        } catch (SeedConflictException e) {
            report(PushResult.CONFLICT);
            if (attempt >= MAX_ATTEMPTS) {
                failed("every attempt to update " + provider.location() + " conflicted with a write by another member");
                return;
            }
            int pause = time.random().nextInt(1, CONFLICT_BACKOFF_MILLIS * attempt + 1);
            time.timer().schedule(Duration.ofMillis(pause), () -> push(attempt + 1));
        } catch (SeedException e) {
            failed(String.valueOf(e.getMessage()));
        } catch (Throwable e) {
            // A bug in a provider, or a missing class, must not end the publisher.
            log.debug("seed provider {} failed", provider.type(), e);
            failed("provider " + provider.type() + " failed unexpectedly: " + e);
        }
    }

    /**
     * Schedules the next publication of this load balancer's address. A change of address ends the wait early.
     *
     * @param left the remaining time to wait
     */
    private void scheduleNext(Duration left) {
        Duration look = own.pollInterval();
        Duration step = look.isZero() || look.compareTo(left) > 0 ? left : look;
        time.timer().schedule(step, () -> {
            if (step.equals(left) || moved()) {
                push(1);
            } else {
                scheduleNext(left.minus(step));
            }
        });
    }

    private boolean moved() {
        Seed last = written;
        try {
            return last != null && !own.get().sameMember(last);
        } catch (SeedException | RuntimeException e) {
            // Assume that the address is unchanged. If the error persists, the next push reports it.
            return false;
        }
    }

    /**
     * Reads the store back to verify that {@code seed}, this load balancer's address, has not been overwritten. A
     * missing address is written again at once, up to {@link #MAX_REPEATS} times. After that, the regular schedule
     * resumes.
     */
    private void check(Seed seed) {
        if (closed) {
            return;
        }
        boolean wiped;
        try {
            wiped = store.read().seeds().seeds().stream().noneMatch(seed::sameMember);
        } catch (Throwable e) {
            // Skip the verification. If the store stays unreadable, the next push reports it.
            scheduleNext(nextPeriod());
            return;
        }
        if (wiped && !unseen && repeats < MAX_REPEATS) {
            repeats++;
            // Our address is missing from the seed list, so write it again. Pass attempt number 2, because push() may
            // skip verifying a first attempt.
            time.timer().schedule(Duration.ZERO, () -> push(2));
            return;
        }
        repeats = 0;
        if (wiped) {
            reportUnlisted(seed);
        } else if (unseen) {
            reportListed(seed);
        }
        scheduleNext(nextPeriod());
    }

    private void reportUnlisted(Seed seed) {
        String message = seed.hostPort() + " was written to " + provider.location()
                + " but is missing when read back: check for a cache in front of the store, or a store that drops writes";
        status = new Status(status.lastSuccess(), Optional.of(message));
        if (!unseen) {
            unseen = true;
            log.warn("{}; trying again every push-period", message);
        }
        report(PushResult.FAILED);
    }

    private void reportListed(Seed seed) {
        unseen = false;
        // Reset the failure count now, or succeeded() would log the recovery a second time.
        failuresInARow = 0;
        log.info("{} is listed in {} again", seed.hostPort(), provider.location());
        succeeded(seed);
    }

    private Duration shortPause() {
        return CHECK_AFTER.plusMillis(time.random().nextInt((int) CHECK_AFTER.toMillis()));
    }

    /** Reads the stored seeds. Treats a corrupt document as empty, so that the next write replaces it. */
    private SeedSnapshot readOrReplace() throws SeedException {
        try {
            SeedSnapshot found = store.read();
            corruptionLogged = false;
            return found;
        } catch (SeedCorruptException e) {
            if (!corruptionLogged) {
                corruptionLogged = true;
                log.warn("{}", e.getMessage());
            }
            return new SeedSnapshot(SeedSet.empty(), e.version());
        }
    }

    private void succeeded(Seed seed) {
        boolean first = status.lastSuccess().isEmpty();
        status = new Status(Optional.of(time.clock().instant()), Optional.empty());
        if (first) {
            log.info("published {} at {}", seed.hostPort(), provider.location());
        } else if (failuresInARow > 0) {
            log.info("{} can be written again; published {}", provider.location(), seed.hostPort());
        }
        failuresInARow = 0;
        report(PushResult.OK);
    }

    private void failed(String message) {
        if (closed) {
            return;
        }
        status = new Status(status.lastSuccess(), Optional.of(message));
        if (failuresInARow == 0) {
            log.warn("cannot publish this load balancer's address, will retry: {}", message);
        }
        Duration doubled = new Backoff(FIRST_RETRY, plan.period()).after(++failuresInARow);
        report(PushResult.FAILED);
        Duration pause = doubled.compareTo(plan.period()) < 0 ? doubled : nextPeriod();
        time.timer().schedule(pause, () -> push(1));
    }

    private Duration nextPeriod() {
        long jitterMillis = plan.jitter().toMillis();
        long shift = jitterMillis == 0 ? 0 : time.random().nextLong(-jitterMillis, jitterMillis + 1);
        return plan.period()
                .plusMillis(Math.max(shift, FIRST_RETRY.minus(plan.period()).toMillis()));
    }

    private void report(PushResult result) {
        try {
            listener.pushed(provider.type(), result);
        } catch (RuntimeException e) {
            log.debug("a push listener failed", e);
        }
    }

    /**
     * Stops publishing and removes this load balancer's entry, for a clean shutdown. Waits for at most {@link
     * #WITHDRAW_LIMIT}. If the removal fails, other load balancers prune the entry later.
     *
     * @return whether the entry was removed
     */
    public boolean withdraw() {
        return withdrawWithin(WITHDRAW_LIMIT);
    }

    boolean withdrawWithin(Duration limit) {
        closed = true;
        CompletableFuture<Boolean> gone = new CompletableFuture<>();
        time.timer().schedule(Duration.ZERO, () -> withdraw(1, gone));
        try {
            return gone.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (TimeoutException | ExecutionException e) {
            return false;
        } finally {
            close();
        }
    }

    private void withdraw(int attempt, CompletableFuture<Boolean> gone) {
        Seed seed = written;
        if (seed == null) {
            gone.complete(true);
            return;
        }
        try {
            SeedSnapshot found = store.read();
            store.write(found.seeds().without(seed), found.version());
            gone.complete(true);
        } catch (SeedConflictException e) {
            if (attempt >= MAX_ATTEMPTS) {
                gone.complete(false);
                return;
            }
            int pause = time.random().nextInt(1, CONFLICT_BACKOFF_MILLIS + 1);
            time.timer().schedule(Duration.ofMillis(pause), () -> withdraw(attempt + 1, gone));
        } catch (Throwable e) {
            log.debug("cannot remove this load balancer's address from {}", provider.location(), e);
            gone.complete(false);
        }
    }

    /** Stops publishing and interrupts a running push. */
    @Override
    public void close() {
        closed = true;
        time.timer().close();
    }

    /** The result of one attempt to publish this load balancer's address. */
    public enum PushResult {
        /** The address is in the store. */
        OK,
        /** The store could not be read or written. */
        FAILED,
        /** Another member wrote at the same time. The push is retried at once. */
        CONFLICT;

        /** Returns the value for the metric label {@code result}. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Supplies the address that this load balancer publishes. It is called before every push, because the address may
     * change.
     */
    @FunctionalInterface
    public interface OwnSeed {
        /**
         * Returns the current address and port.
         *
         * @throws SeedException if the address is currently unknown; the push then fails and is retried
         */
        Seed get() throws SeedException;

        /** Returns how often to check for an address change between pushes, or zero to disable these checks. */
        default Duration pollInterval() {
            return Duration.ZERO;
        }
    }
}
