package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.hosting.containers.Obstacle;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.application.Application;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * What a caller must know to replace the containers of an application.
 *
 * @param nameLabel the value of the label {@code scrimp.name} that a new container needs
 * @param service "project/service" if Compose has created the containers, and otherwise empty
 * @param serving the number of containers that a deploy would replace
 * @param names the names of the application's containers
 * @param restriction why the containers can only be restarted in place, whatever the command; empty if they can be replaced
 * @param previous the number of containers that are kept for a rollback
 * @param neighbours the other applications of the Compose project, by the name of their service
 */
public record ContainerSurvey(
        String nameLabel,
        String service,
        int serving,
        List<String> names,
        List<Obstacle> obstacles,
        String restriction,
        boolean canary,
        int previous,
        Map<String, String> neighbours) {

    static CompletableFuture<ContainerSurvey> of(ApplicationHost host, String application) {
        LabelledContainers engine = host.labelled(application).orElse(null);
        Generations now = engine == null ? null : Generations.of(host, application, engine);
        if (engine == null || now == null || now.all().isEmpty()) {
            boolean named = engine == null && host.containers(application).isPresent();
            return CompletableFuture.completedFuture(new ContainerSurvey(
                    "",
                    "",
                    0,
                    List.of(),
                    List.of(),
                    named ? application + " follows the fixed name of its container, and not its labels" : "",
                    false,
                    0,
                    Map.of()));
        }
        Container model = now.model();
        CompletableFuture<Boolean> mayChange =
                model.state().runs() ? engine.mayChange(model) : CompletableFuture.completedFuture(true);
        Optional<String> dependency = dependency(host, engine, now.current());
        return engine.obstaclesOf(model)
                .thenCombine(
                        mayChange,
                        (obstacles, writable) -> new ContainerSurvey(
                                LabelledContainers.nameLabelOf(model),
                                LabelledContainers.isOfCompose(model) ? LabelledContainers.serviceOf(model) : "",
                                now.current().size(),
                                now.all().stream().map(Container::name).toList(),
                                obstacles,
                                writable
                                        ? dependency.orElse("")
                                        : "the engine's socket does not let Scrimp LB stop containers",
                                !now.canaries().isEmpty(),
                                now.previous().size(),
                                neighbours(host, model)));
    }

    private static Map<String, String> neighbours(ApplicationHost host, Container model) {
        String own = LabelledContainers.serviceOf(model);
        String project = own.substring(0, own.indexOf('/') + 1);
        List<Application> definitions = host.defined().values().stream()
                .flatMap(List::stream)
                .filter(Application::isContainer)
                .toList();
        Map<String, String> found = new TreeMap<>();
        for (Application definition : definitions) {
            String service = definition.origin().id();
            if (!project.isEmpty() && service.startsWith(project) && !service.equals(own)) {
                found.putIfAbsent(service.substring(project.length()), definition.name());
            }
        }
        return found;
    }

    /** Says what would lose a container that is replaced by one with another name and network. */
    private static Optional<String> dependency(
            ApplicationHost host, LabelledContainers engine, List<Container> replaced) {
        for (Container container : replaced) {
            Optional<String> follower = host.defined().values().stream()
                    .flatMap(List::stream)
                    .filter(other ->
                            other.namesContainer() && other.endpointName().equals(container.name()))
                    .map(other -> other.name() + " follows the fixed name " + container.name())
                    .findFirst();
            Optional<String> guest = engine.all().stream()
                    .filter(other -> other.networking()
                            .owner()
                            .filter(owner -> owner.equals(container.id()) || owner.equals(container.name()))
                            .isPresent())
                    .map(other -> other.name() + " uses the network of " + container.name())
                    .findFirst();
            if (follower.isPresent() || guest.isPresent()) {
                return follower.or(() -> guest);
            }
        }
        return Optional.empty();
    }
}
