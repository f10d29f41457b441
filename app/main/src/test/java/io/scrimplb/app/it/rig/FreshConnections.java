package io.scrimplb.app.it.rig;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A steady load with a new connection for each request. Everything but a 200 is a failure. Nothing is retried. */
public final class FreshConnections implements AutoCloseable {
    private static final int THREADS = 8;

    private final String host;
    private final Callable<HttpClientConnection> connect;
    private final long periodNanos;
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicLong answered = new AtomicLong();
    private final AtomicLong slowestNanos = new AtomicLong();
    private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();
    private volatile boolean ending;

    /** At most this many a second: fewer if the answers take longer. */
    public FreshConnections(String host, int requestsPerSecond, Callable<HttpClientConnection> connect) {
        this.host = host;
        this.connect = connect;
        this.periodNanos = 1_000_000_000L * THREADS / requestsPerSecond;
        for (int i = 0; i < THREADS; i++) {
            // The threads take turns. Bursts would leave long gaps, in which the test misses a fault.
            long delayNanos = i * periodNanos / THREADS;
            Thread thread = new Thread(() -> run(delayNanos), "fresh-" + i);
            thread.setDaemon(true);
            threads.add(thread);
            thread.start();
        }
    }

    private void run(long delayNanos) {
        LockSupport.parkNanos(delayNanos);
        long next = System.nanoTime();
        while (!ending) {
            long start = System.nanoTime();
            try (HttpClientConnection connection = connect.call()) {
                HttpClientConnection.Reply reply = connection.get(host, "/");
                answered.incrementAndGet();
                if (reply.status() != 200) {
                    failures.add(reply.status() + " " + reply.headers().get("x-scrimp-error"));
                }
            } catch (Exception e) {
                failures.add(e.toString());
            }
            long now = System.nanoTime();
            slowestNanos.accumulateAndGet(now - start, Math::max);
            next = Math.max(next + periodNanos, now - periodNanos);
            LockSupport.parkNanos(next - now);
        }
    }

    /** The number of answers, and the longest time from connecting to the end of one. */
    @Override
    public String toString() {
        return answered.get() + ", the slowest took " + slowestNanos.get() / 1_000_000 + " ms";
    }

    public long answered() {
        return answered.get();
    }

    /** The longest time from connecting to the end of an answer. */
    public Duration slowest() {
        return Duration.ofNanos(slowestNanos.get());
    }

    public List<String> failures() {
        return List.copyOf(failures);
    }

    /** Ends after the requests in flight. */
    @Override
    public void close() throws IOException, InterruptedException {
        ending = true;
        for (Thread thread : threads) {
            thread.join(HttpClientConnection.TIMEOUT_MILLIS + 10_000L);
        }
    }
}
