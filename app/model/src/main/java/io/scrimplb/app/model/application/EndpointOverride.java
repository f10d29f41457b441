package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.AdminState;
import java.util.Optional;

/**
 * The state and weight that an operator has set for an endpoint.
 *
 * @param weight a weight from 0 to 1000 that overrides the announced weight, or empty to keep the announced weight
 */
public record EndpointOverride(AdminState state, Optional<Integer> weight) {
    public static final EndpointOverride NONE = new EndpointOverride(AdminState.ENABLED, Optional.empty());
}
