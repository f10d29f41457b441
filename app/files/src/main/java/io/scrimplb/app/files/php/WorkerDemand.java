package io.scrimplb.app.files.php;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Promise;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.http.LocalReply;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Decides when a paused download must give up its php-fpm worker. A download holds a worker only if its output cannot
 * be spooled. It may then pause beyond a grace period only while no other request appears to be waiting for a worker.
 *
 * <p>All applications of a process share one instance, because they usually share their workers. Thread-safe.
 */
public final class WorkerDemand {
    private static final Duration GRACE = Duration.ofSeconds(60);

    /** FastCGI does not reveal php-fpm's queue, so a request counts as waiting after this time without output. */
    private static final long WAITING_MILLIS = 500;

    private final Duration grace;
    private final AtomicInteger waiting = new AtomicInteger();

    public WorkerDemand() {
        this(GRACE);
    }

    WorkerDemand(Duration grace) {
        this.grace = grace;
    }

    /** Registers a new request. Complete the returned promise, on its loop, when the request gets output or ends. */
    Promise<Boolean> addRequest(EventLoop loop) {
        Promise<Boolean> served = loop.newPromise();
        Future<?> counting = loop.schedule(waiting::incrementAndGet, WAITING_MILLIS, TimeUnit.MILLISECONDS);
        return served.addListener(done -> {
            if (!counting.cancel(false) && !counting.isCancelled()) {
                waiting.decrementAndGet();
            }
        });
    }

    /** Aborts a call once its worker is needed elsewhere, unless the returned timer is cancelled first. */
    Future<?> abortWhenNeeded(LoopCall call) {
        Runnable check = () -> {
            if (waiting.get() > 0) {
                call.execute(() -> call.reply(LocalReply.CLIENT_TIMEOUT));
            }
        };
        return call.eventLoop().scheduleWithFixedDelay(check, grace.toMillis(), WAITING_MILLIS, TimeUnit.MILLISECONDS);
    }
}
