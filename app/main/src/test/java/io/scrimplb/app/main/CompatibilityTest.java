package io.scrimplb.app.main;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.process.Promised;
import io.scrimplb.app.core.process.state.Backup;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.seed.Seed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** This version understands what released ones have saved. The tests of the generated pages hold the other promises. */
class CompatibilityTest {
    /** A line has the invitation, its id and its addresses. */
    @Test
    void anInvitationKeepsItsKeyAndAddresses() throws Exception {
        for (String sample : lines("invitation.txt")) {
            Invitation read = Invitation.parse(sample.substring(0, sample.indexOf(' ')));

            assertThat(String.join(
                            " ",
                            read.reveal(),
                            read.id(),
                            read.addresses().stream().map(Seed::hostPort).collect(Collectors.joining(","))))
                    .isEqualTo(sample);
        }
    }

    @Test
    void aBackupStillHasTheSecretAndTheConfiguration() throws IOException {
        for (Path sample : Promised.samples("backup.zip")) {
            Map<Path, String> files = new HashMap<>();
            Backup.read(sample)
                    .places()
                    .forEach(place -> place.items().stream()
                            .filter(item -> item.content() != null)
                            .forEach(item -> files.put(
                                    place.path().resolve(item.name()),
                                    StandardCharsets.UTF_8
                                            .decode(item.content())
                                            .toString())));

            assertThat(files.get(Path.of("/srv/lb/credentials/own.json"))).contains("scrimp-secret-");
            assertThat(files.get(Path.of("/srv/lb.json"))).contains("load-balancer-config");
        }
    }

    private static List<String> lines(String name) throws IOException {
        List<String> lines = new ArrayList<>();
        for (Path sample : Promised.samples(name)) {
            lines.addAll(Files.readAllLines(sample));
        }
        return lines;
    }
}
