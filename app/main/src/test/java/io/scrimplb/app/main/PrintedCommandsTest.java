package io.scrimplb.app.main;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.process.MainSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The operator pastes the commands that we print, and a backend may have chosen the values in them. */
final class PrintedCommandsTest {

    private static final List<String> HOSTILE = List.of(
            "http://a.test/$(touch ran)",
            "`touch ran`",
            "a; touch ran",
            "a'; touch ran; 'b",
            "a\"; touch ran; \"b",
            "a>ran",
            "*",
            "~",
            "#a",
            "{a,b}",
            "a!b\\",
            "");

    private static final String PROGRAM =
            "\\b(?:scrimp|sudo|docker|podman|systemctl|journalctl|sysctl|chmod|chown|chgrp|setfacl|ssh|curl|ufw) ";

    /** A command, up to its closing quote or the end of its clause. */
    private static final Pattern COMMAND = Pattern.compile(PROGRAM + "(?:(?![.,;] )[^'])*|--[a-z-]+ \\{\\w+}");

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{\\w+}");

    @TempDir
    Path directory;

    /** Runs a script in a directory with one file, for patterns to match, and returns the lines of its output. */
    private List<String> shell(CharSequence script) throws IOException {
        Files.writeString(directory.resolve("script"), script);
        Process shell = new ProcessBuilder("sh", "script")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
        assertThat(directory.resolve("ran")).doesNotExist();
        return output.lines().toList();
    }

    @Test
    void aShellReadsEachValueInTheCommandsOfAllProblemsAsItWasGiven() throws IOException {
        var script = new StringBuilder();
        List<String> expected = new ArrayList<>();
        for (ProblemCode code : ProblemReferenceTest.allCodes()) {
            var texts = code.definition();
            for (String template : List.of(texts.summary(), texts.message(), texts.hint())) {
                for (MatchResult command : COMMAND.matcher(template).results().toList()) {
                    var placeholders = PLACEHOLDER.matcher(template).region(command.start(), command.end());
                    while (placeholders.find()) {
                        for (String value : HOSTILE) {
                            String before = render(template.substring(0, placeholders.start()), value);
                            String printed = render(template.substring(0, placeholders.end()), value)
                                    .substring(before.length());
                            script.append("printf '%s\\n' " + code.id() + " " + printed + "\n");
                            expected.addAll(List.of(code.id(), value));
                        }
                    }
                }
            }
        }

        assertThat(shell(script)).isEqualTo(expected).contains("protection-differs", "container-paused");
    }

    private static String render(String template, String value) {
        var texts = ProblemCode.error("", "", "", template);
        var arguments = texts.parameters().stream().map(name -> ProblemCode.arg(name, value));
        Problem problem =
                new ProblemCode.Received("", texts).about(value, arguments.toArray(ProblemCode.Argument[]::new));
        return problem.withMachine(value).hint();
    }

    @Test
    void nothingRunsIfACommandIsPastedWithTheQuotesAroundIt() throws IOException {
        for (String value : HOSTILE) {
            assertThat(shell("'scrimp reopen " + QuotedText.forShell(value) + "'\n"))
                    .isNotEmpty();
        }
    }

    @Test
    void aValueCannotBreakTheLine() throws IOException {
        assertThat(shell("echo " + QuotedText.forShell("a\ntouch ran"))).containsExactly("a?touch ran");
    }

    /** Finds a string that ends within a command, and is continued by anything but a quoted value or a constant. */
    @Test
    void everyValueThatTheCodeAppendsToACommandIsQuoted() throws IOException {
        String words = "(?:[\\w=./:@-]*[\\w/-] ){0,7}";
        Pattern unquoted = Pattern.compile("(?:" + PROGRAM + words + "|--[a-z-]+ )"
                + "(?:%s|\\{}|\" \\+ (?![A-Z_]+\\b|Installation\\.)[^;]{1,40})");
        // These files join the fixed parts of commands, print "scrimp VERSION", or fill a variable.
        Set<String> exempt = Set.of("Installation.java", "ScrimpProgram.java", "MachineOrder.java");
        List<String> found = new ArrayList<>();
        for (Path file : MainSources.withEnding(".java")) {
            String source = Files.readString(file);
            if (!exempt.contains(file.getFileName().toString())) {
                String joined = source.replaceAll("\\s++", " ")
                        .replaceAll("(?:QuotedText\\.)?forShell\\((?:[^()]|\\([^()]*\\))*\\)", "\"VALUE\"")
                        .replace("\" + \"", "");
                unquoted.matcher(joined).results().forEach(use -> found.add(file.getFileName() + ": " + use.group()));
            }
        }

        assertThat(found).as("values that need QuotedText.forShell").isEmpty();
    }
}
