package io.scrimplb.app.hosting.announce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.hosting.containers.ContainerWatcher;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which containers sleep and wake, with a scripted engine. */
@Tag(Part.SLOW)
class ContainerServiceTest {
    @TempDir
    Path directory;

    @Test
    void onlyTheReplicasOfTheNewestImageAreStarted() throws Exception {
        try (ScriptedEngine engine = new ScriptedEngine(directory);
                ContainerWatcher watcher = engine.watcher()) {
            engine.listen();
            for (String name : List.of("a-old", "b-new", "c-new")) {
                engine.run(
                        ScriptedEngine.container(name, "127.0.0.1", 9, "scrimp.name=wiki", "scrimp.domains=wiki.test")
                                .put("Image", name.substring(2)));
            }
            engine.run(ScriptedEngine.container("other", "127.0.0.1", 9, "scrimp.domains=other.test"));
            watcher.start((applications, problems) -> {});
            await().until(() -> watcher.containersOf("wiki").size() == 3);
            ContainerService service = ContainerService.labelled(watcher, "wiki");

            service.stop().get();
            assertThat(service.isRunning().get()).isFalse();
            service.start().get();
            assertThat(service.isRunning().get()).isTrue();

            assertThat(engine.requests())
                    .filteredOn(request -> request.endsWith("/start"))
                    .containsExactlyInAnyOrder("POST /containers/b-new/start", "POST /containers/c-new/start");
            assertThat(engine.requests()).doesNotContain("POST /containers/other/stop");

            engine.failing().add("POST /containers/b-new/start");
            assertThatThrownBy(() -> service.start().get())
                    .hasMessageContaining("the container engine failed to start its container");
        }
    }
}
