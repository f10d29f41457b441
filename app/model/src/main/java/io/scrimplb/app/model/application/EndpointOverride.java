package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.AdminState;
import java.util.Optional;

/**
 * What an operator decided about an endpoint.
 *
 * @param weight replaces the one that was announced, 0 to 1000; empty to keep that
 */
public record EndpointOverride(AdminState state, Optional<Integer> weight) {
    public static final EndpointOverride NONE = new EndpointOverride(AdminState.ENABLED, Optional.empty());
}
