package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.containers.engine.EngineClient;
import io.scrimplb.app.platform.process.Worker;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Tells when Podman's containers must be listed, because Podman sends no event when one begins to stop.
 *
 * <p>Podman logs every request, so asking each second would fill its log. Its statistics are one long request that names
 * the running containers each second, and the list is needed only while they differ from what we know. Without
 * statistics, as behind a socket proxy or without cgroups, that is every second.
 *
 * <p>Not thread-safe; belongs to the watcher's worker.
 */
final class PodmanStops {
    private final EngineClient engine;
    private final Worker worker;
    private final Runnable list;
    private CompletableFuture<?> statistics = CompletableFuture.completedFuture(null);
    private Set<String> running = Set.of();

    /** @param list fetches the list of containers */
    PodmanStops(EngineClient engine, Worker worker, Runnable list) {
        this.engine = engine;
        this.worker = worker;
        this.list = list;
    }

    /** Requests the statistics, unless they still arrive. */
    void follow() {
        if (statistics.isDone()) {
            running = Set.of();
            statistics = engine.followStatistics(report -> worker.execute(() -> take(report.running())));
        }
    }

    private void take(Set<String> reported) {
        if (!reported.equals(running)) {
            running = reported;
            list.run();
        }
    }

    /** Lists the containers if one may have changed without an event. Call this every second. */
    void check(List<Container> known) {
        if (statistics.isDone() || known.stream().anyMatch(this::mayHaveChanged)) {
            list.run();
        }
    }

    private boolean mayHaveChanged(Container container) {
        return switch (container.state()) {
            case RUNNING, UNHEALTHY -> !running.contains(container.id());
            case STARTING, STOPPING -> true;
            case PAUSED, STOPPED -> false;
        };
    }
}
