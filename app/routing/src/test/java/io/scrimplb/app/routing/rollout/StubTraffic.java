package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.Rollouts.Outage;

/** Traffic in which all endpoints work, so that a test only has to state what differs. */
@FunctionalInterface
public interface StubTraffic extends Rollouts.Traffic {
    @Override
    default boolean endTick() {
        return false;
    }

    @Override
    default boolean isFit(String application, ApplicationVersion version) {
        return true;
    }

    @Override
    default boolean hasStopped(String application, ApplicationVersion version) {
        return false;
    }

    @Override
    default Outage outage(String application, ApplicationVersion version) {
        return hasStopped(application, version) ? Outage.FAILED : Outage.NONE;
    }

    @Override
    default boolean isHeld(String application) {
        return false;
    }

    @Override
    default long goodResponses(String application, ApplicationVersion version) {
        return 0;
    }

    @Override
    default void probe(String application) {}

    @Override
    default boolean takeProbeAnswer(String application) {
        return false;
    }

    @Override
    default void onUpdate(Runnable listener) {}
}
