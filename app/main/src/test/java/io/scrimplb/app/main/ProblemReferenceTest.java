package io.scrimplb.app.main;

import static io.scrimplb.app.main.BuiltModules.FILES;
import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.platform.process.GeneratedPage;
import io.scrimplb.app.platform.process.MainSources;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.RegistryProblem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the catalogues of all modules, and generates {@code problems.md} from them. */
final class ProblemReferenceTest {
    private static final Pattern USE = Pattern.compile("\\b[A-Z]\\w+\\.([A-Z][A-Z0-9_]+)\\b(?:\\s*\\.(of|about)\\()?");

    private static final String INTRODUCTION = """
            Every problem has a code, a summary, a message that says what is wrong, and usually a hint that says what to do. \
            Programs should rely on the field `code` of the API, because the wording can change in any release.

            A problem can have causes. For example, `application-down` may be caused by `port-closed`. The messages and \
            hints of the causes are then shown first, and the API lists their codes in the field `causes`.

            The tables give the default severity. Only `scrimp doctor` reports `ok` and `unknown`. Words in braces are \
            replaced by values; `{name}` is the name of the application, certificate or other object that has the problem.
            """;

    private final List<ProblemCode> codes = allCodes();

    static List<ProblemCode> allCodes() {
        List<ProblemCode> codes = new ArrayList<>(List.of(RoutingProblem.values()));
        codes.addAll(List.of(RegistryProblem.values()));
        codes.addAll(List.of(PlatformProblem.values()));
        codes.addAll(List.of(SettingProblem.values()));
        ScrimpModules.ALL.forEach(module -> codes.addAll(module.problemCodes()));
        return codes;
    }

    @Test
    void thePageListsEveryCode() throws IOException {
        assumeModules(FILES, FLEET);
        var page = new StringBuilder(GeneratedPage.head("Problem codes", "the program's catalogues") + INTRODUCTION);
        Class<?> catalogue = null;
        for (ProblemCode code : codes) {
            if (code.getClass() != catalogue) {
                catalogue = code.getClass();
                String title = catalogue
                        .getSimpleName()
                        .replaceAll("Problem|Finding", "")
                        .replace("Acme", "ACME");
                page.append("\n## " + title
                        + "\n\n| Code | Severity | Summary | Message | Hint |\n|---|---|---|---|---|\n");
            }
            var texts = code.definition();
            page.append("| `%s` | %s | %s | %s | %s |\n"
                    .formatted(code.id(), texts.severity().label(), texts.summary(), texts.message(), texts.hint()));
        }
        GeneratedPage.assertCurrent("problems.md", page.toString());
    }

    @Test
    void codesAreUniqueAndTheirTextsAreSentences() {
        assertThat(codes).map(ProblemCode::id).doesNotHaveDuplicates().allMatch(id -> id.matches("[a-z0-9-]{1,40}"));
        assertThat(codes).map(ProblemCode::definition).allSatisfy(texts -> {
            assertThat(texts.summary()).matches("|[A-Z{].*[^.]");
            assertThat(List.of(texts.message(), texts.hint())).allMatch(text -> text.matches("|[A-Z{].*[.}\"]"));
            assertThat(texts.summary() + texts.message() + texts.hint()).doesNotContain("application-config-dir");
        });
    }

    /** The compiler cannot check the names of arguments, and some problems arise only in rare situations. */
    @Test
    void everyCodeIsUsedAndGetsOneArgumentForEachParameter() throws IOException {
        Map<String, ProblemCode> byName = new HashMap<>();
        codes.forEach(code -> byName.put(code.name(), code));
        Set<String> unused = new HashSet<>(byName.keySet());
        for (Path file : MainSources.withEnding(".java")) {
            String source = Files.readString(file);
            for (Matcher use = USE.matcher(source); use.find(); ) {
                ProblemCode code = byName.get(use.group(1));
                unused.remove(use.group(1));
                if (code != null && use.group(2) != null) {
                    assertThat(argumentNames(source, use.end()))
                            .as(code.name())
                            .containsExactlyInAnyOrderElementsOf(
                                    code.definition().parameters());
                }
            }
        }
        assertThat(unused).isEmpty();
    }

    private static List<String> argumentNames(String source, int start) {
        Matcher token = Pattern.compile("\\barg(?=\\(\\s*\"([^\"]+)\")|\"(?:\\\\.|[^\"])*+\"|[()]")
                .matcher(source)
                .region(start, source.length());
        List<String> names = new ArrayList<>();
        for (int depth = 1; depth > 0 && token.find(); ) {
            if (token.group().equals("(")) {
                depth++;
            } else if (token.group().equals(")")) {
                depth--;
            } else if (depth == 1 && token.group(1) != null) {
                names.add(token.group(1));
            }
        }
        return names;
    }
}
