package io.scrimplb.app.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

final class ConfigReferenceTest {
    @Test
    void theReferencePageIsUpToDate() throws IOException {
        // If this fails, copy the expected text of the assertion to the page.
        assertThat(Files.readString(Path.of("docs/reference/configuration.md"))).isEqualTo(ConfigReference.markdown());
    }

    @Test
    void theReferencePageHasEveryKeyAndItsVariable() {
        String page = ConfigReference.markdown();

        assertThat(page)
                .contains("| `push-jitter` (also `jitter`) | duration, 0s to 1d | `5s` |")
                .contains("`SCRIMP_LOAD_BALANCER_CONFIG_TIMEOUTS_CLIENT_HEADER`")
                .contains("`SCRIMP_PROVIDER_CONFIG_BUCKET`")
                .contains("## Entries of load-balancer-config.static-backends")
                .contains("## application.health");
    }

    @Test
    void eachRowOfTheReferencePageHasTheCellsOfItsTable() {
        Pattern bar = Pattern.compile("(?<!\\\\)\\|");
        long columns = 0;
        for (String line : ConfigReference.markdown().split("\n")) {
            long bars = bar.matcher(line).results().count();
            columns = line.startsWith("| Key |") ? bars : columns;
            assertThat(bars).as(line).isEqualTo(line.startsWith("|") ? columns : 0);
        }
    }
}
