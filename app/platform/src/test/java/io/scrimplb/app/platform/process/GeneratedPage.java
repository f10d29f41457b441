package io.scrimplb.app.platform.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Holds a page of {@code docs/reference} to what the program says. With {@code -Dscrimp.write-pages}, writes it. */
public final class GeneratedPage {
    private GeneratedPage() {}

    /** The first lines of a page. */
    public static String head(String title, String source) {
        return "# " + title + "\n\nThis page is generated from " + source + "; do not edit it.\n\n";
    }

    public static void assertCurrent(String name, String text) throws IOException {
        Path page = Path.of("docs/reference", name);
        if (System.getProperty("scrimp.write-pages") != null) {
            Files.writeString(page, text);
        }
        assertThat(page)
                .as("run this test with -Dscrimp.write-pages to write %s", page)
                .content(StandardCharsets.UTF_8)
                .isEqualTo(text);
    }
}
