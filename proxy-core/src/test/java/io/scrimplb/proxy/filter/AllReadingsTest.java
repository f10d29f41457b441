package io.scrimplb.proxy.filter;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.filter.ConditionMatcher.Reading;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The proxy does not enumerate all readings of a long path. This test does, without any limit, and checks that none that matters is lost. */
final class AllReadingsTest {
    private static final List<String> WORDS = List.of(
            "/",
            "/",
            "/admin",
            "/index.php/",
            "a",
            "41",
            "db",
            ".css",
            ".php",
            "0123456789abcdefghijklmnopqrstuvwxyz",
            "wordwordword");
    private static final List<String> ODDITIES = List.of(
            ("%2F %2F %252F // \\ %5c ; ; %3B %253b %25%33%42 %c0%bb %3F %23 %2500 %20 %2520 . .. %2F.. %252e %25 %2525 "
                            + "%c0%af %e0%80%ae %f0%80%81%a1 %c0 %25af %c3%a9 %2561 : :$ ::$DATA %253a %2524")
                    .split(" "));

    private static final Pattern ESCAPE = Pattern.compile("%(\\p{XDigit}{2})");
    private static final Pattern OVERLONG =
            Pattern.compile("([\\xc0\\xc1]|(?:\\xe0|\\xf0\\x80)[\\x80\\x81])[\\x80-\\xbf]");
    private static final Pattern LOSES_SEGMENTS = Pattern.compile("^//|/\\.\\.?(/|\\z)");

    private static final List<UnaryOperator<String>> STEPS = List.of(
            path -> decode(path, b -> true),
            path -> decode(path, b -> b != '/'),
            AllReadingsTest::withoutDotSegments,
            AllReadingsTest::withoutOverlongUtf8,
            replacing("^//+[^/]*(/|\\z)", "/"),
            replacing("^/(/[^/]*/+[^/]+)\\z", "$1/"),
            replacing("//+", "/"),
            replacing(";[^/]*", ""),
            replacing(";.*", ""),
            replacing("\\\\", "/"),
            replacing("[?#\\x00].*", ""),
            replacing("(?<=/)[\\x00- ]+|[\\x00- ]+(?=/|\\z)", ""));

    private static final UnaryOperator<String> WITHOUT_STREAMS =
            replacing("/(?=[^/]*:\\$)(?::[^/]*)|(?=[^/]*:\\$):[^/]*", "");
    private static final UnaryOperator<String> WITHOUT_PADDING =
            replacing("/(?!\\.\\.?(/|\\z))[.\\x00- ]+(?=/|\\z)|(?<=[^/.\\x00- ])[.\\x00- ]+(?=/|\\z)", "");

    @Test
    @Tag(Part.SLOW)
    void theProxyFindsEverythingThatAnUnboundedEnumerationFinds() {
        long seed = Long.getLong("scrimp.test.seed", 1);
        Random random = new Random(seed);
        int cases = Integer.getInteger("scrimp.test.cases", TestSize.of(1_500, 50_000));
        int shortened = 0;
        for (int i = 0; i < cases; i++) {
            StringBuilder text = new StringBuilder("/");
            for (int pieces = 4 + random.nextInt(16); pieces > 0; pieces--) {
                List<String> choices = random.nextInt(3) == 0 ? ODDITIES : WORDS;
                text.append(choices.get(random.nextInt(choices.size())));
            }
            Set<String> all = allReadings(text.toString());
            String name = "seed " + seed + ": " + text;
            compareEnds(RequestPath.of(text.toString()), all, name);
            shortened += compareBeginnings(RequestPath.of(text.toString()), 1 + random.nextInt(31), all, name) ? 1 : 0;
        }
        assertThat(shortened).isGreaterThan(cases / 4);
    }

    /** Returns whether the proxy has accepted the path after shortening a reading. */
    private static boolean compareBeginnings(RequestPath path, int reach, Set<String> all, String name) {
        Set<String> aliases = new HashSet<>();
        for (String reading : all) {
            if (reading.contains(":$") || (reading + "/").contains("./") || reading.contains("/index.php/")) {
                String onWindows = WITHOUT_PADDING.apply(WITHOUT_STREAMS.apply(reading));
                aliases.add(onWindows.isEmpty() ? "/" : onWindows);
                aliases.add(onWindows.isEmpty() ? "/" : onWindows.replaceFirst("/index\\.php/", "/"));
            }
        }
        assertThat(all).as(name).allMatch(reading -> reading.startsWith(path.beginning()));
        assertThat(aliases).as(name).allMatch(alias -> alias.startsWith(path.beginning()));

        Set<String> found = new HashSet<>();
        if (path.anyReading(reach, reading -> !found.add(reading))) {
            return false;
        }
        assertThat(beginnings(found, reach)).as(name).containsAll(beginnings(all, reach));
        Set<String> covered = new HashSet<>(found);
        path.aliases(reach).forEach(alias -> covered.add(alias.path()));
        assertThat(beginnings(covered, reach)).as(name).containsAll(beginnings(aliases, reach));
        return !found.equals(all);
    }

    private static void compareEnds(RequestPath path, Set<String> all, String name) {
        if (all.stream().anyMatch(LOSES_SEGMENTS.asPredicate())) {
            assertThat(path.mayLoseSegments()).as(name).isTrue();
        }
        for (String suffix : List.of(".php", ".css", "db")) {
            Pattern protectedName =
                    Pattern.compile(Pattern.quote(suffix) + "[.\\x00- ]*([/\\\\;?#]|\\z|:[^/]*(?<=:)\\$)");
            if (all.stream().anyMatch(protectedName.asPredicate())) {
                assertThat(matcher(suffix, Reading.BROAD).fitsSuffix(path))
                        .as(name)
                        .isTrue();
            }
            if (matcher(suffix, Reading.NARROW).fitsSuffix(path)) {
                assertThat(all).as(name).allMatch(reading -> reading.split("(?<=\\.php)/")[0].endsWith(suffix));
            }
        }
    }

    private static ConditionMatcher matcher(String suffix, Reading reading) {
        List<String> none = List.of();
        return new ConditionMatcher(
                new Condition(none, none, none, List.of(suffix), none, none, Map.of()), reading, false);
    }

    /** An exact path also fits with a slash at its end, so a comparison sees two more bytes than the rule has. */
    private static Set<String> beginnings(Set<String> paths, int reach) {
        Set<String> beginnings = new HashSet<>();
        paths.forEach(path -> beginnings.add(path.substring(0, Math.min(path.length(), reach + 2))));
        return beginnings;
    }

    private static Set<String> allReadings(String text) {
        String first = decode(text, b -> !Character.toString(b).matches("[\\w.~%/\\\\;?#-]"));
        Set<String> all = new HashSet<>(Set.of(first));
        Deque<String> open = new ArrayDeque<>(all);
        while (!open.isEmpty()) {
            String reading = open.remove();
            STEPS.stream().map(step -> step.apply(reading)).filter(all::add).forEach(open::add);
        }
        return all;
    }

    private static UnaryOperator<String> replacing(String regex, String replacement) {
        Pattern pattern = Pattern.compile(regex, Pattern.DOTALL);
        return path -> pattern.matcher(path).replaceAll(replacement);
    }

    private static String decode(String path, IntPredicate wanted) {
        return ESCAPE.matcher(path).replaceAll(match -> {
            int b = Integer.parseInt(match.group(1), 16);
            return Matcher.quoteReplacement(wanted.test(b) ? Character.toString(b) : match.group());
        });
    }

    private static String withoutOverlongUtf8(String path) {
        return OVERLONG.matcher(path)
                .replaceAll(match -> Matcher.quoteReplacement(Character.toString(
                        (path.charAt(match.end() - 2) & 1) << 6 | (path.charAt(match.end() - 1) & 0x3f))));
    }

    private static String withoutDotSegments(String path) {
        List<String> kept = new ArrayList<>();
        for (String segment : path.substring(1).split("/", -1)) {
            if (segment.equals("..") && !kept.isEmpty()) {
                kept.remove(kept.size() - 1);
            } else if (!segment.equals(".") && !segment.equals("..")) {
                kept.add(segment);
            }
        }
        if (path.endsWith("/.") || path.endsWith("/..")) {
            kept.add("");
        }
        return "/" + String.join("/", kept);
    }
}
