package io.scrimplb.app.hosting.deploy;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Records how {@code scrimp deploy} has overridden an application's definition. For example, a deploy may move the
 * application from port 3000 to 3001. Editing the target in the definition cancels the override.
 *
 * @param definedTargets the definition's {@linkplain Release#targets targets}, kept to detect edits
 * @param definedVersion the definition's version, or empty if there is none
 * @param previous the release to restore on rollback
 */
record DeployRecord(
        String definedTargets,
        String definedVersion,
        Release current,
        Optional<Release> previous,
        Optional<Canary> canary) {
    /** A release that is being tested on a percentage of the clients. */
    record Canary(@JsonUnwrapped Release release, int percent) {}

    /** Returns the initial record for an application that has never been deployed. */
    static DeployRecord of(List<Application> defined) {
        Release release = Release.of(defined);
        return new DeployRecord(
                Release.targets(defined), release.version(), release, Optional.empty(), Optional.empty());
    }

    /**
     * Updates this record after the user edits the application's definition. An edited version replaces the deployed
     * version. An edited target, such as a new port, makes the record obsolete.
     *
     * @param defined the current definition
     * @return the updated record, or empty if it is obsolete
     */
    Optional<DeployRecord> following(List<Application> defined) {
        if (!Release.targets(defined).equals(definedTargets)) {
            return Optional.empty();
        }
        String version = Release.of(defined).version();
        return Optional.of(
                version.equals(definedVersion)
                        ? this
                        : new DeployRecord(definedTargets, version, current.withVersion(version), previous, canary));
    }

    /** Returns whether a deploy has redirected some or all requests away from the configured target. */
    boolean overridesTarget() {
        return !current.target().equals(Release.AS_DEFINED) || canary.isPresent();
    }

    DeployRecord withCanary(Release release, int percent) {
        return new DeployRecord(
                definedTargets, definedVersion, current, previous, Optional.of(new Canary(release, percent)));
    }

    /**
     * Returns a copy that sends all requests to the given release and has no canary.
     *
     * @param back true for a rollback. The faulty release is forgotten, so another rollback cannot restore it
     */
    DeployRecord withOnly(Release release, boolean back) {
        Optional<Release> before = release.target().equals(current.target())
                ? previous
                : Optional.of(current).filter(unused -> !back);
        return new DeployRecord(definedTargets, definedVersion, release, before, Optional.empty());
    }

    /** Returns the endpoints to announce. */
    List<Application> endpoints(List<Application> defined) {
        List<Application> all = new ArrayList<>(current.endpoints(defined));
        canary.ifPresent(trial -> trial.release()
                .endpoints(defined)
                .forEach(endpoint -> all.add(ApplicationSettings.asCanary(endpoint, trial.percent()))));
        return all;
    }
}
