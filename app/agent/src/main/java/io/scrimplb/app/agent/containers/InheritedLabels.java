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
 * Reads a container without the labels and variables that it only inherits from its image, because anybody can publish an image. A label
 * counts as inherited if the image has it with the same value.
 */
final class InheritedLabels {
    /** What an image may say about itself: how its program is reached and checked, and that it is not to be served. */
    private static final Predicate<String> HARMLESS = Pattern.compile(
                    "scrimp\\.(port|application-port|health|health\\..*)=.*|(scrimp|traefik)\\.enable=false"
                            + "|traefik\\.http\\.services\\.[^.=]+\\.loadbalancer\\.server\\.(port|scheme)=.*|VIRTUAL_(PORT|PROTO)=.*",
                    Pattern.CASE_INSENSITIVE)
            .asMatchPredicate();

    /**
     * The labels that are read to find out whether the image adds protection. The excluded ones could hide protection, because they
     * disable the container or take precedence over the labels of other proxies.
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
            // The routes may come from the image, so they are closed only if they may be protected.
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
            // The message about a missing label would puzzle somebody who sees that label on the container.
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
        // Compose also writes the project and service labels into the images that it builds. Its other labels appear
        // only on containers, so they prove that Compose has created this one.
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
