package io.scrimplb.proxy.health;

import io.scrimplb.proxy.health.HealthState.Configured;
import io.scrimplb.proxy.spec.AdminState;

/** Spec entries of an endpoint that differ from the default in one respect. */
public final class HealthInputs {
    private HealthInputs() {}

    public static Configured member(boolean suspected, boolean leaving) {
        return new Configured(suspected, leaving, AdminState.ENABLED, false, false, true, false);
    }

    public static Configured administered(AdminState admin) {
        return new Configured(false, false, admin, false, false, true, false);
    }
}
