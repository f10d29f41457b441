package io.scrimplb.app.agent.deploy;

import io.scrimplb.membership.HoldMode;
import java.time.Duration;

/** A deploy that runs. Not thread-safe. */
interface Deploy {
    /** Time for all load balancers to answer. */
    Duration ANSWER = Duration.ofSeconds(20);

    DeployProgress progress();

    /** Goes on as far as it can. Not called after its end. */
    void step(long nowNanos);

    HoldMode mode();

    Overlay.Extras extras();
}
