package io.scrimplb.app.core.feature;

import java.util.Map;
import java.util.concurrent.Executor;
import sun.misc.Signal;

/** A role that runs until a signal ends it. */
public interface RunningRole extends AutoCloseable {
    /** The threads that the role needs to serve anybody, by readable name, for the watchdog. */
    default Map<String, Executor> threads() {
        return Map.of();
    }

    /** Reloads the configuration. A mistake in it is logged and changes nothing. */
    void reload();

    /**
     * Stops accepting work and waits for requests in flight, as long as the configuration allows.
     *
     * @return whether all of them ended
     */
    boolean drain();

    /** Ends everything at once. Idempotent. */
    @Override
    void close();

    /** Ends the role of this process as the signal TERM does. Returns at once. */
    static void terminate() {
        Signal.raise(new Signal("TERM"));
    }
}
