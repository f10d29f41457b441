package io.scrimplb.app.core.config;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.process.GeneratedPage;
import io.scrimplb.app.core.process.Promised;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.model.schema.Key;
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

        assertThat(facts(ScrimpModules.schema().root().keys())
                        .filter(fact -> !fact.contains(" ") && !fact.matches(".*(generator|resources).*")))
                .allSatisfy(path -> assertThat(page).contains("`" + path.substring(path.lastIndexOf('.') + 1) + "`"));
    }

    @Test
    void releasedKeysKeepTheirNamesValuesAndDefaults() throws IOException {
        assumeModules(FLEET);
        List<String> facts =
                new ArrayList<>(facts(ScrimpModules.schema().root().keys()).toList());
        ProviderSchema.all()
                .forEach((name, type) -> facts(type.keys()).forEach(fact -> facts.add("provider:" + name + fact)));
        DocumentSchema.KINDS.forEach(
                (name, type) -> facts(type.keys()).forEach(fact -> facts.add("document:" + name + fact)));

        Promised.assertKept("keys.txt", facts);
    }

    /** What a valid file relies on. A further required key breaks it too. */
    private static Stream<String> facts(List<Key<?>> keys) {
        List<String> facts = new ArrayList<>();
        if (!keys.isEmpty()) {
            facts.add(" requires "
                    + keys.stream()
                            .filter(Key::required)
                            .map(Key::name)
                            .sorted()
                            .toList());
        }
        for (Key<?> key : keys) {
            String path = "." + key.name();
            facts.add(path);
            key.aliases().forEach(alias -> facts.add("." + alias));
            key.defaultText().ifPresent(text -> facts.add(path + " is by default " + text));
            if (key.type().label().contains(" | ")) {
                Stream.of(key.type().label().split(" \\| ")).forEach(value -> facts.add(path + " takes " + value));
            }
            // The filters of all places have one type, so one place is enough.
            if (!key.equals(SettingsSchema.OWN_FILTERS)) {
                facts(ConfigReference.keysOf(key)).forEach(fact -> facts.add(path + fact));
            }
        }
        return facts.stream();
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
