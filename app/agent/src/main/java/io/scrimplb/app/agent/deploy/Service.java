package io.scrimplb.app.agent.deploy;

import io.scrimplb.app.model.application.SleepConfig;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The systemd unit or containers that run an application. It is used to stop the application when idle and to start it
 * on demand. No method blocks. On failure, a future completes with an exception that has a one-line message for the
 * user.
 */
public interface Service {
    /**
     * Returns the name of this service. Applications whose services have the same name are stopped and started
     * together.
     */
    String name();

    /**
     * Starts the service unless it is already running. The application may not be responding yet when the future
     * completes.
     */
    CompletableFuture<?> start();

    /** Stops the service. The future completes when the service has exited. */
    CompletableFuture<?> stop();

    CompletableFuture<Boolean> isRunning();

    /** Finds the service that runs an application, based only on definitions from this machine. */
    @FunctionalInterface
    interface Finder {
        /** Returns the application's service, or empty if its definition has just been removed. */
        Optional<Service> of(String application, SleepConfig sleep);
    }
}
