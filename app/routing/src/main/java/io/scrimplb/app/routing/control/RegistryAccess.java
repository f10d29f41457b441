package io.scrimplb.app.routing.control;

import io.scrimplb.app.routing.registry.Registry;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/** The way to the registry from other threads. The {@link ControlLoop} provides it; simulations do so without a thread. */
@FunctionalInterface
public interface RegistryAccess {
    /** As {@link ControlLoop#change}. */
    CompletableFuture<?> change(Predicate<Registry> change);

    /** Reads the registry on the control thread, after the pending events. The future never completes if that thread ends first. */
    default <T> CompletableFuture<T> ask(Function<Registry, T> question) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        var unused = change(registry -> {
            try {
                answer.complete(question.apply(registry));
            } catch (RuntimeException e) {
                answer.completeExceptionally(e);
            }
            return false;
        });
        return answer;
    }
}
