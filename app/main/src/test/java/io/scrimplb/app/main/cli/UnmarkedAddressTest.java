package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.embedded.EmbeddedFiles;
import io.scrimplb.app.platform.upgrade.StateUpgrade;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shared document of state format 2 does not say on which machine its loopback address was saved. */
@Tag(Part.SLOW)
class UnmarkedAddressTest {
    private static final String DOCUMENT = "static-backends/site";

    private CommandedBalancer balancer;
    private Path state;

    @BeforeEach
    void receiveTheDocument(@TempDir Path directory) throws Exception {
        state = directory.resolve("state");
        balancer = new CommandedBalancer(directory);
        balancer.stop();
        String content =
                "{\"port\":%d,\"domains\":\"a.test\",\"queue-timeout\":\"1s\"}".formatted(balancer.originPort());
        try (var files = new EmbeddedFiles(new StateDirectory(state))) {
            files.merge(List.of(
                    Revision.of(DocumentKey.parse(DOCUMENT), List.of(), Optional.of(content), "", Instant.now(), "")));
        }
    }

    @AfterEach
    void stop() {
        balancer.close();
    }

    private void deleteAndUndo() throws IOException {
        String path = "config/" + DOCUMENT;
        assertThat(balancer.send(CommandedBalancer.ADMIN_TOKEN, "DELETE", path, "")
                        .ok())
                .isTrue();
        assertThat(balancer.send(CommandedBalancer.ADMIN_TOKEN, "POST", path + "/revert", "")
                        .ok())
                .isTrue();
    }

    @Test
    void aLoadBalancerThatWasAddedLaterDoesNotServeItEvenAfterAnUndo() throws Exception {
        balancer.start();
        assertThat(balancer.status("")).isEqualTo(503);

        deleteAndUndo();

        assertThat(balancer.status("")).isEqualTo(503);
    }

    @Test
    void aLoadBalancerThatHadItAtTheUpgradeServesIt() throws Exception {
        Files.writeString(state.resolve("format"), "2\n");
        new StateUpgrade(state, Role.LOAD_BALANCER).run();
        balancer.start();
        assertThat(balancer.status("")).isEqualTo(200);

        deleteAndUndo();

        assertThat(balancer.status("")).isEqualTo(200);
    }
}
