package io.scrimplb.app.routing.control;

import io.scrimplb.app.routing.registry.Registry;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** The way to the registry from other threads. The {@link ControlLoop} provides it; simulations do so without a thread. */
@FunctionalInterface
public interface RegistryAccess {
    /** As {@link ControlLoop#change}. */
    CompletableFuture<?> change(Predicate<Registry> change);
}
