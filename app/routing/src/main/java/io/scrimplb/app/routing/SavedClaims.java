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
     * The delay for batching changes into one write. It is short enough to save the changes before a replacement
     * process can start up.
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
