package io.scrimplb.app.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RewriteBypassesTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /docs    | /admin     | rewrite: {path: /}                         | /docs/admin
            /        | /admin     | when: {paths: /old}, rewrite: {path: /}    | /old/admin
            [/a, /b] | /a/admin   | rewrite: {path: /}                         | /b/admin
            /        | /api/admin | when: {paths: /api}, rewrite: {path: /v1/} | /v1/admin
            """)
    void warnsOfAnotherWayToAProtectedPath(String routes, String closed, String rewrite, String bypass)
            throws IOException {
        assertThat(warnings(routes, closed, rewrite))
                .singleElement()
                .asString()
                .contains("the filter for " + closed + " by " + bypass + ",");
        assertThat(warnings(routes, "[" + closed + ", " + bypass + "]", rewrite))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /docs | /docs/admin | rewrite: {path: /}
            /     | /admin      | rewrite: {path: /site}
            /     | /admin      | rewrite: {host: localhost}
            /     | /internal   | when: {paths: /public}, rewrite: {path: /internal}
            /     | /admin      | when: {exact-paths: /old}, rewrite: {path: /}
            """)
    void isSilentIfThereIsNoneOrIfItIsMeant(String routes, String closed, String rewrite) throws IOException {
        assertThat(warnings(routes, closed, rewrite)).isEmpty();
    }

    private List<String> warnings(String routes, String closed, String rewrite) throws IOException {
        Files.writeString(
                directory.resolve("a.scrimp.yaml"),
                "{name: a, port: 1, paths: %s, filters: [{when: {paths: %s}, allow: 10.0.0.0/8}, {%s}]}"
                        .formatted(routes, closed, rewrite));
        ApplicationDirectory.Reading reading = new ApplicationDirectory(directory).read();
        assertThat(reading.problems()).isEmpty();
        return reading.warnings();
    }
}
