package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.containers.ContainerName;
import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.problem.QuotedText;
import java.time.Instant;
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
            case REPLACE, REPLACE_IN_PLACE, REPLACE_STARTED -> List.of();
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

    /** Returns the names with a form of "to be", such as "a, b are". */
    static String subject(List<Container> containers) {
        return namesOf(containers) + (containers.size() == 1 ? " is" : " are");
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
        return each(
                action.needsCommand() ? before.leftovers(action == ContainerAction.REPLACE_STARTED) : List.of(),
                engine::remove);
    }

    CompletableFuture<?> stopLeaving() {
        return each(leaving, engine::stop);
    }

    /** Learns of the containers that the command has created. */
    CompletableFuture<?> lookForNew() {
        return engine.refreshNew(known);
    }

    /** Takes the new containers as the incoming ones. Call this after {@link #lookForNew}. */
    void adoptNew() {
        List<Container> defining = engine.defining();
        incoming = engine.all().stream()
                .filter(container -> !known.contains(container.id()))
                .filter(container ->
                        defining.contains(container) || LabelledContainers.succeeds(container, before.model()))
                .toList();
    }

    /** Gives the new containers a name with which they get no requests even if this process restarts. */
    CompletableFuture<?> markUntested() {
        return each(
                incoming,
                container ->
                        engine.rename(container, ContainerName.of(container).next()));
    }

    /** Gives the incoming containers their final names, unless a leaving container has that name. */
    CompletableFuture<?> markTested() {
        Set<String> taken = engine.all().stream().map(Container::name).collect(Collectors.toSet());
        return name(incoming.stream()
                .filter(container -> !taken.contains(ContainerName.of(container).base()))
                .toList());
    }

    CompletableFuture<?> startIncoming() {
        return each(action == ContainerAction.REPLACE_STARTED ? List.of() : incoming, engine::start);
    }

    /** Notes when the incoming containers have started, so that a restart after a crash is noticed. */
    void noteStart() {
        incoming = incoming.stream().map(this::present).toList();
    }

    /** @throws DeployRefused if the incoming containers do not define the application */
    void checkLabels() throws DeployRefused {
        if (incoming.isEmpty()) {
            throw DeployRefused.because("the command has left no new container of this application");
        }
        List<String> defining = engine.defining().stream().map(Container::id).toList();
        for (Container container : incoming) {
            if (!defining.contains(container.id())) {
                throw DeployRefused.because(engine.refusalOf(container)
                        .orElse(container.name()
                                + " lacks the labels of this application, or has another scrimp.name"));
            }
        }
    }

    /** @throws DeployRefused if an incoming container has exited since {@link #noteStart} */
    void checkRunning() throws DeployRefused {
        for (Container started : incoming) {
            if (find(started)
                    .filter(now -> now.state().runs() && now.started().equals(started.started()))
                    .isEmpty()) {
                throw DeployRefused.because(started.name() + " has exited");
            }
        }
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
        if (action == ContainerAction.ROLL_BACK || outgoing.stream().anyMatch(this::areTwins)) {
            return each(outgoing, engine::remove).thenCompose(done -> name(incoming));
        }
        if (action == ContainerAction.REPLACE_IN_PLACE && outgoing.stream().anyMatch(LabelledContainers::isOfCompose)) {
            // 'docker compose restart' would start it again, with the port or the volume of its successor.
            return each(
                            Stream.concat(outgoing.stream(), before.previous().stream())
                                    .toList(),
                            engine::remove)
                    .thenCompose(done -> name(incoming));
        }
        // The new name comes before the stop, so that a container that fails to stop gets no requests again.
        return each(before.previous(), engine::remove)
                .thenCompose(done -> each(
                        outgoing,
                        container -> engine.rename(
                                container, ContainerName.of(container).previous())))
                .thenCompose(done -> name(incoming))
                .thenCompose(done -> each(outgoing, engine::retire));
    }

    private boolean areTwins(Container old) {
        return LabelledContainers.areTwins(old, incoming.get(0));
    }

    private CompletableFuture<?> name(List<Container> containers) {
        return each(
                containers,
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
                .map(this::present)
                .filter(container -> container.started().isAfter(Instant.EPOCH))
                .min(Comparator.comparing(container -> container.state().runs()))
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
