package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.TraefikDefinitions.Shared;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.containers.engine.Image;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Reads a container's own labels and environment variables. Values inherited from the image are mostly ignored, so that
 * an image's publisher cannot claim application names or domains.
 *
 * <p>A label counts as inherited if the image has the same label with the same value.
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
     * Matches the labels to parse when we check whether an image restricts access. Labels like {@code
     * scrimp.enable=false} are excluded, because they could hide a restriction from the parser.
     */
    private static final Predicate<String> MAY_PROTECT = Pattern.compile(
                    "^(scrimp\\.(domains?|enable)\\b|com\\.docker\\.)")
            .asPredicate()
            .negate();

    private InheritedLabels() {}

    static ContainerLabels read(Container container, Image image, DockerConfig config, Shared shared) {
        String name = UntrustedText.printable(container.name());
        ContainerLabels all = ContainerLabels.read(container, config, shared);
        if (image.failure().isPresent() && !all.isEmpty()) {
            // Without inspecting the image, we cannot tell the user's labels from the image's untrusted ones, so refuse
            // the container. If its URLs might be protected, block them so that no other application makes them public.
            boolean closes = !all.problems().isEmpty() || !protection(all).isEmpty();
            Problem why = image.equals(Image.GONE)
                    ? HostingProblem.IMAGE_GONE.of(arg("container", name))
                    : HostingProblem.IMAGE_NOT_INSPECTED.of(
                            arg("container", name), arg("error", image.failure().get()));
            return (closes ? all : ContainerLabels.NONE).refused(why);
        }
        Container own = own(container, image);
        if (own.equals(container)) {
            return all;
        }
        ContainerLabels read = ContainerLabels.read(own, config, shared).isEmpty()
                ? ContainerLabels.NONE
                : ContainerLabels.read(keeping(container, image, HARMLESS), config, shared);
        if (read.applications().isEmpty()) {
            // If the needed labels were inherited from the image, explain that such labels are ignored. A "missing
            // label" error is confusing when the user can see the label on the container.
            return all.isEmpty() || (!read.isEmpty() && read.problems().equals(all.problems()))
                    ? read
                    : read.refused(HostingProblem.IMAGE_LABELS_IGNORED.of(arg("container", name)));
        }
        ContainerLabels inherited = ContainerLabels.read(keeping(container, image, MAY_PROTECT), config, shared);
        return inherited.problems().isEmpty() && protection(read).containsAll(protection(inherited))
                ? read
                : read.refused(HostingProblem.IMAGE_PROTECTION_IGNORED.of(arg("container", name)));
    }

    /** Returns a copy of {@code container} with only the labels and variables that are known to be its own. */
    static Container own(Container container, Image image) {
        return image.failure().isPresent()
                ? container.with(Map.of(), Map.of())
                : keeping(container, image, any -> false);
    }

    /**
     * Returns a copy of {@code container} without the labels and environment variables inherited from {@code image}.
     *
     * @param kept tests whether an inherited {@code NAME=VALUE} pair should be kept anyway
     */
    private static Container keeping(Container container, Image image, Predicate<String> kept) {
        Map<String, String> labels = keeping(container.labels(), image.labels(), kept);
        // Compose puts its project and service labels on both the image and the container, so they look inherited. Keep
        // them if Compose created the container.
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
