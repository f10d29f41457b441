package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.transport.loop.Loop;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Retries a request's connection attempt when this machine has run out of local ports. Other requests will soon finish
 * and either free a port or leave an idle connection. Instances are reused and are confined to one event loop.
 */
final class PortShortage {
    private static final long PAUSE_MILLIS = 50;

    private final Loop loop;

    /** The endpoint that could not be reached for lack of a local port, or null if there is no shortage. */
    private @Nullable Endpoint endpoint;

    private long sinceNanos;

    /** The scheduled retry. */
    private @Nullable Future<?> pause;

    PortShortage(Loop loop) {
        this.loop = loop;
    }

    /**
     * Records a failed connection attempt.
     *
     * @param noLocalPort whether the attempt failed because no local port was free
     */
    void connectFailed(Endpoint to, boolean noLocalPort) {
        if (noLocalPort && endpoint == null) {
            endpoint = to;
            sinceNanos = loop.now();
        } else if (!noLocalPort && endpoint == to) {
            endpoint = null;
        }
    }

    /** Clears the state when the request obtains a connection or a new request starts. */
    void forget() {
        endpoint = null;
    }

    /**
     * Schedules a retry of the endpoint after a short delay.
     *
     * @return false if there is no port shortage, or if it has lasted longer than {@code limit}
     */
    boolean await(Duration limit, Consumer<Endpoint> tryAgain) {
        Endpoint wanted = endpoint;
        if (wanted == null || loop.now() - sinceNanos > limit.toNanos()) {
            return false;
        }
        Runnable afterPause = () -> {
            loop.tick();
            pause = null;
            tryAgain.accept(wanted);
        };
        pause = loop.executor().schedule(afterPause, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        return true;
    }

    /** Cancels the scheduled retry. */
    void cancel() {
        Future<?> waiting = pause;
        pause = null;
        if (waiting != null) {
            waiting.cancel(false);
        }
    }
}
