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
 * Reads a container's labels and environment variables, ignoring those inherited from its image except for a few
 * harmless settings. Trusting them would let whoever published the image claim application names and domains.
 *
 * <p>A label counts as inherited if the image has a label with the same name and value.
 */
final class InheritedLabels {
    /**
     * Matches the settings that are safe to inherit from an image: port, protocol, health check and {@code
     * enable=false}.
     */
    private static final Predicate<String> HARMLESS = Pattern.compile(
                    "scrimp\\.(port|application-port|health|health\\..*)=.*|(scrimp|traefik)\\.enable=false"
                            + "|traefik\\.http\\.services\\.[^.=]+\\.loadbalancer\\.server\\.(port|scheme)=.*|VIRTUAL_(PORT|PROTO)=.*",
                    Pattern.CASE_INSENSITIVE)
            .asMatchPredicate();

    /**
     * Selects the labels to parse in order to find out whether an image defines access filters. It accepts every label
     * except a few that could hide such filters. For example, {@code scrimp.enable=false} would make the parser skip
     * all other labels.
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
            // The engine merges the image's labels, which we do not trust, into the container's labels. We could not
            // inspect the image, so we cannot separate them and must refuse the container. If the labels might define
            // access restrictions, also block the container's routes, so that requests cannot fall through to an
            // unprotected application.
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
            // Labels inherited from the image are ignored, and the container's own labels define no application. If the
            // inherited labels would have made a difference, report that they were ignored. A "missing label" error
            // would confuse a user who can see the label on the container.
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
     * Returns a copy of {@code container} without the labels and environment variables inherited from {@code image}.
     *
     * @param kept tests whether an inherited {@code NAME=VALUE} pair should be kept anyway
     */
    private static Container keeping(Container container, Image image, Predicate<String> kept) {
        Map<String, String> labels = keeping(container.labels(), image.labels(), kept);
        // A label that has the same value on the image and the container is normally dropped as inherited. However,
        // Compose itself sets its project and service labels on both. Keep these two labels if the container's other
        // labels show that Compose created it.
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
