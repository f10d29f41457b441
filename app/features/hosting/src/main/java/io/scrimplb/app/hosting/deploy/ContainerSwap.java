package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.containers.ContainerName;
import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.problem.QuotedText;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The work at the engine for one deploy: which containers come and go, and how that is finished or undone. Not
 * thread-safe, but the steps of a returned future run on the watcher's thread.
 */
final class ContainerSwap {
    private final LabelledContainers engine;
    private final ContainerAction action;
    private final Generations before;
    private final Set<String> known;
    private final boolean returnsToPrevious;
    private final List<Container> leaving;
    private List<Container> incoming;

    /** @throws DeployRefused if the application has no containers for this action */
    ContainerSwap(
            LabelledContainers engine, String application, Generations before, ContainerAction action, boolean asCanary)
            throws DeployRefused {
        this.engine = engine;
        this.action = action;
        this.before = before;
        this.known = engine.all().stream().map(Container::id).collect(Collectors.toSet());
        boolean hasCanary = !before.canaries().isEmpty();
        this.returnsToPrevious = action == ContainerAction.ROLL_BACK && !hasCanary;
        this.incoming = switch (action) {
            case REPLACE, REPLACE_IN_PLACE -> List.of();
            case RESIZE_CANARY, PROMOTE -> before.canaries();
            case ROLL_BACK ->
                hasCanary ? (before.current().isEmpty() ? before.stopped() : before.current()) : before.previous();
        };
        this.leaving = asCanary
                ? List.of()
                : action == ContainerAction.ROLL_BACK && hasCanary ? before.canaries() : before.current();
        String command = "scrimp deploy " + QuotedText.forShell(application);
        if (before.all().isEmpty()) {
            throw DeployRefused.because(application + " has no container any more; start one without 'scrimp deploy'");
        }
        if (action.needsCommand() && hasCanary) {
            throw DeployRefused.because(application + " has the canary " + namesOf(before.canaries())
                    + "; end it first with " + command + " --promote or " + command + " --rollback");
        }
        if (!action.needsCommand() && incoming.isEmpty()) {
            throw DeployRefused.unknown(application + " has no " + (returnsToPrevious ? "previous container" : "canary")
                    + "; start a version with " + command + " -- COMMAND");
        }
        if (asCanary && before.current().isEmpty()) {
            throw DeployRefused.because(
                    application + " has no running container beside which a canary could serve; leave out --canary");
        }
    }

    static String namesOf(List<Container> containers) {
        return containers.stream().map(Container::name).collect(Collectors.joining(", "));
    }

    /** Returns the containers that have served until now. */
    List<Container> serving() {
        return Stream.concat(before.current().stream(), before.canaries().stream())
                .toList();
    }

    List<Container> leaving() {
        return leaving;
    }

    /** Returns the containers that serve afterwards, as they were when they started. */
    List<Container> incoming() {
        return incoming;
    }

    /** Returns whether the leaving containers must stop before the incoming ones start. */
    CompletableFuture<Boolean> needsPause() {
        if (!returnsToPrevious || leaving.isEmpty()) {
            return CompletableFuture.completedFuture(action == ContainerAction.REPLACE_IN_PLACE);
        }
        return engine.obstaclesOf(leaving.get(0))
                .thenCombine(
                        engine.obstaclesOf(incoming.get(0)),
                        (held, needed) -> held.stream()
                                .anyMatch(obstacle -> !obstacle.text().isEmpty() && needed.contains(obstacle)));
    }

    CompletableFuture<?> clearLeftovers() {
        return each(action.needsCommand() ? before.leftovers() : List.of(), engine::remove);
    }

    CompletableFuture<?> stopLeaving() {
        return each(leaving, engine::stop);
    }

    /** Starts the containers to which a rollback returns, or learns of those that the command has created. */
    CompletableFuture<?> bringUp() {
        return action == ContainerAction.ROLL_BACK ? each(incoming, engine::start) : engine.refreshNew(known);
    }

    /** Takes note of the incoming containers. Call this after {@link #bringUp}. */
    void findIncoming() {
        List<Container> defining = engine.defining();
        incoming = action.needsCommand()
                ? engine.all().stream()
                        .filter(container -> !known.contains(container.id()))
                        .filter(container ->
                                defining.contains(container) || LabelledContainers.succeeds(container, before.model()))
                        .toList()
                : incoming.stream().map(this::present).toList();
    }

    /** Returns why the incoming containers will never become healthy, if that is known. */
    Optional<String> fault() {
        if (incoming.isEmpty()) {
            return Optional.of(
                    "the command has left no new container of this application; if it used --rm, the container may have exited");
        }
        for (Container started : incoming) {
            Optional<Container> now = find(started);
            if (now.filter(container ->
                            container.state().runs() && container.started().equals(started.started()))
                    .isEmpty()) {
                return Optional.of(started.name() + " has exited");
            }
            if (engine.defining().stream().noneMatch(container -> container.id().equals(started.id()))) {
                return Optional.of(
                        engine.refusalOf(started).orElse(started.name() + " lacks the labels of this application"));
            }
        }
        return Optional.empty();
    }

    CompletableFuture<?> markCanaries(int percent) {
        return each(
                incoming,
                container -> engine.rename(
                        present(container), ContainerName.of(container).canary(percent)));
    }

    /** Gives the incoming containers their final names, and gets the leaving ones out of the way. */
    CompletableFuture<?> finish() {
        Set<String> wanted = incoming.stream()
                .map(container -> ContainerName.of(container).base())
                .collect(Collectors.toSet());
        List<Container> outgoing = Stream.concat(
                        leaving.stream(),
                        before.stopped().stream()
                                .filter(container -> wanted.contains(container.name())
                                        && incoming.stream()
                                                .noneMatch(other -> other.id().equals(container.id()))))
                .toList();
        if (action == ContainerAction.ROLL_BACK) {
            return each(outgoing, engine::remove).thenCompose(done -> nameIncoming());
        }
        // The new name comes before the stop, so that a container that fails to stop gets no requests again.
        return each(before.previous(), engine::remove)
                .thenCompose(done -> each(
                        outgoing,
                        container -> engine.rename(
                                container, ContainerName.of(container).previous())))
                .thenCompose(done -> nameIncoming())
                .thenCompose(done -> each(outgoing, engine::retire));
    }

    private CompletableFuture<?> nameIncoming() {
        return each(
                incoming,
                container -> engine.rename(
                        present(container), ContainerName.of(container).base()));
    }

    /** Returns the leaving containers that are kept for a rollback. Call this after {@link #finish}. */
    List<Container> kept() {
        return leaving.stream().flatMap(container -> find(container).stream()).toList();
    }

    /** Returns the last output of the incoming container that has failed. */
    CompletableFuture<List<String>> output() {
        return incoming.stream()
                .min(Comparator.comparing(
                        container -> present(container).state().runs()))
                .map(engine::outputOf)
                .orElseGet(() -> CompletableFuture.completedFuture(List.of()));
    }

    /** Removes or stops the containers that this deploy has started. */
    CompletableFuture<?> takeDownIncoming() {
        return action.needsCommand()
                ? each(incoming, engine::remove)
                : each(returnsToPrevious ? incoming : List.of(), engine::stop);
    }

    CompletableFuture<?> restartLeaving() {
        return each(leaving, engine::start);
    }

    Container present(Container earlier) {
        return find(earlier).orElse(earlier);
    }

    private Optional<Container> find(Container earlier) {
        return engine.all().stream()
                .filter(container -> container.id().equals(earlier.id()))
                .findFirst();
    }

    private static CompletableFuture<Void> each(
            List<Container> containers, Function<Container, CompletableFuture<?>> change) {
        return CompletableFuture.allOf(containers.stream().map(change).toArray(CompletableFuture<?>[]::new));
    }
}
