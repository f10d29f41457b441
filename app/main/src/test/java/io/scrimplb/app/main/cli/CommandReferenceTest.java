package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;

import io.scrimplb.app.platform.process.GeneratedPage;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

class CommandReferenceTest {
    private static final String HEAD = GeneratedPage.head("Commands", "`scrimp --help`") + """
            ```text
            %s```

            ## Which process a command asks

            A command asks the load balancer of this machine, or else the only backend. It uses a Unix socket in the state directory and needs \
            no token, so run it as the user of that process, or with `sudo`.

            | To ask | Give the command |
            |---|---|
            | one of several processes, or one with its own `state-dir` | its `-c FILE`, or its `--admin-address` |
            | a process that was started with `STATE_DIRECTORY` | the same variable |
            | a process on another machine | `--admin-address`, and a token in `SCRIMP_ADMIN_TOKEN` |

            The flags `--help`, `-c` (also `--config` and `-config-file`) and `--admin-address` are described only here. Without `-c`, a \
            command reads the first of `scrimp.json`, `scrimp.yaml` and `scrimp.yml`, from the current directory or else from `/etc/scrimplb`.
            """;

    private static final Set<String> COMMON = Set.of("--help", "-config-file", "--admin-address");

    private final PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
    private final CommandLine program =
            new ScrimpProgram(new DefaultRoleRunner(nowhere), Map.of(), nowhere, nowhere, () -> false).commandLine("");

    @Test
    void theReferencePageIsUpToDate() throws IOException {
        assumeModules(FLEET);
        StringBuilder page = new StringBuilder(HEAD.formatted(program.getUsageMessage(Ansi.OFF)));
        for (CommandSpec command : commands(program).toList()) {
            if (!command.name().equals("help")) {
                page.append(section(command));
            }
        }

        GeneratedPage.assertCurrent("commands.md", page.toString());
    }

    private static String section(CommandSpec command) {
        StringBuilder text = new StringBuilder("\n## " + command.qualifiedName() + "\n\n");
        text.append(String.join(" ", command.usageMessage().description())).append("\n");
        StringBuilder rows = new StringBuilder();
        command.positionalParameters()
                .forEach(argument -> rows.append(row(
                        argument.required() ? argument.paramLabel() : "[" + argument.paramLabel() + "]", argument)));
        for (OptionSpec option : command.options()) {
            if (!option.hidden() && !COMMON.contains(option.longestName())) {
                String value = option.arity().max() == 0
                        ? ""
                        : option.arity().min() == 0 ? "[=" + option.paramLabel() + "]" : " " + option.paramLabel();
                rows.append(row(String.join(", ", option.names()) + value, option));
            }
        }
        text.append(rows.isEmpty() ? "" : "\n| Argument | Means |\n|---|---|\n" + rows);
        String footer = String.join("\n", command.usageMessage().footer())
                .replace("%%", "%")
                .strip();
        return text + (footer.isEmpty() ? "" : "\n```text\n" + footer + "\n```\n");
    }

    private static String row(String name, ArgSpec argument) {
        return "| `" + name.replace("|", "\\|") + "` | "
                + String.join(" ", argument.description()).replace("|", "\\|").replace("*", "\\*") + " |\n";
    }

    private static Stream<CommandSpec> commands(CommandLine parent) {
        return parent.getSubcommands().values().stream()
                .flatMap(command -> Stream.concat(Stream.of(command.getCommandSpec()), commands(command)));
    }
}
