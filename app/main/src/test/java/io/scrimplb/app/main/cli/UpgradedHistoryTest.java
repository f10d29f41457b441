package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.embedded.EmbeddedFiles;
import io.scrimplb.app.platform.upgrade.StateUpgrade;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag(Part.SLOW)
class UpgradedHistoryTest {
    private static final String SITE = "static-backends/site";

    @Test
    void aRevisionWithAFormerKeyCanBeBroughtBack(@TempDir Path directory) throws Exception {
        try (var balancer = new CommandedBalancer(directory)) {
            balancer.stop();
            String content = Json.text(Map.of("domains", "a.test", "addresses", "127.0.0.1:" + balancer.originPort()));
            Revision former =
                    Revision.of(DocumentKey.parse(SITE), List.of(), Optional.of(content), "anna", Instant.EPOCH, "");
            try (var files = new EmbeddedFiles(new StateDirectory(directory.resolve("state")))) {
                files.merge(List.of(former));
            }
            new StateUpgrade(directory.resolve("state"), Role.LOAD_BALANCER).run();
            balancer.start();
            balancer.send(CommandedBalancer.ADMIN_TOKEN, "PATCH", "config/" + SITE, "{\"domains\": \"b.test\"}");
            await().until(() -> balancer.status("") == 404);

            var reply = balancer.send(
                    CommandedBalancer.ADMIN_TOKEN, "POST", "config/" + SITE + "/revert?revision=" + former.id(), "");

            assertThat(reply.ok()).as(reply.body()).isTrue();
            await().until(() -> balancer.status("") == 200);
        }
    }
}
