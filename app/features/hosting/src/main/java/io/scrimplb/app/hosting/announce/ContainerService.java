package io.scrimplb.app.hosting.announce;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.hosting.containers.ContainerName;
import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.deploy.Service;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Stops and starts the containers of an application. No other containers are affected.
 * Thread-safe.
 */
final class ContainerService implements Service {
    private final ContainerWatcher watcher;
    private final Supplier<String> description;
    private final Supplier<List<String>> containerIds;

    private ContainerService(
            ContainerWatcher watcher, Supplier<String> description, Supplier<List<String>> containerIds) {
        this.watcher = watcher;
        this.description = description;
        this.containerIds = containerIds;
    }

    /** Controls the containers whose labels define the application. */
    static ContainerService labelled(ContainerWatcher watcher, String application) {
        return new ContainerService(
                watcher,
                () -> "containers of " + watcher.firstApplicationWithContainersOf(application),
                () ->
                        ContainerName.preferred(
                                        new LabelledContainers(watcher, application).defining(), Container::name)
                                .stream()
                                .map(Container::id)
                                .toList());
    }

    /** Controls whichever containers have these names at the time. */
    static ContainerService named(ContainerWatcher watcher, List<String> names) {
        return new ContainerService(
                watcher,
                () -> "container " + String.join(" and ", names),
                () -> watcher.containers().stream()
                        .filter(container -> names.contains(container.name()))
                        .sorted(Comparator.comparing(Container::created))
                        .map(Container::id)
                        .toList());
    }

    @Override
    public String name() {
        return description.get();
    }

    /**
     * Starts the application's containers that use the same image as its newest container. The other containers are
     * assumed to be earlier versions, and stay stopped.
     */
    @Override
    public CompletableFuture<?> start() {
        List<String> ids = containerIds.get();
        if (ids.isEmpty()) {
            return CompletableFuture.failedFuture(new IOException("it has no container"));
        }
        CompletableFuture<List<String>> replicas = ids.size() == 1
                ? CompletableFuture.completedFuture(ids)
                : inspect(ids).thenApply(all -> {
                    JsonNode newest = all.get(all.size() - 1).path("Image");
                    return IntStream.range(0, ids.size())
                            .filter(i -> all.get(i).path("Image").equals(newest))
                            .mapToObj(ids::get)
                            .toList();
                });
        return replicas.thenCompose(chosen -> change(chosen, watcher.engine()::start, "start"));
    }

    @Override
    public CompletableFuture<?> stop() {
        return change(containerIds.get(), watcher.engine()::stop, "stop");
    }

    @Override
    public CompletableFuture<?> restart() {
        return running()
                .thenCompose(ids -> CompletableFuture.allOf(
                        ids.isEmpty() ? start() : change(ids, watcher.engine()::restart, "restart")));
    }

    @Override
    public CompletableFuture<Boolean> isRunning() {
        return running().thenApply(ids -> !ids.isEmpty());
    }

    private CompletableFuture<List<String>> running() {
        return inspect(containerIds.get())
                .thenApply(all -> all.stream()
                        .filter(json -> !json.isMissingNode())
                        .map(json -> Container.of(json, Set.of()))
                        .filter(container -> container.state().runs())
                        .map(Container::id)
                        .toList());
    }

    private CompletableFuture<List<JsonNode>> inspect(List<String> ids) {
        List<CompletableFuture<JsonNode>> answers =
                ids.stream().map(id -> watcher.engine().inspect(id)).toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> answers.stream().map(CompletableFuture::join).toList());
    }

    /** @param verb names the action in the error message */
    private CompletableFuture<Void> change(
            List<String> ids, Function<String, CompletableFuture<?>> action, String verb) {
        return CompletableFuture.allOf(ids.stream().map(action).toArray(CompletableFuture<?>[]::new))
                // Inspect the containers now instead of waiting for the engine's change event, which can be slow to
                // arrive. Client requests may be queued until we notice that a container has started.
                .whenComplete((done, failure) -> {
                    var unused = watcher.refresh(ids);
                })
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        new IOException("the container engine failed to " + verb + " its container ("
                                + IoErrorText.text(Objects.requireNonNullElse(failure.getCause(), failure)) + ")")));
    }
}
