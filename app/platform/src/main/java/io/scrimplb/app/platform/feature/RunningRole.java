package io.scrimplb.app.platform.feature;

import java.util.Map;
import java.util.concurrent.Executor;
import sun.misc.Signal;

/**
 * The role that this process is running, such as load balancer or backend. It runs until a signal stops the process.
 */
public interface RunningRole extends AutoCloseable {
    /** Returns the essential threads for the watchdog to monitor, keyed by human-readable name. */
    default Map<String, Executor> threads() {
        return Map.of();
    }

    /** Reloads the configuration. If it is invalid, the errors are logged and nothing changes. */
    void reload();

    /**
     * Stops accepting work and waits for in-flight requests, up to the configured timeout.
     *
     * @return whether all requests finished
     */
    boolean drain();

    /** Shuts down immediately. Idempotent. */
    @Override
    void close();

    /** Begins shutting down this process by raising SIGTERM. Returns immediately. */
    static void terminate() {
        Signal.raise(new Signal("TERM"));
    }
}
