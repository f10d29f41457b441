package io.scrimplb.app.it.cluster;

import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backend restarts while its seed source is down. */
@Tag(Part.SCENARIOS)
class SeedOutageIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private volatile boolean down;

    @ParameterizedTest
    @ValueSource(strings = {"refuses", "hangs", "is empty"})
    void itJoinsAtTheAddressesThatItRemembers(String outage) throws Exception {
        Site site = new Site(rig, directory);
        Site.Balancer balancer = site.balancer();
        Waiting.until("the address is published", () -> Files.exists(site.seedFile()));
        TestEndpoint source = rig.closing(TestEndpoint.of((request, in, out) -> {
            if (!down) {
                TestEndpoint.reply(out, Files.readString(site.seedFile()));
            } else if (outage.equals("is empty")) {
                TestEndpoint.reply(out, "{\"seeds\": []}");
            }
        }));
        Path file = site.backendFile(config -> config.put("provider", "http")
                .putObject("provider-config")
                .put("url", "http://127.0.0.1:" + source.port() + "/seeds.json"));
        try (Backend first = start(file)) {
            Waiting.until("it has joined", () -> backends(balancer) == 1);
        }
        Waiting.until("it has left", () -> backends(balancer) == 0);

        down = true;
        if (outage.equals("refuses")) {
            source.close();
        }
        rig.closing(start(file));

        Waiting.until("it has joined again", () -> backends(balancer) == 1);
    }

    private Backend start(Path file) throws Exception {
        return Backend.start(Site.load(file, Role.BACKEND), Optional.of(directory.resolve("backend-state")));
    }

    private static int backends(Site.Balancer balancer) throws IOException {
        return balancer.admin().status().path("members").size() - 1;
    }
}
