package io.scrimplb.app.core.feature;

import java.util.ArrayList;
import java.util.List;

/**
 * The order in which features go through one step of their life cycle, such as starting or stopping. A feature module
 * inserts its features relative to those that are already listed. Not thread-safe.
 */
public final class FeatureOrder {
    private final List<Feature> features = new ArrayList<>();

    /** Adds features at the end. */
    public void last(Feature... added) {
        features.addAll(List.of(added));
    }

    /** Adds features at the beginning. */
    public void first(Feature... added) {
        features.addAll(0, List.of(added));
    }

    /**
     * Adds features directly before another one.
     *
     * @throws IllegalArgumentException if {@code anchor} is not in this order
     */
    public void before(Feature anchor, Feature... added) {
        features.addAll(indexOf(anchor), List.of(added));
    }

    /**
     * Adds features directly after another one.
     *
     * @throws IllegalArgumentException if {@code anchor} is not in this order
     */
    public void after(Feature anchor, Feature... added) {
        features.addAll(indexOf(anchor) + 1, List.of(added));
    }

    public List<Feature> toList() {
        return List.copyOf(features);
    }

    private int indexOf(Feature anchor) {
        int index = features.indexOf(anchor);
        if (index < 0) {
            throw new IllegalArgumentException(
                    anchor.getClass().getSimpleName() + " is missing from the feature order");
        }
        return index;
    }
}
