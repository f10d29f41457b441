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
 * Decides when to abort a paused download in order to free its php-fpm worker. Thread-safe.
 *
 * <p>A paused download occupies a worker if the script's output cannot be spooled. After a grace period, the download
 * is aborted as soon as another request appears to need a worker.
 *
 * <p>All applications in a process share one instance, because they usually share their workers.
 */
public final class WorkerDemand {
    private static final Duration GRACE = Duration.ofSeconds(60);

    /**
     * A request that gets no output for this long is assumed to be waiting for a worker. FastCGI provides no way to
     * inspect php-fpm's queue.
     */
    private static final long WAITING_MILLIS = 500;

    private final Duration grace;
    private final AtomicInteger waiting = new AtomicInteger();

    public WorkerDemand() {
        this(GRACE);
    }

    WorkerDemand(Duration grace) {
        this.grace = grace;
    }

    /**
     * Tracks a PHP request, to detect when all php-fpm workers are busy. A request with no output after 500 ms is
     * assumed to be waiting for a worker.
     *
     * @return a promise that the caller must complete on {@code loop} at the first output, or when the request ends
     */
    Promise<Boolean> addRequest(EventLoop loop) {
        Promise<Boolean> served = loop.newPromise();
        Future<?> counting = loop.schedule(waiting::incrementAndGet, WAITING_MILLIS, TimeUnit.MILLISECONDS);
        return served.addListener(done -> {
            if (!counting.cancel(false) && !counting.isCancelled()) {
                waiting.decrementAndGet();
            }
        });
    }

    /**
     * Starts a timer for a paused download. After the grace period, the timer aborts the download if another request is
     * waiting for a php-fpm worker. Cancel the timer when the download resumes.
     */
    Future<?> abortWhenNeeded(LoopCall call) {
        Runnable check = () -> {
            if (waiting.get() > 0) {
                call.execute(() -> call.reply(LocalReply.CLIENT_TIMEOUT));
            }
        };
        return call.eventLoop().scheduleWithFixedDelay(check, grace.toMillis(), WAITING_MILLIS, TimeUnit.MILLISECONDS);
    }
}
