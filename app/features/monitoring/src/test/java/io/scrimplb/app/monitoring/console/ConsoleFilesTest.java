package io.scrimplb.app.monitoring.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ConsoleFilesTest {
    private static final int MAX_BYTES = 360_000;
    private static final Pattern NAMED = Pattern.compile("(?:'\\./|\"/console/)([\\w.-]+)[\"']");
    /** Whatever could turn text of a member, a client or an operator into markup or code. */
    private static final Pattern MARKUP = Pattern.compile(
            "[iI]nnerHTML|outerHTML|insertAdjacentHTML|document\\.write|DOMParser|createContextualFragment|srcdoc|\\beval\\(|new Function");

    private static final Pattern INLINE = Pattern.compile("<style|\\sstyle=|<script>|\\son\\w+=|javascript:|https?://");

    @Test
    void thePageHasAllFilesThatItNamesAndNoOthers() throws IOException {
        Set<String> named = new TreeSet<>(named(page()));
        for (String name : ConsoleFiles.FILES.keySet()) {
            if (isOurs(name)) {
                named.addAll(named(text(name)));
            }
        }
        assertThat(named).isEqualTo(new TreeSet<>(ConsoleFiles.FILES.keySet()));
    }

    @Test
    void everythingTogetherIsSmall() throws IOException {
        int bytes = page().length();
        for (ConsoleFiles.ConsoleFile file : ConsoleFiles.FILES.values()) {
            bytes += file.read().length;
        }
        assertThat(bytes).isBetween(50_000, MAX_BYTES);
    }

    @Test
    void scriptsNeverTurnTextIntoMarkup() throws IOException {
        for (String name : ConsoleFiles.FILES.keySet()) {
            if (name.endsWith(".js") && isOurs(name)) {
                assertThat(text(name)).as(name).doesNotContainPattern(MARKUP);
            }
        }
    }

    @Test
    void thePageNeedsNothingInlineAndNothingFromOtherPlaces() throws IOException {
        assertThat(page()).doesNotContainPattern(INLINE);
    }

    /** The files of libraries lie outside of this package. */
    private static boolean isOurs(String name) {
        return !ConsoleFiles.FILES.get(name).place().startsWith("/");
    }

    private static Set<String> named(String text) {
        return NAMED.matcher(text)
                .results()
                .map((MatchResult found) -> found.group(1))
                .collect(Collectors.toSet());
    }

    private static String page() throws IOException {
        try (InputStream in = ConsoleFiles.class.getResourceAsStream(ConsoleFiles.PAGE)) {
            assertThat(in).isNotNull();
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String text(String name) throws IOException {
        return new String(ConsoleFiles.FILES.get(name).read(), StandardCharsets.UTF_8);
    }
}
