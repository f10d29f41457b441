package io.scrimplb.app.agent.deploy;

import io.scrimplb.app.model.application.SleepConfig;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What runs an application that may sleep. No method blocks. A result fails with an exception whose message is one line for people. */
public interface Service {
    /** The same for all applications that it runs. */
    String name();

    /** Completed when it has been started, or if it runs already. It may not answer yet. */
    CompletableFuture<?> start();

    /** Completed when it has ended. */
    CompletableFuture<?> stop();

    CompletableFuture<Boolean> isRunning();

    /** Finds the service of an application. Only the definitions of this machine say what that is. */
    @FunctionalInterface
    interface Finder {
        /** Empty if its definition has just gone. */
        Optional<Service> of(String application, SleepConfig sleep);
    }
}
