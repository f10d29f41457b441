package io.scrimplb.app.routing.local;

import io.netty.channel.Channel;
import io.scrimplb.app.core.process.LogLimiter;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits only connections from load balancers, up to a limit. Thread-safe.
 *
 * <p>A connection can arrive before this process knows that its source is a load balancer. An unrecognized connection
 * is therefore rechecked for a few seconds before it is closed. Nothing is read from it in the meantime.
 */
final class Gate {

    private static final Logger log = LoggerFactory.getLogger(Gate.class);

    /**
     * Estimated heap per connection, including its parser and an open file. Download data is buffered in the kernel.
     */
    private static final long CONNECTION_BYTES = 4 * 1024;

    /**
     * Connection limit for all local applications together. Connections may use a quarter of the heap, which allows
     * about 2,000 on a backend.
     */
    static final int MAX_CONNECTIONS =
            (int) Math.min(20_000, Runtime.getRuntime().maxMemory() / 4 / CONNECTION_BYTES);

    /**
     * Keeps one application from using up the connection limit that all applications share. An application may have at
     * most this many open connections for each one that is still available. With a limit of 1,000, for example, it is
     * stopped at 800, which leaves 200 for the others (dynamic threshold, Choudhury and Hahne 1998).
     */
    private static final int SHARE_OF_FREE = 4;

    /**
     * Maximum number of connections from other machines that may wait to be recognized as coming from a load balancer.
     * They are counted separately from admitted connections, so that unauthorized clients cannot use up the main limit.
     */
    private static final int MAX_STRANGERS = 64;

    /**
     * Maximum number of loopback connections that may wait to be recognized as coming from a load balancer. Even this
     * process's own connections may have to wait, because one can be accepted before the connecting side has recorded
     * it.
     */
    private static final int MAX_NEIGHBOURS = 1_024;

    /**
     * Limits how long an unrecognized connection is kept open. It is rechecked after delays that double from 1 ms up to
     * this value, about four seconds in total, and is then closed.
     */
    private static final long LAST_PAUSE_MILLIS = 2_048;

    private final LocalApplications.Admission admission;
    private final int maxConnections;
    private final Semaphore neighbours = new Semaphore(MAX_NEIGHBOURS);
    private final Semaphore strangers = new Semaphore(MAX_STRANGERS);
    /** The number of open connections per application. This map and the total below are guarded by {@code this}. */
    private final Map<String, Integer> byApplication = new HashMap<>();

    private int connections;

    private final Problems overflow = new Problems();
    private final LogLimiter refusals = new LogLimiter(log, "refused connections", 1, Duration.ofMinutes(10));

    Gate(LocalApplications.Admission admission, int maxConnections) {
        this.admission = admission;
        this.maxConnections = maxConnections;
    }

    /**
     * Runs {@code admitted} on the connection's event loop if the connection is admitted, and closes the connection
     * otherwise.
     */
    void enter(String application, Channel connection, Runnable admitted) {
        InetSocketAddress from = (InetSocketAddress) connection.remoteAddress();
        InetSocketAddress to = (InetSocketAddress) connection.localAddress();
        if (from == null || to == null) {
            var unused = connection.close();
            return;
        }
        Semaphore waiting = from.getAddress().isLoopbackAddress() ? neighbours : strangers;
        if (admission.admits(from, to)) {
            admitOrClose(count(application, connection), connection, admitted);
        } else if (waiting.tryAcquire()) {
            ask(application, connection, 1, known -> {
                waiting.release();
                admitOrClose(known && count(application, connection), connection, admitted);
            });
        } else {
            var unused = connection.close();
        }
    }

    private static void admitOrClose(boolean known, Channel connection, Runnable admitted) {
        if (known) {
            admitted.run();
        } else {
            var unused = connection.close();
        }
    }

    private void ask(String application, Channel connection, long pauseMillis, Consumer<Boolean> answer) {
        InetSocketAddress from = (InetSocketAddress) connection.remoteAddress();
        if (admission.admits(from, (InetSocketAddress) connection.localAddress())) {
            answer.accept(true);
        } else if (pauseMillis <= LAST_PAUSE_MILLIS) {
            var unused = connection
                    .eventLoop()
                    .schedule(
                            () -> ask(application, connection, 2 * pauseMillis, answer),
                            pauseMillis,
                            TimeUnit.MILLISECONDS);
        } else {
            logRefusal(application, from.getAddress());
            answer.accept(false);
        }
    }

    /**
     * Logs a rejected connection. Loopback connections are not logged, because this process and {@code scrimp doctor}
     * routinely probe the port from loopback.
     */
    private void logRefusal(String application, InetAddress from) {
        if (!from.isLoopbackAddress() && refusals.take(Instant.now())) {
            log.warn(
                    "application {} refused a connection from {}, which is not the address of a load balancer;"
                            + " if a load balancer does connect from that address, set backend-config.tunnel to 'on'",
                    application,
                    from.getHostAddress());
        }
    }

    private synchronized boolean take(String application) {
        boolean room = byApplication.getOrDefault(application, 0) < SHARE_OF_FREE * (maxConnections - connections);
        if (room) {
            connections++;
            byApplication.merge(application, 1, Integer::sum);
        }
        return room;
    }

    private synchronized void giveBack(String application) {
        connections--;
        byApplication.computeIfPresent(application, (name, held) -> held == 1 ? null : held - 1);
    }

    /** Counts a connection toward the limit, or returns false if the limit has been reached. */
    private boolean count(String application, Channel connection) {
        if (take(application)) {
            var unused = connection.closeFuture().addListener(closed -> giveBack(application));
            return true;
        }
        Problem full = RoutingProblem.LOCAL_CONNECTION_LIMIT.of(maxConnections);
        if (problem().isEmpty()) {
            log.warn("{}", full.sentence());
        }
        overflow.report(full);
        return false;
    }

    /** Returns a problem if the connection limit was reached in the last few minutes. */
    Optional<Problem> problem() {
        return overflow.recent(Instant.now()).stream().findFirst();
    }
}
