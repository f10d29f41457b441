package io.scrimplb.app.core.feature;

import io.scrimplb.app.core.process.StartException;
import io.scrimplb.seed.io.FailureLog;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Takes the features of a role through their steps. Each step has its own order, which names only the features whose place matters.
 * The others take the place of {@link #OTHERS}. Thread-safe: a step waits for the one before.
 */
public final class Features implements AutoCloseable {
    /** In an order, all features that it does not name. */
    public static final Feature OTHERS = new Feature() {};

    private final List<Feature> all;
    private final List<Feature> starting;
    private final List<Feature> leaving;
    private final List<Feature> stopping;
    private volatile boolean released;

    /**
     * @param all in the order of opening
     * @param stopping the order of releasing, and of closing
     * @throws IllegalArgumentException if an order lacks {@link #OTHERS}
     */
    public Features(List<Feature> all, List<Feature> starting, List<Feature> leaving, List<Feature> stopping) {
        this.all = List.copyOf(all);
        this.starting = complete(starting, all);
        this.leaving = complete(leaving, all);
        this.stopping = complete(stopping, all);
    }

    private static List<Feature> complete(List<Feature> order, List<Feature> all) {
        if (!order.contains(OTHERS)) {
            throw new IllegalArgumentException("a feature order must include a position for unlisted features");
        }
        List<Feature> complete = new ArrayList<>(order);
        complete.addAll(
                order.indexOf(OTHERS),
                all.stream().filter(one -> !order.contains(one)).toList());
        return complete;
    }

    /** Opens all features, then starts them. After a failure, all are closed. */
    public synchronized void start(FeatureContext context) throws StartException {
        try {
            for (Feature feature : all) {
                feature.open(context);
            }
            for (Feature feature : starting) {
                feature.start();
            }
        } catch (StartException | RuntimeException | Error e) {
            // An Error too: a process that is half started would neither serve nor end.
            close();
            throw e;
        }
    }

    /** Does nothing after {@link #release}, since the next process has the work. */
    public synchronized void leave() {
        if (!released) {
            run(leaving, Feature::leave);
        }
    }

    public synchronized void release() {
        released = true;
        run(stopping, Feature::release);
    }

    /** Whether releasing or closing has begun. Never blocks. */
    public boolean isReleased() {
        return released;
    }

    @Override
    public synchronized void close() {
        released = true;
        run(stopping, Feature::close);
    }

    /** If the step fails for one feature, the others still take it. */
    private static void run(List<Feature> order, Consumer<Feature> step) {
        order.forEach(feature -> new FailureLog("stopping").run(() -> step.accept(feature)));
    }
}
