package io.scrimplb.proxy.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.scrimplb.testing.Part;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever server software an application uses, it reads a path in one of the ways that the proxy has checked. */
final class RequestPathTest {
    private static final long SEED = 20261218;

    /** A reach that exceeds the length of every path here, so that the readings are not shortened. */
    private static final int WHOLE = 32 * 1024;

    /** Parts of the tested paths, unusual spellings first. */
    private static final List<String> PIECES = List.of(
            "..",
            ".",
            "%2e",
            "%2E%2e",
            "%252e",
            "%2f",
            "%252F",
            "%5c",
            "\\",
            ";",
            ";x=1",
            "%3b",
            "%3f",
            "%23",
            "%25",
            "%c0%ae",
            "%c0%af",
            "%c0%25af",
            "%c1%a1",
            "%20",
            "//",
            "/",
            "/",
            "/",
            "/",
            "/",
            "a",
            "b",
            "c",
            "%61",
            "%2562",
            "x",
            "a/b",
            "a/c");

    private static final Pattern REPEATED_SLASHES = Pattern.compile("//+");
    private static final Pattern ENCODED = Pattern.compile("%([0-9A-Fa-f]{2})");

    /** Ways to read a path, each used by existing software. */
    private static final Map<String, UnaryOperator<String>> PROGRAMS = Map.ofEntries(
            Map.entry("decodes, then resolves (nginx, Apache)", path -> resolved(decoded(path))),
            Map.entry("resolves, then decodes (Go)", path -> decoded(resolved(path))),
            Map.entry(
                    "leaves encoded slashes alone (Spring, Jetty)",
                    path -> decoded(resolved(path.replaceAll("%(2[fF])", "%25$1")))),
            Map.entry("takes parameters away first (Tomcat)", path -> resolved(decoded(path.replaceAll(";[^/]*", "")))),
            Map.entry(
                    "takes parameters away last", path -> resolved(decoded(path).replaceAll(";[^/]*", ""))),
            Map.entry(
                    "takes a backslash for a slash (IIS)",
                    path -> resolved(decoded(path).replace('\\', '/'))),
            Map.entry(
                    "takes two slashes for the beginning of a host (Node's URL)",
                    path -> decoded(resolved(path.replace('\\', '/').replaceAll("^//+[^/]*", "")))),
            Map.entry("decodes twice", path -> resolved(decoded(decoded(path)))),
            Map.entry(
                    "decodes twice and does everything else",
                    path -> resolved(
                            decoded(decoded(path)).replaceAll(";[^/]*", "").replace('\\', '/'))),
            Map.entry(
                    "takes what was decoded for a new address",
                    path -> resolved(decoded(path).replaceAll("[?#].*", ""))),
            Map.entry("takes UTF-8 that is too long (old Java)", path -> resolved(lax(decoded(path)))),
            Map.entry("does that and decodes twice", path -> resolved(lax(decoded(decoded(path))))));

    /** Decodes overlong UTF-8, as some old Java versions do. */
    private static String lax(String decoded) {
        return decoded.replace("\u00c0\u00ae", ".").replace("\u00c0\u00af", "/").replace("\u00c1\u00a1", "a");
    }

    private static String decoded(String path) {
        return ENCODED.matcher(path)
                .replaceAll(
                        match -> Matcher.quoteReplacement(String.valueOf((char) Integer.parseInt(match.group(1), 16))));
    }

    /** Removes empty and dot segments. A path that would leave the root stays there. */
    private static String resolved(String path) {
        List<String> kept = new ArrayList<>();
        for (String segment : path.split("/")) {
            if (segment.equals("..")) {
                if (!kept.isEmpty()) {
                    kept.remove(kept.size() - 1);
                }
            } else if (!segment.isEmpty() && !segment.equals(".")) {
                kept.add(segment);
            }
        }
        return "/" + String.join("/", kept);
    }

    private static String withoutEmptySegments(String path) {
        return RequestPath.bare(REPEATED_SLASHES.matcher(path).replaceAll("/"));
    }

    /** Each pass over a path copies it, so the allocated bytes count the work. */
    @ParameterizedTest
    @ValueSource(strings = {"a", "/a", "/;", "/a;b", "%2f", "%2f.", "%20/", "/%c0%af", "/a.", "/.a", "\\"})
    void theWorkForACraftedPathIsBounded(String filler) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        for (String end : List.of("/%25252525252541", "/a;b/%2f%5c.", "/x;a/%252e%252e/%5c%2f%20./%c0%af%3f")) {
            RequestPath.of(end).anyReading(WHOLE, reading -> false);
            for (int length = 125; length <= 16_000; length *= 2) {
                RequestPath path = RequestPath.of("/" + filler.repeat(length / filler.length()) + end);

                long before = threads.getCurrentThreadAllocatedBytes();
                path.anyReading(WHOLE, reading -> false);

                assertThat(threads.getCurrentThreadAllocatedBytes() - before)
                        .as("%d bytes and %s", length, end)
                        .isLessThan(400_000);
            }
        }
    }

    /** The rules of one request share an instance, which remembers what it has found. */
    @Test
    void aRuleWithALongPathSeesReadingsAndAliasesThatAShortRuleDidNotNeed() {
        String directory = "/directory".repeat(8);
        RequestPath path = RequestPath.of(directory + "/admin.;x");
        path.aliases(1);

        assertThat(path.anyReading(directory.length() + 7, (directory + "/admin.")::equals))
                .isTrue();
        assertThat(path.aliases(directory.length() + 7))
                .extracting(RequestPath.Alias::path)
                .contains(directory + "/admin");
    }

    /** Node's {@code path.win32.normalize} reads these paths in that way, so they are not exempt as assets. */
    @Test
    void theRootOfAWindowsShareEndsWithASlash() {
        for (String path : List.of("/%2fx/a.css", "/\\x/%2fa.css")) {
            assertThat(RequestPath.of(path).anyReading(WHOLE, "/x/a.css/"::equals))
                    .as(path)
                    .isTrue();
        }
        assertThat(RequestPath.of("/%2fx/y/a.css").anyReading(WHOLE, reading -> !reading.endsWith(".css")))
                .isFalse();
    }

    @Test
    @Tag(Part.SLOW)
    void theReadingsOfAPathCoverEveryProgram() {
        Random random = new Random(SEED);
        int checked = 0;
        for (int round = 0; round < 10_000; round++) {
            StringBuilder made = new StringBuilder("/");
            for (int i = random.nextInt(8); i >= 0; i--) {
                made.append(PIECES.get(random.nextInt(PIECES.size())));
            }
            if (RequestPath.fault(made.toString().getBytes(US_ASCII), 0, made.length()) != null) {
                continue;
            }
            RequestPath sent = RequestPath.of(made.toString());
            RequestPath path = random.nextBoolean() ? sent : sent.normalised();
            if (path.anyReading(WHOLE, reading -> false)) {
                // It has too many readings, and so it is refused.
                continue;
            }
            checked++;
            assertThat(path.anyReading(WHOLE, path.decoded()::equals))
                    .as(path.text())
                    .isTrue();
            for (Map.Entry<String, UnaryOperator<String>> program : PROGRAMS.entrySet()) {
                String seen = withoutEmptySegments(program.getValue().apply(path.text()));
                assertThat(path.anyReading(
                                WHOLE, reading -> withoutEmptySegments(reading).equals(seen)))
                        .as("seed %d: %s is %s for a program that %s", SEED, path.text(), seen, program.getKey())
                        .isTrue();
            }
        }
        assertThat(checked).isGreaterThan(9_000);
    }
}
