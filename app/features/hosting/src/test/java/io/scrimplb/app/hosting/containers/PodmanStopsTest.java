package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.containers.engine.EngineClient;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.testing.Patience;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PodmanStopsTest {
    @Test
    void podmanIsAskedForItsContainersOnlyWhenItsStatisticsChangeOrEnd(@TempDir Path directory) throws Exception {
        var web = container("web", "127.0.0.1", 80);
        List<Container> known = List.of(Container.of(web, Set.of()));
        var lists = new AtomicInteger();
        var engine = new ScriptedEngine(directory);
        try (engine;
                var client = new EngineClient(Patience.NEVER, Patience.NEVER, Patience.NEVER);
                Worker worker = Worker.named("test")) {
            engine.run(web);
            engine.listen();
            client.use(UnixDomainSocketAddress.of(engine.socket()));
            var stops = new PodmanStops(client, worker, lists::incrementAndGet);
            worker.execute(stops::follow);
            await().until(() -> lists.get() == 1);

            assertThat(listsAfterCheck(worker, stops, known, lists)).isEqualTo(1);

            engine.beginStopInPodman("web");
            engine.reportStatistics();
            await().until(() -> lists.get() == 2);

            engine.close();
            await().until(() -> listsAfterCheck(worker, stops, List.of(), lists) > 2);
        }
    }

    private static int listsAfterCheck(Worker worker, PodmanStops stops, List<Container> known, AtomicInteger lists) {
        return worker.submit(() -> {
                    stops.check(known);
                    return lists.get();
                })
                .join();
    }
}
