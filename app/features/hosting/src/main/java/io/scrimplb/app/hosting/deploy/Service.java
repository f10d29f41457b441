package io.scrimplb.app.hosting.deploy;

import java.util.concurrent.CompletableFuture;

/**
 * Starts and stops an application's systemd unit or containers, so that the application can sleep while idle. No method
 * blocks. A failed future carries a one-line message for the user.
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

    /** Restarts the service, or starts it if it is stopped. */
    default CompletableFuture<?> restart() {
        return stop().thenCompose(stopped -> start());
    }

    CompletableFuture<Boolean> isRunning();
}
