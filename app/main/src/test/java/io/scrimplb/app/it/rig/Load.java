package io.scrimplb.app.it.rig;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A steady load over a few kept connections. Anything but a 200 is a failure; so is a connection that the other side cut
 * under a request. Nothing is retried.
 */
public final class Load implements AutoCloseable {
    static final int CONNECTIONS = 5;

    private final int port;
    private final String host;
    private final String path;
    private final long periodNanos;
    private final boolean posts;
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicLong answered = new AtomicLong();
    private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();
    private final long start = System.nanoTime();
    private volatile boolean ending;

    public Load(int port, String host, int requestsPerSecond) {
        this(port, host, "/", requestsPerSecond);
    }

    /** At most this many a second: fewer if the answers take longer. */
    public Load(int port, String host, String path, int requestsPerSecond) {
        this(port, host, path, requestsPerSecond, false);
    }

    /** @param posts whether every second request is a POST, which no proxy may repeat */
    public Load(int port, String host, String path, int requestsPerSecond, boolean posts) {
        this.posts = posts;
        this.port = port;
        this.host = host;
        this.path = path;
        this.periodNanos = 1_000_000_000L * CONNECTIONS / requestsPerSecond;
        for (int i = 0; i < CONNECTIONS; i++) {
            // The threads take turns, as those of FreshConnections do.
            long delayNanos = i * periodNanos / CONNECTIONS;
            Thread thread = new Thread(() -> run(delayNanos), "load-" + i);
            thread.setDaemon(true);
            threads.add(thread);
            thread.start();
        }
    }

    private void run(long delayNanos) {
        LockSupport.parkNanos(delayNanos);
        while (!ending) {
            try (HttpClientConnection exchange = new HttpClientConnection(port)) {
                long next = System.nanoTime();
                while (!ending) {
                    HttpClientConnection.Reply reply =
                            posts && answered.get() % 2 == 0 ? exchange.post(host, path) : exchange.get(host, path);
                    answered.incrementAndGet();
                    if (reply.status() != 200) {
                        failures.add(reply.status() + " " + reply.headers().get("x-scrimp-error"));
                    }
                    if (reply.headers().getOrDefault("connection", "").equals("close")) {
                        break;
                    }
                    next += periodNanos;
                    long now = System.nanoTime();
                    while (now < next && !ending) {
                        LockSupport.parkNanos(next - now);
                        now = System.nanoTime();
                    }
                }
            } catch (IOException | RuntimeException e) {
                failures.add(e.toString());
                LockSupport.parkNanos(periodNanos);
            }
        }
    }

    public long answered() {
        return answered.get();
    }

    public List<String> failures() {
        return List.copyOf(failures);
    }

    /** Requests per second so far. */
    public long rate() {
        return answered.get() * 1_000_000_000L / (System.nanoTime() - start);
    }

    /** Ends after the requests in flight. */
    @Override
    public void close() throws InterruptedException {
        ending = true;
        for (Thread thread : threads) {
            thread.join(HttpClientConnection.TIMEOUT_MILLIS + 10_000L);
        }
    }
}
