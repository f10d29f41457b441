package io.scrimplb.app.platform.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(Part.SLOW)
final class NoticesHistoryTest {
    @Test
    void aNewKindOfReplicatedStateTakesUnderSixtyLines() throws IOException {
        assertThat(Files.readAllLines(Path.of("platform/src/test/java/io/scrimplb/app/platform/peers/Notices.java")))
                .hasSizeLessThan(60);
    }

    @Test
    void noticesSurviveFaults() {
        TableSimulation.of((process, context) -> {
                    Notices notices = new Notices(process.peers, process.roster, process.files, process.worker());
                    notices.open(context);
                    return new TableSimulation.Replica(
                            number -> {
                                var unused = notices.post("contested", "text " + number);
                                return notices.post("subject " + number, "text");
                            },
                            number -> notices.get("subject " + number).isPresent(),
                            () -> notices.get("contested"));
                })
                .run();
    }
}
