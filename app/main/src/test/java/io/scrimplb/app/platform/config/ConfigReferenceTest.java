package io.scrimplb.app.platform.config;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.process.GeneratedPage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ConfigReferenceTest {
    @Test
    void theReferencePageIsUpToDate() throws IOException {
        assumeModules(FLEET);
        GeneratedPage.assertCurrent("configuration.md", ConfigReference.markdown());
    }

    @Test
    void theReferencePageHasEveryKeyWithAnEffect() {
        String page = ConfigReference.markdown();

        assertThat(paths(ScrimpModules.schema().root().keys()).filter(path -> !path.contains("generator")))
                .allSatisfy(path -> assertThat(page).contains("`" + path.substring(path.lastIndexOf('.') + 1) + "`"));
    }

    private static Stream<String> paths(List<Key<?>> keys) {
        List<String> paths = new ArrayList<>();
        for (Key<?> key : keys) {
            String path = "." + key.name();
            paths.add(path);

            // The filters of all places have one type, so one place is enough.
            if (!key.equals(SettingsSchema.OWN_FILTERS)) {
                paths(ConfigReference.keysOf(key)).forEach(inner -> paths.add(path + inner));
            }
        }
        return paths.stream();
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
