package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.application.ApplicationTarget;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A deployed target and version, which override the application's definition.
 *
 * @param target a target as returned by {@link ApplicationTarget#parse}, or {@link #AS_DEFINED} to use the defined
 *     endpoints
 * @param version the version, or empty if there is none
 */
record Release(String target, String version) {
    static final String AS_DEFINED = "";

    Release {
        target = target.equals(AS_DEFINED) ? target : ApplicationTarget.parse(target);
    }

    /**
     * Returns a release that overrides nothing, so the application keeps the endpoints and version given in its
     * definition.
     */
    static Release of(List<Application> defined) {
        return new Release(AS_DEFINED, Objects.requireNonNullElse(defined.get(0).version(), ""));
    }

    /** Returns the targets of the endpoints as a sorted, comma-separated list. */
    static String targets(List<Application> endpoints) {
        return endpoints.stream().map(ApplicationTarget::of).sorted().collect(Collectors.joining(", "));
    }

    /** Formats the targets of the endpoints for use in a message, such as "port 3000". */
    static String label(List<Application> endpoints) {
        String targets = targets(endpoints);
        return targets.matches("[0-9]+") ? "port " + targets : targets;
    }

    Release withVersion(String other) {
        return new Release(target, other);
    }

    /**
     * Returns the endpoints in {@code defined} with this release's target and version applied.
     *
     * @throws IllegalArgumentException if the target is incompatible with the definition
     */
    List<Application> endpoints(List<Application> defined) {
        if (equals(of(defined))) {
            return defined;
        }
        List<Application> placed =
                target.equals(AS_DEFINED) ? defined : List.of(ApplicationTarget.move(defined.get(0), target));
        return placed.stream()
                .map(endpoint -> endpoint.withVersion(versionOrNone().orElse(null)))
                .toList();
    }

    Optional<String> versionOrNone() {
        return Optional.of(version).filter(text -> !text.isEmpty());
    }
}
