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
 * Remembers where {@code scrimp deploy} has moved an application, for example to port 3001 although its definition says
 * 3000. The record is discarded when the user edits the targets in the definition.
 *
 * @param definedTargets the targets in the definition, kept to detect such an edit; formatted by {@link
 *     Release#targets}
 * @param definedVersion the version in the definition, or empty if there is none
 * @param previous the preceding release, kept for a rollback
 */
record DeployRecord(
        String definedTargets,
        String definedVersion,
        Release current,
        Optional<Release> previous,
        Optional<Canary> canary) {
    /**
     * A release on trial, which serves {@code percent} percent of the clients while the current release serves the
     * rest.
     */
    record Canary(@JsonUnwrapped Release release, int percent) {}

    /** Returns the initial record for an application that has never been deployed. */
    static DeployRecord of(List<ApplicationDefinition> defined) {
        Release release = Release.of(defined);
        return new DeployRecord(
                Release.targets(defined), release.version(), release, Optional.empty(), Optional.empty());
    }

    /**
     * Returns this record updated for any edits to the application's definition, {@code defined}. An edit overrides a
     * deploy: a new version replaces the deployed version, and a new target cancels the deploy, so the result is empty.
     */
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

    /** Returns whether a deploy has moved some or all requests away from the target in the application's definition. */
    boolean overridesTarget() {
        return !current.target().equals(Release.AS_DEFINED) || canary.isPresent();
    }

    DeployRecord withCanary(Release release, int percent) {
        return new DeployRecord(
                definedTargets, definedVersion, current, previous, Optional.of(new Canary(release, percent)));
    }

    /**
     * Returns a copy in which {@code release} gets all requests and there is no canary.
     *
     * @param back true for a rollback. The replaced release is then forgotten, so that a second rollback cannot return
     *     to it
     */
    DeployRecord withOnly(Release release, boolean back) {
        Optional<Release> before = release.target().equals(current.target())
                ? previous
                : Optional.of(current).filter(unused -> !back);
        return new DeployRecord(definedTargets, definedVersion, release, before, Optional.empty());
    }

    /** Returns the endpoints to announce. */
    List<ApplicationDefinition> endpoints(List<ApplicationDefinition> defined) {
        List<ApplicationDefinition> all = new ArrayList<>(current.endpoints(defined));
        canary.ifPresent(trial -> trial.release()
                .endpoints(defined)
                .forEach(endpoint ->
                        all.add(endpoint.withApplication(asCanary(endpoint.application(), trial.percent())))));
        return all;
    }

    /**
     * Returns a copy of the application whose settings make it a canary for {@code percent} percent of the clients. The
     * copy turns off {@code rollout.gate}, which would keep all requests away from the canary if its version looked
     * incompatible.
     */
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

    /** Escapes non-ASCII characters, which are not allowed in announced settings. */
    private static String ascii(String json) {
        StringBuilder text = new StringBuilder(json.length());
        json.chars().forEach(c -> text.append(c < 0x7f ? String.valueOf((char) c) : String.format("\\u%04x", c)));
        return text.toString();
    }
}
