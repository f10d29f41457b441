package io.scrimplb.app.platform.feature;

import io.scrimplb.app.platform.process.LateAddresses;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.io.FailureLog;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Starts and stops the features of a load balancer or backend, in an order that {@link FeatureGroup} gives. Within a
 * group, features keep the order in which they were added.
 *
 * <p>Add all features on one thread, before the start. From then on, this class is thread-safe and steps never overlap.
 */
public final class Features implements AutoCloseable {
    private final FeatureGroup.Order order;
    private final Set<Feature> added = new LinkedHashSet<>();
    private final Map<FeatureGroup, List<Feature>> groups = new EnumMap<>(FeatureGroup.class);
    private volatile boolean released;
    private Optional<LateAddresses> lateAddresses = Optional.empty();

    public Features(FeatureGroup.Order order) {
        this.order = order;
    }

    /** Adds features to a group. A feature that is in several groups of a step takes the first position. */
    public void add(FeatureGroup group, Feature... features) {
        added.addAll(List.of(features));
        groups.computeIfAbsent(group, first -> new ArrayList<>()).addAll(List.of(features));
    }

    /** Returns all features in the order in which they open. */
    public List<Feature> all() {
        return arrange(List.copyOf(added), order.opening());
    }

    /** Returns all features in the order of a step. Those that it does not name keep the order in which they open. */
    public List<Feature> inOrder(List<FeatureGroup> step) {
        return arrange(all(), step);
    }

    private List<Feature> arrange(List<Feature> all, List<FeatureGroup> step) {
        List<Feature> others = new ArrayList<>(all);
        step.stream()
                .filter(group -> group != FeatureGroup.OTHERS)
                .map(this::members)
                .forEach(others::removeAll);
        return step.stream()
                .flatMap(group -> (group == FeatureGroup.OTHERS ? others : members(group)).stream())
                .distinct()
                .toList();
    }

    private List<Feature> members(FeatureGroup group) {
        return groups.getOrDefault(group, List.of());
    }

    /** Opens all features and then starts them. If any feature fails, all are closed. */
    public synchronized void start(FeatureContext context) throws StartException {
        lateAddresses = Optional.of(context.lateAddresses());
        try {
            for (Feature feature : all()) {
                feature.open(context);
            }
            for (Feature feature : inOrder(order.starting())) {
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
            run(order.leaving(), Feature::leave);
        }
    }

    public synchronized void release() {
        released = true;
        run(order.stopping(), Feature::release);
    }

    /** Returns whether releasing or closing has begun. Never blocks. */
    public boolean isReleased() {
        return released;
    }

    @Override
    public synchronized void close() {
        released = true;
        run(order.stopping(), Feature::close);
    }

    /** Runs a step of stopping for each feature, continuing after failures. No further port is opened. */
    private void run(List<FeatureGroup> stepOrder, Consumer<Feature> step) {
        lateAddresses.ifPresent(LateAddresses::close);
        inOrder(stepOrder).forEach(feature -> new FailureLog("stopping").run(() -> step.accept(feature)));
    }
}
