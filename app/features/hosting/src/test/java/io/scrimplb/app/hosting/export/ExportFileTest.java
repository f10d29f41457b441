package io.scrimplb.app.hosting.export;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.io.Json;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ExportFileTest {
    private static String exportOf(ObjectNode section) {
        var file = new ExportFile();
        file.add("applications", "A comment.", section);
        return file.text();
    }

    @Test
    void everyTextIsReadAsItWasWrittenAlsoWithWindowsLineBreaks() throws ConfigException {
        List<String> texts = List.of(
                "",
                " a",
                "a ",
                "~",
                "null",
                "Null",
                "true",
                "True",
                "off",
                "y",
                "1.10",
                "010",
                "0x1F",
                "1_000",
                "10s",
                "2030-01-31T18:00:00Z",
                "*.example.com",
                "a: b",
                "a #b",
                "- a",
                "$${HOME}",
                "it's \"so\"",
                "\\n",
                "\u201cquoted\u201d",
                "\u00a0a",
                "\ud83d\ude00",
                "a\u0085b\u2028c\u007f",
                "<p>\n\ta\n",
                "<p>\r\n",
                "<p>\n  a\n\nb",
                "<p>\nend: true\n# a\n",
                "<p>\n\n\n",
                " <p>\na \n",
                "word ".repeat(100));
        ObjectNode section = Json.object();
        texts.forEach(text -> section.putObject("of " + text).put(text, text));
        String written = exportOf(section);

        for (String text : List.of(written, written.replace("\n", "\r\n"))) {
            var read = ExportFile.read("sites.yaml", text).get("applications").value();
            assertThat(ConfigJson.toJson(read)).isEqualTo(section);
        }
    }

    @Test
    void aFileThatIsCutOffAnywhereIsRefused() {
        ObjectNode section = Json.object();
        section.putObject("wiki").put("compress", true).putArray("password").add("anna:$2y$04$hash");
        String whole = exportOf(section).strip();

        for (int length = 0; length < whole.length(); length++) {
            String part = whole.substring(0, length);
            assertThatThrownBy(() -> ExportFile.read("sites.yaml", part), part)
                    .isInstanceOfSatisfying(
                            ConfigException.class,
                            error -> assertThat(error.problems())
                                    .singleElement()
                                    .asString()
                                    .startsWith("sites.yaml:"));
        }
    }

    @Test
    void aSectionAfterTheEndIsRefusedBecauseNothingShowsThatItIsWhole() {
        assertThatThrownBy(() -> ExportFile.read("sites.yaml", "scrimp-export: 1\nend: true\nbans: []\n"))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        error -> assertThat(error.problems().toString()).contains("sites.yaml:2:1", "last line"));
    }
}
