package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.containers.ContainerName;
import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.hosting.containers.engine.Container;
import java.util.List;
import java.util.Optional;

/**
 * The containers of an application at one moment, by what a deploy does with them. Each list has the oldest first.
 *
 * @param current the containers that serve, apart from canaries. A sleeping container counts too
 * @param previous the containers to which a rollback returns
 */
record Generations(List<Container> all, List<Container> current, List<Container> canaries, List<Container> previous) {
    static Generations of(ApplicationHost host, String application, LabelledContainers engine) {
        boolean sleeps = Optional.ofNullable(host.defined().get(application))
                .flatMap(Overlay::sleepOf)
                .isPresent();
        List<Container> all = engine.defining();
        List<Container> serving = ContainerName.preferred(
                all.stream()
                        .filter(container -> sleeps || container.state().runs())
                        .toList(),
                Container::name);
        List<Container> others = serving.stream()
                .filter(container -> !has(container, ContainerName.Role.CANARY))
                .toList();
        // A canary that is left alone serves all clients.
        List<Container> current =
                others.isEmpty() && all.stream().noneMatch(container -> has(container, ContainerName.Role.CURRENT))
                        ? serving
                        : others;
        return new Generations(
                all,
                current,
                besides(current, all, ContainerName.Role.CANARY),
                besides(current, all, ContainerName.Role.PREVIOUS));
    }

    private static List<Container> besides(List<Container> current, List<Container> all, ContainerName.Role role) {
        return all.stream()
                .filter(container -> has(container, role) && !current.contains(container))
                .toList();
    }

    private static boolean has(Container container, ContainerName.Role role) {
        return ContainerName.of(container).role() == role;
    }

    /** Returns the container that best shows how the application runs. There must be one. */
    Container model() {
        List<Container> best = current.isEmpty() ? ContainerName.preferred(all, Container::name) : current;
        return best.get(best.size() - 1);
    }

    /** Returns the containers that were current, but have stopped. */
    List<Container> stopped() {
        return besides(current, all, ContainerName.Role.CURRENT);
    }

    /**
     * Returns the containers that are in the way of new ones: those of an interrupted deploy, and those of Compose that
     * have stopped, because it counts them.
     *
     * @param withPrevious whether that includes the ones that were kept for a rollback
     */
    List<Container> leftovers(boolean withPrevious) {
        return all.stream()
                .filter(container -> !current.contains(container) && (withPrevious || !previous.contains(container)))
                .filter(container ->
                        LabelledContainers.isOfCompose(container) || has(container, ContainerName.Role.NEXT))
                .toList();
    }
}
