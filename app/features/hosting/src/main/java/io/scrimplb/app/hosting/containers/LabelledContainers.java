package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.containers.engine.EngineClient;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The containers whose labels define one application, and what a deploy does to them. No method blocks. A future
 * completes once its change shows in the announced applications, or fails with a one-line message. Thread-safe.
 */
public final class LabelledContainers {
    private static final int OUTPUT_LINES = 30;
    private static final int MAX_LINE_CHARS = 500;

    private final ContainerWatcher watcher;
    private final EngineClient engine;
    private final String application;

    public LabelledContainers(ContainerWatcher watcher, String application) {
        this.watcher = watcher;
        this.engine = watcher.engine();
        this.application = application;
    }

    /** Returns the containers that define the application, oldest first. */
    public List<Container> defining() {
        List<String> ids = watcher.containersOf(application);
        return all().stream().filter(container -> ids.contains(container.id())).toList();
    }

    /** Returns all containers of the engine, oldest first. */
    public List<Container> all() {
        return watcher.containers().stream()
                .sorted(Comparator.comparing(Container::created))
                .toList();
    }

    /** Returns whether a container was meant to take the place of another one, even if its labels are wrong. */
    public static boolean succeeds(Container next, Container old) {
        return !ContainerLabels.isOneOff(next)
                && (ContainerLabels.name(next).equals(ContainerLabels.name(old))
                        || (isOfCompose(old) && serviceOf(next).equals(serviceOf(old))));
    }

    public static boolean isOfCompose(Container container) {
        return container.labels().containsKey(ContainerLabels.COMPOSE + "service");
    }

    /** Returns whether Compose sees no difference between two containers, and so might keep either. */
    public static boolean areTwins(Container first, Container second) {
        String hash = ContainerLabels.COMPOSE + "config-hash";
        return isOfCompose(first)
                && first.image().equals(second.image())
                && Objects.equals(first.labels().get(hash), second.labels().get(hash));
    }

    /** Returns "project/service" for a container of Compose. */
    public static String serviceOf(Container container) {
        return ContainerLabels.service(container);
    }

    /** Returns the value of the label {@code scrimp.name} with which a new container defines the same applications. */
    public static String nameLabelOf(Container container) {
        return ContainerLabels.name(container);
    }

    /** Returns why a container's labels are refused, if they are. */
    public Optional<String> refusalOf(Container container) {
        return watcher.refusalOf(container.id());
    }

    /** Reads the present state of all containers but the {@code known} ones, without waiting for the engine's events. */
    public CompletableFuture<?> refreshNew(Set<String> known) {
        return explained("list its containers", engine.get("/containers/json?all=1"))
                .thenCompose(list -> watcher.refresh(list.valueStream()
                        .map(summary -> summary.path("Id").asText())
                        .filter(id -> !known.contains(id))
                        .toList()));
    }

    public CompletableFuture<List<Obstacle>> obstaclesOf(Container container) {
        return explained("describe " + container.name(), engine.inspect(container.id()))
                .thenApply(Obstacle::in);
    }

    /** Returns false if the socket is a proxy that allows no changes. Starting a running container changes nothing. */
    public CompletableFuture<Boolean> mayChange(Container running) {
        return engine.start(running.id()).handle((done, failure) -> failure == null);
    }

    public CompletableFuture<?> start(Container container) {
        return change("start", container, engine.start(container.id()));
    }

    public CompletableFuture<?> stop(Container container) {
        return change("stop", container, engine.stop(container.id()));
    }

    /** Stops a container so that it also stays stopped when the engine restarts, if the engine allows that. */
    public CompletableFuture<?> retire(Container container) {
        return engine.inspect(container.id())
                .thenCompose(json ->
                        json.at("/HostConfig/RestartPolicy/Name").asText().equals("always")
                                ? CompletableFuture.allOf(engine.restartUnlessStopped(container.id()))
                                : CompletableFuture.<Void>completedFuture(null))
                // Podman 4 cannot change the policy. A previous container that runs again gets no requests.
                .exceptionally(unsupported -> null)
                .thenCompose(done -> stop(container));
    }

    /** Stops the previous containers that {@code docker compose restart} or {@code start} has started with the current ones. */
    public CompletableFuture<?> stopRevived() {
        return CompletableFuture.allOf(defining().stream()
                .filter(container -> isOfCompose(container) && container.state().runs())
                .filter(container -> ContainerName.of(container).role() == ContainerName.Role.PREVIOUS)
                .map(this::stop)
                .toArray(CompletableFuture<?>[]::new));
    }

    public CompletableFuture<?> rename(Container container, String name) {
        return container.name().equals(name)
                ? CompletableFuture.completedFuture(null)
                : change("rename", container, engine.rename(container.id(), name));
    }

    /** Stops and removes a container, but not its volumes. Its routes are not kept for a successor. */
    public CompletableFuture<?> remove(Container container) {
        watcher.discard(container.id());
        return stop(container).thenCompose(stopped -> change("remove", container, engine.remove(container.id())));
    }

    /** A change fails if the container is gone, as one with {@code --rm} is after a stop. There is then nothing left to do. */
    private CompletableFuture<?> change(String verb, Container container, CompletableFuture<?> request) {
        CompletableFuture<Void> done = CompletableFuture.allOf(request)
                .exceptionallyCompose(failure -> engine.inspect(container.id())
                        .thenCompose(json -> json.isMissingNode()
                                        || json.at("/State/Status").asText().equals("removing")
                                ? CompletableFuture.completedFuture(null)
                                : CompletableFuture.failedFuture(failure)));
        return explained(verb + " " + container.name(), done)
                .thenCompose(unused -> watcher.refresh(List.of(container.id())));
    }

    private static <T> CompletableFuture<T> explained(String action, CompletableFuture<T> request) {
        return request.exceptionallyCompose(failure -> CompletableFuture.failedFuture(new IOException(
                "the container engine failed to " + action + " (" + ContainerWatcher.reason(failure) + ")")));
    }

    /** Returns a heading and the last lines that a container has written. Never fails. */
    public CompletableFuture<List<String>> outputOf(Container container) {
        return engine.output(container.id(), OUTPUT_LINES).handle((text, failure) -> {
            if (failure != null) {
                return List.of(
                        "the output of " + container.name() + " cannot be read: " + ContainerWatcher.reason(failure));
            }
            if (text.isBlank()) {
                return List.of(container.name() + " has written no output");
            }
            Stream<String> lines = text.lines()
                    .map(line -> line.replaceAll("\u001b\\[[0-9;]*m", "").replace('\t', ' '))
                    .map(line -> "  | " + UntrustedText.printable(UntrustedText.shorten(line, MAX_LINE_CHARS)));
            return Stream.concat(Stream.of("the last output of " + container.name() + ":"), lines)
                    .toList();
        });
    }

    /** Like {@link #outputOf}, but empty if the application has no container. */
    public CompletableFuture<List<String>> outputOfNewest() {
        return defining().stream()
                .reduce((older, newer) -> newer)
                .map(this::outputOf)
                .orElseGet(() -> CompletableFuture.completedFuture(List.of()));
    }
}
