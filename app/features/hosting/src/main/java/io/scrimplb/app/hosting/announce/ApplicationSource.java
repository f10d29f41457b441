package io.scrimplb.app.hosting.announce;

import io.scrimplb.app.hosting.containers.LabelledContainers;
import io.scrimplb.app.hosting.deploy.Service;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ValueOrigin;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** A place where applications are defined, such as a directory. */
public interface ApplicationSource extends AutoCloseable {

    /**
     * A source's current applications and problems.
     *
     * <p>An unlisted application counts as deliberately removed. After a read error, a source must therefore repeat its
     * previous list and add a problem.
     *
     * @param applications the definitions. Use a {@linkplain Application#closed placeholder} for each invalid
     *     definition, to keep its requests from reaching another application
     */
    record Contents(List<Application> applications, List<Problem> problems) {
        public static final Contents EMPTY = new Contents(List.of(), List.of());

        public Contents {
            applications = List.copyOf(applications);
            problems = List.copyOf(problems);
        }
    }

    /**
     * Returns the name that identifies this source in messages and problem reports. The name is a configuration key or
     * a command, such as {@code application-config-dir}.
     */
    String name();

    /** Returns where an application is defined, or empty if it is no longer in this source. Does not block. */
    Optional<ValueOrigin> origin(String application);

    /**
     * Starts watching this source.
     *
     * @param consumer receives the contents initially and after each change; may be called on any thread, but never
     *     concurrently
     */
    void start(Consumer<Contents> consumer);

    /**
     * Returns a service that stops and starts an application's containers, or empty if this source has no containers.
     */
    default Optional<Service> containers(String application) {
        return Optional.empty();
    }

    /** Returns the containers whose labels define an application, or empty if this source has no containers. */
    default Optional<LabelledContainers> labelled(String application) {
        return Optional.empty();
    }

    /**
     * Returns true if this source gets its applications from Docker or Podman and currently cannot reach that engine.
     * May be called on any thread.
     */
    default boolean hasEngineOutage() {
        return false;
    }

    /** Closes this source. May be called more than once, and without a prior call to {@link #start}. */
    @Override
    default void close() {}
}
