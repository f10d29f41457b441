package io.scrimplb.app.core.feature;

import io.scrimplb.app.core.process.StartException;
import io.scrimplb.app.core.process.state.SavedStates;
import java.util.function.Consumer;

/**
 * A part of a running role. It gets what it needs in its constructor, which starts nothing. All steps are optional, and
 * {@link Features} calls them one at a time: open, start, then leave or release or neither, then close.
 */
public interface Feature extends AutoCloseable {
    /** Stands for a feature that is not configured. */
    Feature NONE = new Feature() {};

    /** Reads files, and registers topics, resources, problems and reasons for not being ready. No feature has started yet. */
    default void open(FeatureContext context) throws StartException {}

    /** Begins to work. The cluster port is open, but other members may be found much later. */
    default void start() throws StartException {}

    /** The process stops: hands work to other members. May block for some seconds. Messages can still be sent. */
    default void leave() {}

    /** Another process takes over: frees ports and files for it. Clients are still served. Closes the feature by default. */
    default void release() {
        close();
    }

    /** Ends the feature. Must be safe twice, and without {@link #open} or {@link #start}. */
    @Override
    default void close() {}

    /** A feature that only registers something. */
    static Feature onOpen(Consumer<FeatureContext> step) {
        return new Feature() {
            @Override
            public void open(FeatureContext context) {
                step.accept(context);
            }
        };
    }

    /** A feature that only has the step {@link #start}. */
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

    /** A feature that only has the step {@link #leave}. */
    static Feature onLeave(Runnable step) {
        return new Feature() {
            @Override
            public void leave() {
                step.run();
            }
        };
    }

    /** A feature that only has the step {@link #close}. It goes on after {@link #release}. */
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

    /** The state files as a feature. It has to open before those that use them, and to stop after them. */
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
}
