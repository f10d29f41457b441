package io.scrimplb.app.platform.feature;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.SavedStates;
import java.util.List;
import java.util.function.Consumer;

/**
 * A component of a running load balancer or backend. Its constructor receives its dependencies and must not start
 * anything. All lifecycle methods are optional. {@link Features} calls them one at a time in this order: open, start,
 * optionally leave or release, and close.
 */
public interface Feature extends AutoCloseable {
    /**
     * Reads files and registers topics, resources, problem sources and readiness checks. Called before any feature is
     * started.
     */
    default void open(FeatureContext context) throws StartException {}

    /**
     * Starts the feature. The cluster port is open at this point, but other members may not be discovered until much
     * later.
     */
    default void start() throws StartException {}

    /**
     * Hands this feature's work over to other cluster members during shutdown. Implementations can still send cluster
     * messages, and may block for a few seconds.
     */
    default void leave() {}

    /**
     * Releases ports and files so that a replacement process can take them over. This process is still serving clients
     * at that point. The default implementation closes the feature.
     */
    default void release() {
        close();
    }

    /**
     * Stops the feature. Must be idempotent, and must work even if {@link #open} or {@link #start} was never called.
     */
    @Override
    default void close() {}

    /** Returns a feature that runs the given action when it is opened. */
    static Feature onOpen(Consumer<FeatureContext> step) {
        return new Feature() {
            @Override
            public void open(FeatureContext context) {
                step.accept(context);
            }
        };
    }

    /** Returns a feature that runs the given action on {@link #start}. */
    static Feature onStart(StartStep step) {
        return new Feature() {
            @Override
            public void start() throws StartException {
                step.run();
            }
        };
    }

    /** See {@link #onStart}. */
    @FunctionalInterface
    interface StartStep {
        void run() throws StartException;
    }

    /** Returns a feature that runs the given action on {@link #leave}. */
    static Feature onLeave(Runnable step) {
        return new Feature() {
            @Override
            public void leave() {
                step.run();
            }
        };
    }

    /** Returns a feature that runs the given action on {@link #close}, but not on {@link #release}. */
    static Feature onClose(Runnable step) {
        return new Feature() {
            @Override
            public void release() {}

            @Override
            public void close() {
                step.run();
            }
        };
    }

    /**
     * Returns a feature that opens and closes the state files. It must open before any feature that uses the files, and
     * close after all of them.
     */
    static Feature of(SavedStates files) {
        return new Feature() {
            @Override
            public void open(FeatureContext context) {
                files.open();
                context.addProblems(files::problems);
            }

            @Override
            public void close() {
                files.close();
            }
        };
    }

    /**
     * Runs checks that are too expensive to run continuously. May block. If the feature was registered with
     * {@link FeatureContext#addExamination}, every run of {@code scrimp doctor} calls this method.
     */
    default List<Problem> examine() {
        return List.of();
    }
}
