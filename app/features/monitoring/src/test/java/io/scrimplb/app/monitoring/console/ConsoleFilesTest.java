package io.scrimplb.app.monitoring.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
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
    private static final int MAX_BYTES = 375_000;
    private static final Pattern NAMED = Pattern.compile("(?:'\\./|\"/console/)([\\w.-]+)[\"']");
    /** Whatever could turn text of a member, a client or an operator into markup or code. */
    private static final Pattern MARKUP = Pattern.compile(
            "[iI]nnerHTML|outerHTML|insertAdjacentHTML|document\\.write|DOMParser|createContextualFragment|srcdoc|\\beval\\(|new Function");

    private static final Pattern INLINE = Pattern.compile("<style|\\sstyle=|<script>|\\son\\w+=|javascript:|https?://");

    private static final Pattern WORDED = Pattern.compile("(?m)^  '?([\\w.*-]+)'?: \\[");
    /** The keys that say where an application runs and is reached, which the page shows in other ways or not at all. */
    private static final Set<String> NOT_AMONG_SETTINGS = Set.of(
            "name",
            "port",
            "container",
            "address",
            "files",
            "sleep-after",
            "unit",
            "listen-port",
            "domains",
            "paths",
            "protected-paths",
            "version",
            "weight");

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

    /** The page of an application lists these keys, and would show one without words as YAML has it. */
    @Test
    void everySettingAndFilterOfAnApplicationHasPlainWords() throws IOException {
        Set<String> keys = new TreeSet<>();
        for (Key<?> key : ApplicationSchema.APPLICATION.keys()) {
            if (!NOT_AMONG_SETTINGS.contains(key.name())) {
                addKeys(key.name(), key.type(), keys);
            }
        }
        // A login with rules is listed as its filter.
        keys.removeIf(key -> key.startsWith("login."));
        Set<String> worded = WORDED.matcher(text("setting-words.js"))
                .results()
                .map(found -> found.group(1))
                .collect(Collectors.toSet());

        assertThat(keys).contains("body-bytes", "when.paths", "error-pages.*").isSubsetOf(worded);
    }

    private static void addKeys(String path, ValueType<?> type, Set<String> keys) {
        String key = path.replaceFirst("^filters\\.", "").replaceFirst("^unless", "when");
        if (type instanceof ListType<?> list) {
            addKeys(path, list.element(), keys);
        } else if (type instanceof ObjectType object) {
            object.keys().forEach(part -> addKeys(path + "." + part.name(), part.type(), keys));
        } else {
            keys.add(type instanceof MapType<?> ? key + ".*" : key);
            if (!key.startsWith("when.")) {
                keys.add(key.replaceFirst("\\..*", ""));
            }
        }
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
