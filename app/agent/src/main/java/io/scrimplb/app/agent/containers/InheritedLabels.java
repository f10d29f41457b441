package io.scrimplb.app.agent.containers;

import io.scrimplb.app.agent.catalogue.AgentProblem;
import io.scrimplb.app.agent.config.DockerConfig;
import io.scrimplb.app.agent.containers.engine.Container;
import io.scrimplb.app.agent.containers.engine.Image;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Reads a container's labels and environment variables, ignoring any inherited from its image. Anybody can publish an
 * image, so an image must not be able to choose the names and domains under which it is served. A label counts as
 * inherited if the image has the same label with the same value.
 */
final class InheritedLabels {
    /**
     * Matches the settings that are safe to inherit from an image: port, protocol, health check and opting out of being
     * served.
     */
    private static final Predicate<String> HARMLESS = Pattern.compile(
                    "scrimp\\.(port|application-port|health|health\\..*)=.*|(scrimp|traefik)\\.enable=false"
                            + "|traefik\\.http\\.services\\.[^.=]+\\.loadbalancer\\.server\\.(port|scheme)=.*|VIRTUAL_(PORT|PROTO)=.*",
                    Pattern.CASE_INSENSITIVE)
            .asMatchPredicate();

    /**
     * Selects the image labels to parse when checking whether an image asks for access filters. It leaves out labels
     * that would hide such filters. For example, {@code scrimp.enable=false} makes the parser ignore all other labels.
     */
    private static final Predicate<String> MAY_PROTECT = Pattern.compile(
                    "^(scrimp\\.(domains?|enable)\\b|com\\.docker\\.)")
            .asPredicate()
            .negate();

    private InheritedLabels() {}

    static ContainerLabels read(Container container, Image image, Set<DockerConfig.Labels> kinds) {
        String name = QuotedText.printable(container.name());
        ContainerLabels all = ContainerLabels.read(container, kinds);
        if (image.failure().isPresent() && !all.isEmpty()) {
            // The image could not be inspected, so any label might come from it and none can be trusted. Do not serve
            // the container. If its labels may ask for access filters, also block its routes, so that its requests do
            // not reach an unprotected application.
            boolean closes = !all.problems().isEmpty() || !protection(all).isEmpty();
            return (closes ? all : ContainerLabels.NONE)
                    .refused(AgentProblem.IMAGE_NOT_INSPECTED.of(
                            name, image.failure().get()));
        }
        Container own = keeping(container, image, any -> false);
        if (own.equals(container)) {
            return all;
        }
        ContainerLabels read = ContainerLabels.read(own, kinds).isEmpty()
                ? ContainerLabels.NONE
                : ContainerLabels.read(keeping(container, image, HARMLESS), kinds);
        if (read.applications().isEmpty()) {
            // The container's own labels define no application. If ignoring the image's labels is the cause, say so. A
            // "missing label" error alone would confuse a user who can see that label on the container.
            return all.isEmpty() || (!read.isEmpty() && read.problems().equals(all.problems()))
                    ? read
                    : read.refused(AgentProblem.IMAGE_LABELS_IGNORED.of(name));
        }
        ContainerLabels inherited = ContainerLabels.read(keeping(container, image, MAY_PROTECT), kinds);
        return inherited.problems().isEmpty() && protection(read).containsAll(protection(inherited))
                ? read
                : read.refused(AgentProblem.IMAGE_PROTECTION_IGNORED.of(name));
    }

    /**
     * Returns a copy of {@code container} without the labels and variables that it inherited from {@code image}.
     *
     * @param kept selects inherited ones to keep anyway; it is given each as {@code NAME=VALUE}
     */
    private static Container keeping(Container container, Image image, Predicate<String> kept) {
        Map<String, String> labels = keeping(container.labels(), image.labels(), kept);
        // Compose puts its project and service labels on the images that it builds, so they can look inherited. Keep
        // them if Compose really created this container, which is the case if the container has any other Compose label
        // of its own.
        boolean madeByCompose = keeping(container.labels(), image.labels(), any -> false).keySet().stream()
                .anyMatch(
                        label -> label.startsWith(ContainerLabels.COMPOSE) && !ContainerLabels.SERVICE.contains(label));
        for (String label : ContainerLabels.SERVICE) {
            if (madeByCompose && container.labels().containsKey(label)) {
                labels.put(label, container.labels().get(label));
            }
        }
        return container.with(labels, keeping(container.variables(), image.variables(), kept));
    }

    private static Map<String, String> keeping(
            Map<String, String> all, Map<String, String> ofImage, Predicate<String> kept) {
        Map<String, String> left = new TreeMap<>(all);
        ofImage.forEach((name, value) -> {
            if (!kept.test(name + "=" + value)) {
                left.remove(name, value);
            }
        });
        return left;
    }

    private static List<FilterSpec> protection(ContainerLabels labels) {
        return labels.applications().stream()
                .flatMap(application -> application.settings().filters().stream())
                .filter(FilterSpec::protects)
                .toList();
    }
}
