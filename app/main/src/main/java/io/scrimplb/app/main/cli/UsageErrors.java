package io.scrimplb.app.main.cli;

import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.io.UntrustedText;
import java.io.PrintWriter;
import java.util.Arrays;
import java.util.Collection;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Reports an invalid command line in two lines: the error, and how to get help. */
final class UsageErrors implements IParameterExceptionHandler {
    /**
     * Hints for nonexistent commands and flags that users are likely to try. Each line has the form {@code word word
     * ...: hint}.
     */
    private static final String ADVICE = """
            --cert --certificate --key --tls: name "certificates" in the configuration file
            --bind --listen --bind-address --listen-address: in the configuration file, set "listen-address" for the ports that clients use, or "bind-address" for the cluster port
            --strip-prefix --rewrite: use 'scrimp add NAME --strip-prefix', or the filter "rewrite" with 'scrimp edit NAME'
            --spa --fallback: use 'scrimp add NAME --spa'
            --auth --basic-auth --password: use 'scrimp add NAME --password USER'
            --redirect: use 'scrimp add NAME=DOMAIN --redirect URL'
            """;

    /** Replacements for the commands of other programs, such as Caddy and Fail2ban, in the form of {@link #ADVICE}. */
    private static final String COMMAND_ADVICE = """
            list ls: use 'scrimp show'
            unban: use 'scrimp ban --undo ADDRESS'
            trust: use 'scrimp certs ca'
            validate: use 'scrimp config validate'
            """;

    @Override
    public int handleParseException(ParameterException failure, String[] args) {
        CommandLine command = failure.getCommandLine();
        PrintWriter err = command.getErr();
        err.println("scrimp: " + message(failure, command));
        err.println("try '" + command.getCommandSpec().qualifiedName() + " --help'");
        return ExitCode.USAGE;
    }

    private static String message(ParameterException failure, CommandLine command) {
        if (failure instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()) {
            String word = unmatched.getUnmatched().get(0);
            boolean flag = word.startsWith("-");
            if (!flag && command.getSubcommands().isEmpty()) {
                return "unexpected argument '" + UntrustedText.printable(word) + "'; '"
                        + command.getCommandSpec().qualifiedName() + "' takes only " + arguments(command) + "flags"
                        + (command.getCommandName().equals("add")
                                ? ", as in: scrimp add blog=3000,blog.example.com"
                                : "");
            }
            return flag ? unknownFlag(word, command) : unknownCommand(word, command);
        }
        if (failure instanceof MissingParameterException missing
                && missing.getMissing().get(0) instanceof OptionSpec option) {
            return "the flag '" + nameOf(option) + "' needs a value: " + option.paramLabel();
        }
        return CommandSpecs.oneLine(failure);
    }

    private static String arguments(CommandLine command) {
        return command.getCommandSpec().positionalParameters().stream()
                .map(argument -> argument.paramLabel() + " and ")
                .collect(Collectors.joining());
    }

    private static String nameOf(OptionSpec option) {
        return Arrays.stream(option.names())
                .filter(name -> name.startsWith("--"))
                .findFirst()
                .orElse(option.longestName());
    }

    private static String unknownCommand(String word, CommandLine command) {
        return "unknown command '" + UntrustedText.printable(word) + "'"
                + hint(
                        word,
                        command.getParent() == null ? COMMAND_ADVICE : "",
                        command.getSubcommands().keySet());
    }

    private static String unknownFlag(String word, CommandLine command) {
        String flag = word.indexOf('=') > 0 ? word.substring(0, word.indexOf('=')) : word;
        boolean ofSubcommand = command.getSubcommands().values().stream()
                .anyMatch(sub -> sub.getCommandSpec().optionsMap().containsKey(flag));
        if (ofSubcommand) {
            return "write the flag '" + UntrustedText.printable(flag) + "' after the command";
        }
        return "unknown flag '" + UntrustedText.printable(flag) + "'"
                + hint(flag, ADVICE, command.getCommandSpec().optionsMap().keySet());
    }

    private static String hint(String word, String table, Collection<String> known) {
        return Suggestion.advice(word, table)
                .map(advice -> "; " + advice)
                .or(() -> Suggestion.closest(word, known).map(found -> " (did you mean '" + found + "'?)"))
                .orElse("");
    }
}
