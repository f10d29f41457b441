package io.scrimplb.app.agent.containers;

import io.scrimplb.app.agent.catalogue.AgentProblem;
import io.scrimplb.app.agent.config.DockerConfig;
import io.scrimplb.app.agent.containers.engine.Container;
import io.scrimplb.app.agent.containers.engine.Image;
import io.scrimplb.app.model.schema.QuotedText;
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
     * Selects the image labels that are parsed to find out whether the image configures access protection. It omits
     * labels that could hide such settings from the parser. For example, {@code scrimp.enable=false} would make the
     * parser ignore all other labels.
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
            // Do not serve the container: without inspecting its image, its own labels cannot be told from untrusted
            // inherited ones. Also block its routes if the labels configure access protection, or are invalid and so
            // might have been meant to.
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
            // If the container has no application only because its inherited labels were ignored, report that. A
            // "missing label" error would confuse a user who can see the label on the container.
            return all.isEmpty() || (!read.isEmpty() && read.problems().equals(all.problems()))
                    ? read
                    : read.refused(AgentProblem.IMAGE_LABELS_IGNORED.of(name));
        }
        ContainerLabels inherited = ContainerLabels.read(keeping(container, image, MAY_PROTECT), kinds);
        return inherited.problems().isEmpty() && protection(read).containsAll(protection(inherited))
                ? read
                : read.refused(AgentProblem.IMAGE_PROTECTION_IGNORED.of(name));
    }

    /** @param kept selects the inherited labels and variables to keep, each given as {@code NAME=VALUE} */
    private static Container keeping(Container container, Image image, Predicate<String> kept) {
        Map<String, String> labels = keeping(container.labels(), image.labels(), kept);
        // Keep the project and service labels if Compose created the container. Compose also puts these two on images
        // that it builds, so they can look inherited. Its other labels appear only on containers, so any of them proves
        // that Compose created this one.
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
