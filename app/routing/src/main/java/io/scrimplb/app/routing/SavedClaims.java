package io.scrimplb.app.routing;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.app.routing.registry.Registry;
import java.time.Duration;

/**
 * Saves the order in which applications have claimed their routes, so that a restart does not change the winner of a
 * conflict. The file is written when the routes change, but not when only endpoints change.
 */
public final class SavedClaims implements Feature {
    /**
     * How long a write is delayed so that several changes can be saved together. The delay is shorter than a process's
     * startup time, so a process that is started to replace this one finds the earlier changes in the file.
     */
    private static final Duration PAUSE = Duration.ofMillis(250);

    private final Registry registry;
    private final SavedState file;

    public SavedClaims(Registry registry, SavedStates files) {
        this.registry = registry;
        this.file = files.file(
                "claims.tsv",
                "after a restart, a route that two applications claim might switch from one to the other");
    }

    @Override
    public void open(FeatureContext context) {
        file.read(registry::restoreClaims);
        registry.onClaimsChanged(plan -> {
            var unused = file.save(PAUSE, plan.claimsToSave());
        });
    }
}
