package io.scrimplb.app.routing.control;

import io.scrimplb.app.routing.registry.Registry;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Gives other threads access to the registry. {@link ControlLoop} implements this interface. Simulations use an
 * implementation that has no thread of its own.
 */
@FunctionalInterface
public interface RegistryAccess {
    /** Submits a change to the registry; see {@link ControlLoop#change}. */
    CompletableFuture<?> change(Predicate<Registry> change);

    /** Reads the registry on the control thread, after the pending events. The future never completes if that thread ends first. */
    default <T> CompletableFuture<T> ask(Function<Registry, T> question) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        var unused = change(registry -> {
            try {
                answer.complete(question.apply(registry));
            } catch (RuntimeException | Error e) {
                answer.completeExceptionally(e);
            }
            return false;
        });
        return answer;
    }
}
