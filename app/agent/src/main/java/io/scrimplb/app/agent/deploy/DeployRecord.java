package io.scrimplb.app.agent.deploy;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.seed.io.JsonTrees;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Where an application serves after its deploys. It counts only while the definition has the targets that it had at the time.
 *
 * @param definedTargets as {@link Release#targets} of the definition
 * @param definedVersion of the definition; empty for none
 * @param previous what served before the current release, for a roll-back
 */
record DeployRecord(
        String definedTargets,
        String definedVersion,
        Release current,
        Optional<Release> previous,
        Optional<Canary> canary) {
    /** A release that gets a share of the clients. */
    record Canary(@JsonUnwrapped Release release, int percent) {}

    /** For an application that was never deployed. */
    static DeployRecord of(List<ApplicationDefinition> defined) {
        Release release = Release.of(defined);
        return new DeployRecord(
                Release.targets(defined), release.version(), release, Optional.empty(), Optional.empty());
    }

    /** What is left of it with this definition. An edit of the targets ends it, and an edit of the version renames the current release. */
    Optional<DeployRecord> following(List<ApplicationDefinition> defined) {
        if (!Release.targets(defined).equals(definedTargets)) {
            return Optional.empty();
        }
        String version = Release.of(defined).version();
        return Optional.of(
                version.equals(definedVersion)
                        ? this
                        : new DeployRecord(definedTargets, version, current.withVersion(version), previous, canary));
    }

    /** Whether some or all requests go to another target than that of the definition. */
    boolean overridesTarget() {
        return !current.target().equals(Release.AS_DEFINED) || canary.isPresent();
    }

    DeployRecord withCanary(Release release, int percent) {
        return new DeployRecord(
                definedTargets, definedVersion, current, previous, Optional.of(new Canary(release, percent)));
    }

    /** @param back whether it is a roll-back, which cannot be rolled back itself */
    DeployRecord withOnly(Release release, boolean back) {
        Optional<Release> before = release.target().equals(current.target())
                ? previous
                : Optional.of(current).filter(unused -> !back);
        return new DeployRecord(definedTargets, definedVersion, release, before, Optional.empty());
    }

    /** The endpoints to announce. */
    List<ApplicationDefinition> endpoints(List<ApplicationDefinition> defined) {
        List<ApplicationDefinition> all = new ArrayList<>(current.endpoints(defined));
        canary.ifPresent(trial -> trial.release()
                .endpoints(defined)
                .forEach(endpoint ->
                        all.add(endpoint.withApplication(asCanary(endpoint.application(), trial.percent())))));
        return all;
    }

    /** It has to serve beside the current version, whether the two look compatible or not. */
    private static Application asCanary(Application application, int percent) {
        ApplicationOptions options = application.options();
        JsonTrees json = new JsonTrees();
        try {
            ObjectNode settings = (ObjectNode) json.readTree(Objects.requireNonNullElse(options.settings(), "{}"));
            ObjectNode rollout =
                    settings.get("rollout") instanceof ObjectNode own ? own : settings.putObject("rollout");
            rollout.put("canary", percent + "%").put("gate", false).remove("automatic");
            return application.withOptions(options.withSettings(ascii(json.text(settings))));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot parse settings that this process wrote", e);
        }
    }

    /** Announced settings have no other characters. */
    private static String ascii(String json) {
        StringBuilder text = new StringBuilder(json.length());
        json.chars().forEach(c -> text.append(c < 0x7f ? String.valueOf((char) c) : String.format("\\u%04x", c)));
        return text.toString();
    }
}
