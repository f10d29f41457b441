package io.scrimplb.app.agent.announce;

import io.scrimplb.app.agent.deploy.Service;
import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.model.schema.ValueOrigin;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** A place where applications are defined, such as a directory. */
public interface ApplicationSource extends AutoCloseable {

    /**
     * The complete current contents of a source. An application that is no longer listed counts as deliberately
     * removed. A source that cannot be read must therefore keep listing its last applications, and add a problem.
     *
     * @param applications includes a {@linkplain ApplicationDefinition#closed closed} placeholder for each definition
     *     that cannot be used
     */
    record Contents(List<ApplicationDefinition> applications, List<Problem> problems) {
        public static final Contents EMPTY = new Contents(List.of(), List.of());

        public Contents {
            applications = List.copyOf(applications);
            problems = List.copyOf(problems);
        }
    }

    /** For people, and the subject of its problems: the key or command that fills it, such as {@code application-config-dir}. */
    String name();

    /** Where one of its applications is defined; empty if the source no longer has it. Does not block. */
    Optional<ValueOrigin> origin(String application);

    /** @param consumer gets the contents at the start and after each change, on any thread, one call at a time */
    void start(Consumer<Contents> consumer);

    /** What stops and starts the containers of an application. Empty if this source has no containers. */
    default Optional<Service> containers(String application) {
        return Optional.empty();
    }

    /** Returns whether this source reads a container engine that does not answer. May be called on any thread. */
    default boolean hasEngineOutage() {
        return false;
    }

    /** Safe twice, and without {@link #start}. */
    @Override
    default void close() {}
}
