package io.scrimplb.app.platform.store;

import io.scrimplb.app.model.application.Application;
import java.util.List;
import java.util.Optional;

/**
 * What would follow from an edit.
 *
 * @param refusal why it must not be saved, although it may be valid
 * @param obstacles why this load balancer could not serve the result, such as an unknown login or a route that is taken
 * @param takeovers one line for each redirect that would answer in place of a running application
 * @param lostProtection what the applications that remain would lose
 * @param isOutdated whether a guard holds back the former text, so that writing it again would open its routes
 * @param tried the new and modified applications
 */
public record Verdict(
        Optional<String> refusal,
        List<String> obstacles,
        List<String> takeovers,
        List<LostProtection> lostProtection,
        boolean isOutdated,
        List<Tried> tried) {

    public static final Verdict HARMLESS =
            new Verdict(Optional.empty(), List.of(), List.of(), List.of(), false, List.of());

    /**
     * @param newGuards a token for the routes that the application would be the first to protect
     * @param hasOtherProtection whether the site above it or an override would protect it
     * @param closes the applications that would begin to answer 503 because the protection that they inherit is gone:
     *     this one, and those that inherit from it now. A backend does not learn this
     */
    public record Tried(
            Application definition, Optional<String> newGuards, boolean hasOtherProtection, List<String> closes) {}
}
