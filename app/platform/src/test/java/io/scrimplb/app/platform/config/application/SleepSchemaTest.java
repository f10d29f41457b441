package io.scrimplb.app.platform.config.application;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.SleepConfig;
import io.scrimplb.app.model.schema.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who may name a unit, and which. */
class SleepSchemaTest {
    @TempDir
    Path directory;

    @Test
    void aFileOfTheDirectoryMayNameOnlyAnAllowedUnit() throws IOException {
        assertThat(read("sleep-after: 15m\nunit: blog").applications())
                .singleElement()
                .satisfies(blog -> {
                    assertThat(blog.sleep())
                            .contains(new SleepConfig(Duration.ofMinutes(15), Optional.of("blog.service")));
                    assertThat(blog.options().settings().isEmpty())
                            .as("announced")
                            .isTrue();
                });
        assertRefused("sleep-after: 15m\nunit: sshd", "\"sshd.service\" is not in allowed-units");
    }

    @Test
    void aUnitIsAServiceAndNeverAnOptionOrAPattern() throws IOException {
        for (String unit : List.of("poweroff.target", "--host=other", "blog*", "a b", "../blog")) {
            assertRefused("sleep-after: 15m\nunit: '" + unit + "'", "must be the name of a systemd service");
        }
    }

    @Test
    void theTwoKeysNeedEachOther() throws IOException {
        assertRefused("sleep-after: 15m", "requires 'unit'");
        assertRefused("unit: blog", "has no effect without sleep-after");
    }

    @Test
    void aLabelCannotNameAUnit() throws ConfigException {
        Map<String, String> labels = new HashMap<>(Map.of("name", "blog", "port", "80", "sleep-after", "1m"));
        assertThat(ApplicationLabels.read("blog", labels).sleep())
                .contains(new SleepConfig(Duration.ofMinutes(1), Optional.empty()));

        labels.put("unit", "sshd");

        assertThatThrownBy(() -> ApplicationLabels.read("blog", labels))
                .hasMessageContaining("cannot be set by a label");
    }

    private void assertRefused(String keys, String why) throws IOException {
        ApplicationDirectory.Reading reading = read(keys);
        assertThat(reading.applications()).isEmpty();
        assertThat(reading.problems()).singleElement().asString().contains(why);
    }

    private ApplicationDirectory.Reading read(String keys) throws IOException {
        Files.writeString(directory.resolve("blog.scrimp.yaml"), "name: blog\nport: 3000\n" + keys + "\n");
        return new ApplicationDirectory(directory, List.of(), List.of("blog.service")).read();
    }
}
