package io.scrimplb.app.platform.config;

import static io.scrimplb.testing.Patience.NEVER;

import io.scrimplb.proxy.spec.TimeoutSpec;
import java.util.Map;

/** Timeouts of the proxy that do not expire during a test. */
public final class TestTimeouts {
    /** For a test that makes the spec of a proxy itself. */
    public static final TimeoutSpec SPEC = new TimeoutSpec(NEVER, NEVER, NEVER, NEVER, NEVER, NEVER, NEVER);

    /** The environment with which to load the configuration of a load balancer that a test starts in its own JVM. */
    public static final Map<String, String> ENVIRONMENT = Map.of(
            "SCRIMP_TIMEOUTS_CLIENT_HEADER", NEVER.toHours() + "h",
            "SCRIMP_TIMEOUTS_CLIENT_IDLE", NEVER.toHours() + "h",
            "SCRIMP_TIMEOUTS_DATA_RATE_GRACE", NEVER.toHours() + "h",
            "SCRIMP_TIMEOUTS_CONNECT", NEVER.toHours() + "h");

    private TestTimeouts() {}
}
