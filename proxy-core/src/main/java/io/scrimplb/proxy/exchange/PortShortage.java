package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.transport.Loop;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets one request wait if this machine has no free local port to connect to its endpoint. Other requests end soon, and free their
 * ports or leave idle connections. Belongs to one event loop. Used again for the next request.
 */
final class PortShortage {
    private static final long PAUSE_MILLIS = 50;

    private final Loop loop;

    /** The endpoint for which there was no free local port, and since when. */
    private @Nullable Endpoint endpoint;

    private long sinceNanos;

    /** The pause before the next try. */
    private @Nullable Future<?> pause;

    PortShortage(Loop loop) {
        this.loop = loop;
    }

    /** @param noLocalPort whether a missing port was the reason */
    void connectFailed(Endpoint to, boolean noLocalPort) {
        if (noLocalPort && endpoint == null) {
            endpoint = to;
            sinceNanos = loop.now();
        } else if (!noLocalPort && endpoint == to) {
            endpoint = null;
        }
    }

    /** The request has got a connection, or is a new one. */
    void forget() {
        endpoint = null;
    }

    /**
     * Tries the endpoint again after a pause.
     *
     * @return false if no port was missing, or if that has lasted for the whole limit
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

    /** Ends the pause without another try. */
    void cancel() {
        Future<?> waiting = pause;
        pause = null;
        if (waiting != null) {
            waiting.cancel(false);
        }
    }
}
