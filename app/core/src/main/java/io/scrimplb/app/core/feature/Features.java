package io.scrimplb.app.core.feature;

import io.scrimplb.app.core.process.StartException;
import io.scrimplb.io.FailureLog;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Starts and stops the features of a load balancer or backend.
 *
 * <p>Each lifecycle step calls the features in the order given by its own list. In such a list, the placeholder {@link
 * #OTHERS} stands for all features that are not listed explicitly.
 *
 * <p>Thread-safe; steps never overlap.
 */
public final class Features implements AutoCloseable {
    /** A placeholder for use in an ordered list of features. It stands for all features that the list does not name. */
    public static final Feature OTHERS = new Feature() {};

    private final List<Feature> all;
    private final List<Feature> starting;
    private final List<Feature> leaving;
    private final List<Feature> stopping;
    private volatile boolean released;

    /**
     * Defines the order in which the features are started and stopped.
     *
     * @param all all features, in opening order
     * @param stopping the order for releasing and closing
     * @throws IllegalArgumentException unless {@code starting}, {@code leaving} and {@code stopping} each contain
     *     {@link #OTHERS}, which marks the position of all unlisted features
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
                all.stream().filter(feature -> !order.contains(feature)).toList());
        return complete;
    }

    /** Opens all features and then starts them. If any feature fails, all are closed. */
    public synchronized void start(FeatureContext context) throws StartException {
        try {
            for (Feature feature : all) {
                feature.open(context);
            }
            for (Feature feature : starting) {
                feature.start();
            }
        } catch (StartException | RuntimeException | Error e) {
            // Close the features after any failure, even an Error. Otherwise those already started would keep the
            // process alive although it cannot serve.
            close();
            throw e;
        }
    }

    /**
     * Tells all features to pass their work to other cluster members. Does nothing if {@link #release} has been called,
     * because the work has then gone to a new local process.
     */
    public synchronized void leave() {
        if (!released) {
            run(leaving, Feature::leave);
        }
    }

    public synchronized void release() {
        released = true;
        run(stopping, Feature::release);
    }

    /** Returns whether releasing or closing has begun. Never blocks. */
    public boolean isReleased() {
        return released;
    }

    @Override
    public synchronized void close() {
        released = true;
        run(stopping, Feature::close);
    }

    /** Runs a step for each feature, continuing after failures. */
    private static void run(List<Feature> order, Consumer<Feature> step) {
        order.forEach(feature -> new FailureLog("stopping").run(() -> step.accept(feature)));
    }
}
