package io.scrimplb.app.agent.deploy;

import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.config.ApplicationTarget;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What a deploy has put in the place of an application's definition.
 *
 * @param target as {@link ApplicationTarget#parse} returns it; {@link #AS_DEFINED} for the endpoints of the definition
 * @param version empty for none
 */
record Release(String target, String version) {
    static final String AS_DEFINED = "";

    Release {
        target = target.equals(AS_DEFINED) ? target : ApplicationTarget.parse(target);
    }

    /** The endpoints of the definition, with their version. */
    static Release of(List<ApplicationDefinition> defined) {
        return new Release(
                AS_DEFINED,
                Objects.requireNonNullElse(defined.get(0).application().version(), ""));
    }

    /** The targets of some endpoints as one text. */
    static String targets(List<ApplicationDefinition> endpoints) {
        return endpoints.stream().map(ApplicationTarget::of).sorted().collect(Collectors.joining(", "));
    }

    /** The same for a sentence. */
    static String label(List<ApplicationDefinition> endpoints) {
        String targets = targets(endpoints);
        return targets.matches("[0-9]+") ? "port " + targets : targets;
    }

    Release withVersion(String other) {
        return new Release(target, other);
    }

    /** @throws IllegalArgumentException if the target does not fit the definition */
    List<ApplicationDefinition> endpoints(List<ApplicationDefinition> defined) {
        if (equals(of(defined))) {
            return defined;
        }
        List<ApplicationDefinition> placed =
                target.equals(AS_DEFINED) ? defined : List.of(ApplicationTarget.move(defined.get(0), target));
        return placed.stream()
                .map(endpoint -> endpoint.withApplication(
                        endpoint.application().withVersion(versionOrNone().orElse(null))))
                .toList();
    }

    Optional<String> versionOrNone() {
        return Optional.of(version).filter(text -> !text.isEmpty());
    }
}
