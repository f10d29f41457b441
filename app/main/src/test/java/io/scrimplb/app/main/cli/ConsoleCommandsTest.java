package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.cli.CommandedBalancer.ADMIN_TOKEN;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every command that the console prints is accepted. Commands run at a real load balancer where they can, because some
 * check their flags only after parsing.
 */
@Tag(Part.SLOW)
final class ConsoleCommandsTest {
    private static final Path CONSOLE =
            Path.of("features/monitoring/src/main/resources/io/scrimplb/app/monitoring/console");

    /** Ends where the markup or the string does, so a command that is not set off from its sentence fails. */
    private static final Pattern COMMAND = Pattern.compile("(?<!\\(\\?<=)\\bscrimp ([a-z-][^<'`]*)");

    private static final Pattern COMMENT = Pattern.compile("(?m)/\\*\\*(?s:.*?)\\*/|^ *//.*");

    @TempDir
    Path directory;

    @Test
    void theCommandsInItsTexts() throws Exception {
        Set<String> commands = new TreeSet<>();
        for (Path file : files()) {
            commands.addAll(commandsIn(COMMENT.matcher(Files.readString(file)).replaceAll("")));
        }
        assertThat(commands).contains("status", "certs ca", "lb --docker");

        try (var balancer = new CommandedBalancer(directory)) {
            for (String command : commands) {
                String[] words = command.replace("URL", "a.test")
                        .replace("NAME=PORT,DOMAIN", "a=" + balancer.originPort() + ",a.test")
                        .split(" ");
                // These would start a process, or examine this machine.
                if (List.of("lb", "backend", "doctor").contains(words[0])) {
                    assertParsed(words);
                } else {
                    var outcome = balancer.run(words);
                    assertThat(outcome.code()).as("%s: %s", command, outcome).isNotEqualTo(ExitCode.USAGE);
                }
            }
        }
    }

    @Test
    void theCommandsForAnotherMachine() throws Exception {
        try (var balancer = new CommandedBalancer(directory)) {
            for (String role : List.of("backend", "lb")) {
                JsonNode invitation =
                        Json.parse(balancer.send(ADMIN_TOKEN, "POST", "invitations", "{\"role\": \"" + role + "\"}")
                                .body());
                for (String form : List.of("command", "docker-command")) {
                    String command = invitation.path(form).asText();
                    assertParsed(split(command.substring(command.indexOf(" " + role + " --join "))));
                }
            }
            List<String> additions = additions(balancer.originPort(), balancer.secondPort());
            assertThat(additions).hasSize(6);
            for (String arguments : additions) {
                var outcome = balancer.run(split("add " + arguments));
                assertThat(outcome.code()).as("%s: %s", arguments, outcome).isNotEqualTo(ExitCode.USAGE);
            }
            balancer.command("remove", "plain");
        }
    }

    @Test
    void theCommandForLocalNamesEndsTheHintThatAsksForIt() throws Exception {
        try (var balancer = new CommandedBalancer(directory)) {
            assertThat(balancer.send(ADMIN_TOKEN, "GET", "overview", "").body()).contains("\"local-https\":false");

            balancer.command("certs", "ca");

            assertThat(balancer.send(ADMIN_TOKEN, "GET", "overview", "").body()).contains("\"local-https\":true");
        }
    }

    /** A command without arguments may only be mentioned there. */
    @Test
    void theCommandsInTheHintsOfProblems() throws IOException {
        List<String> commands = Pattern.compile("['`]scrimp ([^'`]+)")
                .matcher(Files.readString(Path.of("docs/reference/problems.md")))
                .results()
                .map(found -> found.group(1))
                .filter(command -> command.contains(" "))
                .map(command -> command.replaceAll("NAME=PORT,DOMAIN|\\{target}", "a=1,a.test")
                        .replace("{key}", "allow")
                        .replaceAll("\\{[a-z-]+}", "a"))
                .distinct()
                .toList();

        assertThat(commands).contains("lb --replace");
        commands.forEach(command -> assertParsed(command.split(" ")));
    }

    private static List<String> commandsIn(String text) {
        return COMMAND.matcher(text).results().map(found -> found.group(1)).toList();
    }

    private static List<Path> files() throws IOException {
        try (Stream<Path> files = Files.list(CONSOLE)) {
            return files.toList();
        }
    }

    private static void assertParsed(String... words) {
        var nowhere = new PrintWriter(Writer.nullWriter());
        var program = new ScrimpProgram(new DefaultRoleRunner(nowhere), Map.of(), nowhere, nowhere, () -> false);
        assertThatNoException()
                .as(String.join(" ", words))
                .isThrownBy(() -> program.commandLine(words[0]).parseArgs(words));
    }

    /** Returns the arguments of {@code scrimp add} as the console writes them for each kind of application. */
    private List<String> additions(int port, int listenPort) throws Exception {
        Path scripts = Files.createDirectory(directory.resolve("scripts"));
        for (Path file : files()) {
            Files.copy(file, scripts.resolve(file.getFileName()));
        }
        Files.copy(Path.of("features/monitoring/src/test/javascript/page.mjs"), scripts.resolve("page.mjs"));
        Files.writeString(scripts.resolve("package.json"), "{\"type\": \"module\"}");
        Path script = Files.writeString(scripts.resolve("print.mjs"), """
                import './page.mjs';
                import { addArguments } from './remote-command.js';
                const print = (name, target, keys, container = '') =>
                  console.log(addArguments({ name, target, container, keys }).join(' '));
                print('plain', '%1$d', { domains: ['a.test', '*.a.test'] });
                print('paths', '%1$d', { domains: 'b.test', paths: ['/a', '/b'], header: ["X-A: it's"] });
                print('secure', '%1$d', { domains: 'c.test', protocol: 'https', 'backend-tls': { insecure: true } });
                print('raw', '%1$d', { protocol: 'tcp', 'listen-port': %2$d });
                print('several', '127.0.0.1:%1$d, 127.0.0.2:%1$d', { domains: 'd.test', paths: ['/a,b'] });
                print('boxed', '80', { domains: 'e.test' }, 'web-1');
                """.formatted(port, listenPort));
        return output("node", script.toString());
    }

    private String[] split(String line) throws Exception {
        return output("sh", "-c", "printf '%s\\n' " + line).toArray(String[]::new);
    }

    private List<String> output(String... command) throws Exception {
        Path output = directory.resolve("output");
        Process process;
        try {
            process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
        } catch (IOException e) {
            return Prerequisite.missing("node is missing: apt-get install nodejs");
        }
        try {
            assertThat(process.waitFor(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(process.exitValue()).as(Files.readString(output)).isZero();
        return Files.readAllLines(output);
    }
}
