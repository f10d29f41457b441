package io.scrimplb.app.routing.local;

import io.netty.channel.Channel;
import io.scrimplb.app.core.process.LogLimiter;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Problems;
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
 * Lets in the connections of load balancers, up to a limit. Nothing is read from any other one. It is closed after a short wait, because a
 * connection can arrive before this process knows who has made it. Thread-safe.
 */
final class Gate {

    private static final Logger log = LoggerFactory.getLogger(Gate.class);

    /** Heap for one connection, with its parser and an open file. The bytes of a download wait in the kernel. */
    private static final long CONNECTION_BYTES = 4 * 1024;

    /** Over all local applications. They may take a quarter of the heap, which makes about 2,000 on a backend. */
    static final int MAX_CONNECTIONS =
            (int) Math.min(20_000, Runtime.getRuntime().maxMemory() / 4 / CONNECTION_BYTES);

    /**
     * An application may have this many times the connections that are still free, so one that is flooded leaves a fifth to the others
     * (dynamic threshold, Choudhury and Hahne 1998).
     */
    private static final int SHARE_OF_FREE = 4;

    /** Connections from other machines that wait for admission. They do not count for the limit, so strangers cannot use it up. */
    private static final int MAX_STRANGERS = 64;

    /** The same from this machine, where the connections of this process may have to wait for a moment too. */
    private static final int MAX_NEIGHBOURS = 1_024;

    /** The pause between two questions doubles up to this, so a connection waits for twice as long. */
    private static final long LAST_PAUSE_MILLIS = 2_048;

    private final LocalApplications.Admission admission;
    private final int maxConnections;
    private final Semaphore neighbours = new Semaphore(MAX_NEIGHBOURS);
    private final Semaphore strangers = new Semaphore(MAX_STRANGERS);
    /** Guarded by this: the connections of each application that has some, and their sum. */
    private final Map<String, Integer> byApplication = new HashMap<>();

    private int connections;

    private final Problems overflow = new Problems();
    private final LogLimiter refusals = new LogLimiter(log, "refused connections", 1, Duration.ofMinutes(10));

    Gate(LocalApplications.Admission admission, int maxConnections) {
        this.admission = admission;
        this.maxConnections = maxConnections;
    }

    /** Runs {@code admitted} on the loop of the connection, or closes it. */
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

    /** Not for loopback, from where this process and {@code scrimp doctor} try whether the port is open. */
    private void logRefusal(String application, InetAddress from) {
        if (!from.isLoopbackAddress() && refusals.take(Instant.now())) {
            log.warn(
                    "application {} refused a connection from {}, which is not the address of a load balancer; if it is"
                            + " one, set backend-config.tunnel to on",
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

    /** Returns false if there are too many. */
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

    /** Says for some minutes that the limit was reached. */
    Optional<Problem> problem() {
        return overflow.recent(Instant.now()).stream().findFirst();
    }
}
