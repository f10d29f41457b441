package io.scrimplb.app.runtime;

import io.scrimplb.app.config.LoadedConfig;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.RequestWarmUp;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warms up the way of a request while the load balancer starts. The start waits for the cluster some of the time, so that this costs
 * little of it.
 */
final class EarlyWarmUp {
    /** A slow machine has to serve clients before it is warm. Most of the gain comes early, when the classes are loaded. */
    private static final long LIMIT_MILLIS = 500;

    /** Name of a system property for another limit. 0 for none of it, which saves time in tests. */
    private static final String LIMIT = "scrimp.warm-up.limit-millis";

    private static final Logger log = LoggerFactory.getLogger(EarlyWarmUp.class);

    private EarlyWarmUp() {}

    /** Begins on a thread of its own. Returns a function that waits for the end. A failure has no consequences. */
    static Runnable begin(LoadedConfig config) {
        long limitMillis = Long.getLong(LIMIT, LIMIT_MILLIS);
        if (limitMillis <= 0) {
            return () -> {};
        }
        ProxyOptions options = ProxyOptions.defaults()
                .withTransport(config.config().loadBalancer().transport());
        Thread thread = new Thread(() -> run(options, Duration.ofMillis(limitMillis)), "scrimp-warm-up");
        thread.setDaemon(true);
        thread.start();
        return () -> {
            try {
                thread.join(limitMillis);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        };
    }

    private static void run(ProxyOptions options, Duration limit) {
        long begun = System.nanoTime();
        try {
            int answered = RequestWarmUp.run(options, limit);
            log.debug(
                    "warmed up by {} requests in {} ms",
                    answered,
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun));
        } catch (IOException | RuntimeException | Error e) {
            // An Error too: the heap may be too small for two proxies.
            log.debug("the warm-up failed", e);
        }
    }
}
