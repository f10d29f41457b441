package io.scrimplb.app.routing.local;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.netty.channel.Channel;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.LogLimiter;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.io.IpLiteral;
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

    /** Estimated heap usage of an idle connection. Requests in progress count against the memory budget instead. */
    private static final long CONNECTION_BYTES = 4 * 1024;

    /**
     * The total connection limit for local applications, sized to use at most a quarter of the heap. On a typical
     * backend, the limit is about 2,000.
     */
    static final int MAX_CONNECTIONS =
            (int) Math.min(20_000, Runtime.getRuntime().maxMemory() / 4 / CONNECTION_BYTES);

    /**
     * Keeps one application from using up the shared connection limit. An application may use four times as many
     * connections as it leaves free, for example 800 out of 1,000 (dynamic threshold, Choudhury and Hahne 1998).
     */
    private static final int SHARE_OF_FREE = 4;

    /**
     * Maximum number of connections that have not yet been identified as coming from a load balancer. They are
     * counted separately, so that unauthorized clients cannot crowd out load balancers.
     */
    private static final int MAX_STRANGERS = 64;

    /**
     * The longest delay between checks of whether an unknown client is one of our load balancers. We retry for about
     * four seconds in total, because the client may have only just joined the cluster.
     */
    private static final long LAST_PAUSE_MILLIS = 2_048;

    private final LocalApplications.Admission admission;
    private final int maxConnections;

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
     * Accepts or closes a new connection. On acceptance, runs the {@code admitted} callback on the connection's event
     * loop.
     */
    void enter(String application, Channel connection, Runnable admitted) {
        InetSocketAddress from = (InetSocketAddress) connection.remoteAddress();
        InetSocketAddress to = (InetSocketAddress) connection.localAddress();
        if (from == null || to == null) {
            var unused = connection.close();
            return;
        }

        if (admission.admits(from, to)) {
            admitOrClose(count(application, connection), connection, admitted);
        } else if (strangers.tryAcquire()) {
            ask(application, connection, 1, known -> {
                strangers.release();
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
     * Logs a rejected connection. Loopback connections are not logged, because local monitoring tools
     * routinely probe the port from loopback.
     */
    private void logRefusal(String application, InetAddress from) {
        if (!from.isLoopbackAddress() && refusals.take(Instant.now())) {
            log.warn(
                    "application {} refused a connection from {}, which is not the address of a load"
                            + " balancer; if the connection did come from a load balancer, set tunnel to"
                            + " 'on'",
                    application,
                    IpLiteral.toText(from));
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
        Problem full = RoutingProblem.LOCAL_CONNECTION_LIMIT.of(arg("limit", maxConnections));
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
