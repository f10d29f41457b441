package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.application.Application;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Some containers, such as those that may get requests during a deploy. They are identified by the time of their creation,
 * which their definitions carry too, and which a rename does not change.
 */
record Gate(Set<Long> createdMillis) {
    static Gate of(List<Container> containers) {
        return new Gate(containers.stream()
                .map(container -> container.created().toEpochMilli())
                .collect(Collectors.toUnmodifiableSet()));
    }

    static long keyOf(Application endpoint) {
        return endpoint.origin().timeMillis();
    }

    boolean admits(Application endpoint) {
        return createdMillis.contains(keyOf(endpoint));
    }

    List<Application> among(List<Application> endpoints) {
        return endpoints.stream().filter(this::admits).toList();
    }
}
